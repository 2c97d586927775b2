// The connections of `stator copy` and `stator diff`. They outlast throttling and failovers, and those to a read-only side cannot
// write.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <stop_token>
#include <string>
#include <string_view>

#include "cli/client/server.h"
#include "os/mutex.h"

namespace stator::cli {

// The error is a sentence for the user.
template <typename T = void>
using CopyResult = model::Result<T, std::string>;

// Resolves the endpoint `aws`, and ignores endpoints in the environment. `flag` is "--from" or "--to". Pure.
model::Result<Server, Message> choose_copy_server(ServiceOptions options, const AwsSettings& settings, const std::string& flag,
                                                  const std::string& command = "copy");
// The same, with the settings of the environment and the profile.
model::Result<Server, Message> find_copy_server(const ServiceOptions& options, const std::string& flag,
                                                const std::string& command);

// Shared by all connections to the source, or to the target.
struct CopySide {
  const std::string name;  // in messages, such as "the source"
  const Server server;
  const bool writable;
  os::Mutex listing_mutex = {};  // orders the calls of DescribeStream
  std::chrono::steady_clock::time_point next_listing_at GUARDED_BY(listing_mutex) = {};
};

// Blocking; one thread at a time.
class CopyClient final : public ClusterApi {
 public:
  CopyClient(CopySide& side, const std::stop_token& stop)
      : side_(side), stop_(stop), client_(side.server, Retries::kBulk, stop) {}

  // REQUIRES: the operation only reads, or the side is writable.
  model::Result<std::string, api::ServiceError> call(std::string_view operation, std::string_view body) override {
    return call(operation, body, nullptr);
  }
  // As in ServiceClient.
  model::Result<std::string, api::ServiceError> call(std::string_view operation, std::string_view body,
                                                     const std::function<void()>& before_retry);
  RetryPolicy retry_policy() const override { return client_.retry_policy(); }

  // These name the side.
  model::Failure<std::string> failure(const api::ServiceError& error) const;
  model::Failure<std::string> unreadable(std::string_view what) const;

  // Returns the later of this machine's time and the server's at its last response, in seconds since 1970.
  uint64_t latest_clock_seconds() const;
  // Returns another connection to the same side.
  CopyClient another() const { return {side_, stop_}; }

  const Server& server() const { return side_.server; }
  size_t last_response_bytes() const { return last_response_bytes_; }
  bool was_denied() const { return was_denied_; }  // the last call
  uint64_t outages() const { return side_.server.health->outages; }
  const std::stop_token& stop() const { return stop_; }

 private:
  CopySide& side_;
  const std::stop_token stop_;
  ServiceClient client_;
  size_t last_response_bytes_ = 0;
  bool was_denied_ = false;
};

// What one thread uses.
struct CopyClients {
  CopyClient source;
  CopyClient target;
};

}  // namespace stator::cli
