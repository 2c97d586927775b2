// GroupPlan: what a member of a consumer group does next, from what the group's rows say (group_table.h): which shards it takes,
// which it gives away. Every member plans for itself; the rows' conditions settle who was first. Pure; time is given.
//
//   a shard:  not listed ─▶ free ─▶ held by a member ─▶ over      its children are free once it is over
//                            ▲            │ gives it away, or is silent for 10 s and its event has timed out
//                            └────────────┘
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace stator::consumers {

struct GroupMember {
  std::string id;
  uint64_t beat = 0;            // rises while it lives
  std::string generation = {};  // the one whose shards it may be reading (group_table.h)
  bool limited = false;         // it has a ConsumerOptions::max_concurrency
  bool idle = false;            // not stored: its node reports that it is alive (idle_members.h)
  bool knows_snapshots = true;  // false: it is of 0.2.0, and would read the stream beside one
};

// The end of the id of a member that a node runs. `process` is random, and changes when the node restarts.
std::string process_tag(uint64_t node, uint32_t process);

struct ShardLease {
  std::string shard;
  std::string stream;  // its ARN
  std::string owner;   // empty: nobody
  uint64_t epoch = 0;  // rises with each new owner, so that a former one changes nothing any more
  std::string place;   // the SequenceNumber of the last record that is done with; empty: none; kOver
  // The iterator behind `place`; may be empty. Unlike the number, it shows that nothing else was in the records that have been
  // trimmed since, and it follows a data folder that is put back.
  std::string iterator = {};
  uint64_t end_mark = 0;  // random; its owner stores it before it reads the shard's last page
  std::string generation = {};
  uint64_t busy_seconds = 0;  // not 0: the owner's handler may be at work on an event, which has this timeout
  // How long the owner has been gone at least. It is a duration, so that the members' clocks need not agree.
  uint64_t waited_seconds = 0;
  static constexpr std::string_view kOver = "over";
  bool over() const { return place == kOver; }
  // A snapshot has a lease too. It has no stream, and its `iterator` is a SnapshotPosition.
  static constexpr std::string_view kSnapshot = "snapshot";
  bool is_snapshot() const { return shard == kSnapshot; }
};

struct GroupRows {
  std::vector<GroupMember> members;
  std::vector<ShardLease> leases;
  std::set<std::string> awaited = {};            // labels of streams that the group has not read to their end
  std::string generation = {};                   // of the leases and the awaited streams
  std::vector<ShardLease> outdated_leases = {};  // of earlier generations
  bool from_snapshot = false;                    // as in the generation's GroupStart
  // Null until a member has taken the snapshot.
  const ShardLease* snapshot() const {
    const auto found = std::ranges::find_if(leases, &ShardLease::is_snapshot);
    return found == leases.end() ? nullptr : &*found;
  }
  // Meanwhile no shard is read.
  bool awaits_snapshot() const { return from_snapshot && (snapshot() == nullptr || !snapshot()->over()); }
  bool has_member(const std::string& id) const { return std::ranges::contains(members, id, &GroupMember::id); }
};

// Where a group begins. Times are in seconds since 1970.
struct GroupStart {
  double time = 0;     // in a shard that nobody has read yet; 0: with its first record
  double created = 0;  // when the group was; 0: its rows do not say yet
  std::string stream;  // the label of the oldest stream that it has not finished
  // The label up to which each stream has had a lease or has been awaited. Empty: members of an earlier version wrote the rows.
  std::string noted = {};
  bool from_snapshot = false;  // the snapshot gives each shard its position, so `time` only says when it was asked for
  static constexpr std::string_view kNoneNoted = "0";  // sorts before all labels
};

struct ListedShard {
  std::string id;
  std::string parent;  // empty: none
  std::string stream;
  std::string first = {};          // its StartingSequenceNumber
  std::string partition_key = {};  // the attribute's name
  double ended = 0;                // in seconds since 1970; 0: it has no children
  bool stream_disabled = false;    // the stream gets no more shards
  double began() const;
};

// What the server says of a group's streams.
struct StreamListing {
  std::vector<ListedShard> shards;
  std::set<std::string> expired = {};  // labels
};

// The end of a stream's ARN: the time at which it began, so labels sort as their streams do.
std::string_view stream_label(std::string_view arn);

struct StreamNotes {
  std::set<std::string> unseen;  // labels of streams that began and expired without the group's notice
  std::string noted;             // GroupStart::noted, once these and the listed streams are awaited
};
StreamNotes note_streams(const GroupStart& start, const GroupRows& rows, const StreamListing& listing);

struct GroupSteps {
  std::vector<ShardLease> take;    // as seen; a new shard has epoch 0
  std::vector<std::string> give;   // shards of its own
  bool may_start = true;           // the shards that the rows give to this member; see GroupPlan::take_all
  std::vector<GroupMember> bury;   // members that were silent for too long
  std::vector<ShardLease> forget;  // shards that are over, and listed no more
  std::vector<ShardLease> passed;  // shards that were forgotten, and are listed again
  std::vector<ShardLease> lost;    // shards that expired before they were read to their end
  std::vector<ShardLease> waited;  // busy shards with a higher waited_seconds, which a member that restarts continues from
  bool outdated_member = false;    // a member may still deliver for an earlier generation, so nothing is taken
  std::string first_stream;        // the label of a stream before which all are finished; empty: none is
  // Labels of streams. Nothing else would remember the shards without a lease of a stream that expires.
  std::set<std::string> await;    // listed, with a shard that is not over
  std::set<std::string> reached;  // awaited, and read to its end; or expired, and a lost lease counts the gap
  std::set<std::string> missed;   // awaited, and expired
};

class GroupPlan {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;
  static constexpr std::chrono::seconds kSilenceMax{10};

  explicit GroupPlan(std::string self, bool limited = false) : self_(std::move(self)), limited_(limited) {}

  // `listed`: all shards of the group's streams, which are read one after the other. Requires that they were listed after `rows`
  // were read: then a shard that is over is listed with its children.
  GroupSteps next(const GroupRows& rows, const std::vector<ListedShard>& listed, TimePoint now,
                  const std::set<std::string>& expired_streams = {});
  // The first time after `now` at which another member counts as dead unless it beats, or TimePoint::max().
  TimePoint next_timeout(TimePoint now) const;

 private:
  struct LastBeat {
    uint64_t beat = 0;
    TimePoint at;
  };
  std::set<std::string> living(const std::vector<GroupMember>& members, TimePoint now, std::vector<GroupMember>& silent);
  // The rows of members that are gone, and whose last event has not timed out yet.
  std::set<const ShardLease*> still_busy(const GroupRows& rows, const std::set<std::string>& living, TimePoint now,
                                         std::vector<ShardLease>& waited);
  std::vector<ShardLease> expired(const std::vector<ShardLease>& unlisted, const std::vector<ListedShard>& listed,
                                  const std::set<std::string>& gone, TimePoint now);
  void take_all(const GroupRows& rows, const std::set<std::string>& living, std::vector<ShardLease> free, TimePoint now,
                GroupSteps& steps) const;
  void watch_streams(const GroupRows& rows, const std::vector<ListedShard>& listed, const std::set<std::string>& gone,
                     TimePoint now, GroupSteps& steps);

  std::string self_;
  bool limited_;
  TimePoint first_turn_ = TimePoint::max();
  std::map<std::string, TimePoint> gone_since_;      // by the owner of a busy lease
  std::map<std::string, TimePoint> missing_since_;   // by the label of an awaited stream
  std::map<std::string, TimePoint> unlisted_since_;  // by shard
  std::map<std::string, LastBeat> last_beats_;       // by member: when its beat rose last, by this member's clock
};

}  // namespace stator::consumers
