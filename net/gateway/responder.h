// Responder: writes the gateway's responses. All pass through send(), which adds the request id, the checksum and CORS, and
// logs the request. Each function runs on the thread of its exchange, and uses only that thread's buffers.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "net/gateway/gateway_metrics.h"
#include "net/gateway/request_id.h"
#include "net/http/gzip.h"

namespace stator::net {

// Whether its body is one of an API call, by its header.
bool is_json(const HttpRequest& request);

class Responder {
 public:
  // Both outlive this.
  Responder(const GatewayOptions& options, GatewayMetrics& metrics);

  // These three also count the request.
  void answer(Exchange exchange, const ServedOperation& served, const api::Request& request, const api::Answer& answer,
              std::chrono::steady_clock::time_point start);
  void error(Exchange exchange, const ServedOperation* served, const api::Error& refusal, const api::Request* request = nullptr);
  void expired_token(Exchange exchange, const ServedOperation& served);

  void preflight(Exchange exchange);
  void plain(Exchange exchange, uint16_t status, std::string body);
  void send(Exchange exchange, HttpResponse response, const std::optional<CallOutcome>& outcome = std::nullopt);
  void add_cors(Exchange& exchange, HttpResponse& response) const;
  // The response to a request that the HTTP server has not read.
  HttpResponse refusal(Refusal reason);
  RequestIds& ids(size_t worker) { return workers_[worker]->ids; }

 private:
  struct alignas(64) Worker {
    Worker(uint64_t boot_epoch, uint64_t thread) : ids(boot_epoch, thread) {}
    GzipWriter gzipper{GzipWriter::kHttpLevel};
    std::string answer_buffer;  // answers are written here, so that small ones need not grow step by step
    RequestIds ids;
  };

  const GatewayOptions& options_;
  GatewayMetrics& metrics_;
  std::vector<std::unique_ptr<Worker>> workers_;
};

}  // namespace stator::net
