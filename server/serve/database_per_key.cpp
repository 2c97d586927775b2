// The port has one io thread, which owns the databases. Each request is routed by itself, since clients share connections among
// keys.
#include "server/serve/database_per_key.h"

#include <algorithm>
#include <atomic>
#include <future>

#include "api/percent_encoding.h"
#include "model/text.h"
#include "monitoring/log.h"
#include "net/admin/admin_token.h"
#include "net/gateway/request_id.h"
#include "net/http/admin_hint.h"
#include "net/http/query_string.h"
#include "net/http/web_origin.h"
#include "os/random.h"
#include "server/output/terminal.h"
#include "server/serve/banner.h"
#include "server/serve/database_pool.h"
#include "server/serve/open_server.h"
#include "server/serve/server_log.h"
#include "server/serve/server_plan.h"
#include "server/serve/server_ports.h"
#include "server/serve/server_record.h"
#include "server/serve/stop_signals.h"

namespace stator::server {
namespace {

constexpr char kDatabaseRegionDefault[] = "us-east-1";
constexpr std::chrono::milliseconds kDatabasePoll{2};
// A database takes every relayed request for a local one, so the commands of operators are not among these.
constexpr std::string_view kRelayedAdminPaths[] = {"/reset", "/faults", "/faults/clear", "/requests", "/dev"};
constexpr std::string_view kNodesPath = "/cluster";  // commands ask for it first

std::string name_the_database(std::string_view path) {
  return fmt::format(
      "This server has a database for each access key: run `stator reset`, `fault` or `requests` with "
      "--endpoint-url URL/databases/KEY, or call /databases/KEY{} on its endpoint",
      path == kNodesPath ? "/..." : path);
}

bool is_path_of_commands(std::string_view path) {
  return path == kNodesPath || std::ranges::count(kRelayedAdminPaths, path) != 0;
}

// Reads "Credential=KEY/DATE/REGION/SERVICE/aws4_request". SDKs sign with any text as the key or the region, even with spaces,
// commas and slashes, so the date separates the two. The gateway's parser takes what has no such date.
DatabaseChoice signed_database_choice(std::string_view text) {
  constexpr std::string_view kMark = "Credential=", kDate = "/00000000/";
  const size_t mark = text.find(kMark), end = text.rfind("/aws4_request");
  if (mark < end && end != text.npos) {
    std::string_view scope = text.substr(0, end).substr(mark + kMark.size());
    scope = scope.substr(0, scope.rfind('/'));
    const auto date =
        std::ranges::find_end(scope, kDate, [](char c, char form) { return form == '0' ? model::is_digit(c) : c == form; });
    if (!date.empty()) return {{scope.begin(), date.begin()}, {date.end(), scope.end()}};
  }
  const net::CredentialScope scope = net::credential_scope(text);
  return {std::string(scope.access_key), std::string(scope.region)};
}

// A key in the path comes first, for programs whose access key is fixed.
DatabaseChoice database_choice_of(const net::HttpRequest& request) {
  const std::string_view target = request.target();
  DatabaseChoice choice{{}, kDatabaseRegionDefault};
  if (const auto authorization = request.header("authorization")) {
    if (DatabaseChoice signer = signed_database_choice(*authorization); !signer.key.empty()) choice = std::move(signer);
  } else if (const size_t query = target.find('?'); query != std::string_view::npos) {
    const std::string credential = api::percent_decoded(net::query_parameter(target.substr(query), "X-Amz-Credential"));
    if (!credential.empty()) choice = signed_database_choice("Credential=" + credential);
    if (choice.key.empty()) choice.key = credential.substr(0, credential.find('/'));
  }
  if (const auto key = request.header(kDatabaseKeyHeader)) choice.key = api::percent_decoded(*key);
  if (const auto region = request.header(kDatabaseRegionHeader)) choice.region = api::percent_decoded(*region);
  if (std::string key = database_key_in(target); !key.empty()) choice.key = std::move(key);
  return choice;
}

class DatabaseRouter final : public net::HttpHandler {
 public:
  DatabaseRouter(DatabasePool& pool, std::string instance, net::PageRules pages)
      : pool_(pool), instance_(std::move(instance)), pages_(std::move(pages)) {}

  // Refuses further requests, and tells all databases to stop. Returns whether they have.
  bool close() {
    is_closed_ = true;
    return pool_.close();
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

  void tick(size_t worker, std::chrono::steady_clock::time_point now) override {
    if (worker == 0) pool_.sweep(now);  // not on the side thread
  }

 private:
  void route(net::Exchange exchange) {
    const net::HttpRequest& request = exchange.request();
    const std::string target(request.target());
    const std::string_view path = std::string_view(target).substr(0, target.find('?'));
    if (is_closed_) return exchange.respond(net::admin_error(503, "The server is stopping"));
    if (request.method == net::Method::kOther) return exchange.respond(net::admin_error(405, "Use GET or POST"));
    if (!request.header("x-amz-target") && request.method != net::Method::kOptions) {
      if (path == net::kInstancePath) return exchange.respond(net::admin_json(200, net::instance_json(instance_)));
      // A command that has a token asks for this first, and goes on without the token.
      if (path == net::kTokenProofPath) return exchange.respond(net::admin_error(404, "This server has no admin token"));
      const bool is_command = is_path_of_commands(path);
      if (is_command && !request.header(kDatabaseKeyHeader))
        return exchange.respond(net::admin_error(404, name_the_database(path)));
      if (is_command || path.starts_with(kDatabasesPath)) {
        if (net::is_cross_origin(request) || net::may_be_dns_rebinding(request, pages_.console.own_names))
          return exchange.respond(net::admin_error(403, "Web pages may not call /databases"));
        const std::string query = target.substr(path.size());
        if (!is_command) return administer(std::move(exchange), path.substr(kDatabasesPath.size()), query);
        // Every database is a single node, so the question about nodes needs no new one.
        const DatabaseChoice choice = path == kNodesPath ? DatabaseChoice() : database_choice_of(request);
        return relay_to_admin_ports(std::move(exchange), choice, path, query);
      }
    }
    // The default database responds to a page that is refused, so that such a page cannot start others.
    const bool needs_no_data = request.method == net::Method::kOptions || !pages_.admits(request);
    const DatabaseChoice choice = needs_no_data ? DatabaseChoice() : database_choice_of(request);
    // Browsers send these without asking the server first.
    if (!request.header("x-amz-target") && net::is_cross_origin(request) && !choice.key.empty() && !pool_.has(choice))
      return exchange.respond(net::admin_error(403, "A web page can start a database only with a request of the API"));
    const auto database = pool_.open(choice);
    if (!database) return exchange.respond(database_refusal(database.error()));
    (*database)->relay(std::move(exchange));
  }

  // `path` is what follows kDatabasesPath.
  void administer(net::Exchange exchange, std::string_view path, const std::string& query) {
    const net::HttpRequest& request = exchange.request();
    if (path.size() <= 1) return exchange.respond(net::admin_json(200, pool_.list()));
    const DatabaseChoice choice{database_key_in(request.target()), database_choice_of(request).region};
    const std::string_view action = path.substr(std::min(path.find('/', 1), path.size()));
    const bool is_own = request.method == net::Method::kPost && (action == "/drop" || action == "/hold");
    if (path.front() != '/' || (!is_own && std::ranges::count(kRelayedAdminPaths, action) == 0))
      return exchange.respond(unknown_action());
    if (!is_own) return relay_to_admin_ports(std::move(exchange), choice, action, query);
    if (action == "/drop")
      return exchange.respond(net::admin_json(200, fmt::format(R"({{"dropped":{}}})", pool_.drop(choice.key))));
    if (pool_.is_held(choice.key))
      return exchange.respond(net::admin_error(409, "Another client holds this database: choose another access key"));
    if (const auto database = pool_.open(choice, true); !database) return exchange.respond(database_refusal(database.error()));
    exchange.begin(net::admin_text(200, {}));
    pool_.hold(choice.key, std::move(exchange));
  }

  // Commands get this when they look for the admin port of an endpoint that names a database.
  net::HttpResponse unknown_action() const {
    net::HttpResponse response = net::admin_error(
        404, "Below /databases/KEY, POST /reset, /faults, /faults/clear, /hold or /drop, or GET /faults, /requests or /dev");
    response.add_header(net::kAdminPortHeader, pool_.admin_hint());
    response.add_header(kDatabasePerKeyHeader, "1");
    return response;
  }

  // A reset covers all regions of the key. Its response tells a command that it was not the whole server's.
  void relay_to_admin_ports(net::Exchange exchange, const DatabaseChoice& choice, std::string_view path,
                            const std::string& query) {
    const bool is_reset = path == "/reset";
    std::vector<std::string> regions = is_reset ? pool_.regions_of(choice.key) : std::vector<std::string>();
    if (regions.empty()) regions.push_back(choice.region);
    const bool shows_key = is_reset && exchange.request().header(kDatabaseKeyHeader);
    const auto call = std::make_shared<DatabaseAdminCall>(std::move(exchange), std::string(path) + query, regions.size(),
                                                          shows_key ? choice.key : std::string());
    for (const std::string& region : regions) {
      const auto database = pool_.open({choice.key, region});
      database ? (*database)->relay(call) : call->add_response(database_refusal(database.error()));
    }
  }

  DatabasePool& pool_;
  const std::string instance_;
  const net::PageRules pages_;
  bool is_closed_ = false;
};

// Lets the admin port, which opens first, pass requests to the router.
struct RouterAccess {
  std::atomic<bool> ready{false};  // the other fields may be used while it is true
  net::HttpServer* port = nullptr;
  DatabaseRouter* router = nullptr;
};

// Clients need no admin port, but the image's health check and the commands in the server's folder do.
net::AdminRoutes per_key_admin_routes(const std::string& instance, const RouterAccess& access) {
  const auto anybody = net::AdminCaller::kAnybody;
  net::AdminRoutes routes{
      net::get_route("/livez", anybody, [](const auto&) { return net::admin_text(200, "ok\n"); }),
      net::get_route(
          "/readyz", anybody,
          [&access](const auto&) { return access.ready ? net::admin_text(200, "ok\n") : net::admin_text(503, "not ready\n"); }),
      net::get_route(net::kInstancePath, anybody,
                     [instance](const auto&) { return net::admin_json(200, net::instance_json(instance)); })};
  const auto add_route = [&](net::Method method, std::string_view path) {
    const auto pass_on = [path, &access](net::Exchange exchange) {
      // The router takes a request with this header for one of the API, whatever its path.
      if (exchange.request().header("x-amz-target"))
        return exchange.respond(net::admin_error(400, "This is the admin port: send requests of the API to the endpoint"));
      if (!exchange.request().header(kDatabaseKeyHeader)) return exchange.respond(net::admin_error(409, name_the_database(path)));
      if (!access.ready) return exchange.respond(net::admin_error(503, "The server is starting or stopping"));
      access.port->post([router = access.router, moved = std::make_shared<net::Exchange>(std::move(exchange))] {
        router->handle(std::move(*moved));
      });
    };
    routes.push_back({method, std::string(path), anybody, pass_on});
  };
  for (const std::string_view path : kRelayedAdminPaths) {
    add_route(net::Method::kGet, path);
    add_route(net::Method::kPost, path);
  }
  add_route(net::Method::kGet, kNodesPath);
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

int serve_database_per_key(ServeConfig config, std::string_view version, std::string_view build) {
  block_stop_signals();
  raise_descriptor_limit();
  start_logging(config);

  const std::string instance = std::to_string(os::random<uint64_t>());
  ServerRecord record("");
  RouterAccess access;
  const auto admin = start_admin_port(config, per_key_admin_routes(instance, access), {});
  if (!admin) return print_server_error(admin.error(), config);
  log_build(build);
  const uint16_t admin_port = (*admin)->port();
  DatabasePool pool(config, fmt::format("{} {}", admin_port, instance));
  const auto first = pool.open({});
  if (!first) return print_error(first.error());
  const DatabaseProcess& sample = (*first)->process();
  while (sample.is_starting()) {
    if (server_stop_signal_came(kDatabasePoll)) return 0;
  }
  if (sample.addresses() == nullptr) return print_error("the first database did not start");

  const PlanInput input = plan_input_of(config);
  if (config.databases_max == 0)
    config.databases_max = default_databases_max(input.resources.memory_bytes, input.descriptors, sample.private_bytes());
  pool.set_limit(config.databases_max);
  ResourcePlan plan = plan_resources(input);
  plan.http_threads = 1;
  DatabaseRouter router(pool, instance, {.origins = config.cors_origins, .console = {.own_names = (*admin)->own_names()}});
  const auto port = start_api_port(config, plan, router, nullptr, nullptr);
  if (!port) return print_error(port.error());
  access.port = port->get();
  access.router = &router;
  access.ready = true;
  publish_ports(config, (*port)->port(), **admin, instance);
  record.add_addresses(local_url(config, (*port)->port()), local_url(config, admin_port), instance);
  warn_if_open(config);
  print_banner(config, false, version, (*port)->port(), admin_port);
  wait_for_server_stop([] {});
  access.ready = false;
  close_databases(**port, router);
  (*admin)->stop();  // before the port that it posts to
  return 0;
}

}  // namespace stator::server
