// The bytes of saved graphs.
#include "storage/vectors/saved_graph.h"

#include <algorithm>

#include "model/byte_order.h"

namespace stator::storage {
namespace {

constexpr std::string_view kGraphsMagic = "stgraph";
constexpr uint8_t kGraphsWithTwins = 2;
constexpr uint8_t kGraphsWithInversion = 3;
constexpr uint32_t kGraphLayersMax = 32;

template <class Number>
bool take_graph_number(std::string_view& bytes, Number& number) {
  if (bytes.size() < sizeof number) return false;
  number = model::load_big_endian<Number>(bytes.data());
  bytes.remove_prefix(sizeof number);
  return true;
}

bool take_graph_node(std::string_view& bytes, SavedGraph& graph) {
  SavedGraph::Node node{.first_link = graph.links.size()};
  if (!take_graph_number(bytes, node.vector_hash) || !take_graph_number(bytes, node.layers)) return false;
  if (node.layers == 0 || node.layers > kGraphLayersMax) return false;
  for (uint32_t layer = 0; layer < node.layers; ++layer) {
    uint32_t count = 0;
    if (!take_graph_number(bytes, count) || count > (layer == 0 ? 2 : 1) * kGraphLinks) return false;
    graph.links.push_back(count);
    for (; count != 0; --count) {
      if (!take_graph_number(bytes, graph.links.emplace_back())) return false;
    }
  }
  graph.nodes.push_back(node);
  return true;
}

bool has_valid_links(const SavedGraph& graph) {
  if (graph.entry_node >= graph.nodes.size()) return false;
  for (size_t node = 0; node < graph.nodes.size(); ++node) {
    for (uint32_t layer = 0; layer < graph.nodes[node].layers; ++layer) {
      const auto is_on_layer = [&](uint32_t other) { return other < graph.nodes.size() && layer < graph.nodes[other].layers; };
      if (!is_on_layer(graph.entry_node) || !std::ranges::all_of(graph.neighbors(node, layer), is_on_layer)) return false;
    }
  }
  return true;
}

bool take_graph(std::string_view& bytes, SavedGraph& graph) {
  uint32_t nodes = 0;
  for (uint32_t* field : {&graph.entry_node, &graph.breadth, &nodes}) {
    if (!take_graph_number(bytes, *field)) return false;
  }
  // The count is not checked yet, so the remaining bytes limit what is reserved.
  graph.nodes.reserve(std::min<size_t>(nodes, bytes.size() / sizeof(SavedGraph::Node)));
  graph.links.reserve(std::min(2 * kGraphLinks * nodes, bytes.size() / sizeof(uint32_t)));
  for (; nodes != 0; --nodes) {
    if (!take_graph_node(bytes, graph)) return false;
  }
  return has_valid_links(graph);
}

bool take_graph_twins(std::string_view& bytes, SavedGraph& graph) {
  uint32_t twins = 0;
  if (!take_graph_number(bytes, graph.reused_nodes) || !take_graph_number(bytes, twins)) return false;
  for (; twins != 0; --twins) {
    SavedGraph::Twin& twin = graph.twins.emplace_back();
    if (!take_graph_number(bytes, twin.vector_hash) || !take_graph_number(bytes, twin.node)) return false;
    if (twin.node >= graph.nodes.size()) return false;
  }
  return true;
}

}  // namespace

std::span<const uint32_t> SavedGraph::neighbors(size_t node, size_t layer) const {
  size_t at = nodes[node].first_link;
  for (; layer != 0; --layer) at += 1 + links[at];
  return std::span(links).subspan(at + 1, links[at]);
}

std::string encode_saved_graphs(const SavedGraphs& graphs) {
  std::string bytes(kGraphsMagic);
  // The older format is written if it suffices, so that graphs survive a rolling upgrade and a rollback.
  const bool has_inversion = std::ranges::any_of(graphs, [](const auto& graph) { return graph.second.inverted; });
  bytes += static_cast<char>(has_inversion ? kGraphsWithInversion : kGraphsWithTwins);
  const auto append = [&bytes](size_t number) { model::append_big_endian(bytes, static_cast<uint32_t>(number)); };
  for (const auto& [prefix, graph] : graphs) {
    append(prefix.size());
    bytes += prefix;
    append(graph.entry_node);
    append(graph.breadth);
    append(graph.nodes.size());
    for (size_t node = 0; node < graph.nodes.size(); ++node) {
      model::append_big_endian(bytes, graph.nodes[node].vector_hash);
      append(graph.nodes[node].layers);
      for (uint32_t layer = 0; layer < graph.nodes[node].layers; ++layer) {
        const auto neighbors = graph.neighbors(node, layer);
        append(neighbors.size());
        std::ranges::for_each(neighbors, append);
      }
    }
    append(graph.reused_nodes);
    append(graph.twins.size());
    for (const SavedGraph::Twin& twin : graph.twins) {
      model::append_big_endian(bytes, twin.vector_hash);
      append(twin.node);
    }
    if (has_inversion) append(graph.inverted ? 1 : 0);
  }
  return bytes;
}

std::optional<SavedGraphs> decode_saved_graphs(std::string_view bytes) {
  if (!bytes.starts_with(kGraphsMagic) || bytes == kGraphsMagic) return std::nullopt;
  const auto format = static_cast<uint8_t>(bytes[kGraphsMagic.size()]);
  if (format == 0 || format > kGraphsWithInversion) return std::nullopt;
  const bool has_twins = format >= kGraphsWithTwins;
  bytes.remove_prefix(kGraphsMagic.size() + 1);
  SavedGraphs graphs;
  while (!bytes.empty()) {
    uint32_t prefix_size = 0;
    if (!take_graph_number(bytes, prefix_size) || prefix_size > bytes.size()) return std::nullopt;
    const auto [graph, is_new] = graphs.try_emplace(std::string(bytes.substr(0, prefix_size)));
    bytes.remove_prefix(prefix_size);
    if (!is_new || !take_graph(bytes, graph->second)) return std::nullopt;
    if (has_twins && !take_graph_twins(bytes, graph->second)) return std::nullopt;
    uint32_t inverted = 0;
    if (format >= kGraphsWithInversion && !take_graph_number(bytes, inverted)) return std::nullopt;
    graph->second.inverted = inverted != 0;
    // Nearly equal vectors may trap searches in a graph of format 1. It counts as worn, so it serves only until it is rebuilt.
    if (!has_twins) graph->second.reused_nodes = UINT32_MAX;
  }
  return graphs;
}

}  // namespace stator::storage
