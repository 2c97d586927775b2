// JournalVoter: one instance of a region's voter in the journal of a strongly consistent table
// (docs/internals/strong_tables.md): Raft, the leader's check for conflicts, the region's reads and proposals under way, and the
// order in which entries are applied. Inputs in, outputs out. Pure; one thread at a time.
//
// An instance does not know whether it has been replaced. So every message waits for a save that began after the message was
// made, even a save of no rows, and the partition refuses the saves of a replaced instance.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cluster/regions/journal_history.h"
#include "cluster/regions/journal_keys.h"
#include "cluster/regions/journal_log.h"
#include "cluster/regions/journal_messages.h"
#include "cluster/regions/journal_rejoin.h"
#include "model/replication.h"
#include "raft/node.h"

namespace stator::cluster {

inline constexpr uint64_t kJournalTickMillis = 100;

// Names a call to its owner; not 0.
using JournalToken = uint64_t;

// A committed write, for the partition that has its item.
struct JournalWrite {
  std::string key;
  std::optional<RequestId> request_id;  // only in the region of its client
  model::Stamp stamp;
  std::shared_ptr<const std::string> entry;
};

struct JournalOutputs {
  std::optional<std::vector<model::RowWrite>> save;        // write them in one step, then call saved()
  std::vector<std::pair<uint16_t, std::string>> messages;  // envelopes, by member; they may be lost
  std::vector<JournalWrite> writes;                        // of different items; apply all, then call writes_applied()
  std::vector<raft::LogRead> log_reads;                    // answer with log_loaded()
  std::vector<std::pair<JournalToken, JournalReply>> replies;

  bool empty() const { return !save && messages.empty() && writes.empty() && log_reads.empty() && replies.empty(); }
};

// Tells a failover within the region from a start of the whole region. The terms are those of the journal's partition. No leader
// keeps its term through a restart, so a state that was saved in `first_led_term` or later is of a voter that ran beside this
// process.
struct JournalStart {
  raft::Term term = 1;            // in which this instance's node leads
  raft::Term first_led_term = 1;  // the first in which this process has seen a leader
  uint64_t probe = 1;             // random, and not 0
};

class JournalVoter {
 public:
  JournalVoter(const model::Replication& replication, JournalState stored, uint64_t seed, const JournalStart& start = {});

  // --- calls of the region; each gets one reply, unless it is cancelled ---

  // Replies when everything that is committed by now has been applied.
  void sync(JournalToken token);
  // `read_at` was applied before the entry's item was read. Replies when the item's next entry has been applied.
  void propose(JournalToken token, std::string entry, raft::Index read_at);
  // A proposal may still take effect.
  void cancel(JournalToken token);

  // --- other inputs ---

  void tick();
  // Returns the last violation among its messages.
  raft::Violation receive(JournalEnvelope envelope);
  // Proposes the final entry until it is applied.
  void dissolve();
  // While the disk is short of space, the voter accepts no entries and lets another one lead.
  void set_disk_full(bool full);
  // If it leads, it tries to let another voter lead. Each attempt chooses the next one.
  void hand_over();
  // A damaged member responds to nothing, so the voter stops waiting for it.
  void excuse(uint16_t member);
  void saved();
  void writes_applied();
  void log_loaded(uint64_t id, std::vector<raft::Entry> entries);
  // Drops applied entries from memory until `bytes_max` are left.
  void evict_log(size_t bytes_max) { node_.evict(bytes_max, /*unapplied=*/false); }

  JournalOutputs take_outputs();

  const JournalProgress& applied() const { return log_.state().applied; }
  uint64_t stored_entries() const { return log_.state().last - log_.state().truncated; }
  // Of the entries in memory.
  uint64_t log_bytes() const { return node_.cached_bytes() + node_.applying_bytes(); }
  std::optional<uint16_t> leader() const;
  // The members whose response it needs before it takes part (journal_rejoin.h).
  std::set<uint16_t> awaited() const { return rejoin_ ? rejoin_->awaited() : std::set<uint16_t>(); }
  // The index of a committed entry that cannot be read, and at which applying has stopped; 0: none.
  raft::Index unreadable() const { return unreadable_; }
  // Its stored log lacks entries that it has acknowledged, as after a start from an older copy of the data, or it has applied
  // entries that the others have lost in that way. It votes no more.
  bool has_lost_entries() const { return has_lost_entries_; }

 private:
  struct Sync {
    uint64_t context = 0;  // of the first request for a ReadIndex since it came
    std::optional<raft::Index> index;
    raft::Index committed = 0;  // when it came; only a leader that has lost entries answers with less
  };
  struct Proposal {
    JournalEntryHead head;
    std::string entry;
    raft::Index read_at = 0;
    uint64_t due = 0;   // the tick at which it is sent again
    uint32_t sent = 0;  // to the present leader
  };
  struct Outgoing {
    JournalEnvelope envelope;
    size_t bytes = 0;
  };
  using Outbox = std::map<uint16_t, std::vector<Outgoing>>;  // by member
  struct Committed {
    raft::Index index = 0;
    std::optional<JournalEntryHead> head;  // none: the entry has no effect
    raft::Term term = 0;
  };

  // journal_voter.cpp
  bool take_ready();
  void begin_save();
  void send(raft::Message message);
  JournalEnvelope& envelope_for(uint16_t member, size_t bytes);
  bool accepts(const raft::Message& message, uint16_t sender) const;
  bool contradicts_log(const raft::Message& message) const;
  void lead_proposal(const std::string& key, const std::string& entry, raft::Index read_at);
  void lead_read(uint16_t member, JournalContext context);
  void read_confirmed(const raft::ReadState& read);
  raft::Index applied_by_all();
  JournalPosition position() const;
  bool is_waiting() const { return rejoin_ && !rejoin_->awaited().empty(); }
  void send_probe(uint16_t member);
  void exchange_positions(const JournalEnvelope& envelope);
  void take_position(uint16_t member, const JournalPosition& position);

  // journal_voter_calls.cpp
  void ask_leader();
  void repeat_calls();
  void check_leader();
  void index_known(const JournalEnvelope::ReadIndex& read);
  void begin_writes();
  void settle_proposals(const JournalEntryHead& head, raft::Index index);
  void settle_syncs();
  void end_calls();

  const JournalAddress address_;
  const std::vector<uint16_t> members_;
  const bool witness_;
  const bool campaigns_first_;
  const raft::Term partition_term_;
  JournalLog log_;
  raft::Node node_;
  JournalOutputs out_;
  uint64_t ticks_ = 0;
  bool disk_full_ = false;
  std::optional<JournalRejoin> rejoin_;  // none: the voter knows that it has forgotten nothing that matters

  bool saving_ = false;
  raft::Index commit_saved_ = 0;                // no later entry is applied yet
  uint64_t persist_id_ = 0;                     // of the Ready that is being saved
  Outbox outbox_;                               // waits for the next save to begin
  Outbox held_;                                 // waits for the current one to end
  std::map<uint16_t, raft::Index> applied_by_;  // durably, as far as is known; this region too
  raft::Index applied_being_saved_ = 0;
  uint64_t history_being_saved_ = 0;
  raft::Index applied_by_all_ = 0;
  bool diverged_ = false;    // the leader lacks an entry that was committed here, or this log one that it acknowledged
  bool behind_all_ = false;  // or diverged, as the current save began; also true of a replaced instance, whose save fails
  bool has_lost_entries_ = false;
  size_t handovers_ = 0;

  // As the leader.
  raft::Term led_term_ = 0;
  JournalKeys proposed_keys_;  // of the entries of led_term_
  uint64_t last_read_ = 0;
  std::map<uint64_t, std::pair<uint16_t, JournalContext>> reads_;

  std::map<JournalToken, Sync> syncs_;  // 0: of check_leader()
  uint64_t last_context_ = 0;
  uint64_t index_due_ = 0;                      // the tick at which a ReadIndex is requested again
  std::map<JournalToken, Proposal> proposals_;  // 0: of the final entry
  std::multimap<std::string, JournalToken> proposals_by_key_;
  bool calls_due_ = false;  // some may have to be sent

  std::deque<raft::Entry> committed_;
  std::vector<Committed> applying_;
  model::Stamp applying_stamp_;
  JournalKeys applied_keys_;
  raft::Index unreadable_ = 0;
  JournalHistory history_;
};

}  // namespace stator::cluster
