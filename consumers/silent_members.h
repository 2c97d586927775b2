// SilentMembers finds the members of all groups that have stopped beating. Members remove each other's rows, but the last one of
// a group would stay for ever. Only the observer's own clock is used. Pure; time is given.
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "consumers/group_table.h"

namespace stator::consumers {

class SilentMembers {
 public:
  // This is longer than members wait for each other, so a removed member has stopped delivering.
  static constexpr std::chrono::seconds kSilence{15};
  static_assert(kSilence >= GroupPlan::kSilenceMax);

  // Takes the dead members out of `groups`, which were read before `now`, and returns them with the names of their groups.
  std::vector<std::pair<std::string, GroupMember>> remove_from(std::vector<GroupRecord>& groups, GroupPlan::TimePoint now) {
    std::vector<std::pair<std::string, GroupMember>> dead;
    auto before = std::exchange(first_seen_, {});
    for (GroupRecord& group : groups) {
      std::erase_if(group.rows.members, [&](const GroupMember& member) {
        if (member.idle) return false;
        const auto seen = before.try_emplace({group.name, member.id, member.beat}, now).first;
        first_seen_.insert(*seen);
        if (now - seen->second < kSilence) return false;
        dead.emplace_back(group.name, member);
        return true;
      });
    }
    return dead;
  }

 private:
  std::map<std::tuple<std::string, std::string, uint64_t>, GroupPlan::TimePoint> first_seen_;  // by group, member and beat
};

}  // namespace stator::consumers
