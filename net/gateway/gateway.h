// Gateway: DynamoDB's wire. HTTP to a typed request, the dispatcher's answer back to HTTP; and, once for all
// operations, request ids, deadlines, error bodies, checksums, compression, CORS and metrics. Knows the API,
// nothing of placement.
//
// A call runs on the io thread that read it; the dispatcher answers from wherever it likes; the answer's JSON
// is written on the io thread again, so that whoever leads a partition does not spend its time on text.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "api/operation.h"
#include "monitoring/metrics.h"
#include "net/gateway/access_guard.h"
#include "net/gateway/dispatcher.h"
#include "net/http/http_server.h"
#include "net/http/memory_budget.h"
#include "net/http/web_origin.h"

namespace stator::net {

class RecentRequests;
class RegionGate;
class RequestLog;

struct GatewayOptions {
  // Which operations are served: api::operations(), but for tests.
  std::span<const api::Operation* const> operations;
  std::span<const api::Operation* const> own_operations = {};  // api::own_operations()
  std::span<const api::Operation* const> other_services = {};  // api::other_services()
  size_t workers = 1;  // the server's threads
  // How long the dispatcher has. The SDKs wait for 60 s and retry after that.
  std::chrono::milliseconds request_deadline{5'000};
  // How long after the deadline the gateway answers by itself.
  std::chrono::milliseconds grace{1'000};
  std::vector<std::string> cors_origins;  // that browsers may call from; empty: all
  std::string admin_hint = {};            // the value of kAdminPortHeader (net/http/admin_hint.h); empty: none
  ConsolePlace console = {};              // may call too, whatever cors_origins says
  uint64_t boot_epoch = 0;                // random, new with every start
  AccessGuard* guard = nullptr;           // null: any credentials will do. Outlives the gateway
  RegionGate* regions = nullptr;          // null: the server is no region. Outlives the gateway
  RecentRequests* recent = nullptr;       // null: there is no console. Outlives the gateway
  RequestLog* request_log = nullptr;      // null: no request is recorded. Outlives the gateway
  std::function<bool()> healthy = {};     // what a GET answers; empty: always. Any thread
  std::function<bool()> routable = {};    // whether load balancers should send clients here; empty: always. Any thread
  std::function<bool()> sheds_clients = {};  // whether each response closes its connection; empty: never. Any thread; cheap
};

class Gateway final : public HttpHandler {
 public:
  // All must outlive the gateway, and the server that calls it must be stopped before it goes.
  Gateway(GatewayOptions options, Dispatcher& dispatcher, monitoring::Metrics& metrics);
  ~Gateway() override;

  void handle(Exchange exchange) override;
  HttpResponse refusal(Refusal reason) override;
  void end_of_batch(size_t worker) override;
  void tick(size_t worker, std::chrono::steady_clock::time_point now) override;

 private:
  struct Call;
  class CallList;
  class Completion;
  struct Worker;
  struct Served {
    const api::Operation* operation;
    monitoring::OperationMetrics metrics;
    const access::Rule* rule;  // null in tests only: then no user may call it
    monitoring::RequestCounts::OperationId counted_as;
    bool is_search;
  };
  using ServedOperations = std::unordered_map<std::string_view, Served>;  // by the operation's name
  // What a request's target says.
  struct Target {
    const Served* served = nullptr;  // null: there is no such operation, ...
    std::string_view service = {};   // that it is signed for
    std::optional<api::Error> unknown = std::nullopt;  // ... and this is what the client is told
  };
  // What the request log is told about a call.
  struct Outcome {
    std::string_view operation;
    const api::Request* request = nullptr;  // null if it was not parsed
    const api::Answer* answer = nullptr;
    std::string_view error = {};
    bool failed = false;
    std::chrono::steady_clock::time_point end = std::chrono::steady_clock::now();
  };
  static constexpr size_t kErrorCodesMax = 256;

  ServedOperations serve(std::span<const api::Operation* const> operations);
  Target find_target(std::string_view target) const;
  // The region in which a request is authorized and served, on every route.
  std::string_view region_of(const HttpRequest& request) const;
  void handle_call(Exchange exchange);
  // net/gateway/gateway_access.cpp: who sent it (null: nobody asks), and whether he may.
  api::Result<AccessGuard::CallerPtr> identify(Exchange& exchange, std::string_view service);
  bool needs_catching_up(const HttpRequest& request) const;
  void catch_up(Exchange exchange, UniqueFunction<void(Exchange)> then);
  void authorize_and_execute(Exchange exchange, const Served& served, AccessGuard::CallerPtr caller, api::RequestPtr request,
                             std::chrono::steady_clock::time_point start, bool caught_up);
  // What the tail reads through; null: anybody may read.
  api::Result<std::shared_ptr<Dispatcher>> authorize_tail(Exchange& exchange, std::string_view table);
  void refuse_expired(Exchange exchange, const Served& served);
  bool is_sts(const HttpRequest& request) const;
  void answer_sts(Exchange exchange);
  void tail(Exchange exchange);
  api::Result<void> unpack_body(Exchange& exchange);
  api::Result<void> charge_body(Exchange& exchange, uint64_t& parsing_bytes);
  api::Result<api::RequestPtr> parse(Exchange& exchange, const Served& served);
  api::Result<api::RequestPtr> parse_charged(Exchange& exchange, const Served& served);
  CallContext context(Exchange& exchange, std::chrono::steady_clock::time_point start);
  void execute(Exchange exchange, const Served& served, api::RequestPtr request, std::chrono::steady_clock::time_point start,
               AccessGuard::TablesPtr authorized_tables);
  // net/gateway/gateway_restore.cpp. REQUIRES: RegionGate::is_between_regions().
  void restore_between_regions(Exchange exchange, const Served& served, api::RequestPtr request,
                               std::chrono::steady_clock::time_point start);
  void respond_answer(Exchange exchange, const Served& served, const api::Request& request,
                      const api::Answer& answer, std::chrono::steady_clock::time_point start);
  static void charge_answer(Call& call);
  void finish(const std::shared_ptr<Call>& call, Exchange exchange);
  void respond_result(const Call& call, Exchange exchange);
  void route(Exchange exchange);
  void respond_error(Exchange exchange, const Served* served, const api::Error& error, const api::Request* request = nullptr);
  void respond_preflight(Exchange exchange);
  void respond_unknown(Exchange exchange, api::Error error);
  void respond_plain(Exchange exchange, uint16_t status, std::string body);
  void send(Exchange exchange, HttpResponse response, const std::optional<Outcome>& outcome = std::nullopt);
  void add_cors(Exchange& exchange, HttpResponse& response) const;
  // net/gateway/gateway_metrics.cpp. `request` is null if it was not parsed.
  void start_error_counters();
  void record(Exchange& exchange, const Outcome& outcome, std::string_view id, uint16_t status) const;
  void record_refusal(const api::Error& error);
  void count_error(const Served* served, const api::Error& error, const api::Request* request = nullptr);
  void count_answer(const Served& served, const api::Request& request, const api::Answer& answer, double seconds);
  void count_request(const Served& served, const api::Request& request, const api::Answer* answer,
                     monitoring::RequestOutcome outcome, double seconds);
  void count_outcome(const Served* served, const api::Request* request, monitoring::RequestOutcome outcome, double seconds,
                     std::span<const std::string_view> tables);

  const GatewayOptions options_;
  Dispatcher& dispatcher_;
  monitoring::Metrics& metrics_;
  const ServedOperations served_;
  const ServedOperations own_;      // Stator's own
  const ServedOperations others_;   // of other services
  const monitoring::RequestCounts::OperationId unknown_operation_;
  std::array<prometheus::Counter*, kErrorCodesMax> error_counters_{};  // by ErrorCode
  // Counts the part of the server's budget that unfinished vector searches hold.
  const std::shared_ptr<MemoryBudget> search_memory_ = std::make_shared<MemoryBudget>(UINT64_MAX);
  std::vector<std::unique_ptr<Worker>> workers_;  // each its io thread's
};

}  // namespace stator::net
