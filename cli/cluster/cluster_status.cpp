// `stator cluster status`.
#include "cli/cluster/cluster_status.h"

#include <cstdio>
#include <filesystem>

#include "cli/client/terminal.h"
#include "cli/cluster/admin_client.h"
#include "cli/cluster/cluster_commands.h"
#include "cli/cluster/cluster_endpoint.h"
#include "cli/cluster/cluster_launch.h"

namespace stator::cli {
namespace {

constexpr auto kAnswerTimeout = std::chrono::milliseconds(1'000);

NodeView look_at(const ClusterNode& node) {
  NodeView view;
  view.node = node;
  view.state = process_state(node.process);
  if (view.state != ProcessState::kUp) return view;
  view.ready = is_ready(node);
  const auto token = admin_token_of(node);
  const auto answer = admin_call(node.admin_address(), {"/cluster", token ? *token : std::string()}, kAnswerTimeout);
  if (!answer || answer->status != 200) return view;  // it has no cluster yet, or stands still
  auto parsed = parse_node_answer(answer->body);
  if (parsed) {
    view.answer = std::move(*parsed);
  } else {
    say("node " + std::to_string(node.id) + ": " + parsed.error());
  }
  return view;
}

}  // namespace

ClusterView gather(const ClusterFolder& folder, const ClusterState& state) {
  std::vector<NodeView> nodes;
  for (const ClusterNode& node : state.nodes) nodes.push_back(look_at(node));
  ClusterView view = combine(std::filesystem::absolute(folder.path()).lexically_normal(), std::move(nodes));
  view.endpoint = client_url(state);
  return view;
}

int show_status(const ClusterCommand& command) {
  const ClusterFolder folder(command.data_dir);
  const auto state = folder.load();
  if (!state) return fail(state.error());
  for (const ClusterNode& node : state->nodes) {
    if (const auto token = admin_token_of(node); !token) say("node " + std::to_string(node.id) + " cannot be asked: " + token.error());
  }
  const ClusterView view = gather(folder, *state);
  std::fputs((command.json ? printable_json(to_json(view)) : printable_lines(to_text(view))).c_str(), stdout);
  return 0;
}

}  // namespace stator::cli
