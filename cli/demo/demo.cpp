// Runs the launcher in a temporary folder, and the shop against it.
#include "cli/demo/demo.h"

#include <fmt/format.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <thread>

#include "cli/client/server.h"
#include "cli/cluster/commands/cluster_commands.h"
#include "cli/cluster/launch/cluster_endpoint.h"
#include "cli/cluster/launch/cluster_launch.h"
#include "cli/cluster/launch/cluster_stop.h"
#include "cli/cluster/local/cluster_settings.h"
#include "cli/demo/sample_shop.h"
#include "net/http/http_server.h"
#include "server/output/client_lines.h"
#include "server/output/terminal.h"

namespace stator::cli {
namespace {

constexpr unsigned kDemoNodes = 3;

// The consumer: a webhook that accepts every event.
class DemoWebhook final : public net::HttpHandler {
 public:
  void handle(net::Exchange exchange) override { exchange.respond({}); }
  net::HttpResponse refusal(net::Refusal) override { return {}; }
  void tick(size_t, std::chrono::steady_clock::time_point) override {}
};

// The user's settings are meant for a real server: a demo must not listen on its address or write to its archive.
void forget_server_settings() {
  std::vector<std::string> names;
  for (char** variable = environ; *variable != nullptr; ++variable) {
    const std::string_view text = *variable;
    if (text.starts_with("STATOR_")) names.emplace_back(text.substr(0, text.find('=')));
  }
  for (const std::string& name : names) unsetenv(name.c_str());
}

model::Result<void, std::string> launch_demo_nodes(ClusterFolder& folder, ClusterState& state, uint16_t port) {
  if (auto done = folder.create(); !done) return done;
  const auto lock = folder.lock(kLockPatience);
  if (!lock) return model::Failure(lock.error());
  state.settings["partitions-per-table"] = std::to_string(kDemoNodes);  // so that each node leads some
  state.settings["archive-interval"] = "5";                             // so that the latest restorable time is seen to move
  if (auto done = prepare_settings(folder, state, {}); !done) return done;
  return launch(folder, state, all_nodes(state), port);
}

std::string demo_banner(const ClusterState& state, const ClusterFolder& folder, const Launcher& launcher) {
  const std::string endpoint = client_url(state);
  return fmt::format(
      "\nStator {version}: a demo cluster of {nodes} nodes, with the tables Music, Orders and Sessions under a light load\n\n"
      "  console   {admin}/console\n"
      "  endpoint  {endpoint}\n\n"
      "Open the console, and try these in another terminal:\n\n"
      "  1. Kill a node, and watch the others take over its partitions. Then bring it back.\n"
      "       {kill}\n"
      "       {restart}\n"
      "  2. Split a partition while it serves.\n"
      "       {split}\n"
      "  3. Watch the orders as they arrive.\n"
      "       {program} stream tail Orders --output pretty --endpoint-url {endpoint}\n\n"
      "Ctrl-C stops the cluster and deletes its data.\n",
      fmt::arg("version", launcher.version), fmt::arg("nodes", kDemoNodes), fmt::arg("admin", state.nodes.front().admin()),
      fmt::arg("endpoint", endpoint), fmt::arg("kill", command_line(launcher, "kill 2", folder.path())),
      fmt::arg("restart", command_line(launcher, "restart 2", folder.path())),
      fmt::arg("split", command_line(launcher, "split Music", folder.path())),
      fmt::arg("program", shell_quoted(launcher.program)));
}

// Ctrl-C, or `stator cluster stop` or `purge`. Nodes may come and go meanwhile: the user is invited to kill them.
void wait_for_demo_end(const ClusterFolder& folder) {
  while (!stop_signal_came(std::chrono::milliseconds(250))) {
    const auto state = folder.load();
    if (state ? state->stopped : !folder.holds_a_cluster()) return;
  }
}

// Leaves the nodes to the caller.
int serve_demo(ClusterFolder& folder, ClusterState& state, const DemoCommand& command, const Launcher& launcher) {
  if (auto done = launch_demo_nodes(folder, state, command.port); !done) return fail(done.error());
  const Readiness readiness = await_ready(launcher, folder, state, all_nodes(state), true, kReadyPatience);
  if (readiness.interrupted) return kInterrupted;
  for (const ClusterNode& node : state.nodes) {
    if (!readiness.ready.contains(node.id))
      return fail(fmt::format("node {} did not become ready; its last lines:\n{}", node.id, log_excerpt(folder, node.id)));
  }
  DemoWebhook handler;
  const auto webhook = net::HttpServer::start({}, handler);
  if (!webhook) return fail("the demo's consumer cannot listen: " + webhook.error().text);

  // Each node has customers of its own, who move on when it fails.
  const auto server_from = [&](size_t first) {
    Server server;
    server.region = "us-east-1";
    for (size_t i = 0; i < state.nodes.size(); ++i) {
      const ClusterNode& node = state.nodes[(first + i) % state.nodes.size()];
      server.endpoints.push_back({false, node.host, node.port});
    }
    return server;
  };
  ServiceClient owner(server_from(0));
  if (auto done = open_sample_shop(owner, fmt::format("http://127.0.0.1:{}/receipts", (*webhook)->port())); !done)
    return fail("the sample tables cannot be made: " + done.error());
  const std::jthread customers([&](const std::stop_token& stop) {
    std::vector<std::unique_ptr<client::ClusterApi>> clients(kDemoNodes);
    for (size_t i = 0; i < kDemoNodes; ++i) clients[i] = std::make_unique<ServiceClient>(server_from(i), Retries::kAll, stop);
    visit_sample_shop(clients, stop);
  });
  std::fputs(printable_lines(demo_banner(state, folder, launcher)).c_str(), stdout);
  std::fflush(stdout);
  wait_for_demo_end(folder);
  return 0;
}

}  // namespace

int run_demo(const DemoCommand& command, const Launcher& launcher) {
  block_stop_signals();
  forget_server_settings();
  const char* temporary = std::getenv("TMPDIR");
  const std::string parent = temporary != nullptr && *temporary != '\0' ? temporary : "/tmp";
  std::string path = std::filesystem::absolute(parent) / "stator-demo-XXXXXX";
  if (mkdtemp(path.data()) == nullptr)
    return fail(fmt::format("cannot make a folder in {}: {}; name another one in TMPDIR", parent, std::strerror(errno)));

  ClusterFolder folder(path);
  ClusterState state = new_cluster(kDemoNodes, kDemoNodes);
  state.version = launcher.version;
  const int exit_code = serve_demo(folder, state, command, launcher);
  if (auto latest = folder.load()) state = std::move(*latest);  // the user may have restarted and added nodes
  // Nothing is to be kept, so no node needs to hand over or write anything.
  for (const ClusterNode& node : state.nodes) send_signal(node.process, SIGKILL);
  stop_nodes(state, all_nodes(state), Hurry::kOnSignal);
  std::error_code error;
  std::filesystem::remove_all(path, error);
  return error ? fail("cannot delete " + path + ": " + error.message()) : exit_code;
}

}  // namespace stator::cli
