// Wires the parts by hand and takes them down in the reverse order. The admin port comes first and goes last,
// so that it can tell whoever asks that this node is not ready yet, or not any more.
#include "server/serve/serve.h"

#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <memory>

#include "actors/node/node.h"
#include "actors/partition/key_insights.h"
#include "api/registry/internal_operations.h"
#include "api/registry/registry.h"
#include "api/scaling/scaling_operations.h"
#include "consumers/trigger_gate.h"
#include "monitoring/log.h"
#include "monitoring/metrics.h"
#include "monitoring/standard_error.h"
#include "net/admin/access_commands.h"
#include "net/admin/admin_server.h"
#include "net/admin/requests_route.h"
#include "net/gateway/access_guard.h"
#include "net/gateway/gateway.h"
#include "net/http/admin_hint.h"
#include "net/http/http_server.h"
#include "os/random.h"
#include "server/output/terminal.h"
#include "server/serve/access_state.h"
#include "server/serve/banner.h"
#include "server/serve/bucket_rules.h"
#include "server/serve/client_traffic.h"
#include "server/serve/console_peers.h"
#include "server/serve/master_key_place.h"
#include "server/serve/node_setup.h"
#include "server/serve/open_server.h"
#include "server/serve/port_guard.h"
#include "server/serve/redaction.h"
#include "server/serve/replace_store.h"
#include "server/serve/replaced_cluster.h"
#include "server/serve/requirement_keeper.h"
#include "server/serve/restart.h"
#include "server/serve/server_health.h"
#include "server/serve/server_log.h"
#include "server/serve/server_metrics.h"
#include "server/serve/server_plan.h"
#include "server/serve/server_ports.h"
#include "server/serve/server_record.h"
#include "server/serve/server_regions.h"
#include "server/serve/server_reloads.h"
#include "server/serve/server_security.h"
#include "server/serve/server_space.h"
#include "server/serve/start_check.h"
#include "server/serve/stop_signals.h"
#include "server/serve/test_services.h"
#include "server/serve/watchdog.h"
#include "server/settings/archive_address.h"
#include "server/settings/aws_settings.h"
#include "server/settings/kinesis_address.h"
#include "server/settings/machine_resources.h"
#include "server/settings/master_key_source.h"
#include "server/version.h"
#include "storage/files/env_unsynced.h"
#include "storage/files/folder_access.h"

namespace stator::server {
namespace {

constexpr auto kDrainTime = std::chrono::seconds(10);  // above a request's own deadline
constexpr int kStoreFailed = 3;  // exit code

// As a crash would: what this node acknowledged, others have too, and nothing that it might still write can be trusted.
[[noreturn]] void end_at_once() {
  spdlog::critical("this node exits so that its peers take over; fix the cause and start it again");
  monitoring::flush_standard_error();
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

// Requires config.cluster.
actors::ClusterOptions cluster_options(const ServeConfig& config, uint16_t admin_port) {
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
  options.version = full_version();
  options.replace_dead_after_s = config.cluster->replace_dead_after_s;
  return options;
}

net::GatewayOptions gateway_options(const ServeConfig& config, net::AccessGuard& guard, const net::AdminServer& admin,
                                    const std::string& instance) {
  net::GatewayOptions options;
  options.admin_hint = std::to_string(admin.port()) + " " + instance;
  options.guard = &guard;
  options.operations = api::operations();
  options.own_operations = api::own_operations();
  options.other_services = api::other_services();
  options.pages = {config.cors_origins, guard.required(), {admin.port(), admin.own_names()}};
  if (!config.advertise_host.empty()) options.pages.console.own_names.push_back(config.advertise_host);
  if (!config.database_region.empty()) options.default_region = config.database_region;
  options.boot_epoch = os::random<uint64_t>();
  if (config.test_request_seconds != 0) options.request_deadline = std::chrono::seconds(config.test_request_seconds);
  return options;
}

// The parts of a server. start() may end at any step, and stop() takes down those that it has got to.
class ServerProcess {
 public:
  ServerProcess(ServeConfig config, std::string_view version, TestServices& tests)
      : config_(std::move(config)), version_(version), tests_(tests) {}

  // Returns the exit code.
  int run() {
    const Step started = start();
    const int signal_number = traffic_ ? wait_for_server_stop([this] { reloads_.request_reload(); }) : 0;
    const char* signal_name = signal_number == SIGINT ? "SIGINT" : signal_number == SIGHUP ? "SIGHUP" : "SIGTERM";
    watchdog_.begin_stop();
    if (traffic_) spdlog::info("stopping signal={}", signal_name);
    stop(signal_number == SIGTERM && !start_anew_.wanted() && !lacks_encryption_);
    if (!started && lacked_key_file_ && keeper_ && keeper_->lacks(model::Protection::kAuth)) discard_new_master_key(config_);
    if (!started) return print_server_error(started.error(), config_);
    if (start_anew_.wanted()) {
      spdlog::warn("restarting to get rid of the damaged data");
      restart_process(kStoreFailed);
    }
    if (lacks_encryption_) return end_without_encryption();
    if (const std::string wrong = regions_.wrong_name(); !wrong.empty()) return print_error(wrong);
    if (!tests_.failure().empty()) return print_server_error(tests_.failure(), config_);
    spdlog::info("stopped");
    return 0;
  }

 private:
  using Step = model::Result<void, std::string>;

  bool has_format_file() const { return disk_->FileExists(config_.data_dir + "/FORMAT"); }

  // Also succeeds, without serving, if the process was told to stop meanwhile.
  Step start() {
    if (!config_.in_memory) disk_->reserve().make_room_for_small_files();
    if (Step done = start_admin(); !done) return done;
    log_build(full_version());  // before the data folder is opened, so that a crash or a refusal there shows the build
    if (!config_.in_memory) storage::make_private_if_empty(config_.data_dir);
    if (config_.cluster) {
      if (const auto why = why_replaced(*disk_, config_.data_dir)) return model::Failure(*why);
      if (Step loaded = load_master_keys(); !loaded) return loaded;
      replaced_ = replace_damaged_store(*disk_, config_, version_, keys_, node_options_.replaced_replicas);
    }
    if (replaced_ == StoreReplaced::kStopped) return {};
    if (replaced_ == StoreReplaced::kWiped) metrics_.storage_damage_total.Increment();  // it was met before this start
    const bool is_new = !config_.in_memory && !has_format_file();
    if (is_new && replaced_ == StoreReplaced::kSound) {
      if (Step checked = check_new_folder_is_not_open(config_); !checked) return checked;
    }
    Step started = start_node();
    if (is_new && has_format_file()) storage::hide_from_git(config_.data_dir);
    if (!started) return started;
    if (!config_.in_memory && disk_->reserve().lacks_support())
      spdlog::warn("this file system cannot reserve space for the next start: keep other programs from filling the disk");
    if (Step done = start_guarding(); !done) return done;
    reloads_.watch_master_keys({config_, keys_, *users_, encryption_.get(), *node_, [this] { return node_->id().value; }, ports_});
    net::Dispatcher& gate = tests_.start(*trigger_gate_, [this] { return node_->ready(); });
    // A single process opens its port when its tables are there. Nodes of a cluster need each other for that.
    if (!config_.cluster && !tests_.wait_until_loaded()) return {};
    return start_api(gate);
  }

  // `drain`: gives load balancers time to notice.
  void stop(bool drain) {
    health_.set_stopping();
    serving_ = nullptr;  // nobody is sent here any more
    disk_->set_waiting(false);
    if (traffic_) traffic_->end(drain, signals_);
    tests_.stop();
    reloads_.stop();
    if (keeper_) keeper_->stop();
    if (api_) {
      node_->hand_over();
      pthread_sigmask(SIG_UNBLOCK, &signals_, nullptr);  // the next one ends the process at once
      regions_.stop_forwarded();
      api_->stop(kDrainTime);
      console_->stop();
      node_->requests_ended();
    }
    running_ = nullptr;
    watchdog_.set_listener(nullptr);
    commands_ = nullptr;
    if (encryption_) encryption_->stop();
    if (node_) {
      regions_.stop();
      node_->stop();
    }
    if (admin_) admin_->stop();
    audit_.stop();
    metrics_.remove_hooks();
  }

  net::AdminRoutes admin_routes(const net::AdminAccess& access) {
    const auto document_of = [this](std::function<std::string(const actors::Node&)> write) {
      return [this, write = std::move(write)]() -> std::optional<std::string> {
        const actors::Node* node = running_.load();
        return node ? std::optional(write(*node)) : std::nullopt;
      };
    };
    const auto cluster_status = document_of([this](const actors::Node& node) { return health_.cluster_json(node); });
    const auto key_counts = [this](const std::string& table, const std::string& index) -> std::optional<std::string> {
      const actors::Node* node = running_.load();
      return node ? node->insights().counts_json(table, index) : std::nullopt;
    };
    const auto command = [this](const std::string& body, net::AccessCommands::Done done) {
      net::AccessCommands* now = commands_.load();
      if (now == nullptr) return done({503, R"({"message":"The node is starting or stopping"})"});
      now->run(body, std::move(done));
    };
    const auto instance = [this](const net::HttpRequest&) { return net::admin_json(200, net::instance_json(instance_)); };
    console_.emplace(console_sources(config_.security, metrics_, regions_, config_.data_dir, access.token, cluster_status));
    net::AdminRoutes routes = health_.routes(metrics_);
    routes.push_back(net::document_route("/cluster", cluster_status));
    routes.push_back(net::get_route(net::kInstancePath, net::AdminCaller::kAnybody, instance));
    routes.push_back(net::document_route("/jobs", document_of(&actors::Node::jobs_json)));
    routes.push_back(net::document_route("/space", document_of(&actors::Node::space_json)));
    routes.push_back(space_command_route([this] { return running_.load() ? node_.get() : nullptr; },
                                         [this](const api::Request& request) { node_->discard_locally(request); }));
    std::ranges::move(tests_.routes(access_.auth), std::back_inserter(routes));
    routes.push_back(net::insights_route(key_counts));
    routes.push_back(net::requests_route(request_log_, [this] {
      const actors::Node* node = running_.load();
      return node ? node->id().value : 0;
    }));
    // For `stator bug-report`. The log names what each user does, so both are protected as /requests is.
    routes.push_back(net::get_route("/settings", net::AdminCaller::kKeyReader, [this](const net::HttpRequest&) {
      return net::admin_json(200, redacted_settings(full_version(), config_.given));
    }));
    routes.push_back(net::get_route("/log", net::AdminCaller::kKeyReader, [](const net::HttpRequest&) {
      return net::admin_text(200, recent_log_lines());
    }));
    routes.push_back(net::command_route("/access", command));
    std::ranges::move(reloads_.routes(), std::back_inserter(routes));
    routes.push_back(regions_.route());
    routes.push_back(ports_.route([this] { return running_.load() ? node_.get() : nullptr; }));
    std::ranges::move(console_->routes(), std::back_inserter(routes));
    return routes;
  }

  Step start_admin() {
    auto access = admin_access(config_, audit_);
    if (!access) return model::Failure(access.error());
    auto tls_of_nodes = link_tls(config_);
    if (!tls_of_nodes) return model::Failure(tls_of_nodes.error());
    tls_ = access->tls;
    link_tls_ = std::move(*tls_of_nodes);
    if (Step listens = regions_.listen(access_.auth, ports_.closed()); !listens) return listens;
    const ServerCertificates certificates{tls_, link_tls_.credentials, regions_.credentials(), config_.security.cluster_certs,
                                          config_.region.certs};
    add_server_metrics(metrics_, config_, certificates, audit_, [this] { return health_.ready(); });
    const net::AdminAccess from_settings = *access;
    ports_.guard_admin_port(*access, record_.token_prefix());
    reloads_.watch_files(certificates, from_settings, access_.auth ? &ports_ : nullptr);
    auto admin = start_admin_port(config_, admin_routes(*access), *access);
    if (!admin) return model::Failure(admin.error());
    admin_ = std::move(*admin);
    regions_.advertise_admin(advertised_url(config_, admin_->port()));
    return {};
  }

  // The archive, the buckets and the data folder's files.
  Step open_storage(actors::NodeOptions& options) {
    if (!config_.archive.empty()) {
      auto archive = open_archive(config_.archive, config_.s3, environment_variable);
      if (!archive) return model::Failure(archive.error());
      options.archive = std::move(*archive);
      options.archive_address = config_.archive;
    }
    auto buckets = open_buckets(config_.s3, environment_variable);
    if (!buckets) return model::Failure(buckets.error());
    options.buckets = std::move(*buckets);
    options.bucket_rules = bucket_rules_of(config_, guard_);
    if (!config_.in_memory) options.files = config_.test_power_loss ? unsynced_.get() : disk_.get();
    if (!config_.in_memory) options.start_reserve = &disk_->reserve();
    auto encryption = encryption_of(config_, config_.test_power_loss ? *unsynced_ : *disk_, keys_.get());
    if (!encryption) return model::Failure(encryption.error());
    encryption_ = std::move(*encryption);
    if (encryption_) {
      options.files = &encryption_->files();
      options.check_keys = [this] { return encryption_->check_keys(); };
    }
    options.encrypted = encryption_ && encryption_->encrypts();
    if (options.encrypted) health_.check_master_key_place(keys_.get());
    options.master_keys = keys_;
    return {};
  }

  void add_cluster_options(actors::NodeOptions& options) {
    options.cluster = cluster_options(config_, admin_->port());
    options.cluster->tls = std::move(link_tls_);
    options.cluster->tls.keys = keys_;
    options.cluster->tls.closed = ports_.closed();
    options.cluster->replaced = [this](const std::string& peer) { end_as_replaced(*disk_, config_.data_dir, peer); };
    options.cluster->profile = profile_source(config_, keys_, options.encrypted);
    options.state_opened = [this](const cluster::ClusterState& state) { ports_.state_opened(state); };
    options.store_failed = end_at_once;
    // Once a process: where a new store is damaged again, a newer one would be no better.
    const bool again = replaced_ == StoreReplaced::kWiped || replaced_ == StoreReplaced::kRefused;
    if (!again) options.store_damaged = std::ref(start_anew_);
  }

  Step load_master_keys() {
    const auto keys = master_keys_of(config_, environment_variable);
    if (!keys) return model::Failure(keys.error());
    keys_ = *keys;
    return {};
  }

  Step start_node() {
    if (Step loaded = config_.cluster ? Step() : load_master_keys(); !loaded) return loaded;
    ports_.before_node_starts(keys_);
    if (Step checked = check_before_start(*disk_, config_, keys_, version_); !checked) return checked;
    if (keys_) spdlog::debug("master key id={}", keys_->id());
    users_.emplace(guard_, keys_);
    actors::NodeOptions& options = node_options_;
    keep_free_memory_longer(plan_input_.resources.memory_bytes);
    options.index_lag = tests_.index_lag();
    options.holds_expiry = tests_.holds_expiry();
    options.state_changed = [this](std::shared_ptr<const cluster::ClusterState> state) {
      ports_.state_changed(state);
      regions_.state_changed(state);
      tests_.state_changed(state);
      keeper_->state_changed(state);
      stop_if_unencrypted();
      users_->changed(std::move(state));
    };
    if (regions_.transport()) options.region = {config_.region.name, regions_.address(), regions_.transport(), regions_.gate()};
    if (Step opened = open_storage(options); !opened) return opened;
    keeper_.emplace(guard_, ports_, running_protections(config_, options.encrypted), config_.weakened);
    if (config_.cluster) add_cluster_options(options);
    const consumers::TriggerRules rules{config_.trigger_exec, config_.trigger_hosts,
                                        environment_without_secrets(config_.security, keys_.get())};
    options.triggers = {rules, find_kinesis_service(config_.kinesis_endpoint, environment_variable), &guard_,
                        options.memory->background, keys_};
    auto node = actors::Node::start(options, metrics_);
    if (!node && encryption_) encryption_->undo_if_unused();
    if (!node) return model::Failure(node.error());
    node_ = std::move(*node);
    ports_.node_has_started();
    if (std::string wrong = regions_.wrong_name(); !wrong.empty()) return model::Failure(std::move(wrong));
    if (encryption_) encryption_->start();
    trigger_gate_.emplace(*node_, rules);
    return {};
  }

  // Such a node opens no replica, so the others must not count on it. Nor may its jobs write backups and temporary files.
  void stop_if_unencrypted() {
    const bool lacks = config_.cluster && keeper_->lacks(model::Protection::kEncryptData);
    if (lacks && !lacks_encryption_.exchange(true)) ::kill(::getpid(), SIGTERM);
  }

  // Files are opened before a new node learns what is required, so it has to start again to inherit encryption.
  int end_without_encryption() const {
    if (keys_ && !config_.security.encrypt_data && ::setenv("STATOR_ENCRYPT_DATA", "on", 1) == 0) {
      ::setenv(kInheritsEncryptionVariable, "1", 1);
      spdlog::warn("restarting with --encrypt-data on, which the cluster requires");
      restart_process(1);
    }
    return print_error("the cluster requires encrypt-data on: start this node with it and the master key, or decommission it");
  }

  Step start_guarding() {
    if (Step opened = audit_.start(access_.auth); !opened) return model::Failure("audit-log: " + opened.error());
    if (!config_.cluster) return keeper_->settle_alone(*node_);
    keeper_->start(*node_, [this] { return node_->id().value; });
    return {};
  }

  Step start_api(net::Dispatcher& gate) {
    commands_ = &access_commands_.emplace(*node_, keys_);
    net::GatewayOptions options = gateway_options(config_, guard_, *admin_, instance_);
    options.workers = plan_.http_threads;
    options.regions = regions_.gate();
    options.request_log = &request_log_;
    options.delays = node_options_.client_delays.get();
    options.explains_requests = config_.dev;
    options.recent = &console_->requests();
    // Scripts wait for each node to answer here before they start the next one, or form the cluster.
    options.healthy = [this] { return health_.healthy(); };
    options.routable = [this] { return health_.routable(); };
    options.encrypted = [this] { return keeper_->is_required(model::Protection::kEncryptData); };
    options.probe = [this](const net::HttpRequest& request) { return health_.probe(request); };
    options.sheds_clients = [this] { return health_.stopping() || (config_.cluster && node_->sheds_clients()); };
    gateway_.emplace(std::move(options), gate, metrics_);
    auto api = start_api_port(config_, plan_, *gateway_, tls_, node_options_.memory->requests);
    if (!api) return model::Failure(api.error());
    api_ = std::move(*api);
    health_.watch_connections(*api_);
    log_plan(plan_input_, plan_);  // no earlier, so that it does not bury the cause of a start that fails
    regions_.start(*node_, *api_);
    traffic_.emplace(config_, *api_, [this] { return health_.routable(); });
    metrics_.on_scrape([this] {
      metrics_.open_connections.Set(static_cast<double>(api_->open_connections()));
      metrics_.request_memory_bytes.Set(static_cast<double>(api_->memory_bytes()));
    });
    running_ = node_.get();
    watchdog_.set_listener([this](const os::Stalls& stalls) { node_->report_stalls(stalls); });
    if (!config_.in_memory) disk_->reserve().make_room_for_small_files();
    disk_->reserve().protect_next_start();
    disk_->set_waiting(config_.disk_reserve_mib != 0);
    console_->start({std::string(version_), api_->port(), admin_->port(), guard_.required(), config_.in_memory});
    publish_ports(config_, api_->port(), *admin_, instance_);
    record_.add_addresses(local_url(config_, api_->port()), local_url(config_, admin_->port()), instance_);
    serving_ = node_.get();  // last, so that commands recognize a node as soon as it is ready
    warn_if_open(config_);
    print_banner(config_, access_.auth, version_, api_->port(), admin_->port(), ports_.admin_token_path());
    return {};
  }

  ServeConfig config_;  // replacing a damaged store adds peers to join
  const PlanInput plan_input_ = plan_input_of(config_);
  const ResourcePlan plan_ = plan_resources(plan_input_);
  const AccessConfig& access_ = config_.access;
  const std::string_view version_;
  TestServices& tests_;
  const bool lacked_key_file_ = !has_master_key_file(config_.data_dir);
  const sigset_t signals_ = server_stop_signals();
  const std::string instance_ = std::to_string(os::random<uint64_t>());
  Watchdog watchdog_{config_.cluster.has_value(), drain_delay_seconds(config_)};  // outlives all that it watches
  ServerRecord record_{config_.in_memory ? "" : config_.data_dir};

  // For the admin port's thread.
  std::atomic<const actors::Node*> serving_{nullptr};  // while clients may come
  std::atomic<const actors::Node*> running_{nullptr};
  std::atomic<net::AccessCommands*> commands_{nullptr};
  std::atomic<bool> lacks_encryption_{false};

  // Each may use those before it.
  PortGuard ports_{config_};
  monitoring::Metrics metrics_{version_, commit_of_version(full_version())};
  monitoring::AuditLog audit_{audit_options(config_)};
  std::shared_ptr<net::TlsCredentials> tls_;
  net::LinkTls link_tls_;
  ServerRegions regions_{config_.region};
  std::optional<net::Console> console_;
  net::RequestLog request_log_{config_.log_requests, std::chrono::milliseconds(config_.slow_request_ms), instance_};
  std::unique_ptr<net::AdminServer> admin_;
  const std::unique_ptr<storage::WaitingDisk> disk_ = disk_of_data_folder(config_.data_dir);
  const std::unique_ptr<storage::FileSystem> unsynced_ = storage::unsynced_in_memory(*disk_);
  StartAnew start_anew_;
  StoreReplaced replaced_ = StoreReplaced::kSound;
  std::shared_ptr<const model::MasterKeys> keys_;  // seal users' secrets, on all nodes alike
  net::AccessGuard guard_{access_.auth, audit_};
  std::optional<RequirementKeeper> keeper_;
  ServerReloads reloads_;
  ServerHealth health_{{config_, serving_, running_, tests_, keeper_, guard_, reloads_, watchdog_, ports_}};
  std::optional<AccessState> users_;
  actors::NodeOptions node_options_ = node_options_of(config_, plan_);
  std::unique_ptr<storage::Encryption> encryption_;
  std::unique_ptr<actors::Node> node_;
  std::optional<consumers::TriggerGate> trigger_gate_;
  std::optional<net::AccessCommands> access_commands_;
  std::optional<net::Gateway> gateway_;
  std::unique_ptr<net::HttpServer> api_;
  std::optional<ClientTraffic> traffic_;  // set once it serves
};

}  // namespace

int serve(const ServeConfig& config, std::string_view version) {
  block_stop_signals();
  raise_descriptor_limit();
  start_logging(config);
  const auto tests = TestServices::open(config);
  return tests ? ServerProcess(config, version, **tests).run() : print_server_error(tests.error(), config);
}

}  // namespace stator::server
