// Exponential backoff with jitter, as DynamoDB's guide on error handling asks of clients.
#include "client/retry_policy.h"

#include <algorithm>
#include <array>

#include "api/registry/registry.h"
#include "os/random.h"
#include "os/retry.h"

namespace stator::client {

bool is_reading_operation(std::string_view operation) {
  constexpr std::array kVerbs{"Describe", "List", "Get", "BatchGet"};
  const api::Operation* known = api::find_operation(operation);
  if (known != nullptr && known->kind() == api::OperationKind::kPage) return true;
  return std::ranges::any_of(kVerbs, [&](const char* verb) { return operation.starts_with(verb); });
}

ErrorKind classify_error(std::string_view operation, const ServiceError& error) {
  constexpr std::array kRejections{"ThrottlingException", "ProvisionedThroughputExceededException", "RequestLimitExceeded",
                                   "TransactionConflictException", "ReplicatedWriteConflictException"};
  const int status = error.status;
  if (status == 429 || status == 503 || std::ranges::count(kRejections, error.type) != 0) return ErrorKind::kRejected;
  // DynamoDB Streams throttles with this type. For a change, it means that a quota is used up.
  if (error.type == "LimitExceededException" && is_reading_operation(operation)) return ErrorKind::kRejected;
  return status == 0 || status == 408 || (status >= 500 && status != 501) ? ErrorKind::kUnknownOutcome : ErrorKind::kPermanent;
}

std::string error_text(const ServiceError& error) { return (error.type.empty() ? "" : error.type + ": ") + error.message; }

void RetryPolicy::reset() {
  extend();
  failures_ = 0;
}

bool RetryPolicy::wait(ErrorKind kind, const std::string& cause) {
  using namespace std::chrono_literals;
  constexpr uint64_t kRepeatedRejectionsMax = 3;
  if (kind == ErrorKind::kPermanent || retries_ == Retries::kNone || stop_.stop_requested()) return false;
  const auto pause = model::with_jitter(model::Backoff<>(50ms, 1s).after(failures_++), os::random<uint64_t>());
  const auto elapsed = Clock::now() - since_;
  if (retries_ == Retries::kRejected) {
    if (kind != ErrorKind::kRejected || failures_ > kRepeatedRejectionsMax) return false;
  } else if (elapsed + pause >= (retries_ == Retries::kBulk ? 300s : 15s)) {
    return false;
  }
  if (retries_ == Retries::kBulk && elapsed > 10s && warn_) warn_(cause + "; trying again for up to 5 minutes");
  return os::sleep_for(pause, stop_);
}

}  // namespace stator::client
