// Settings are compared as text, and master keys by their ids.
#include "cluster/metadata/agreement.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "model/text.h"

namespace stator::cluster {
namespace {

// During a rotation, nodes encrypt with different keys, and each has both.
bool can_decrypt_for(const NodeProfile& reader, const NodeProfile& writer) {
  if (!reader.needs_master_key || !writer.needs_master_key || writer.master_keys.empty()) return true;
  return std::ranges::count(reader.master_keys, writer.master_keys.front()) != 0;
}

bool profiles_agree(const NodeProfile& one, const NodeProfile& other) {
  const auto is_shared = [&](const auto& setting) {
    const auto found = other.settings.find(setting.first);
    return found == other.settings.end() || found->second == setting.second;
  };
  return std::ranges::all_of(one.settings, is_shared) && can_decrypt_for(one, other) && can_decrypt_for(other, one);
}

std::string describe_setting_difference(const std::string& name, const std::string& value, const NodeProfiles& others) {
  std::map<std::string, std::vector<std::string>> nodes_by_value;
  for (const auto& [id, other] : others) {
    const auto found = other.settings.find(name);
    if (found != other.settings.end()) nodes_by_value[found->second].push_back(std::to_string(id.value));
  }
  const size_t alike = nodes_by_value[value].size() + 1;
  const auto rival = std::ranges::find_if(nodes_by_value, [&](const auto& entry) { return entry.second.size() >= alike; });
  if (rival == nodes_by_value.end()) return {};
  if (name == "trigger-hosts")  // the host of a webhook can be a secret
    return "runs with other " + name + (rival->second.size() == 1 ? " than node " : " than nodes ") +
           model::joined(rival->second, ", ");
  return "runs with " + name + " " + value + (rival->second.size() == 1 ? ", but node " : ", but nodes ") +
         model::joined(rival->second, ", ") + " with " + rival->first;
}

uint64_t reported_retention(const NodeProfile& profile) {
  const auto found = profile.settings.find("stream-retention");
  return found == profile.settings.end() ? 0 : model::to_number<uint64_t>(found->second).value_or(0);
}

}  // namespace

std::string master_key_conflict(const NodeProfile& own, model::NodeId other_id, const NodeProfile& other) {
  const std::string which = ", which node " + std::to_string(other_id.value);
  if (!can_decrypt_for(own, other)) return "lacks the master key " + other.master_keys.front() + which + " uses";
  if (!can_decrypt_for(other, own)) return "uses the master key " + own.master_keys.front() + which + " lacks";
  return {};
}

std::vector<std::string> describe_differences(const NodeProfile& own, const NodeProfiles& others) {
  std::vector<std::string> conflicts;
  for (const auto& [id, other] : others) {
    if (std::string text = master_key_conflict(own, id, other); !text.empty()) conflicts.push_back(std::move(text));
  }
  std::vector<std::string> differences;
  // Of two nodes whose keys conflict, the one that has more such conflicts reports it. With equal numbers, both do.
  const auto has_more_conflicts = [&](const auto& peer) {
    const auto conflicts_with = [&](const auto& third) { return !master_key_conflict(peer.second, {}, third.second).empty(); };
    return master_key_conflict(own, peer.first, peer.second).empty() ||
           std::ranges::count_if(others, conflicts_with) >= std::ssize(conflicts);
  };
  if (!std::ranges::all_of(others, has_more_conflicts)) differences.push_back(conflicts.front());
  for (const auto& [name, value] : own.settings) {
    if (std::string text = describe_setting_difference(name, value, others); !text.empty())
      differences.push_back(std::move(text));
  }
  return differences;
}

bool differs_from_majority(const NodeProfile& own, const NodeProfiles& others, size_t nodes) {
  std::vector<const NodeProfile*> differing;
  for (const auto& [id, other] : others) {
    if (!profiles_agree(own, other)) differing.push_back(&other);
  }
  return std::ranges::any_of(differing, [&](const NodeProfile* one) {
    const auto alike = std::ranges::count_if(differing, [&](const NodeProfile* other) { return profiles_agree(*one, *other); });
    return std::cmp_greater(alike, nodes / 2);
  });
}

uint64_t longest_retention_s(const NodeProfiles& nodes) {
  uint64_t longest = 0;
  for (const auto& [id, profile] : nodes) longest = std::max(longest, reported_retention(profile));
  return longest;
}

bool has_shorter_retention(const NodeProfile& own, const NodeProfiles& others) {
  return longest_retention_s(others) > reported_retention(own);
}

}  // namespace stator::cluster
