// The entries of a strongly consistent table's journal, and the messages about them (schemas/journal.capnp). Decoders take any
// bytes, and return nothing for those that are damaged. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/internal/journal_operations.h"
#include "cluster/log/request_ids.h"
#include "raft/messages.h"

namespace stator::cluster {

// What a voter needs to know of an entry.
struct JournalEntryHead {
  std::string key;  // empty: the final entry
  RequestId request_id{};
  RequestId attempt{};
  uint16_t origin = 0;
  model::Stamp time;
  bool refused = false;  // it has no record; only set by decoders
};

struct JournalEntry : JournalEntryHead {
  std::string record;   // of the item or its tombstone; empty: the write was refused
  std::string outcome;  // the client's answer, as encode_answer() makes it
};

std::string encode_journal_entry(const JournalEntry& entry);
std::optional<JournalEntry> decode_journal_entry(std::string_view bytes);
std::optional<JournalEntryHead> decode_journal_entry_head(std::string_view bytes);

// Names a request for a ReadIndex, uniquely over all instances of a voter.
struct JournalContext {
  uint64_t instance = 0;
  uint64_t number = 0;
};

// Who sent an envelope, and for which journal.
struct JournalAddress {
  uint64_t global_id = 0;
  model::Stamp base;
  uint16_t sender = 0;
};

// How far a voter has come in Raft.
struct JournalPosition {
  uint64_t probe = 0;  // that this responds to
  raft::Term term = 0;
  raft::Term last_term = 0;
  raft::Index last_index = 0;
};

struct JournalEnvelope {
  struct Proposal {
    std::string entry;
    raft::Index read_at = 0;
  };
  struct ReadIndex {
    JournalContext context;
    raft::Index index = 0;
  };

  JournalAddress address;
  raft::Index applied = 0;
  raft::Index applied_by_all = 0;
  std::vector<raft::Message> raft;
  std::vector<Proposal> proposals;
  std::vector<JournalContext> index_requests;
  std::vector<ReadIndex> indexes;
  uint64_t history = 0;        // JournalProgress::history, at `applied`
  bool answers_probes = true;  // false: the sender runs an earlier release
  uint64_t probe = 0;          // asks for the receiver's position (journal_rejoin.h); 0: it does not
  std::optional<JournalPosition> position;
};

std::string encode_journal_envelope(const JournalEnvelope& envelope);
std::optional<JournalEnvelope> decode_journal_envelope(std::string_view bytes);
std::optional<JournalAddress> decode_journal_address(std::string_view envelope);

// A voter's answer to kSync and kPropose.
struct JournalReply {
  // On the wire; never reuse a number.
  enum class Verdict : uint8_t {
    kApplied = 1,   // everything up to `index` is applied, including the proposal, if there was one
    kConflict = 2,  // another region has written the item first, so the proposal will never take effect
    kUnknown = 3,   // the proposal may take effect, or may have; evaluating its request again finds out
    kEnded = 4,     // the final entry is applied
  };
  Verdict verdict = Verdict::kUnknown;
  raft::Index index = 0;
};

std::string encode_journal_reply(const JournalReply& reply);
std::optional<JournalReply> decode_journal_reply(std::string_view bytes);

}  // namespace stator::cluster
