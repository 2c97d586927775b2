// Whom a proposer asks, and what it concludes from the answers.
#include "api/regions/proposal.h"

#include <algorithm>

#include "api/operations/shared/encryption_keys.h"
#include "api/regions/replica_damage.h"
#include "api/regions/replica_description.h"
#include "model/assert.h"

namespace stator::api {

DefinitionStep Proposal::begin(const DefinitionChange& change, uint64_t fresh_id, const Ballot& above) {
  DefinitionStep step;
  step.kind = DefinitionStep::Kind::kBegin;
  step.table = change.table;
  step.id = fresh_id;
  step.ballot = above;
  step.regions = change.forced;
  step.urgent = change.urgent;
  step.authorized = change.authorized;
  if (change.witness) step.intent = PrepareIntent::kWitness;
  return step;
}

Proposal::Proposal(DefinitionChange change, Ballot ballot, Definition definition)
    : change_(std::move(change)), ballot_(std::move(ballot)), newest_(std::move(definition)), asked_{ballot_.region} {}

bool Proposal::was_asked(const std::string& region) const { return std::ranges::count(asked_, region) != 0; }

const Replica* Proposal::unasked_member() const {
  for (const Replica& member : newest_.members) {
    const bool omitted =
        std::ranges::count(change_.removed, member.number) + std::ranges::count(change_.forced, member.region) != 0;
    if (!omitted && !was_asked(member.region)) return &member;
  }
  return nullptr;
}

const ReplicaUpdate* Proposal::unasked_newcomer() const {
  for (const ReplicaUpdate& update : change_.replicas) {
    if (update.action == ReplicaUpdate::Action::kCreate && !was_asked(update.region)) return &update;
  }
  return nullptr;
}

std::optional<Proposal::Prepare> Proposal::next() const {
  if (failed_) return std::nullopt;
  const Replica* member = unasked_member();
  const ReplicaUpdate* newcomer = error_ ? nullptr : unasked_newcomer();
  if (member == nullptr && newcomer == nullptr) return std::nullopt;
  Prepare prepare{member ? member->region : newcomer->region, {}};
  DefinitionStep& step = prepare.step;
  step.kind = DefinitionStep::Kind::kPromise;
  step.table = change_.table;
  step.id = newest_.id;
  step.ballot = ballot_;
  step.from = ballot_.region;
  if (member == nullptr) {
    step.intent = newcomer->witness ? PrepareIntent::kWitness : PrepareIntent::kJoin;
    for (const Replica& one : newest_.members) step.regions.push_back(one.region);
  }
  if (change_.changes_encryption) step.kms_key = kManagedKeyAlias;  // so that a locked replica refuses
  for (const ReplicaUpdate& update : change_.replicas) {
    if (update.action == ReplicaUpdate::Action::kCreate) step.regions.push_back(update.region);
    if (update.region != prepare.region) continue;
    step.kms_key = update.overrides.kms_key;
    if (update.action == ReplicaUpdate::Action::kDelete) step.intent = PrepareIntent::kDelete;
  }
  return prepare;
}

void Proposal::fail(const std::string& region, Failure why) {
  asked_.push_back(region);
  failed_ = newest_.find(region) != nullptr;
  if (!error_) error_ = std::move(why.error);
}

void Proposal::answered(const std::string& region, const StepAnswer& answer) {
  using Verdict = StepAnswer::Verdict;
  if (answer.verdict == Verdict::kOutbid) {
    outbid_ = answer.ballot;
    return fail(region, global_table_in_use("Another change of the global table " + change_.table + " is in progress"));
  }
  if (answer.verdict != Verdict::kDone && answer.verdict != Verdict::kRefused) {
    const std::string why = answer.verdict == Verdict::kBusy ? answer.text : "it has no replica of " + change_.table;
    return fail(region, global_table_in_use("Region " + region + " cannot agree to the change now: " + why));
  }
  auto held = decode_definition(answer.definition);
  if (!answer.definition.empty() && (!held || held->id != newest_.id))
    return fail(region, global_table_in_use("Region " + region + " has sent an invalid definition"));
  if (answer.verdict == Verdict::kRefused && !error_) error_ = validation_error(answer.text).error;
  if (!answer.reads_vector_indexes) older_region_ = region;
  // A region that joins has promised nothing if it refuses, so what it holds does not count.
  if (held && newest_.find(region) != nullptr) {
    if (held->ballot > newest_.ballot) std::swap(newest_, *held);
    merge_damage(*held, newest_);
  }
  asked_.push_back(region);
}

void Proposal::unreachable(const std::string& region, const std::string& why, bool lasting) {
  if (lasting && newest_.find(region) == nullptr)
    return fail(region, validation_error("A replica cannot be created in " + region + ": " + why));
  fail(region, global_table_in_use("Region " + region + " must agree to the change and is unreachable: " + why));
}

DefinitionStep Proposal::commit(uint64_t fresh_epoch, bool empty) const {
  STATOR_ASSERT(promised() && (empty || !error_), "a change is committed once all have promised");
  DefinitionStep step;
  step.kind = DefinitionStep::Kind::kCommit;
  step.table = change_.table;
  step.id = newest_.id;
  step.ballot = ballot_;
  step.definition = encode_definition(newest_);
  step.epoch = fresh_epoch;
  // Those who were not asked have to go, even in a change that is otherwise empty.
  step.removed = change_.removed;
  step.released = change_.released;
  step.evidence_epoch = change_.evidence_epoch;
  step.regions = change_.forced;
  step.prepared = change_.prepared;
  if (empty) return step;
  step.journal_base = change_.journal_base;
  step.authorized = change_.authorized;
  step.operation = change_.operation;
  step.body = change_.body;
  step.older_region = older_region_;
  step.activate = change_.activate;
  step.stale_epoch = change_.stale_epoch;
  return step;
}

}  // namespace stator::api
