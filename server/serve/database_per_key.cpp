// The port has one io thread, which owns the databases. Each request is routed by itself, since clients share connections among
// keys.
#include "server/serve/database_per_key.h"

#include <algorithm>
#include <map>

#include "api/json.h"
#include "api/percent_encoding.h"
#include "monitoring/log.h"
#include "net/gateway/request_id.h"
#include "net/http/admin_hint.h"
#include "net/http/query_string.h"
#include "net/http/web_origin.h"
#include "os/random.h"
#include "server/output/terminal.h"
#include "server/serve/banner.h"
#include "server/serve/client_traffic.h"
#include "server/serve/database_relay.h"
#include "server/serve/server_log.h"
#include "server/serve/server_plan.h"
#include "server/serve/server_ports.h"
#include "server/serve/server_record.h"
#include "server/serve/stop_signals.h"

namespace stator::server {
namespace {

constexpr std::string_view kDatabasesPath = "/databases";
constexpr size_t kDatabaseKeyBytesMax = 128;  // as in IAM
// Only /hold starts the database of such a key, so a late request cannot leave one behind.
constexpr std::string_view kHeldKeyPrefix = "held-";
constexpr std::chrono::milliseconds kDatabasePoll{2};
// A database takes every relayed request for a local one, so the commands of operators are not among these.
constexpr std::string_view kRelayedAdminPaths[] = {"/reset", "/faults", "/faults/clear", "/requests", "/dev"};

std::string name_the_database(std::string_view path) {
  return fmt::format("This server has a database for each access key: call /databases/KEY{} on its endpoint", path);
}

// The endpoint's path comes first, for programs whose access key is fixed.
std::string database_key_of(const net::HttpRequest& request) {
  const std::string_view target = request.target();
  if (target.starts_with(kDatabasesPath) && target.substr(kDatabasesPath.size()).starts_with('/')) {
    const std::string_view rest = target.substr(kDatabasesPath.size() + 1);
    return api::percent_decoded(rest.substr(0, rest.find_first_of("/?")));
  }
  if (const auto authorization = request.header("authorization"))
    return std::string(net::credential_scope(*authorization).access_key);
  const std::string credential =
      api::percent_decoded(net::query_parameter(target.substr(std::min(target.find('?'), target.size())), "X-Amz-Credential"));
  return credential.substr(0, credential.find('/'));
}

class DatabaseRouter final : public net::HttpHandler {
 public:
  DatabaseRouter(std::vector<std::string> arguments, size_t databases_max, std::string admin_hint,
                 std::vector<std::string> own_names)
      : arguments_(std::move(arguments)),
        databases_max_(databases_max),
        admin_hint_(std::move(admin_hint)),
        own_names_(std::move(own_names)) {}

  // Returns the database of `key`, and starts it if there is none. The empty key does not count toward the limit.
  model::Result<DatabaseRelay*, std::string> open(const std::string& key, bool to_hold = false) {
    if (const auto found = databases_.find(key); found != databases_.end()) {
      // A new one would hide the loss of its data, and its port may be another process's by now.
      if (found->second->addresses() != nullptr && found->second->process().has_ended())
        return model::Failure("The database of this access key has ended: see the server's log, and POST /databases/" + key +
                              "/drop");
      if (!has_failed_to_start(*found->second)) return found->second.get();
      drop(key);
    }
    if (key.size() > kDatabaseKeyBytesMax || std::ranges::any_of(key, [](char c) { return c <= ' ' || c > '~'; }))
      return model::Failure(fmt::format("An access key must have at most {} visible ASCII characters", kDatabaseKeyBytesMax));
    if (key.starts_with(kHeldKeyPrefix) && !to_hold)
      return model::Failure("This database is stopped: it exists only during a POST /databases/" + key + "/hold");
    if (!key.empty() && databases_.size() - databases_.count("") >= databases_max_)
      return model::Failure(
          fmt::format("This server has reached its limit of {} databases, one for each access key: drop one with "
                      "POST /databases/KEY/drop, or raise --databases-max",
                      databases_max_));
    if (stopping_.size() >= kStoppingMax)
      return model::Failure(std::string("Too many dropped databases are still stopping: try again"));
    auto process = DatabaseProcess::start(arguments_);
    if (!process) return model::Failure("The process of a database cannot be started: " + process.error());
    if (!key.empty()) spdlog::info("database started key={} pid={}", key, (*process)->pid());
    return databases_.emplace(key, std::make_unique<DatabaseRelay>(std::move(*process), admin_hint_)).first->second.get();
  }

  // Refuses further requests, and tells all databases to stop. Returns whether they have.
  bool close() {
    is_closed_ = true;
    while (!databases_.empty()) drop(std::string(databases_.begin()->first));
    tick(0, {});
    return stopping_.empty();
  }

  void handle(net::Exchange exchange) override {
    try {
      route(std::move(exchange));
    } catch (const std::system_error& error) {
      spdlog::error("a request failed for lack of threads error=\"{}\"", error.what());
    }
  }

  net::HttpResponse refusal(net::Refusal) override {
    return database_refusal("The request is malformed, too large or too slow, or the server is overloaded");
  }

  void tick(size_t worker, std::chrono::steady_clock::time_point) override {
    if (worker != 0) return;  // the side thread
    std::vector<std::string> unused;
    for (auto& [key, holder] : holders_) {
      if (!holder.send("\n")) unused.push_back(key);
    }
    for (const auto& [key, database] : databases_) {
      if (has_failed_to_start(*database)) unused.push_back(key);
    }
    for (const std::string& key : unused) drop(key);
    std::erase_if(stopping_, [](const auto& database) { return database->has_stopped(); });
  }

 private:
  static constexpr size_t kStoppingMax = 256;

  static bool has_failed_to_start(const DatabaseRelay& database) {
    return !database.is_starting() && database.addresses() == nullptr;
  }

  void route(net::Exchange exchange) {
    const net::HttpRequest& request = exchange.request();
    const std::string target(request.target());
    const std::string_view path = std::string_view(target).substr(0, target.find('?'));
    if (is_closed_) return exchange.respond(net::admin_error(503, "The server is stopping"));
    if (request.method == net::Method::kOther) return exchange.respond(net::admin_error(405, "Use GET or POST"));
    if (!request.header("x-amz-target") && request.method != net::Method::kOptions) {
      if (path.starts_with(kDatabasesPath))
        return administer(std::move(exchange), path.substr(kDatabasesPath.size()), target.substr(path.size()));
      if (std::ranges::count(kRelayedAdminPaths, path) != 0)
        return exchange.respond(net::admin_error(404, name_the_database(path)));
    }
    const std::string key = request.method == net::Method::kOptions ? std::string() : database_key_of(request);
    // Browsers send these without asking the server first.
    if (!databases_.contains(key) && !request.header("x-amz-target") && net::is_cross_origin(request) && !key.empty())
      return exchange.respond(net::admin_error(403, "A web page can start a database only with a request of the API"));
    const auto database = open(key);
    if (!database) return exchange.respond(database_refusal(database.error()));
    (*database)->relay(std::move(exchange));
  }

  // `path` is what follows kDatabasesPath.
  void administer(net::Exchange exchange, std::string_view path, const std::string& query) {
    const net::HttpRequest& request = exchange.request();
    if (net::is_cross_origin(request) || net::may_be_dns_rebinding(request, own_names_))
      return exchange.respond(net::admin_error(403, "Web pages may not call /databases"));
    if (path.size() <= 1) return exchange.respond(net::admin_json(200, list()));
    const size_t key_end = std::min(path.find('/', 1), path.size());
    const std::string key = api::percent_decoded(path.substr(1, key_end - 1));
    const std::string action(path.substr(key_end));
    const bool is_own = request.method == net::Method::kPost && (action == "/drop" || action == "/hold");
    if (path.front() != '/' || (!is_own && std::ranges::count(kRelayedAdminPaths, action) == 0))
      return exchange.respond(net::admin_error(
          404, "Below /databases/KEY, POST /reset, /faults, /faults/clear, /hold or /drop, or GET /faults, /requests or /dev"));
    if (action == "/drop") return exchange.respond(net::admin_json(200, fmt::format(R"({{"dropped":{}}})", drop(key))));
    const auto database = open(key, action == "/hold");
    if (!database) return exchange.respond(database_refusal(database.error()));
    if (action != "/hold") return (*database)->relay(std::move(exchange), action + query);
    if (holders_.contains(key))
      return exchange.respond(net::admin_error(409, "Another client holds this database: choose another access key"));
    exchange.begin(net::admin_text(200, {}));
    holders_.emplace(key, std::move(exchange));
  }

  // Returns whether there was such a database.
  bool drop(const std::string& key) {
    holders_.erase(key);
    auto database = databases_.extract(key);
    if (database.empty()) return false;
    database.mapped()->request_stop();
    stopping_.push_back(std::move(database.mapped()));
    if (!key.empty()) spdlog::info("database dropped key={}", key);
    return true;
  }

  std::string list() const {
    std::string text;
    api::json::Writer out(text);
    out.begin_object().key("databases_max").integer(databases_max_).key("databases").begin_array();
    for (const auto& [key, database] : databases_) {
      if (key.empty()) continue;
      out.begin_object().key("key").string(key).key("pid").integer(database->process().pid());
      if (const DatabaseAddresses* addresses = database->addresses())
        out.key("admin_url").string("http://" + addresses->admin.host_header());
      out.end_object();
    }
    out.end_array().end_object();
    return text;
  }

  const std::vector<std::string> arguments_;
  const size_t databases_max_;
  const std::string admin_hint_;
  const std::vector<std::string> own_names_;
  std::map<std::string, std::unique_ptr<DatabaseRelay>> databases_;
  std::map<std::string, net::Exchange> holders_;  // a database is dropped when its holder's connection ends
  std::vector<std::unique_ptr<DatabaseRelay>> stopping_;
  bool is_closed_ = false;
};

// Clients need no admin port, but the image's health check and `stator stop` do.
net::AdminRoutes per_key_admin_routes(const std::string& instance, const std::atomic<bool>& ready) {
  const auto anybody = net::AdminCaller::kAnybody;
  net::AdminRoutes routes{net::get_route("/livez", anybody, [](const auto&) { return net::admin_text(200, "ok\n"); }),
                          net::get_route("/readyz", anybody,
                                         [&ready](const auto&) {
                                           return ready ? net::admin_text(200, "ok\n") : net::admin_text(503, "not ready\n");
                                         }),
                          net::get_route(net::kInstancePath, anybody,
                                         [instance](const auto&) { return net::admin_json(200, net::instance_json(instance)); })};
  for (const std::string_view path : kRelayedAdminPaths) {
    const auto refuse = [path](net::Exchange exchange) { exchange.respond(net::admin_error(409, name_the_database(path))); };
    for (const net::Method method : {net::Method::kGet, net::Method::kPost})
      routes.push_back({method, std::string(path), anybody, refuse});
  }
  // Commands ask for the nodes first.
  routes.push_back(
      net::get_route("/cluster", anybody, [](const auto&) { return net::admin_error(409, name_the_database("/...")); }));
  return routes;
}

// The relays need the io thread until they have stopped.
void close_databases(net::HttpServer& port, DatabaseRouter& router) {
  for (bool closed = false; !closed; std::this_thread::sleep_for(kDatabasePoll)) {
    const auto result = std::make_shared<std::promise<bool>>();
    std::future<bool> outcome = result->get_future();
    port.post([result, &router] { result->set_value(router.close()); });
    closed = outcome.get();
  }
}

}  // namespace

int serve_database_per_key(const ServeConfig& config, std::vector<std::string> arguments, std::string_view version) {
  block_stop_signals();
  raise_descriptor_limit();
  start_logging(config.log_level);
  // The databases share the machine and the log.
  if (config.resources.cores == 0) arguments.emplace_back("--cores=1");
  if (config.log_level == "info" && config.log_requests != "all") arguments.emplace_back("--log-level=warn");

  const std::string instance = std::to_string(os::random<uint64_t>());
  ServerRecord record("");
  std::atomic<bool> ready{false};
  const auto admin = start_admin_port(config, per_key_admin_routes(instance, ready), {});
  if (!admin) return print_error(admin.error());
  const uint16_t admin_port = (*admin)->port();
  DatabaseRouter router(std::move(arguments), config.databases_max, fmt::format("{} {}", admin_port, instance),
                        (*admin)->own_names());
  const auto first = router.open("");
  if (!first) return print_error(first.error());
  while ((*first)->is_starting()) {
    if (server_stop_signal_came(kDatabasePoll)) return 0;
  }
  if ((*first)->addresses() == nullptr) return print_error("the first database did not start");

  ResourcePlan plan = plan_resources(plan_input_of(config));
  plan.http_threads = 1;
  const auto port = start_api_port(config, plan, router, nullptr, nullptr);
  if (!port) return print_error(port.error());
  publish_ports(config, (*port)->port(), **admin, instance);
  record.add_addresses(local_url(config, (*port)->port()), local_url(config, admin_port), instance);
  ready = true;
  warn_of_open_doors(config, false);
  print_banner(config, false, version, (*port)->port(), admin_port);
  wait_for_server_stop([] {});
  ready = false;
  close_databases(**port, router);
  return 0;
}

}  // namespace stator::server
