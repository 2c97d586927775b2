// A route of the admin port: a method, a path, who may call it, and what answers. AdminServer checks the caller before a handler
// runs. Handlers run on the admin port's one thread and must not block; what they capture must outlive the server.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "net/http/exchange.h"
#include "net/http/http_message.h"

namespace stator::monitoring {
class Metrics;
}

namespace stator::net {

// Who may call a route. Pages of another origin may call none.
enum class AdminCaller : uint8_t {
  kAnybody,    // without the token: for what tells nothing about the cluster
  kScraper,    // as kObserver, or with the token that can only read metrics
  kObserver,   // with the token, if the port has one: names of tables and nodes, counters
  kKeyReader,  // with the token, or from this machine if the port has none: keys of items, and users' requests
  kOperator,   // from this machine, with the token if there is one, and with the header x-stator-command: changes
};

struct AdminReply {
  uint16_t status = 200;
  std::string body;  // JSON; an error has the member "message"
};
using AdminDone = std::function<void(AdminReply)>;

struct AdminRoute {
  Method method = Method::kGet;  // kGet also answers HEAD
  std::string path;              // one that ends in '/' takes all paths below it
  AdminCaller caller = AdminCaller::kOperator;
  std::function<void(Exchange)> handle;
  // In place of `handle`: a command, which AdminServer writes to the audit log with its outcome.
  std::function<void(const std::string& body, AdminDone done)> run = {};
};
using AdminRoutes = std::vector<AdminRoute>;

HttpResponse admin_text(uint16_t status, std::string body);
HttpResponse admin_json(uint16_t status, std::string body);
// {"message": why}
HttpResponse admin_error(uint16_t status, std::string_view why);

// A GET that is answered at once.
AdminRoute get_route(std::string path, AdminCaller caller, std::function<HttpResponse(const HttpRequest&)> answer);

// A GET of a JSON document, for observers. While there is no document, the answer is 503: the node is starting or stopping.
AdminRoute document_route(std::string path, std::function<std::optional<std::string>()> document);

// A POST of up to 64 KiB, for operators. `run` calls `done` once, on any thread.
AdminRoute command_route(std::string path, std::function<void(const std::string& body, AdminDone done)> run);

// /livez, /readyz and /metrics. `ready`: whether clients should be sent here.
AdminRoutes health_routes(monitoring::Metrics& metrics, std::function<bool()> ready);

// /insights?table=T&index=I. `counts`: what Contributor Insights have counted, as JSON; nothing where they are off.
AdminRoute insights_route(std::function<std::optional<std::string>(const std::string& table, const std::string& index)> counts);

}  // namespace stator::net
