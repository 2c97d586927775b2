// The settings and constants that the parts of the gateway share.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "api/operation.h"
#include "net/gateway/access_guard.h"
#include "net/http/web_origin.h"
#include "os/client_delays.h"

namespace stator::net {

// What a client is told to wait where nothing better is known: about the time in which requests in memory go.
inline constexpr uint32_t kRetryAfterMs = 100;
// Smaller answers are covered by what a request is charged for itself.
inline constexpr uint64_t kAnswerCountedBytes = 4 * 1024;
inline constexpr std::string_view kGatewayDefaultHost = "localhost";

class RecentRequests;
class RegionGate;
class RequestLog;

struct GatewayOptions {
  // Which operations are served: api::operations(), but for tests.
  std::span<const api::Operation* const> operations;
  std::span<const api::Operation* const> own_operations = {};  // api::own_operations()
  std::span<const api::Operation* const> other_services = {};  // api::other_services()
  size_t workers = 1;                                          // the server's threads
  // How long the dispatcher has. The SDKs wait for 60 s and retry after that.
  std::chrono::milliseconds request_deadline{5'000};
  // How long after the deadline the gateway answers by itself.
  std::chrono::milliseconds grace{1'000};
  PageRules pages = {};
  std::string admin_hint = {};               // the value of kAdminPortHeader (net/http/admin_hint.h); empty: none
  uint64_t boot_epoch = 0;                   // random, new with every start
  AccessGuard* guard = nullptr;              // null: any credentials will do. Outlives the gateway
  RegionGate* regions = nullptr;             // null: the server is no region. Outlives the gateway
  RecentRequests* recent = nullptr;          // null: there is no console. Outlives the gateway
  RequestLog* request_log = nullptr;         // null: no request is recorded. Outlives the gateway
  os::ClientDelays* delays = nullptr;        // null: no request is timed. Outlives the gateway
  bool explains_requests = false;            // whether records get their RequestDetails, as under --dev
  std::function<bool()> healthy = {};        // what a GET answers; empty: always. Any thread
  std::function<bool()> routable = {};       // whether load balancers should send clients here; empty: always. Any thread
  std::function<bool()> sheds_clients = {};  // whether each response closes its connection; empty: never. Any thread; cheap
  std::function<bool()> encrypted = {};      // whether a GET has kEncryptedHeader; empty: never. Any thread
  // The status of a GET that is a readiness check, which takes the place of `healthy`. Empty: none is. Any thread.
  std::function<std::optional<uint16_t>(const HttpRequest&)> probe = {};

  // ARNs name it if a request's signature names no region that can be read.
  std::string default_region = "us-east-1";

  // Each io thread has a side thread. Exchange::worker() is below this number.
  size_t threads() const { return 2 * workers; }
};

}  // namespace stator::net
