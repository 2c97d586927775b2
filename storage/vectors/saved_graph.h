// The graphs of one partition as they are saved: their links, but not their vectors, which the rows have. A node names its vector
// by a hash, so a saved graph fits the rows of any later moment as far as they are unchanged. docs/internals/storage_format.md
// has the layout. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace stator::storage {

// HNSW's parameter M: the links of a node on each layer. The lowest layer has twice as many.
inline constexpr size_t kGraphLinks = 16;

struct SavedGraph {
  struct Node {
    uint64_t vector_hash = 0;
    uint32_t layers = 0;
    size_t first_link = 0;  // in `links`
  };
  // A vector that shares the node of a nearly equal one.
  struct Twin {
    uint64_t vector_hash = 0;
    uint32_t node = 0;
  };
  // REQUIRES: the node has the layer.
  std::span<const uint32_t> neighbors(size_t node, size_t layer) const;

  uint32_t entry_node = 0;
  uint32_t breadth = 0;
  std::vector<Node> nodes;
  std::vector<uint32_t> links;  // for each layer of each node: a count, and so many nodes
  std::vector<Twin> twins = {};
  uint32_t reused_nodes = 0;  // how often a node has received another vector
  bool inverted = false;      // see link_distance.h
};

// By the prefix of the keys that share a HASH value.
using SavedGraphs = std::map<std::string, SavedGraph>;

std::string encode_saved_graphs(const SavedGraphs& graphs);
// Returns nothing for an unknown format, or unless every link can be followed safely.
std::optional<SavedGraphs> decode_saved_graphs(std::string_view bytes);

}  // namespace stator::storage
