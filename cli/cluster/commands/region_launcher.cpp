// Each region is started, stopped and asked by the code for one cluster. Pairings, cuts and delays are stored in the regions.
#include "cli/cluster/commands/region_launcher.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <sstream>

#include "api/json_edit.h"
#include "api/json_fields.h"
#include "api/regions/region_records.h"
#include "cli/client/terminal_width.h"
#include "cli/cluster/commands/cluster_commands.h"
#include "cli/cluster/launch/cluster_endpoint.h"
#include "cli/cluster/launch/cluster_launch.h"
#include "cli/cluster/local/cluster_ports.h"
#include "cli/cluster/local/cluster_settings.h"
#include "cli/cluster/local/region_folders.h"
#include "cli/cluster/remote/region_client.h"
#include "cli/cluster/status/cluster_problems.h"
#include "cli/cluster/status/cluster_status.h"
#include "cli/server_names.h"
#include "model/region.h"
#include "os/durable_file.h"
#include "server/output/columns.h"
#include "server/output/terminal.h"

namespace stator::cli {
namespace {

constexpr std::chrono::seconds kPairingTimeout{20};
constexpr std::chrono::milliseconds kPairingPoll{20};
constexpr std::chrono::milliseconds kRegionsWatchInterval{200};

std::string region_names(const std::vector<std::string>& names) { return fmt::format("{}", fmt::join(names, ", ")); }

class LocalRegions {
 public:
  LocalRegions(const ClusterCommand& command, const Launcher& launcher, std::vector<std::string> names)
      : command_(command), launcher_(launcher), names_(std::move(names)) {}

  int run_verb() {
    const std::string& chosen = command_.region;
    if (!chosen.empty() && std::ranges::count(names_, chosen) == 0)
      return fail("there is no region " + chosen + " in " + command_.data_dir + ": it has " + region_names(names_));
    if (command_.verb == ClusterVerb::kStart) return start();
    if (command_.verb == ClusterVerb::kCut) return rehearse("cut");
    if (command_.verb == ClusterVerb::kHeal) return rehearse("heal");
    if (command_.verb == ClusterVerb::kDelay) return rehearse("delay");
    if (!chosen.empty()) return run(command_for(chosen), launcher_);
    if (command_.verb == ClusterVerb::kStatus) return show();
    constexpr ClusterVerb kForAll[] = {ClusterVerb::kStop, ClusterVerb::kPurge, ClusterVerb::kRollingRestart,
                                       ClusterVerb::kFinalizeVersion, ClusterVerb::kClosePorts};
    if (std::ranges::count(kForAll, command_.verb) == 0)
      return fail(command_.data_dir + " holds the regions " + region_names(names_) + ": choose one with --region");
    const int code = for_each(names_, command_.verb);
    if (code != 0 || command_.verb != ClusterVerb::kPurge) return code;
    std::error_code ignored;
    std::filesystem::remove(regions_file(command_.data_dir), ignored);
    ClusterFolder(command_.data_dir).remove_if_unused();
    return 0;
  }

 private:
  ClusterFolder folder_of(const std::string& name) const { return ClusterFolder(command_.data_dir + "/" + name); }

  ClusterCommand command_for(const std::string& name) const {
    ClusterCommand one = command_;
    one.data_dir = one.admin.data_dir = folder_of(name).path();
    one.regions.clear();
    one.region.clear();
    return one;
  }

  int for_each(const std::vector<std::string>& names, ClusterVerb verb) const {
    int code = 0;
    for (const std::string& name : names) {
      if (!folder_of(name).holds_a_cluster()) continue;
      ClusterCommand one = command_for(name);
      one.verb = verb;
      say("region " + name);
      code = std::max(code, run(one, launcher_));
    }
    return code;
  }

  bool is_running(const std::string& name) const {
    const auto state = folder_of(name).load();
    const auto runs = [](const ClusterNode& node) { return process_state(node.process) != ProcessState::kDown; };
    return state && std::ranges::any_of(state->nodes, runs);
  }

  std::vector<std::string> running() const {
    std::vector<std::string> names = names_;
    std::erase_if(names, [this](const std::string& name) { return !is_running(name); });
    return names;
  }

  model::Result<AdminPorts, std::string> admin_of(const std::string& name) const {
    AdminFlags flags;
    flags.data_dir = folder_of(name).path();
    if (const auto state = folder_of(name).load()) flags.token_file = state->setting("admin-token-file");
    return find_admin_ports(flags);
  }

  ClusterView view_of(const std::string& name) const {
    const auto state = folder_of(name).load();
    return state ? gather(folder_of(name), *state) : ClusterView{};
  }

  // --- start

  model::Result<void, std::string> write_names() const {
    ClusterFolder top(command_.data_dir);
    if (top.holds_a_cluster() || top.holds_node_data())
      return model::Failure(top.path() + " holds a cluster without regions: choose another folder with --data-dir");
    if (auto made = top.create(); !made) return made;
    std::string text;
    api::json::Writer out(text);
    out.begin_object().key("regions").begin_array();
    for (const std::string& name : names_) out.begin_object().key("name").string(name).end_object();
    out.end_array().end_object();
    const std::string path = regions_file(top.path());
    if (const auto error = os::replace_file(path, text + "\n"))
      return model::Failure("cannot write " + path + ": " + error.message());
    return {};
  }

  std::vector<ClusterState> stored_regions() const {
    std::vector<ClusterState> regions;
    for (const std::string& name : names_) {
      if (auto state = folder_of(name).load()) regions.push_back(std::move(*state));
    }
    return regions;
  }

  // The regions' ports follow each other as if their nodes were those of one cluster.
  int start_each(std::vector<std::string>& started) const {
    const bool adds = !stored_regions().empty();
    unsigned offset = 0;
    unsigned first_port = command_.port.value_or(kDefaultPort);
    unsigned nodes = command_.node_count.value_or(kClusterNodesDefault);
    for (const std::string& name : names_) {
      ClusterCommand one = command_for(name);
      const auto state = folder_of(name).load();
      if (state && !command_.node_count) nodes = static_cast<unsigned>(state->nodes.size());
      if (state && !command_.port && offset == 0 && state->nodes.front().port != 0) first_port = state->nodes.front().port;
      if (std::max<unsigned>(first_port, command_.admin_port.value_or(0)) + offset + nodes * kPortsBetweenNodes > UINT16_MAX)
        return fail("the ports of region " + name + " would be above 65535: give a lower --port, or fewer nodes or regions");
      if (command_.port || !state) one.port = static_cast<uint16_t>(first_port + offset);
      if (command_.admin_port) one.admin_port = static_cast<uint16_t>(*command_.admin_port + offset);
      offset += nodes * kPortsBetweenNodes;
      if (!command_.region.empty() && name != command_.region) continue;
      if (!state) one.node_count = nodes;
      if (!state && adds) one.inherited_security = inherited_security(stored_regions());
      if (!state) one.settings.try_emplace("forward-regions", "on");
      one.settings["region"] = name;
      if (name != names_.front()) one.settings.erase("init");  // a table of the same name would stand in a replica's way
      one.quiet = true;
      one.foreground = false;
      if (!is_running(name)) started.push_back(name);
      say("region " + name);
      if (const int code = run(one, launcher_); code != 0) return code;
    }
    return 0;
  }

  // Once it has the address of each node that runs.
  model::Result<std::string, std::string> description_of(const std::string& name, const AdminPorts& admin) const {
    const auto deadline = std::chrono::steady_clock::now() + kPairingTimeout;
    while (true) {
      auto shown = ask_region(admin, RegionRequest{"show"});
      api::json::Parser parser;
      const auto body = parser.parse(shown ? *shown : "");
      const model::Region region = body ? api::read_region(*body) : model::Region();
      const auto listed = [&](const AdminPort& port) {
        const std::string suffix = fmt::format(":{}", port.node->port + kRegionPortOffset);
        return process_state(port.node->process) != ProcessState::kUp ||
               std::ranges::any_of(region.addresses, [&](const std::string& address) { return address.ends_with(suffix); });
      };
      if (!shown || std::ranges::all_of(admin.ports, listed) || std::chrono::steady_clock::now() >= deadline) return shown;
      if (stop_signal_came(kPairingPoll)) return model::Failure("interrupted while waiting for " + name);
    }
  }

  // At every start, since a node may have had to take other ports.
  model::Result<void, std::string> pair_all() const {
    const std::vector<std::string> names = running();
    std::vector<AdminPorts> admins;
    std::vector<std::string> descriptions;
    for (const std::string& name : names) {
      auto admin = admin_of(name);
      auto description = admin ? description_of(name, *admin) : model::Failure(admin.error());
      if (!description) return model::Failure(name + ": " + description.error());
      admins.push_back(std::move(*admin));
      descriptions.push_back(std::move(*description));
    }
    for (size_t here = 0; here < names.size(); ++here) {
      for (size_t there = 0; there < names.size(); ++there) {
        if (here == there) continue;
        if (const auto added = add_region(admins[here], descriptions[there]); !added)
          return model::Failure(names[here] + ": " + added.error());
      }
    }
    return {};
  }

  // Waits until every running node's pairs with running regions satisfy `settled`. Returns one that does not in time.
  template <class Settled>
  std::string await_pairs(Settled settled) const {
    const auto deadline = std::chrono::steady_clock::now() + kPairingTimeout;
    const std::vector<std::string> names = running();
    while (true) {
      std::string waiting;
      for (const std::string& name : names) {
        for (const NodeView& node : view_of(name).nodes) {
          if (!node.answer || !node.ready) continue;
          const std::vector<PairView>& pairs = node.answer->region.pairs;
          for (const std::string& other : names) {
            const auto pair = std::ranges::find(pairs, other, &PairView::name);
            if (other == name || (pair != pairs.end() && settled(name, *pair))) continue;
            waiting = name + " to " + other + (pair == pairs.end() ? "" : " is " + pair->state + ": " + pair->error);
          }
        }
      }
      if (waiting.empty() || std::chrono::steady_clock::now() >= deadline || stop_signal_came(kPairingPoll)) return waiting;
    }
  }

  std::string banner() const {
    std::vector<std::vector<std::string>> rows;
    std::string examples;
    for (const std::string& name : running()) {
      const auto state = folder_of(name).load();
      if (!state) continue;
      const std::string admin = state->nodes.front().admin();
      rows.push_back(
          {"  " + name, "endpoint " + client_url(*state), "metrics " + admin + "/metrics", "console " + admin + "/console"});
      examples += "  aws --region " + name + " --endpoint-url " + client_url(*state) + " dynamodb list-tables\n";
    }
    const auto line = [this](const std::string& verb) { return "  " + command_line(launcher_, verb, command_.data_dir) + "\n"; };
    return fmt::format(
        "\nStator {}: {} serve the DynamoDB API\n\n{}\n{}\n"
        "  Give each client its region's name: a request goes to the region that it is signed for.\n\n{}{}{}\n{} stops them.\n",
        launcher_.version, region_names(running()), columns(rows), examples, line("status"), line("cut " + names_.back()),
        line("heal"), command_.foreground ? "Ctrl-C" : command_line(launcher_, "stop", command_.data_dir));
  }

  bool all_nodes_run() const {
    const auto is_down = [](const ClusterNode& node) { return process_state(node.process) == ProcessState::kDown; };
    return std::ranges::all_of(names_, [&](const std::string& name) {
      const auto state = folder_of(name).load();
      return (!command_.region.empty() && name != command_.region) || (state && std::ranges::none_of(state->nodes, is_down));
    });
  }

  int start() {
    for (const std::string& name : command_.regions) {
      if (std::ranges::count(names_, name) == 0) names_.push_back(name);
    }
    if (const auto written = write_names(); !written) return fail(written.error());
    std::vector<std::string> started;
    if (const int code = start_each(started); code != 0) return for_each(started, ClusterVerb::kStop), code;
    if (const auto paired = pair_all(); !paired) return fail("the regions run, but are not paired: " + paired.error());
    const std::string waiting =
        await_pairs([](const std::string&, const PairView& pair) { return pair.state == "connected" || pair.state == "cut"; });
    if (!waiting.empty()) say("warning: the link from " + waiting);
    std::fputs(banner().c_str(), command_.json ? stderr : stdout);
    if (command_.json) print_json(status_json());
    std::fflush(stdout);
    if (!command_.foreground)
      return all_nodes_run() ? 0 : fail("some nodes could not be started (see above); the others are serving");
    while (!stop_signal_came(kRegionsWatchInterval)) {
      if (running().empty()) return say("no region is running any more"), 0;
    }
    return for_each(names_, ClusterVerb::kStop);
  }

  // --- status

  std::string status_json() const {
    std::string text;
    api::json::Writer out(text);
    out.begin_object().key("regions").begin_array();
    for (const std::string& name : names_) {
      const std::string cluster = to_json(view_of(name));
      out.begin_object().key("name").string(name).raw(api::json::members_of(cluster)).end_object();
    }
    out.end_array().end_object();
    return text;
  }

  int show() const {
    if (command_.watch) block_stop_signals();
    do {
      if (command_.json) print_json(status_json());
      for (const std::string& name : command_.json ? std::vector<std::string>{} : names_)
        std::fputs(printable_lines("region " + name + "\n\n" + to_text(view_of(name), terminal_width()) + "\n").c_str(), stdout);
    } while (command_.watch && std::fflush(stdout) == 0 && !stop_signal_came(std::chrono::seconds(1)));
    const auto healthy = [this](const std::string& name) { return problems_of(view_of(name)).empty(); };
    const auto restartable = [this](const std::string& name) { return what_is_missing(view_of(name)).empty(); };
    if (command_.check_restart && !std::ranges::all_of(names_, restartable)) return 1;
    return !command_.check || std::ranges::all_of(names_, healthy) ? 0 : 1;
  }

  // --- cut, heal and delay

  // Both ends of each link are told, so that it holds while one of them restarts.
  int rehearse(std::string_view verb) const {
    block_stop_signals();
    const std::string& chosen = command_.region;
    if (running().empty()) return fail("no region is running in " + command_.data_dir);
    int code = 0;
    for (const std::string& name : names_) {
      if (!is_running(name)) {
        say("warning: " + name + " is not running, and keeps the cuts and delays that it had");
        continue;
      }
      const auto admin = admin_of(name);
      const RegionRequest request{verb, name == chosen ? "" : chosen, false, command_.delay_ms};
      if (const auto done = admin ? ask_region(*admin, request) : model::Failure(admin.error()); !done)
        code = fail(name + ": " + done.error());
    }
    if (code != 0) return code;
    const std::string waiting = await_pairs([&](const std::string& name, const PairView& pair) {
      if (!chosen.empty() && name != chosen && pair.name != chosen) return true;
      return verb == "delay" ? pair.delay_ms == command_.delay_ms : pair.state == (verb == "cut" ? "cut" : "connected");
    });
    if (!waiting.empty()) return fail("the link from " + waiting);
    const std::string links = chosen.empty() ? "between the regions" : "to and from " + chosen;
    const std::string what = verb == "cut"    ? "do not pass until `" + command_line(launcher_, "heal", command_.data_dir) + "`"
                             : verb == "heal" ? "pass again"
                                              : "are delayed by " + std::to_string(command_.delay_ms) + " ms each way";
    std::puts(printable("messages " + links + " " + what).c_str());
    return 0;
  }

  const ClusterCommand& command_;
  const Launcher& launcher_;
  std::vector<std::string> names_;
};

}  // namespace

std::optional<int> run_on_regions(const ClusterCommand& command, const Launcher& launcher) {
  if (names_running_server(command) || command.verb == ClusterVerb::kCerts) return std::nullopt;
  std::vector<std::string> names = regions_in(command.data_dir);
  if (!names.empty() || !command.regions.empty()) return LocalRegions(command, launcher, std::move(names)).run_verb();
  const bool rehearses =
      command.verb == ClusterVerb::kCut || command.verb == ClusterVerb::kHeal || command.verb == ClusterVerb::kDelay;
  // For a single cluster, `start --region` is the setting that gives it a name.
  if (!rehearses && (command.region.empty() || command.settings.contains("region"))) return std::nullopt;
  return fail(command.data_dir + " holds no regions: `stator cluster start --regions us-east-1,eu-west-1` starts some");
}

}  // namespace stator::cli
