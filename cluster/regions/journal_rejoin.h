// JournalRejoin: when a voter may take part in Raft after its whole region has started (docs/internals/strong_tables.md). The
// region may be running on older copies of its data folders, and nothing on its disks can show that. Whatever its voter has
// forgotten, it had done together with one of the other two. So it first asks both for their terms and logs, and then acts as if
// it had voted in the highest of those terms and had acknowledged the newest of those logs. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <set>
#include <utility>
#include <variant>

#include "cluster/regions/journal_messages.h"
#include "raft/messages.h"

namespace stator::cluster {

class JournalRejoin {
 public:
  // `probe` is not 0, and no earlier instance has used it, not even a forgotten one.
  JournalRejoin(std::set<uint16_t> others, uint64_t probe) : awaited_(std::move(others)), probe_(probe) {}

  uint64_t probe() const { return probe_; }
  // The members that have yet to respond. Until there are none, the voter takes no part.
  const std::set<uint16_t>& awaited() const { return awaited_; }
  void responded(uint16_t member, const JournalPosition& position) {
    if (awaited_.erase(member) == 0) return;
    term_ = std::max(term_, position.term);
    log_ = std::max(log_, LogEnd{position.last_term, position.last_index});
  }
  // The highest term of the responses.
  raft::Term term() const { return term_; }

  // Whether Raft may see this message. `own` is the voter's position.
  bool allows(const raft::Message& message, const JournalPosition& own) const {
    if (const auto* request = std::get_if<raft::PreVoteRequest>(&message.body))
      return LogEnd{request->last_term, request->last_index} >= log_;
    if (const auto* request = std::get_if<raft::VoteRequest>(&message.body))
      return message.term > term_ && LogEnd{request->last_term, request->last_index} >= log_;
    const bool helps_own_election = std::holds_alternative<raft::PreVoteResponse>(message.body) ||
                                    std::holds_alternative<raft::VoteResponse>(message.body) ||
                                    std::holds_alternative<raft::TimeoutNow>(message.body);
    return !helps_own_election || LogEnd{own.last_term, own.last_index} >= log_;
  }
  // Whether the voter's own log now implies all that allows() demands.
  bool is_complete(const JournalPosition& own) const {
    return awaited_.empty() && own.last_term >= term_ && LogEnd{own.last_term, own.last_index} >= log_;
  }

 private:
  using LogEnd = std::pair<raft::Term, raft::Index>;  // ordered as Raft compares logs

  std::set<uint16_t> awaited_;
  uint64_t probe_;
  raft::Term term_ = 0;
  LogEnd log_;
};

}  // namespace stator::cluster
