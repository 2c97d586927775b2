// The reasons are tried from the most specific one on.
#include "consumers/shard_waits.h"

#include <algorithm>
#include <span>

namespace stator::consumers {
namespace {

std::string call_wait(const GroupRows& rows, std::span<const ShardLease> leases) {
  uint64_t seconds = 0;
  for (const ShardLease& lease : leases) {
    if (lease.busy_seconds == 0 || lease.over() || lease.owner.empty() || rows.has_member(lease.owner)) continue;
    seconds = std::max(seconds, lease.busy_seconds - std::min(lease.waited_seconds, lease.busy_seconds - 1));
  }
  if (seconds == 0) return {};
  return "the last call of a member that is gone to time out (--timeout), in about " + std::to_string(seconds) + " s";
}

std::string rewind_wait(const GroupRows& rows) {
  const auto is_outdated = [&](const GroupMember& member) { return member.generation != rows.generation; };
  if (std::ranges::any_of(rows.members, is_outdated)) return "all members to take up the rewind";
  return call_wait(rows, rows.outdated_leases);
}

bool is_shard_finished(const GroupRows& rows, const std::string& shard) {
  const auto lease = std::ranges::find(rows.leases, shard, &ShardLease::shard);
  return lease != rows.leases.end() && lease->over();
}

}  // namespace

std::string group_wait(const GroupRows& rows) {
  if (rows.members.empty()) return {};
  const std::string rewind = rewind_wait(rows);
  return rewind.empty() ? call_wait(rows, rows.leases) : rewind;
}

std::string shard_wait(const GroupRows& rows, const ListedShard& shard, const std::vector<ListedShard>& listed) {
  const auto lease = std::ranges::find(rows.leases, shard.id, &ShardLease::shard);
  const bool is_leased = lease != rows.leases.end();
  if (is_leased && lease->over()) return {};
  if (rows.members.empty()) return "a member to start";
  if (std::string rewind = rewind_wait(rows); !rewind.empty()) return rewind;
  if (rows.awaits_snapshot()) return "the snapshot to be finished";
  // Under a limit, a call at any shard counts, and even a shard that has an owner is not started.
  if (std::ranges::any_of(rows.members, &GroupMember::limited)) {
    if (std::string call = call_wait(rows, rows.leases); !call.empty()) return call;
  }
  if (is_leased) {
    if (rows.has_member(lease->owner)) return {};
    if (std::string call = call_wait(rows, {&*lease, 1}); !call.empty()) return call;
  } else {
    for (const ListedShard& other : listed) {
      if ((other.id != shard.parent && other.stream >= shard.stream) || is_shard_finished(rows, other.id)) continue;
      return other.id == shard.parent ? "its parent " + other.id + " to be finished" : "an earlier stream to be finished";
    }
  }
  return "a member to take it";
}

}  // namespace stator::consumers
