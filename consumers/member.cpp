// A member's turns.
#include "consumers/member.h"

#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <optional>
#include <sstream>
#include <thread>
#include <utility>

#include "consumers/group_streams.h"
#include "consumers/idle_round.h"
#include "model/stream.h"
#include "os/random.h"
#include "os/wall_clock.h"

namespace stator::consumers {
namespace {

using std::chrono::steady_clock;

// So long after it was sure of its shards a member hands nothing on: others take them after kSilenceMax.
constexpr std::chrono::seconds kSureFor{7};
static_assert(kSureFor + Member::kBeat <= GroupPlan::kSilenceMax);
constexpr int kOpenTries = 200;
constexpr std::chrono::milliseconds kOpenPause{50};
constexpr std::chrono::milliseconds kLeavePause{10};

std::string new_id() {
  char host[64] = "";
  gethostname(host, sizeof host - 1);
  char text[128];
  std::snprintf(text, sizeof text, "%s-%d-%08x", host, static_cast<int>(getpid()), os::random<uint32_t>());
  return text;
}

// Numbers the periods in each of which a settled member plans once. They begin at the same time on all nodes.
int64_t planning_period() { return os::system_clock_now().time_since_epoch() / (10 * kIdleRound); }

// Whether the stream is on, and a member reads each shard that may get records or children.
bool reads_all_open_shards(const GroupRows& rows, const std::vector<ListedShard>& listed) {
  const auto is_open = [](const ListedShard& shard) { return shard.ended == 0 && !shard.stream_disabled; };
  const auto is_covered = [&](const ListedShard& shard) {
    const auto lease = std::ranges::find(rows.leases, shard.id, &ShardLease::shard);
    if (lease == rows.leases.end() || lease->over()) return !is_open(shard);
    return rows.has_member(lease->owner);
  };
  return std::ranges::any_of(listed, is_open) && std::ranges::all_of(listed, is_covered);
}

// A snapshot is described as a shard of the newest stream.
std::optional<ListedShard> shard_of_lease(const ShardLease& lease, const std::vector<ListedShard>& listed) {
  if (lease.is_snapshot() && !listed.empty())
    return ListedShard{lease.shard, {}, listed.front().stream, {}, listed.front().partition_key};
  const auto found = std::ranges::find(listed, lease.shard, &ListedShard::id);
  return found == listed.end() ? std::nullopt : std::optional(*found);
}

// Changes when anything happens in the group but a beat.
std::string contents_of(const GroupRecord& group) {
  std::ostringstream text;
  const auto add = [&](const auto&... fields) { ((text << std::fixed << fields << ' '), ...); };
  add(group.rows.generation, group.start.time, group.start.created, group.start.stream, group.start.noted, group.damaged.size());
  for (const GroupMember& member : group.rows.members) add(member.id, member.generation, member.limited);
  for (const ShardLease& lease : group.rows.leases)
    add(lease.shard, lease.owner, lease.epoch, lease.place, lease.iterator, lease.busy_seconds);
  for (const std::string& label : group.rows.awaited) add(label);
  return std::move(text).str();
}

}  // namespace

void mark_idle_members(const IdleMembers* idle, GroupRows& rows) {
  for (GroupMember& member : rows.members) member.idle = idle != nullptr && idle->contains(member.id, steady_clock::now());
}

Member::Member(GroupOptions options, double start, MemberServices services)
    : options_(std::move(options)),
      services_(std::move(services)),
      client_(services_.connect(services_.abort)),
      table_(services_.connect(services_.abort), options_.table + "/" + options_.group),
      self_{new_id() + services_.process, 1, {}, options_.consumer.max_concurrency != 0},
      plan_(self_.id, self_.limited),
      start_{start, 0, {}} {}

void Member::warn(const std::string& text) {
  if (warnings_.admit(text)) services_.warn(text);
}

// The label of the stream with which a group begins whose rows do not name one. Earlier streams, which may be of an earlier table
// of the same name, are not the group's.
model::Result<std::string, ServiceError> Member::first_stream(const GroupRows& rows) {
  std::string first;
  for (const ShardLease& lease : rows.leases) {
    const std::string_view label = stream_label(lease.stream);
    if (!label.empty() && (first.empty() || label < first)) first = label;
  }
  if (!first.empty()) return first;
  if (options_.created_micros == 0) {
    const auto latest = latest_stream(*client_, options_.table);
    if (!latest.ok()) return latest;
    return std::string(stream_label(*latest));
  }
  const std::string created = model::Stream{model::Stamp{options_.created_micros}, model::StreamView::kKeysOnly, {}}.label();
  return last_stream_up_to(*client_, options_.table, created);
}

// The group's rows. What the member remembers of an earlier generation is dropped, or it would write that again.
model::Result<GroupRecord, ServiceError> Member::read() {
  auto group = table_.read();
  if (group.ok()) mark_idle_members(services_.idle_members, group->rows);
  if (!group.ok() || generation_ == group->rows.generation) return group;
  group_deleted_ = generation_ && group->after_deletion && options_.created_micros == 0;
  if (group_deleted_) return model::Failure(ServiceError{"GroupDeleted", "the group has been deleted"});
  generation_ = group->rows.generation;
  if (generation_->empty()) return group;  // the rows are new, or lost
  start_ = {start_.time, 0, {}};
  leases_.clear();
  awaited_.clear();
  return group;
}

// The group's rows, after repairing what clients have deleted or overwritten. Records may come again, but none is skipped.
model::Result<GroupRecord, ServiceError> Member::load() {
  auto group = read();
  if (!group.ok()) return group;
  for (const std::string& row : group->damaged) {
    warn("a row in table " + std::string(kGroupsTable) + " is damaged, and is written again");
    if (auto removed = table_.remove(row); !removed.ok()) return model::Failure(std::move(removed.error()));
  }
  if (group->start.created == 0) {
    if (start_.created == 0 && group->rewound_at != 0) {
      bool expired = false;
      auto start = rewound_start(*client_, options_.table, *group, &expired);
      if (!start.ok()) return model::Failure(std::move(start.error()));
      start_ = std::move(*start);
      if (expired) awaited_.insert(start_.stream);
    } else if (start_.created == 0) {
      auto first = first_stream(group->rows);
      if (!first.ok()) return model::Failure(std::move(first.error()));
      created_group_ = !group->has_start;
      start_.from_snapshot = options_.from_snapshot && created_group_ && group->rows.leases.empty();
      // A trigger is created on a stream that is on. That stream is owed even if it expired before any member ran.
      if (options_.created_micros != 0 && !services_.streams && group->rows.leases.empty()) awaited_.insert(*first);
      // All streams that a Kinesis destination is given are its own.
      start_.noted = services_.streams && group->rows.leases.empty() ? std::string(GroupStart::kNoneNoted) : *first;
      start_.stream = std::move(*first);
      start_.created =
          options_.created_micros != 0 ? static_cast<double>(options_.created_micros) / 1e6 : os::system_clock_seconds();
    } else if (!services_.streams) {
      // The rows may be missing because the data folder was put back, to a time before that stream began.
      auto first = last_stream_up_to(*client_, options_.table, start_.stream);
      if (!first.ok()) return model::Failure(std::move(first.error()));
      if (*first != start_.stream) {
        leases_.clear();
        awaited_.clear();
      }
      start_.stream = std::move(*first);
    }
    for (ShardLease lease : leases_) {
      lease.generation = *generation_;
      if (auto restored = table_.restore(lease); !restored.ok()) return model::Failure(std::move(restored.error()));
    }
    for (const std::string& label : awaited_) {
      if (auto noted = table_.await_stream(label); !noted.ok()) return model::Failure(std::move(noted.error()));
    }
    if (auto started = table_.start(start_); !started.ok()) return model::Failure(std::move(started.error()));
    group = read();
    if (!group.ok()) return group;
    if (group->start.created == 0) return model::Failure(ServiceError{"UnknownError", "the group's rows are being deleted"});
  }
  start_ = group->start;
  leases_ = group->rows.leases;
  awaited_ = group->rows.awaited;
  return group;
}

model::Result<StreamListing, ServiceError> Member::list(ClusterApi& reader, const GroupRecord& group) const {
  if (!services_.streams) return list_group_shards(reader, options_.table, group.start.stream, group.rows);
  const auto streams = services_.streams(reader);
  if (!streams.ok()) return model::Failure(streams.error());
  return list_shards_of(reader, *streams);
}

model::Result<void, std::string> Member::begin() {
  filters_.clear();
  for (const std::string& text : options_.consumer.filters) {
    auto filter = EventPattern::parse(text);
    if (!filter) return model::Failure("filter: " + filter.error());
    filters_.push_back(std::move(*filter));
  }
  if (!services_.streams) {
    const auto streams = table_streams(*client_, options_.table);
    if (!streams.ok() && streams.error().type != "AccessDeniedException") return model::Failure(streams.error().message);
    if (!streams.ok()) warn("without the right to dynamodb:ListStreams, the group can miss a stream that is replaced");
    if (!streams.ok() || streams->empty()) {
      if (const auto latest = latest_stream(*client_, options_.table); !latest.ok())
        return model::Failure(latest.error().message);
    }
  }
  if (auto opened = table_.open(); !opened.ok()) return model::Failure(opened.error().message);
  auto group = load();
  // Another member may be creating the table at this moment.
  for (int tries = 1; !group.ok() && group.error().type == "ResourceNotFoundException" && tries < kOpenTries; ++tries) {
    if (services_.abort.stop_requested()) break;
    std::this_thread::sleep_for(kOpenPause);
    group = load();
  }
  if (!group.ok()) return model::Failure(group.error().message);
  if (auto shards = list(*client_, *group); !shards.ok()) return model::Failure(shards.error().message);
  self_.generation = *generation_;
  if (auto joined = table_.join(self_); !joined.ok()) return model::Failure(joined.error().message);
  return {};
}

// Only the listing says which stream a shard is of: a row that a client wrote must not lead to another table's.
void Member::run(const ShardLease& lease, const std::vector<ListedShard>& listed) {
  const auto found = shard_of_lease(lease, listed);
  if (!found) return (void)table_.give(lease);
  const auto sure = [this] { return steady_clock::now() < sure_at_.load() + kSureFor; };
  Shard& shard = shards_[lease.shard];
  shard.epoch = lease.epoch;
  shard.consumer = std::make_unique<ShardConsumer>(
      ShardConsumer::Services{options_, filters_, start_, services_, warnings_, slots_, sure}, *found, lease);
}

// Stops the consumers of shards that are no longer its own, and removes those that have stopped.
void Member::settle(const GroupRows& rows) {
  for (auto shard = shards_.begin(); shard != shards_.end();) {
    ShardConsumer& consumer = *shard->second.consumer;
    const auto lease = std::ranges::find(rows.leases, shard->first, &ShardLease::shard);
    const bool own = lease != rows.leases.end() && lease->owner == self_.id && lease->epoch == shard->second.epoch;
    if (!own || self_.generation != rows.generation) consumer.stop();
    if (!consumer.over()) {
      ++shard;
      continue;
    }
    if (consumer.can_be_released()) (void)table_.give(consumer.lease());
    shard = shards_.erase(shard);
  }
  if (self_.generation == rows.generation || !shards_.empty()) return;
  if (!rows.generation.empty()) services_.warn("the group has been rewound; this member continues from there");
  self_.generation = rows.generation;
  services_.wake();  // the next beat tells the others
}

// Its row is gone: the others took it for dead, or a client deleted the row or the table.
GroupTable::Done Member::rejoin() {
  set_idle(false);
  warn("this member was silent for too long, or its row was deleted; it joins the group again");
  for (auto& [name, shard] : shards_) shard.consumer->stop();
  for (auto& [name, shard] : shards_) {
    if (self_.generation != generation_) break;
    std::erase_if(leases_, [&shard = name](const ShardLease& lease) { return lease.shard == shard; });
    leases_.push_back(shard.consumer->wait().lease());
    if (shard.consumer->can_be_released()) (void)table_.give(leases_.back());
  }
  shards_.clear();
  self_ = {new_id() + services_.process, 1, self_.generation, self_.limited};
  plan_ = GroupPlan(self_.id, self_.limited);
  if (auto opened = table_.open(); !opened.ok()) return opened;
  return table_.join(self_);
}

void Member::set_idle(bool idle) {
  if (services_.idle_members == nullptr) return;
  idle_ = idle;
  if (!idle) active_at_ = steady_clock::now();
  idle ? services_.idle_members->renew(self_.id, sure_at_.load() + kSureFor) : services_.idle_members->remove(self_.id);
}

// A member that no node reports may run elsewhere, and then sees only the rows.
bool Member::may_skip_beat(const GroupRecord& group) const {
  const auto own = std::ranges::find(group.rows.members, self_.id, &GroupMember::id);
  return own != group.rows.members.end() && own->generation == self_.generation && contents_of(group) == contents_ &&
         std::ranges::all_of(group.rows.members, &GroupMember::idle);
}

// While all open shards are being read, a new shard or stream follows only from the end of one, which changes its row. The
// listing then shows nothing new but expired shards, which can wait.
bool Member::may_skip_plan(const GroupRows& rows) const {
  return idle_ && settled_period_ == planning_period() && std::ranges::all_of(rows.members, &GroupMember::idle);
}

std::chrono::milliseconds Member::pause() {
  steady_clock::duration pause = pauses_.next();
  static_assert(kIdleRound <= kBeat);
  if (idle_ && pause == kBeat) pause = time_to_idle_round();
  const auto now = steady_clock::now();
  return std::chrono::ceil<std::chrono::milliseconds>(std::min(pause, plan_.next_timeout(now) - now));
}

model::Result<GroupRecord, ServiceError> Member::check_in() {
  if (idle_ && services_.idle_members->reaches_all_nodes()) {
    if (auto group = read(); group.ok() && may_skip_beat(*group)) return group;
  }
  ++self_.beat;
  const auto beaten = table_.beat(self_);
  if (!beaten.ok() && beaten.error().type != "ResourceNotFoundException") return model::Failure(beaten.error());
  if (!beaten.ok() || !*beaten) {
    if (auto group = read(); group_deleted_) return group;
    if (auto joined = rejoin(); !joined.ok()) return model::Failure(std::move(joined.error()));
  }
  return load();
}

// An awaited stream that is not listed becomes a gap, so a stream that has expired unseen needs only its row.
GroupTable::Done Member::await_streams(const GroupSteps& steps, const GroupRecord& group, const StreamListing& listing) {
  StreamNotes notes = note_streams(group.start, group.rows, listing);
  notes.unseen.insert(steps.await.begin(), steps.await.end());
  for (const std::string& label : notes.unseen) {
    awaited_.insert(label);
    if (auto awaited = table_.await_stream(label); !awaited.ok()) return awaited;
  }
  return notes.noted == group.start.noted ? GroupTable::Done() : table_.note(notes.noted);
}

void Member::follow(const GroupSteps& steps, const GroupRecord& group, const StreamListing& listing) {
  const GroupRows& rows = group.rows;
  const std::vector<ListedShard>& listed = listing.shards;
  const auto log_gap = [this](const std::string& where, const std::string& gap) { services_.warn(where + ": " + gap); };
  for (const GroupMember& member : steps.bury) (void)table_.leave(member);
  for (const ShardLease& lease : steps.waited) (void)table_.save_wait(lease);
  if (!steps.outdated_member) {
    for (const std::string& row : group.outdated) (void)table_.remove(row);
  }
  // What follows removes rows, after which a stream that is not noted would pass for unseen.
  if (auto awaited = await_streams(steps, group, listing); !awaited.ok())
    return warn("table " + std::string(kGroupsTable) + " cannot be used: " + awaited.error().message);
  for (const std::string& label : steps.reached) {
    // The stream's leases must outlast its row, or it would pass for missed.
    if (!table_.forget_stream(label).ok()) return;
    awaited_.erase(label);
  }
  for (const std::string& label : steps.missed) {
    const std::string gap = gap_problem("its records");
    if (const auto forgotten = table_.forget_stream(label, gap); !forgotten.ok() || !*forgotten) continue;
    awaited_.erase(label);
    log_gap("stream " + label, gap);
  }
  // A Kinesis destination is complete when the leases of all its streams are over, so they stay.
  if (!steps.first_stream.empty() && !services_.streams) (void)table_.advance(steps.first_stream);
  for (const ShardLease& lease : steps.passed) (void)table_.restore(lease);
  for (const ShardLease& lease : steps.forget) (void)table_.forget(lease);
  for (const ShardLease& lease : steps.lost) {
    const std::string gap = gap_problem(lease.place.empty() ? "its records" : "the records after " + lease.place);
    if (const auto forgotten = table_.forget(lease, gap); forgotten.ok() && *forgotten) log_gap(lease.shard, gap);
    pauses_.reset();
  }
  for (const std::string& name : steps.give) {
    if (const auto own = shards_.find(name); own != shards_.end()) own->second.consumer->stop();
  }
  for (const ShardLease& lease : steps.take) take(lease, rows, listed);
}

void Member::take(ShardLease lease, const GroupRows& rows, const std::vector<ListedShard>& listed) {
  if (shards_.contains(lease.shard)) return;  // its former consumer has yet to stop
  const auto found = shard_of_lease(lease, listed);
  if (!found) return;
  const ListedShard& shard = *found;
  if (!lease.is_snapshot()) lease.stream = shard.stream;
  // The plan starts a child without its parent's lease only if the parent has expired.
  const bool orphan = lease.epoch == 0 && !shard.parent.empty() &&
                      std::ranges::find(rows.leases, shard.parent, &ShardLease::shard) == rows.leases.end();
  const std::string gap = orphan && shard.began() > std::max(start_.time, start_.created) ? gap_problem("its records") : "";
  const auto taken = table_.take(lease, self_.id, gap);
  if (!taken.ok() || !*taken) return;
  if (!gap.empty()) services_.warn(shard.parent + ": " + gap);
  if (self_.limited) return services_.wake();  // the next turn shows whether another member has taken shards too
  lease.owner = self_.id;
  lease.busy_seconds = 0;
  ++lease.epoch;
  run(lease, listed);
}

// Nothing keeps a member of 0.2.0 from delivering later records before the snapshot's.
void Member::check_snapshot_support(const GroupRows& rows) {
  if (!rows.awaits_snapshot() || spoiled_generation_ == rows.generation) return;
  if (std::ranges::all_of(rows.members, &GroupMember::knows_snapshots)) return;
  const std::string problem = "a member of an older release has joined during the snapshot: upgrade it, and rewind again";
  warn(problem);
  if (table_.report(problem, {.gaps = 1}).ok()) spoiled_generation_ = rows.generation;
}

void Member::observe(const GroupRows& rows) {
  std::string assignment;
  for (const GroupMember& member : rows.members) assignment.append(member.id).append(member.generation);
  for (const ShardLease& lease : rows.leases) assignment.append(lease.shard).append(lease.over() ? lease.place : lease.owner);
  if (assignment != assignment_) pauses_.reset();
  assignment_ = std::move(assignment);
  // The members of a trigger differ only for the moment of an update.
  if (self_.limited && !services_.is_current && !std::ranges::all_of(rows.members, &GroupMember::limited))
    warn("another member has no --max-concurrency, so the group can exceed the limit; give it to all members");
}

void Member::work() {
  const auto begun = steady_clock::now();
  const auto group = check_in();
  if (!group.ok()) set_idle(false);
  if (group_deleted_) return;
  if (!group.ok()) return warn("table " + std::string(kGroupsTable) + " cannot be used: " + group.error().message);
  observe(group->rows);
  check_snapshot_support(group->rows);
  // Taken in a call whose answer was lost, or by a member with a limit.
  std::vector<ShardLease> unstarted;
  for (const ShardLease& lease : group->rows.leases) {
    if (lease.owner == self_.id && !lease.over() && !shards_.contains(lease.shard)) unstarted.push_back(lease);
  }
  const size_t running = shards_.size();
  settle(group->rows);
  sure_at_ = begun;
  const std::string earlier = std::exchange(contents_, contents_of(*group));
  set_idle(earlier == contents_ && std::ranges::none_of(group->rows.leases, &ShardLease::busy_seconds));
  if (shards_.size() != running) services_.wake();  // the rows may be older than that consumer's last write
  if (unstarted.empty() && may_skip_plan(group->rows)) return;
  settled_period_ = 0;
  const auto listed = list(*client_, *group);
  if (!listed.ok()) return warn("the shards cannot be listed: " + listed.error().message);
  if (self_.generation != generation_) return;
  const GroupSteps steps = plan_.next(group->rows, listed->shards, steady_clock::now(), listed->expired);
  // By this time the plan's timeouts have passed.
  if (idle_ && begun - active_at_ > GroupPlan::kSilenceMax && reads_all_open_shards(group->rows, listed->shards))
    settled_period_ = planning_period();
  for (const ShardLease& lease : unstarted) {
    if (std::ranges::count(steps.give, lease.shard) != 0) {
      // To a later owner, a lease without a position would mean that the shard's expired records were missed.
      const bool untouched = lease.epoch == 1 && lease.place.empty() && lease.iterator.empty();
      (void)(untouched ? table_.forget(lease) : table_.give(lease));
    } else if (steps.may_start) {
      run(lease, listed->shards);
    }
  }
  follow(steps, *group, *listed);
}

void Member::watch(ClusterApi& reader) {
  auto group = load();
  if (!group.ok() && group.error().type == "ResourceNotFoundException" && table_.open().ok()) group = load();
  if (!group.ok()) return warn("table " + std::string(kGroupsTable) + " cannot be used: " + group.error().message);
  const auto listed = list(reader, *group);
  if (!listed.ok()) return warn("the shards cannot be listed: " + listed.error().message);
  GroupSteps steps = plan_.next(group->rows, listed->shards, steady_clock::now());
  steps.take.clear();
  follow(steps, *group, *listed);
}

void Member::leave() {
  set_idle(false);
  for (auto& [name, shard] : shards_) shard.consumer->stop();
  for (auto next_beat = steady_clock::now() + kBeat / 3; !shards_.empty(); std::this_thread::sleep_for(kLeavePause)) {
    std::erase_if(shards_, [this](const auto& shard) {
      const ShardConsumer& consumer = *shard.second.consumer;
      if (!consumer.over()) return false;
      if (consumer.can_be_released()) (void)table_.give(consumer.lease());
      return true;
    });
    if (shards_.empty() || steady_clock::now() < next_beat) continue;
    ++self_.beat;
    (void)table_.beat(self_);  // if it fails, the busy leases still hold the others back
    next_beat = steady_clock::now() + kBeat;
  }
  (void)table_.leave(self_);
}

void Member::erase_group() { (void)table_.erase(); }

}  // namespace stator::consumers
