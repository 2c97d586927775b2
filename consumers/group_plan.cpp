// Members share the shards evenly: who has too many gives one away, who has too few takes what is free.
#include "consumers/group_plan.h"

#include <algorithm>
#include <optional>

#include "model/stream.h"

namespace stator::consumers {
namespace {

// The stored wait advances in steps of this size, so that not every member writes it at every turn.
constexpr uint64_t kWaitStepSeconds = 3;

using LeaseIndex = std::map<std::string, const ShardLease*>;

bool is_over(const LeaseIndex& known, const ListedShard& shard) {
  const auto lease = known.find(shard.id);
  return lease != known.end() && lease->second->over();
}

// The oldest stream that has or may get unread shards, else the newest. Empty if that is the oldest one listed.
std::string first_unfinished_stream(const LeaseIndex& known, const std::vector<ListedShard>& listed) {
  std::map<std::string_view, bool> finished;
  for (const ListedShard& shard : listed)
    finished.try_emplace(stream_label(shard.stream), true).first->second &= shard.stream_disabled && is_over(known, shard);
  if (finished.size() < 2 || !finished.begin()->second) return {};
  return std::string(
      std::find_if(finished.begin(), std::prev(finished.end()), [](const auto& stream) { return !stream.second; })->first);
}

// Leases for the listed shards that have none, although a descendant has one. An upgrade or a longer retention can list a shard
// again after the group has forgotten it. Reading it would deliver old versions last, or count a false gap.
std::vector<ShardLease> passed_shards(const LeaseIndex& known, const std::vector<ListedShard>& listed,
                                      const std::string& generation) {
  std::vector<ShardLease> passed;
  std::set<std::string_view> ancestors;
  for (auto shard = listed.rbegin(); shard != listed.rend(); ++shard) {  // parents are listed first
    if (!known.contains(shard->id)) {
      if (!ancestors.contains(shard->id)) continue;
      passed.push_back({shard->id, shard->stream, {}, 0, std::string(ShardLease::kOver)});
      passed.back().generation = generation;
    }
    ancestors.insert(shard->parent);
  }
  return passed;
}

// Whether the member `other` ran on the same node as `self`, but in another process, which has therefore ended.
bool is_of_earlier_process(std::string_view other, std::string_view self) {
  const auto tag = [](std::string_view id) { return id.substr(std::min(id.rfind('@'), id.size())); };
  const auto node = [&](std::string_view id) { return tag(id).substr(0, tag(id).find('.')); };
  return node(other) == node(self) && tag(other) != tag(self);
}

// Whether a later shard of the same partition is listed. The replica that listed it cannot be behind this one.
bool has_listed_successor(const ShardLease& lease, const std::vector<ListedShard>& listed) {
  const auto name = model::parse_shard_id(lease.shard);
  return name && std::ranges::any_of(listed, [&](const ListedShard& shard) {
           const auto other = model::parse_shard_id(shard.id);
           return other && other->partition == name->partition && other->number > name->number;
         });
}

// Those of the expired streams that are older than a listed one. A node that is behind may not find the others yet.
std::set<std::string> surely_expired(const std::set<std::string>& expired, const std::vector<ListedShard>& listed) {
  std::string_view newest;
  for (const ListedShard& shard : listed) newest = std::max(newest, stream_label(shard.stream));
  return {expired.begin(), expired.lower_bound(std::string(newest))};
}

void keep_only_snapshot(const GroupRows& rows, std::vector<ShardLease>& free) {
  std::erase_if(free, [](const ShardLease& lease) { return !lease.is_snapshot(); });
  if (rows.snapshot() == nullptr) free.push_back({std::string(ShardLease::kSnapshot), {}, {}, 0, {}});
}

// `held` has the shards of each living member.
void take_share(const std::string& self, const std::map<std::string, std::vector<std::string>>& held,
                std::vector<ShardLease> free, GroupSteps& steps) {
  size_t shards = free.size(), fewest = SIZE_MAX;
  const std::vector<std::string>* most = nullptr;
  const std::string* holder = nullptr;  // the first of those that have the most
  for (const auto& [member, has] : held) {
    shards += has.size();
    fewest = std::min(fewest, has.size());
    if (most && has.size() <= most->size()) continue;
    most = &has;
    holder = &member;
  }
  const size_t share = (shards + held.size() - 1) / held.size();
  const size_t own = held.at(self).size();
  for (size_t i = 0; i < free.size() && own + i < share; ++i) steps.take.push_back(std::move(free[i]));
  if (free.empty() && *holder == self && own >= fewest + 2) steps.give.push_back(held.at(self).back());
}

}  // namespace

std::string process_tag(uint64_t node, uint32_t process) { return "@" + std::to_string(node) + "." + std::to_string(process); }

double ListedShard::began() const {
  const auto name = model::parse_shard_id(id);
  return name ? static_cast<double>(name->number) / 1e3 : 0;
}

std::string_view stream_label(std::string_view arn) { return arn.substr(arn.rfind('/') + 1); }

StreamNotes note_streams(const GroupStart& start, const GroupRows& rows, const StreamListing& listing) {
  std::set<std::string> known = rows.awaited;
  for (const ShardLease& lease : rows.leases) known.emplace(stream_label(lease.stream));
  StreamNotes notes{{}, start.noted};
  if (notes.noted.empty() && !known.empty()) notes.noted = *known.rbegin();
  // With no label to compare with, an expired stream may as well have been read to its end.
  const bool comparable = !notes.noted.empty();
  for (const std::string& label : listing.expired) {
    if (label <= notes.noted) continue;
    if (comparable && !known.contains(label)) notes.unseen.insert(label);
    notes.noted = label;
  }
  for (const ListedShard& shard : listing.shards) {
    if (const std::string_view label = stream_label(shard.stream); label > notes.noted) notes.noted = label;
  }
  return notes;
}

// One listing without a shard may be from a node that is behind, unless it has what came later.
std::vector<ShardLease> GroupPlan::expired(const std::vector<ShardLease>& unlisted, const std::vector<ListedShard>& listed,
                                           const std::set<std::string>& gone, TimePoint now) {
  std::vector<ShardLease> expired;
  std::map<std::string, TimePoint> since;
  for (const ShardLease& lease : unlisted) {
    since[lease.shard] = unlisted_since_.try_emplace(lease.shard, now).first->second;
    const bool certain = has_listed_successor(lease, listed) || gone.contains(std::string(stream_label(lease.stream)));
    if (certain || now - since[lease.shard] >= kSilenceMax) expired.push_back(lease);
  }
  unlisted_since_ = std::move(since);
  return expired;
}

// Leases do not show what a stream still owes: a shard has none until its parent is over. REQUIRES: steps.lost is set.
void GroupPlan::watch_streams(const GroupRows& rows, const std::vector<ListedShard>& listed, const std::set<std::string>& gone,
                              TimePoint now, GroupSteps& steps) {
  std::set<std::string> over, reading, lost, there, unfinished;
  for (const ShardLease& lease : rows.leases)
    lease.over() ? over.insert(lease.shard) : reading.emplace(stream_label(lease.stream));
  for (const ShardLease& lease : steps.lost) lost.emplace(stream_label(lease.stream));
  for (const ListedShard& shard : listed) {
    there.emplace(stream_label(shard.stream));
    if (!over.contains(shard.id)) unfinished.emplace(stream_label(shard.stream));
  }
  for (const std::string& label : unfinished) {
    if (!rows.awaited.contains(label)) steps.await.insert(label);
  }
  std::map<std::string, TimePoint> since;
  for (const std::string& label : rows.awaited) {
    if (there.contains(label) ? !unfinished.contains(label) : lost.contains(label)) {
      steps.reached.insert(label);
    } else if (!there.contains(label) && !reading.contains(label)) {
      since[label] = missing_since_.try_emplace(label, now).first->second;
      if (gone.contains(label) || now - since[label] >= kSilenceMax) steps.missed.insert(label);
    }
  }
  missing_since_ = std::move(since);
}

std::set<std::string> GroupPlan::living(const std::vector<GroupMember>& members, TimePoint now,
                                        std::vector<GroupMember>& silent) {
  std::set<std::string> living{self_};
  std::map<std::string, LastBeat> last_beats;
  for (const GroupMember& member : members) {
    // Its silence begins when it is first seen without a report, because it may have relied on one until then.
    if (member.idle) {
      living.insert(member.id);
      continue;
    }
    const auto before = last_beats_.find(member.id);
    const bool same = before != last_beats_.end() && before->second.beat == member.beat;
    last_beats[member.id] = same ? before->second : LastBeat{member.beat, now};
    if (now - last_beats[member.id].at < kSilenceMax && !is_of_earlier_process(member.id, self_)) {
      living.insert(member.id);
    } else if (member.id != self_) {
      silent.push_back(member);
    }
  }
  last_beats_ = std::move(last_beats);
  return living;
}

GroupPlan::TimePoint GroupPlan::next_timeout(TimePoint now) const {
  TimePoint next = TimePoint::max();
  for (const auto& [member, last] : last_beats_) {
    if (member != self_ && last.at + kSilenceMax > now) next = std::min(next, last.at + kSilenceMax);
  }
  return next;
}

// A handler outlives the member that called it. If the next owner went ahead, that older event could take effect last.
// A restarted node waits too: a webhook sees no failed connection after a power cut, or behind a proxy.
std::set<const ShardLease*> GroupPlan::still_busy(const GroupRows& rows, const std::set<std::string>& living, TimePoint now,
                                                  std::vector<ShardLease>& waited) {
  std::set<const ShardLease*> busy;
  std::map<std::string, TimePoint> since;
  for (const auto* leases : {&rows.leases, &rows.outdated_leases}) {
    for (const ShardLease& lease : *leases) {
      if (lease.busy_seconds == 0 || lease.over() || lease.owner.empty() || living.contains(lease.owner)) continue;
      TimePoint& gone = since.try_emplace(lease.owner, gone_since_.try_emplace(lease.owner, now).first->second).first->second;
      gone = std::min(gone, now - std::chrono::seconds(lease.waited_seconds));
      const auto seconds = static_cast<uint64_t>(std::chrono::floor<std::chrono::seconds>(now - gone).count());
      if (seconds < lease.busy_seconds) busy.insert(&lease);
      // An owner that still has its row may only be slow.
      if (seconds < lease.busy_seconds && seconds >= lease.waited_seconds + kWaitStepSeconds && !rows.has_member(lease.owner))
        waited.emplace_back(lease).waited_seconds = seconds;
    }
  }
  gone_since_ = std::move(since);
  return busy;
}

// With a limit on concurrent calls, one member reads all shards and counts its own calls. Two members may take shards at the same
// time. But each starts a shard only once a later read shows no other owner, and the one with the higher id gives way.
void GroupPlan::take_all(const GroupRows& rows, const std::set<std::string>& living, std::vector<ShardLease> free, TimePoint now,
                         GroupSteps& steps) const {
  std::vector<std::string> own;
  bool has_rival = false, gives_way = false;
  for (const ShardLease& lease : rows.leases) {
    if (lease.over() || !living.contains(lease.owner)) continue;
    if (lease.owner == self_) {
      own.push_back(lease.shard);
    } else if (std::ranges::find(rows.members, lease.owner, &GroupMember::id)->limited) {
      has_rival = true;
      gives_way |= lease.owner < self_;
    } else if (now - first_turn_ < std::chrono::seconds(lease.busy_seconds)) {
      steps.may_start = false;  // the last event from before the limit was set; a member that stays cannot be waited for
    }
  }
  if (has_rival) steps.may_start = false;
  if (gives_way) steps.give = std::move(own);
  if (!has_rival) steps.take = std::move(free);
}

GroupSteps GroupPlan::next(const GroupRows& rows, const std::vector<ListedShard>& listed, TimePoint now,
                           const std::set<std::string>& expired_streams) {
  first_turn_ = std::min(first_turn_, now);
  GroupSteps steps;
  const std::set<std::string> living = this->living(rows.members, now, steps.bury);
  const std::set<const ShardLease*> busy = still_busy(rows, living, now, steps.waited);
  steps.may_start = !limited_ || busy.empty();
  LeaseIndex known;
  for (const ShardLease& lease : rows.leases) known[lease.shard] = &lease;
  steps.passed = passed_shards(known, listed, rows.generation);
  for (const ShardLease& lease : steps.passed) known[lease.shard] = &lease;
  steps.first_stream = first_unfinished_stream(known, listed);
  std::set<std::string> there, awaited;  // the second: parents of shards that have no lease yet
  std::string first;  // of the listed streams that are not read to their end; their ARNs end with the time of their beginning
  if (rows.from_snapshot) there.emplace(ShardLease::kSnapshot);
  for (const ListedShard& shard : listed) {
    there.insert(shard.id);
    if (!known.contains(shard.id)) awaited.insert(shard.parent);
    if (!is_over(known, shard) && (first.empty() || shard.stream < first)) first = shard.stream;
  }

  std::map<std::string, std::vector<std::string>> held;  // by living member
  for (const std::string& member : living) held[member];
  std::vector<ShardLease> free, unlisted;
  for (const ShardLease& lease : rows.leases) {
    if (lease.over()) {
      if (!there.contains(lease.shard) && !awaited.contains(lease.shard)) steps.forget.push_back(lease);
    } else if (living.contains(lease.owner)) {
      held[lease.owner].push_back(lease.shard);
    } else if (!busy.contains(&lease)) {
      (there.contains(lease.shard) ? free : unlisted).push_back(lease);
    }
  }
  const std::set<std::string> gone = surely_expired(expired_streams, listed);
  steps.lost = expired(unlisted, listed, gone, now);
  watch_streams(rows, listed, gone, now, steps);
  // Nothing names the ancestors of an expired shard, and a member may still hold records of one of them.
  const bool expired_done =
      std::ranges::all_of(rows.leases, [&](const ShardLease& lease) { return lease.over() || there.contains(lease.shard); });
  for (const ListedShard& shard : listed) {
    if (known.contains(shard.id)) continue;
    // Records of a key are in the parent first, and in the stream that was on before.
    const auto parent = known.find(shard.parent);
    const bool parent_done =
        parent == known.end() ? !there.contains(shard.parent) && (shard.parent.empty() || expired_done) : parent->second->over();
    const bool older_done = std::ranges::all_of(rows.leases, [&](const ShardLease& lease) {
      return lease.over() || stream_label(lease.stream) >= stream_label(shard.stream);
    });
    if (parent_done && older_done && shard.stream == first) free.push_back({shard.id, shard.stream, {}, 0, {}});
  }
  if (rows.awaits_snapshot()) keep_only_snapshot(rows, free);

  // Its last event could otherwise arrive among the repeated ones, out of order.
  steps.outdated_member = std::ranges::any_of(rows.members, [&](const GroupMember& member) {
    return member.generation != rows.generation && living.contains(member.id);
  });
  for (const ShardLease& lease : rows.outdated_leases) steps.outdated_member = steps.outdated_member || busy.contains(&lease);
  if (steps.outdated_member && limited_) steps.may_start = false;
  if (steps.outdated_member) return steps;

  for (ShardLease& lease : free) lease.generation = rows.generation;
  if (limited_) {
    take_all(rows, living, std::move(free), now, steps);
  } else {
    take_share(self_, held, std::move(free), steps);
  }
  return steps;
}

}  // namespace stator::consumers
