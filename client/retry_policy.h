// Which failed requests a client repeats, after which pauses, and for how long.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>

#include "api/service_error.h"

namespace stator::client {

using api::ServiceError;

enum class ErrorKind : uint8_t {
  kPermanent,
  kRejected,        // nothing was done, and a later attempt may succeed
  kUnknownOutcome,  // a later attempt may succeed, but this one may have taken effect too
};

ErrorKind classify_error(std::string_view operation, const ServiceError& error);
bool is_reading_operation(std::string_view operation);
std::string error_text(const ServiceError& error);

enum class Retries : uint8_t {
  kNone,      // one short attempt
  kRejected,  // a few times, and only what was not carried out: for requests that must not run twice
  kAll,       // for 15 seconds, also after a lost response; but not if no endpoint has ever been reached
  kAlways,    // the same even then: for consumers, which may start before their cluster
  kBulk,      // for five minutes without progress: for commands that read or write whole tables
};

// Paces the attempts at one request. One thread at a time.
class RetryPolicy {
 public:
  using Clock = std::chrono::steady_clock;
  using Warn = std::function<void(const std::string&)>;

  // `warn` is called before each pause of a bulk request that has been failing for some seconds.
  explicit RetryPolicy(Retries retries, std::stop_token stop = {}, Warn warn = nullptr)
      : retries_(retries), stop_(std::move(stop)), warn_(std::move(warn)) {}

  // Sleeps until the next attempt is due. Returns false if there is to be none, or as soon as a stop is requested.
  bool wait(ErrorKind kind, const std::string& cause);
  // Restarts the time limit, because other requests of the same job succeed.
  void extend() { since_ = Clock::now(); }
  // Restarts the pauses too, because a part of this request has succeeded.
  void reset();

 private:
  Retries retries_;
  std::stop_token stop_;
  Warn warn_;
  Clock::time_point since_ = Clock::now();
  uint64_t failures_ = 0;
};

}  // namespace stator::client
