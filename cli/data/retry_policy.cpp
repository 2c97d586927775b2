// Exponential backoff with jitter, as DynamoDB's guide on error handling asks of clients.
#include "cli/data/retry_policy.h"

#include <algorithm>
#include <cstdio>
#include <thread>

#include "cli/client/sql_output.h"
#include "model/backoff.h"
#include "os/random.h"

namespace stator::cli {

bool is_transient(int status, const api::ServiceError& error) {
  return status == 0 || status == 408 || status == 429 || status >= 500 || error.type == "ThrottlingException" ||
         error.type == "ProvisionedThroughputExceededException" || error.type == "RequestLimitExceeded" ||
         error.type == "TransactionConflictException" || error.type == "ReplicatedWriteConflictException";
}

std::string error_text(const api::ServiceError& error) { return (error.type.empty() ? "" : error.type + ": ") + error.message; }

bool RetryPolicy::back_off(int failures, const std::string& why) {
  constexpr model::Backoff<> kPauses{std::chrono::milliseconds(25), std::chrono::milliseconds(3'200)};
  constexpr std::chrono::seconds kSilenceMax{10};
  const Clock::time_point now = Clock::now();
  Clock::time_point since;
  if (failing_since_.compare_exchange_strong(since, now)) since = now;
  if (now - since > kTimeout) return false;
  if (now - since > kSilenceMax && !told_.exchange(true))
    std::fprintf(stderr, "stator: %s; trying again for up to %d minutes\n", printable(why).c_str(),
                 static_cast<int>(kTimeout.count()));
  const auto pause = kPauses.after(static_cast<uint64_t>(std::max(failures - 1, 0)));
  std::this_thread::sleep_for(model::with_jitter(pause, os::random<uint64_t>()));
  return true;
}

}  // namespace stator::cli
