// DatabaseProcess: one database of --database-per-key, which is a whole `stator serve` on loopback. It ends with this process.
#pragma once

#include <sys/types.h>

#include <future>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "model/result.h"
#include "net/client/http_client.h"
#include "os/descriptor.h"
#include "server/settings/config.h"

namespace stator::server {

struct DatabaseAddresses {
  net::HttpEndpoint api;
  net::HttpEndpoint admin;
};

// Returns the command line for the databases of a server that runs with `config`.
std::vector<std::string> database_arguments(const ServeConfig& config);

class DatabaseProcess {
 public:
  using StartResult = model::Result<DatabaseAddresses, std::string>;

  // Does not wait for the server. Its log is copied to this process's standard error.
  static model::Result<std::unique_ptr<DatabaseProcess>, std::string> start(std::vector<std::string> arguments);
  // Kills it if it still runs.
  ~DatabaseProcess();

  // Blocks until it serves or has ended. The error is the one that it printed. Any thread, like the next two.
  const StartResult& await_start() const { return start_result_.get(); }
  bool is_starting() const { return start_result_.wait_for(std::chrono::seconds(0)) != std::future_status::ready; }
  // Null while it starts, and if that has failed.
  const DatabaseAddresses* addresses() const { return is_starting() || !await_start() ? nullptr : &*await_start(); }

  void request_stop();
  void kill();
  bool has_ended();
  pid_t pid() const { return pid_; }
  // Its resident memory without the program's code, which all databases share. 0 if the system does not tell.
  uint64_t private_bytes() const;

 private:
  DatabaseProcess() = default;

  void read_output();

  os::Descriptor socket_;  // its standard input, output and error
  pid_t pid_ = 0;          // 0 once it has been reaped
  std::promise<StartResult> started_;
  const std::shared_future<StartResult> start_result_ = started_.get_future();
  std::jthread reader_;
};

}  // namespace stator::server
