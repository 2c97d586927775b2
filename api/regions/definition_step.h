// ChangeDefinition: the steps by which one region's group 0 takes part in changing a definition. It is Paxos in which all members
// promise and the proposer alone accepts (docs/internals/regions.md). Every step is evaluated by group 0's leader, so an answer
// is never stale. Not an operation of the API. Pure.
//
//   proposer                     each other member
//   kBegin    ── Prepare ──▶     kPromise
//   kCommit   ── Definition ──▶  kOffer
//   kSpread
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/clocked_request.h"
#include "api/operations/shared/record_operation.h"
#include "api/regions/definition.h"
#include "api/typed_call.h"

namespace stator::api {

// After this time a member proposes an empty change to use up its promise, and another proposer may take over a reserved name.
inline constexpr uint64_t kPromiseUnusedMicros = 10'000'000;
// After this time the name is free again. If the definition comes later still, the others remove the replica.
inline constexpr uint64_t kReservationMicros = 30'000'000;

// An urgent change takes the next round that is a multiple of this. Other changes count up by one, so they do not overtake it.
inline constexpr uint64_t kUrgentRounds = 1 << 16;

inline bool is_urgent(const Ballot& ballot) { return ballot.round != 0 && ballot.round % kUrgentRounds == 0; }

// What a change means for the member that is asked to promise, beyond the definition. On the wire; never reuse a number.
enum class PrepareIntent : uint8_t { kNone = 0, kJoin = 1, kDelete = 2, kWitness = 3 };

struct DefinitionStep {
  // Between nodes; never reuse a number.
  enum class Kind : uint8_t {
    kBegin = 1,         // promise a ballot of this region above `ballot`. `id` is used if the table is not global yet
    kPromise = 2,       // promise `ballot` to `from`
    kCommit = 3,        // make the next definition from `definition`, the newest that any member had
    kOffer = 4,         // `from` has `definition`, and has scaled to `scaled`
    kSpread = 5,        // all members have the definition of `ballot`
    kFilled = 6,        // this replica has all items, as of `epoch`
    kDetach = 7,        // the others have removed this replica; the table is deleted, or becomes independent under `epoch`
    kExpire = 8,        // forget the promise if it is old and the table is not global
    kJournalEnded = 9,  // this region has applied the final entry of a strongly consistent table's journal
    kOutdated = 10,     // this replica lacks writes that cannot be repaired
    kDamaged = 11,      // the member numbered `damaged` has lost writes, entries of its journal, or the key `kms_key`
  };
  Kind kind = Kind::kBegin;
  std::string table;
  uint64_t id = 0;  // of the global table
  Ballot ballot;
  std::string from;
  std::string definition;  // encoded
  std::vector<ScaledWrites> scaled;
  uint64_t epoch = 0;  // kCommit: a new random one, used if the members change
  uint16_t damaged = 0;
  bool urgent = false;             // kBegin: a removal depends on the change, so no other change may outbid it
  model::TableId authorized = {};  // kBegin, kCommit: the only table that the client's request may change; none: any of that name

  // kPromise. kWitness: the region joins as one; with kBegin and kExpire, which name no id: the step is about its witness.
  PrepareIntent intent = PrepareIntent::kNone;
  std::string kms_key;               // that the member is to use
  std::vector<std::string> regions;  // that it must be paired with. kBegin, kCommit: the members that are removed by force

  // kCommit: the change. With none of these it is empty.
  std::string operation;  // a client's request
  std::string body;
  std::vector<uint16_t> removed;  // numbers of members that have drained, or have no table
  // Those of them that may delete their tables, by evidence from `evidence_epoch`. kDetach: this member, if it may.
  std::vector<uint16_t> released;
  uint64_t evidence_epoch = 0;
  bool activate = false;      // this replica is complete
  uint64_t stale_epoch = 0;   // it is replaced, if it is still the current one
  uint64_t prepared = 0;      // the epoch of a strong table's preparation that this change ends
  model::Stamp journal_base;  // with it: the table is empty, and this is its highest stamp or above. 0: the others are removed
  std::string older_region = {};  // one that has promised, and cannot read a definition with vector indexes
};

// The answer to every step, except the commit of a client's request, which gets that request's answer.
struct StepAnswer {
  // On the wire; never reuse a number.
  enum class Verdict : uint8_t {
    kDone = 0,
    kOutbid = 1,   // `ballot` was promised
    kUnknown = 2,  // this region has no such global table, and no reservation for it
    kRemoved = 3,  // the sender is no longer a member; `text` may be kReleasedText
    kBusy = 4,     // try again later; `text` says why
    kRefused = 5,  // the change is invalid; `text` is for the client. A member has promised all the same
  };
  Verdict verdict = Verdict::kDone;
  uint64_t id = 0;
  Ballot ballot;           // kBegin, kOutbid: the promised one. kOffer: that of the definition held now
  std::string definition;  // the one held; after kOffer only if it is newer than the offered one
  std::string text;
  bool reads_vector_indexes = false;  // kPromise: the region writes log format 9 or later
};

// The former member may delete its table (removal.h).
inline constexpr std::string_view kReleasedText = "released";

StaticAnswer encode_step_answer(const StepAnswer& answer);
// The step kJournalEnded. REQUIRES: table.strong().
TypedCall journal_ended_step(const model::Table& table);
// The step kDamaged for this region's own member. REQUIRES: table.global().
TypedCall own_damage_step(const model::Table& table);
// An error becomes kBusy.
StepAnswer decode_step_answer(const Result<Answer>& result);

Evaluation evaluate_definition_step(const TableView& tables, const DefinitionStep& step, model::Stamp now);
extern const RecordOperation kChangeDefinition;

struct DefinitionStepRequest : ClockedRequest {
  DefinitionStep step;

  // These steps make promises and judge their age.
  bool goes_by_clock() const override {
    using Kind = DefinitionStep::Kind;
    return step.kind == Kind::kBegin || step.kind == Kind::kPromise || step.kind == Kind::kExpire;
  }
};

TypedCall definition_step_call(DefinitionStep step);

// The field list of the response as the log stores it (api/record_codec.h).
void step_answer_fields(json::Fields& field, StepAnswer& answer);

}  // namespace stator::api
