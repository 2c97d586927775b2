// Gateway: DynamoDB's wire. HTTP to a typed request, the dispatcher's answer back to HTTP; and, once for all
// operations, request ids, deadlines, error bodies, checksums, compression, CORS and metrics. Knows the API,
// nothing of placement.
//
// A call runs on the io thread that read it; the dispatcher answers from wherever it likes; the answer's JSON
// is written on the io thread again, so that whoever leads a partition does not spend its time on text.
#pragma once

#include <chrono>
#include <memory>
#include <string_view>
#include <vector>

#include "api/operation.h"
#include "monitoring/metrics.h"
#include "net/gateway/access_guard.h"
#include "net/gateway/body_parser.h"
#include "net/gateway/dispatched_calls.h"
#include "net/gateway/dispatcher.h"
#include "net/gateway/gateway_options.h"
#include "net/gateway/responder.h"
#include "net/http/http_server.h"

namespace stator::net {

class LiveTail;

class Gateway final : public HttpHandler {
 public:
  // All must outlive the gateway, and the server that calls it must be stopped before it goes.
  Gateway(GatewayOptions options, Dispatcher& dispatcher, monitoring::Metrics& metrics);
  ~Gateway() override;

  void handle(Exchange exchange) override;
  HttpResponse refusal(Refusal reason) override { return responder_.refusal(reason); }
  void thread_started(size_t worker, const PostToThread& post) override { calls_.set_thread(worker, post); }
  void end_of_batch(size_t worker) override { calls_.flush(worker); }
  void tick(size_t worker, std::chrono::steady_clock::time_point now) override;

 private:
  void route(Exchange exchange);
  void handle_call(Exchange exchange);
  void respond_unknown(Exchange exchange, api::Error error);
  bool needs_catching_up(const HttpRequest& request) const;
  void catch_up(Exchange exchange, UniqueFunction<void(Exchange)> then);
  void authorize_and_execute(Exchange exchange, const ServedOperation& served, AccessGuard::CallerPtr caller,
                             api::RequestPtr request, std::chrono::steady_clock::time_point start, bool caught_up);
  // What the tail reads through; null: anybody may read.
  api::Result<std::shared_ptr<Dispatcher>> authorize_tail(Exchange& exchange, std::string_view table);
  void tail(Exchange exchange);
  CallContext context(Exchange& exchange, std::chrono::steady_clock::time_point start);
  void execute(Exchange exchange, const ServedOperation& served, api::RequestPtr request,
               std::chrono::steady_clock::time_point start, AccessGuard::TablesPtr authorized_tables,
               Dispatcher* filter = nullptr);
  // REQUIRES: RegionGate::is_between_regions().
  void restore_between_regions(Exchange exchange, const ServedOperation& served, api::RequestPtr request,
                               std::chrono::steady_clock::time_point start);

  const GatewayOptions options_;
  Dispatcher& dispatcher_;
  const ServedOperations operations_;
  GatewayMetrics metrics_;
  BodyParser parser_;
  Responder responder_;
  DispatchedCalls calls_;
  std::vector<std::vector<std::shared_ptr<LiveTail>>> tails_;  // by Exchange::worker(), whose thread alone uses them
};

}  // namespace stator::net
