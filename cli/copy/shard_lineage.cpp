// Listings may come in any order, and those of DynamoDB may lack the newest shards.
#include "cli/copy/shard_lineage.h"

#include <algorithm>
#include <set>

namespace stator::cli {

std::set<std::string> ShardLineage::parents() const {
  std::set<std::string> ids;
  for (const auto& [id, shard] : shards) ids.insert(shard.parent);
  return ids;
}

ShardLineage ShardLineage::before_scan(const std::vector<consumers::ListedShard>& listed, uint64_t now) {
  ShardLineage lineage{{}, now};
  for (const consumers::ListedShard& shard : listed) lineage.shards[shard.id] = {shard.parent, shard.first, now};
  const std::set<std::string> closed = lineage.parents();
  for (auto& [id, shard] : lineage.shards) shard.finished = closed.contains(id);
  return lineage;
}

std::string ShardLineage::update(const std::vector<consumers::ListedShard>& listed, uint64_t now) {
  const std::set<std::string> closed = parents();
  std::string missing;
  for (size_t known = SIZE_MAX; known != shards.size();) {
    known = shards.size();
    missing.clear();
    for (const consumers::ListedShard& shard : listed) {
      if (shards.contains(shard.id)) continue;
      if (closed.contains(shard.id)) {
        missing = shard.id;
      } else if (!shard.parent.empty() && !shards.contains(shard.parent)) {
        missing = shard.parent;
      } else {
        shards[shard.id] = {shard.parent, shard.first, listed_at};
      }
    }
  }
  if (!missing.empty()) return missing;
  listed_at = now;
  std::set<std::string> mentioned;
  for (const consumers::ListedShard& shard : listed) mentioned.insert({shard.id, shard.parent});
  std::erase_if(shards, [&](const auto& entry) {
    const auto& [id, shard] = entry;
    const bool oldest = closed.contains(id) && !shards.contains(shard.parent);
    return shard.finished && oldest && !mentioned.contains(id) && shard.needed_since + kAssuredRetentionSeconds < now;
  });
  return {};
}

std::vector<std::string> ShardLineage::readable() const {
  std::vector<std::string> ids;
  for (const auto& [id, shard] : shards) {
    const auto parent = shards.find(shard.parent);
    if (!shard.finished && (parent == shards.end() || parent->second.finished)) ids.push_back(id);
  }
  return ids;
}

bool ShardLineage::awaits_children() const {
  const std::set<std::string> closed = parents();
  return std::ranges::any_of(shards, [&](const auto& entry) { return entry.second.finished && !closed.contains(entry.first); });
}

}  // namespace stator::cli
