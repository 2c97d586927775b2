// GatewayMetrics: reports finished requests to the metrics, the console and the request log. Any thread.
#pragma once

#include <array>
#include <chrono>
#include <exception>
#include <span>
#include <string_view>

#include "monitoring/log_limiter.h"
#include "net/gateway/served_operations.h"
#include "net/http/http_server.h"

namespace stator::net {

// What the request log is told about a call.
struct CallOutcome {
  std::string_view operation;
  const api::Request* request = nullptr;  // null if it was not parsed
  const api::Answer* answer = nullptr;
  std::string_view error = {};
  bool failed = false;
  std::string_view message = {};  // of the error
  std::chrono::steady_clock::time_point end = std::chrono::steady_clock::now();
};

// In these functions, `served` is null if the operation is unknown, and `request` is null if it was not parsed.
class GatewayMetrics {
 public:
  // Both outlive this.
  GatewayMetrics(const GatewayOptions& options, monitoring::Metrics& metrics);

  void record(Exchange& exchange, const CallOutcome& outcome, std::string_view id, uint16_t status) const;
  void record_refusal(const api::Error& error);
  void count_error(const ServedOperation* served, const api::Error& error, const api::Request* request = nullptr);
  void count_answer(const ServedOperation& served, const api::Request& request, const api::Answer& answer, double seconds);
  // Reports a parsed request to the budget of background work.
  void count_delay(const ServedOperation& served, const os::RequestTrace& trace) const;
  void count_outcome(const ServedOperation* served, const api::Request* request, monitoring::RequestOutcome outcome,
                     double seconds, std::span<const std::string_view> tables);
  // An exception, mostly for lack of memory, has dropped an exchange, which then responded with status 500.
  void record_exception(const std::exception& exception) noexcept;
  void count_unread() { metrics_.refused_requests_total.Increment(); }

 private:
  static constexpr size_t kErrorCodesMax = 256;

  void count_request(const ServedOperation& served, const api::Request& request, const api::Answer* answer,
                     monitoring::RequestOutcome outcome, double seconds);

  const GatewayOptions& options_;
  monitoring::Metrics& metrics_;
  const monitoring::RequestCounts::OperationId unknown_operation_;
  std::array<prometheus::Counter*, kErrorCodesMax> error_counters_{};  // by ErrorCode
  monitoring::LogLimiter exceptions_;
};

}  // namespace stator::net
