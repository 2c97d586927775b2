// DatabaseProcess: one database of --database-per-key, which is a whole `stator serve` on loopback. It ends with this process.
#pragma once

#include <sys/types.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "model/result.h"
#include "net/client/http_client.h"
#include "os/descriptor.h"

namespace stator::server {

struct DatabaseAddresses {
  net::HttpEndpoint api;
  net::HttpEndpoint admin;
};

class DatabaseProcess {
 public:
  // `arguments` are those of this process. Does not wait for the server, which logs to this process's standard error.
  static model::Result<std::unique_ptr<DatabaseProcess>, std::string> start(std::vector<std::string> arguments);
  // Kills it if it still runs.
  ~DatabaseProcess();

  // Blocks until it serves. Nothing if it has ended or was told to. Call it once, on any thread.
  std::optional<DatabaseAddresses> await_addresses();
  void request_stop();
  bool has_ended();
  pid_t pid() const { return pid_; }

 private:
  DatabaseProcess() = default;

  os::Descriptor socket_;  // its standard input and output
  pid_t pid_ = 0;          // 0 once it has been reaped
};

}  // namespace stator::server
