// Proposal: the proposer's side of one attempt to change a definition, between its kBegin and its kCommit (definition_step.h). It
// says whom to ask next and takes the answers; the caller carries the messages. Members are asked one at a time, and regions
// that join last, so that a name is reserved only for a change that is about to be committed. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "api/operation.h"
#include "api/regions/definition_step.h"
#include "api/regions/replica_updates.h"

namespace stator::api {

// What is proposed. With only `table` set, the change is empty.
struct DefinitionChange {
  std::string table;
  std::string operation = {};  // a client's request, and its body
  std::string body = {};
  std::vector<ReplicaUpdate> replicas = {};  // of that request
  std::vector<uint16_t> removed = {};        // as in DefinitionStep; these members are not asked
  std::vector<std::string> forced = {};
  bool activate = false;
  bool changes_encryption = false;  // the request has an SSESpecification
  uint64_t stale_epoch = 0;         // as in DefinitionStep
  bool witness = false;             // this region proposes as the table's witness
  uint64_t prepared = 0;            // this and the next: as in DefinitionStep
  model::Stamp journal_base = {};
  bool urgent = false;  // this and all that follow: as in DefinitionStep
  model::TableId authorized = {};
  std::vector<uint16_t> released = {};
  uint64_t evidence_epoch = 0;
};

class Proposal {
 public:
  // The first step. `fresh_id` is random; `above`: the ballot that the previous attempt lost to.
  static DefinitionStep begin(const DefinitionChange& change, uint64_t fresh_id, const Ballot& above);
  // `ballot` and `definition` are from that step's answer.
  Proposal(DefinitionChange change, Ballot ballot, Definition definition);

  struct Prepare {
    std::string region;
    DefinitionStep step;  // a kPromise
  };
  // Nothing once all have promised, or the attempt has failed.
  std::optional<Prepare> next() const;
  // The answer of the region that next() named.
  void answered(const std::string& region, const StepAnswer& answer);
  // `lasting`: the region refused the connection, so another attempt would fail too.
  void unreachable(const std::string& region, const std::string& why, bool lasting);

  // Whether all members have promised. The promises should then be used, if only for an empty change.
  bool promised() const { return !failed_ && !unasked_member(); }
  // Why the change cannot be committed.
  const std::optional<Error>& error() const { return error_; }
  // The higher ballot, if that is the reason.
  const std::optional<Ballot>& outbid() const { return outbid_; }
  // `fresh_epoch` is random. REQUIRES: promised(), and no error() unless `empty`.
  DefinitionStep commit(uint64_t fresh_epoch, bool empty) const;

 private:
  const Replica* unasked_member() const;
  bool was_asked(const std::string& region) const;
  const ReplicaUpdate* unasked_newcomer() const;
  void fail(const std::string& region, Failure why);

  DefinitionChange change_;
  Ballot ballot_;
  Definition newest_;
  std::vector<std::string> asked_;
  std::string older_region_;  // as in DefinitionStep
  bool failed_ = false;       // a member has not promised
  std::optional<Error> error_;
  std::optional<Ballot> outbid_;
};

}  // namespace stator::api
