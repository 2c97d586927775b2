// Wires the parts by hand and takes them down in the reverse order. The admin port comes first and goes last,
// so that it can tell whoever asks that this node is not ready yet, or not any more.
#include "cli/serve/serve.h"

#include <signal.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <memory>
#include <random>
#include <thread>

#include "actors/node/node.h"
#include "actors/partition/key_insights.h"
#include "actors/replica/turns.h"
#include "api/registry/internal_operations.h"
#include "api/registry/registry.h"
#include "api/scaling/scaling_operations.h"
#include "cli/client/client_lines.h"
#include "cli/client/terminal.h"
#include "cli/remote/admin_ports.h"
#include "cli/serve/access_state.h"
#include "cli/serve/bucket_rules.h"
#include "cli/serve/client_traffic.h"
#include "cli/serve/console_peers.h"
#include "cli/serve/replace_store.h"
#include "cli/serve/replaced_cluster.h"
#include "cli/serve/restart.h"
#include "cli/serve/server_log.h"
#include "cli/serve/server_metrics.h"
#include "cli/serve/server_regions.h"
#include "cli/serve/server_security.h"
#include "cli/serve/test_services.h"
#include "cli/settings/archive_address.h"
#include "cli/settings/aws_settings.h"
#include "cli/settings/kinesis_address.h"
#include "cli/settings/master_key_source.h"
#include "cli/version.h"
#include "consumers/trigger_gate.h"
#include "monitoring/log.h"
#include "monitoring/metrics.h"
#include "net/admin/access_commands.h"
#include "net/admin/admin_server.h"
#include "net/gateway/access_guard.h"
#include "net/gateway/gateway.h"
#include "net/http/admin_hint.h"
#include "net/http/http_server.h"
#include "storage/files/env_unsynced.h"
#include "storage/files/folder_access.h"

namespace stator::cli {
namespace {

constexpr auto kDrainTime = std::chrono::seconds(10);  // above a request's own deadline
constexpr uint16_t kPortsTried = 20;       // from the default one upwards, where nobody chose a port
constexpr int kStoreFailed = 3;  // exit code
constexpr unsigned kFewCores = 2;  // threads that hand work to each other cost more there than they gain (actors/replica/turns.h)
constexpr uint16_t kPortOfAdminUi = 8001;  // dynamodb-admin's: not to be taken
// Descriptors that clients do not get, since a store that cannot open a file writes no more: the tables of two databases
// (EngineOptions::open_files_max), connections of other processes and to them (LinkLimits), the admin port's, and some.
constexpr uint64_t kDescriptorsKept = 2'048;

// As many descriptors as the system lets us have without asking: connections and table files.
void raise_descriptor_limit() {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = limit.rlim_max;
  setrlimit(RLIMIT_NOFILE, &limit);
}

// As many as HttpLimits says, or what the limit of descriptors leaves for them: a quarter of it at least.
uint32_t connections_max() {
  const uint32_t wanted = net::HttpLimits{}.connections_max;
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return wanted;
  const uint64_t descriptors = limit.rlim_cur;
  const uint64_t left = std::max(descriptors - std::min(descriptors, kDescriptorsKept), descriptors / 4);
  if (left >= wanted) return wanted;
  spdlog::warn("the limit on open files allows fewer connections limit={} connections_max={} raise_with=\"ulimit -n\"", descriptors,
               left);
  return static_cast<uint32_t>(left);
}

sigset_t stop_signals() {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGINT);
  sigaddset(&signals, SIGTERM);
  return signals;
}

// Which signal came.
int wait_for_stop(const sigset_t& signals, MasterKeyWatch keys) {
  int number = 0;
  if (!keys.is_useful()) return sigwait(&signals, &number), number;
  constexpr timespec kLookInterval{1, 0};
  while ((number = sigtimedwait(&signals, nullptr, &kLookInterval)) < 0) keys.look();
  return number;
}

// As a crash would: what this node acknowledged, others have too, and nothing that it might still write can be trusted.
[[noreturn]] void end_at_once() {
  spdlog::critical("this node exits so that its peers take over; fix the cause and start it again");
  spdlog::default_logger()->flush();
  std::_Exit(kStoreFailed);
}

// What a damaged store makes of the process (actors/node/node_options.h): the next start asks the others for everything.
class StartAnew {
 public:
  void operator()(bool serves) {
    const bool told = wanted_.exchange(true);
    if (!serves) restart_process(kStoreFailed);
    if (!told) ::kill(::getpid(), SIGTERM);  // ends in order; a second one would end it at once
  }
  bool wanted() const { return wanted_; }

 private:
  std::atomic<bool> wanted_{false};
};

int failed(const std::string& why) { return print_error(why); }

std::string listen_failure(const net::ListenError& error, const std::string& host, uint16_t port,
                           const char* flag) {
  const std::string where = host + ":" + std::to_string(port);
  switch (error.kind) {
    case net::ListenError::Kind::kAddressInUse:
      return where + " is taken by another process: choose another port with " + flag +
             " (0 picks a free one)";
    case net::ListenError::Kind::kPermission:
      return where + " needs privileges that this user lacks: choose a port from 1024 up with " + flag;
    case net::ListenError::Kind::kBadAddress:
      return "'" + host + "' is not an address of this machine: choose one with --host";
    case net::ListenError::Kind::kOther:
      break;
  }
  return "cannot listen on " + where + ": " + error.text;
}

// Listens by `start(port)`; where the port is a default that is taken, on the next free one.
template <class Server>
model::Result<std::unique_ptr<Server>, std::string> listen(
    const std::string& host, uint16_t port, bool port_given, const char* flag,
    const std::function<model::Result<std::unique_ptr<Server>, net::ListenError>(uint16_t)>& start) {
  for (uint16_t tried = port;; ++tried) {
    if (!port_given && tried == kPortOfAdminUi) continue;
    auto server = start(tried);
    if (server) {
      if (tried != port)
        spdlog::warn("port in use, using another one taken={} picked={} choose_with={}", port, tried, flag);
      return std::move(server).value();
    }
    const bool next = !port_given && server.error().kind == net::ListenError::Kind::kAddressInUse &&
                      tried + 1 < port + kPortsTried;
    if (!next) return model::Failure(listen_failure(server.error(), host, tried, flag));
  }
}

// What a client on this machine writes for `host`.
std::string url(const ServeConfig& config, uint16_t port) {
  const std::string& host = config.host;
  std::string name = host;
  if (host == "0.0.0.0" || host == "::") {
    name = "127.0.0.1";
  } else if (host.find(':') != std::string::npos) {
    name = "[" + host + "]";
  }
  return (config.security.tls_cert.empty() ? "http://" : "https://") + name + ":" + std::to_string(port);
}

void print_banner(const ServeConfig& config, bool auth, std::string_view version, uint16_t port, uint16_t admin_port) {
  const std::string endpoint = url(config, port);
  std::printf(
      "Stator %.*s serves the DynamoDB API\n\n"
      "  endpoint  %s\n"
      "  console   %s/console\n"
      "  metrics   %s/metrics\n"
      "  data      %s\n%s\n"
      "%s\n"
      "Ctrl-C stops it.\n",
      static_cast<int>(version.size()), version.data(), endpoint.c_str(),
      url(config, admin_port).c_str(), url(config, admin_port).c_str(),
      config.in_memory ? "in memory, gone with this process" : config.data_dir.c_str(),
      config.dev ? dev_lines("{}").c_str() : "",
      client_lines(endpoint, auth, config.security.tls_cert, config.region.name).c_str());
  std::fflush(stdout);
}

uint64_t random_epoch() {
  std::random_device device;  // getrandom
  return (uint64_t{device()} << 32) | device();
}

// Requires config.cluster.
actors::ClusterOptions cluster_options(const ServeConfig& config, std::string_view version, uint16_t admin_port) {
  actors::ClusterOptions options;
  options.node = model::NodeId(config.cluster->node_id);
  options.zone = config.cluster->zone;
  options.listen = {config.cluster->listen_host, config.cluster->listen_port};
  for (const std::string& address : config.cluster->join) {
    auto parsed = net::parse_link_address(address);
    if (parsed.ok()) options.join.push_back(*parsed);  // read_config() refuses the others
  }
  options.client_address = advertised_url(config, config.port);
  options.admin_address = advertised_url(config, admin_port);
  options.version = version;
  options.replace_dead_after_s = config.cluster->replace_dead_after_s;
  options.split_limits = {uint64_t{config.split_mib} * 1024 * 1024, config.split_calls};
  return options;
}

// The gateway and its port. Others are told the port of a node of a cluster before it listens, so it is not replaced.
model::Result<std::unique_ptr<net::HttpServer>, std::string> start_server(const ServeConfig& config, net::Gateway& gateway,
                                                                          const std::shared_ptr<net::TlsCredentials>& tls) {
  net::HttpLimits limits;
  limits.connections_max = connections_max();
  const auto start = [&](uint16_t port) {
    net::HttpServerOptions options;
    options.host = config.host;
    options.port = port;
    options.threads = config.http_threads;
    options.limits = limits;
    options.tls = tls;
    return net::HttpServer::start(options, gateway);
  };
  const bool fixed = config.port_given || config.cluster;
  return listen<net::HttpServer>(config.host, config.port, fixed, "--port", start);
}

net::AccessOptions access_options(const AccessConfig& config) {
  net::AccessOptions options;
  options.required = config.auth;
  if (config.audit == "off") options.audit = net::Audit::kOff;
  if (config.audit == "all") options.audit = net::Audit::kAll;
  return options;
}

// Says what is open, and how it is closed.
void warn_of_open_doors(const ServeConfig& config, const net::AccessGuard& guard) {
  const bool here = config.host.starts_with("127.") || config.host == "localhost" || config.host == "::1";
  if (!guard.required() && !here)
    spdlog::warn("whoever reaches this server can read and change all data host={} close_with=\"--auth on\"", config.host);
}

net::GatewayOptions gateway_options(const ServeConfig& config, net::AccessGuard& guard, const net::AdminServer& admin,
                                    const std::string& instance) {
  net::GatewayOptions options;
  options.admin_hint = std::to_string(admin.port()) + " " + instance;
  options.guard = &guard;
  options.operations = api::operations();
  options.own_operations = api::own_operations();
  options.scaling_operations = api::scaling_operations();
  options.workers = config.http_threads;
  options.cors_origins = config.cors_origins;
  options.console = {admin.port(), admin.own_names()};
  options.boot_epoch = random_epoch();
  return options;
}

actors::NodeOptions node_options_of(const ServeConfig& config) {
  actors::NodeOptions options;
  options.data_dir = config.data_dir;
  options.in_memory = config.in_memory;
  options.partitions_per_table = config.partitions_per_table;
  options.disk_reserve_bytes = uint64_t{config.disk_reserve_mib} * 1024 * 1024;
  options.scrub_bytes_per_second = uint64_t{config.scrub_mib_per_second} * 1024 * 1024;
  options.throttling = config.throttling;
  options.stream_retention_micros = uint64_t{config.stream_retention_s} * 1'000'000;
  options.collection_bytes_max = config.collection_bytes_max;
  options.archive_interval = std::chrono::seconds(config.archive_interval_s);
  if (config.test_format_max != 0) options.formats_max = config.test_format_max;
  return options;
}

}  // namespace

int serve(const ServeConfig& given, const AccessConfig& access, std::string_view version) {
  ServeConfig config = given;
  const sigset_t signals = stop_signals();
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  raise_descriptor_limit();
  start_logging(config.log_level);
  const auto opened = TestServices::open(config);
  if (!opened) return failed(opened.error());
  TestServices& tests = **opened;

  monitoring::Metrics metrics(version, commit_of_version(full_version()));
  std::atomic<const actors::Node*> serving{nullptr};  // while clients may come
  std::atomic<const actors::Node*> running{nullptr};
  std::atomic<bool> was_ready{false};
  const auto ready = [&] {
    const actors::Node* node = serving.load();
    const bool is_ready = node != nullptr && node->ready() && tests.loaded();
    if (is_ready) was_ready = true;
    return is_ready;
  };
  const auto cluster_status = [&]() -> std::optional<std::string> {
    const actors::Node* node = running.load();
    return node ? std::optional(node->status_json()) : std::nullopt;
  };
  const auto admin_options = admin_access(config);
  if (!admin_options) return failed(admin_options.error());
  auto tls_of_nodes = link_tls(config);
  if (!tls_of_nodes) return failed(tls_of_nodes.error());
  add_server_metrics(metrics, config, {admin_options->tls, tls_of_nodes->credentials}, ready);
  std::atomic<net::AccessCommands*> commands{nullptr};  // while the node runs
  const auto command = [&](const std::string& body, net::AccessCommands::Done done) {
    net::AccessCommands* now = commands.load();
    if (now == nullptr) return done({503, R"({"message":"The node is starting or stopping"})"});
    now->run(body, std::move(done));
  };
  const auto key_counts = [&](const std::string& table, const std::string& index) -> std::optional<std::string> {
    const actors::Node* node = running.load();
    return node ? node->insights().counts_json(table, index) : std::nullopt;
  };
  ServerRegions regions(config.region);
  if (const auto listens = regions.listen(access.auth); !listens) return failed(listens.error());
  net::AdminRoutes routes = net::health_routes(metrics, ready);
  routes.push_back(net::document_route("/cluster", cluster_status));
  const std::string instance = std::to_string(random_epoch());
  routes.push_back(net::get_route(net::kInstancePath, net::AdminCaller::kAnybody, [instance](const net::HttpRequest&) {
    return net::admin_json(200, net::instance_json(instance));
  }));
  routes.push_back(net::document_route("/jobs", [&]() -> std::optional<std::string> {
    const actors::Node* node = running.load();
    return node ? std::optional(node->jobs_json()) : std::nullopt;
  }));
  std::ranges::move(tests.routes(access.auth), std::back_inserter(routes));
  routes.push_back(net::insights_route(key_counts));
  routes.push_back(net::command_route("/access", command));
  routes.push_back(regions.route());
  const auto ask_peer = [&](const net::PeerQuestion& question) { return ask_console_peer(question, config.security.tls_cert); };
  net::Console console({[&] { return metrics.collect(); }, cluster_status, ask_peer});
  for (net::AdminRoute& route : console.routes()) routes.push_back(std::move(route));
  const auto start_admin = [&](uint16_t port) { return net::AdminServer::start(config.host, port, routes, *admin_options); };
  auto admin = listen<net::AdminServer>(config.host, config.admin_port, config.admin_port_given,
                                        "--admin-port", start_admin);
  if (!admin) return failed(admin.error());

  if (!config.in_memory) storage::make_private_if_empty(config.data_dir);
  const auto disk = storage::disk_file_system();
  const auto unsynced = storage::unsynced_in_memory(*disk);
  if (const auto why = why_replaced(*disk, config.data_dir); why && config.cluster) return failed(*why);
  StartAnew start_anew;
  StoreReplaced replaced = StoreReplaced::kSound;
  if (config.cluster) replaced = replace_damaged_store(*disk, config, version);
  if (replaced == StoreReplaced::kStopped) return 0;
  if (replaced == StoreReplaced::kWiped) metrics.storage_damage_total.Increment();  // it was met before this start
  // What users' secrets are sealed with, on all nodes alike.
  const auto keys = master_keys_of(config, environment_variable);
  if (!keys) return failed(keys.error());
  if (*keys) spdlog::debug("master key id={}", (*keys)->id());
  net::AccessGuard guard(access_options(access));
  AccessState users(guard, *keys);
  actors::HomeThread home;
  actors::NodeOptions node_options = node_options_of(config);
  const unsigned cores = config.test_cores != 0 ? config.test_cores : std::thread::hardware_concurrency();
  if (config.http_threads == 1 && cores <= kFewCores) node_options.home = &home;
  node_options.index_lag = tests.index_lag();
  storage::FileSystem& files = config.test_power_loss ? *unsynced : *disk;
  node_options.state_changed = [&](std::shared_ptr<const cluster::ClusterState> state) {
    regions.state_changed(state);
    tests.state_changed(state);
    users.changed(std::move(state));
  };
  if (regions.transport()) node_options.region = {config.region.name, regions.address(), regions.transport(), regions.gate()};
  if (config.test_power_loss && !config.in_memory) node_options.files = unsynced.get();
  if (!config.archive.empty()) {
    auto archive = open_archive(config.archive, config.s3, environment_variable);
    if (!archive) return failed(archive.error());
    node_options.archive = std::move(*archive);
    node_options.archive_address = config.archive;
  }
  auto buckets = open_buckets(config.s3, environment_variable);
  if (!buckets) return failed(buckets.error());
  node_options.buckets = std::move(*buckets);
  node_options.bucket_rules = bucket_rules_of(config, guard);
  const auto encryption = encryption_of(config, files, keys->get());
  if (!encryption) return failed(encryption.error());
  if (*encryption) node_options.files = &(*encryption)->files();
  node_options.encrypted = *encryption && (*encryption)->encrypts();
  node_options.master_keys = *keys;
  if (config.cluster) {
    node_options.cluster = cluster_options(config, version, (*admin)->port());
    node_options.cluster->tls = std::move(*tls_of_nodes);
    node_options.store_failed = end_at_once;
    node_options.cluster->replaced = [&](const std::string& peer) { end_as_replaced(*disk, config.data_dir, peer); };
    // Once a process: where a new store is damaged again, a newer one would be no better.
    const bool again = replaced == StoreReplaced::kWiped || replaced == StoreReplaced::kRefused;
    if (!again) node_options.store_damaged = std::ref(start_anew);
  }
  const consumers::TriggerRules rules{config.trigger_exec, config.trigger_hosts,
                                      environment_without_secrets(config.security, keys->get())};
  node_options.triggers = {rules, find_kinesis_service(config.kinesis_endpoint, environment_variable), &guard};
  auto node = actors::Node::start(node_options, metrics);
  if (!node) return failed(node.error());
  const auto stop_node = [&] {
    regions.stop();
    (*node)->stop();
  };
  if (const std::string wrong = regions.wrong_name(); !wrong.empty()) return stop_node(), failed(wrong);
  if (*encryption) (*encryption)->start();

  consumers::TriggerGate trigger_gate(**node, rules);
  net::Dispatcher& gate = tests.start(trigger_gate, [&] { return (*node)->ready(); });
  // A single process opens its port when its tables are there. Nodes of a cluster need each other for that.
  if (!config.cluster && !tests.wait_until_loaded()) {
    tests.stop();
    stop_node();
    return tests.failure().empty() ? 0 : failed(tests.failure());
  }
  net::AccessCommands access_commands(**node, *keys);
  commands = &access_commands;
  net::GatewayOptions api_options = gateway_options(config, guard, **admin, instance);
  api_options.regions = regions.gate();
  // Scripts wait for each node to answer here before they start the next one, or form the cluster.
  api_options.healthy = [&] { return !(ready() || was_ready) || (*node)->has_majority(); };
  net::Gateway gateway(std::move(api_options), gate, metrics);
  auto server = start_server(config, gateway, admin_options->tls);
  if (!server) {
    tests.stop();
    stop_node();
    return failed(server.error());
  }
  regions.start(**node, **server);
  ClientTraffic traffic(config, **server, ready);
  metrics.on_scrape([&metrics, http = server->get()] {
    metrics.open_connections.Set(static_cast<double>(http->open_connections()));
    metrics.request_memory_bytes.Set(static_cast<double>(http->memory_bytes()));
  });
  home.set([http = server->get()](std::function<void()> work) { http->post(std::move(work)); });
  serving = node->get();
  running = node->get();
  console.start({std::string(version), (*server)->port(), (*admin)->port(), guard.required()});
  if (!config.in_memory) write_admin_address(config.data_dir, url(config, (*admin)->port()));
  warn_of_open_doors(config, guard);
  print_banner(config, access.auth, version, (*server)->port(), (*admin)->port());

  const int signal_number = wait_for_stop(signals, MasterKeyWatch(config, *keys));
  spdlog::info("stopping signal={}", signal_number == SIGINT ? "SIGINT" : "SIGTERM");
  serving = nullptr;  // nobody is sent here any more
  traffic.end(signal_number == SIGTERM && !start_anew.wanted(), signals);
  tests.stop();
  (*node)->hand_over();
  pthread_sigmask(SIG_UNBLOCK, &signals, nullptr);  // the next one ends the process at once
  home.set(nullptr);
  regions.stop_forwarded();
  (*server)->stop(kDrainTime);
  console.stop();
  running = nullptr;
  commands = nullptr;
  if (*encryption) (*encryption)->stop();
  stop_node();
  (*admin)->stop();
  metrics.remove_hooks();
  if (start_anew.wanted()) {
    spdlog::warn("restarting without the damaged data folder");
    restart_process(kStoreFailed);
  }
  if (const std::string wrong = regions.wrong_name(); !wrong.empty()) return failed(wrong);
  if (!tests.failure().empty()) return failed(tests.failure());
  spdlog::info("stopped");
  return 0;
}

}  // namespace stator::cli
