// The keeper's decisions, the most urgent first.
#include "api/regions/definition_keeper.h"

#include <algorithm>

namespace stator::api {
namespace {

// A member learns this way that it was removed while it was cut off.
constexpr std::chrono::seconds kRoutineOfferInterval{10};
// After a restart: until all nodes of the region have heard the reports of the epoch that is to be replaced.
constexpr std::chrono::seconds kNewEpochDelay{2};

DefinitionStep keeper_step(DefinitionStep::Kind kind, const Definition& definition, uint64_t epoch) {
  DefinitionStep step;
  step.kind = kind;
  step.table = definition.settings.name;
  step.id = definition.id;
  step.ballot = definition.ballot;
  step.epoch = epoch;
  return step;
}

bool is_forced(const ReplicaFacts& facts, const Replica& member) { return std::ranges::count(facts.forced, member.region) != 0; }

}  // namespace

bool ReplicaFacts::settled() const {
  const auto at_rest = [this](const Replica& member) {
    return member.state == model::MemberState::kActive && !is_forced(*this, member);
  };
  return std::ranges::all_of(definition.members, at_rest) && !promise.spreading && promise.ballot == definition.ballot;
}

void DefinitionKeeper::forget_other_tables(const ReplicaFacts& facts) {
  if (id_ != facts.definition.id) *this = {};
  id_ = facts.definition.id;
}

std::vector<DefinitionKeeper::Offer> DefinitionKeeper::offers(const ReplicaFacts& facts, Time now) {
  forget_other_tables(facts);
  const Definition& definition = facts.definition;
  std::vector<ScaledWrites> scaled = facts.promise.scaled;
  std::erase_if(scaled, [&](const ScaledWrites& one) { return one.region != facts.region; });
  const bool leaving = definition.find(facts.region)->leaving();  // nobody tells a member that it was removed
  std::vector<Offer> due;
  for (const Replica& member : definition.members) {
    if (member.region == facts.region || is_forced(facts, member)) continue;
    Known& known = known_[member.number];
    const bool routine = known.ballot == definition.ballot && known.scaled == scaled && !leaving;
    if (routine && now - known.offered < kRoutineOfferInterval) continue;
    known.offered = now;
    DefinitionStep step = keeper_step(DefinitionStep::Kind::kOffer, definition, 0);
    step.from = facts.region;
    step.definition = encode_definition(definition);
    step.scaled = scaled;
    due.push_back({member.number, member.region, std::move(step), routine});
  }
  return due;
}

std::optional<DefinitionStep> DefinitionKeeper::answered(const Offer& offer, const StepAnswer& answer) {
  if (offer.step.id != id_ || answer.verdict == StepAnswer::Verdict::kBusy) return std::nullopt;
  Known& known = known_[offer.member];
  known.verdict = answer.verdict;
  if (answer.verdict != StepAnswer::Verdict::kDone) return std::nullopt;
  known.ballot = answer.ballot;
  known.scaled = offer.step.scaled;
  if (answer.definition.empty()) return std::nullopt;
  DefinitionStep newer = offer.step;
  newer.from = offer.region;
  newer.definition = answer.definition;
  newer.scaled.clear();
  return newer;
}

bool DefinitionKeeper::answers(const Replica& member, StepAnswer::Verdict verdict) const {
  const auto known = known_.find(member.number);
  return known != known_.end() && known->second.verdict == verdict;
}

DefinitionKeeper::Action DefinitionKeeper::next(const ReplicaFacts& facts, Time now, uint64_t fresh) {
  forget_other_tables(facts);
  const Definition& definition = facts.definition;
  const auto all_others = [&](const auto& holds) {
    return std::ranges::all_of(definition.members, [&](const Replica& one) { return one.region == facts.region || holds(one); });
  };
  // The members that stay may have removed all who leave, and then deleted the table before any of those asked.
  const auto gone_or_going = [&](const Replica& one) {
    return answers(one, StepAnswer::Verdict::kUnknown) || (one.leaving() && known_[one.number].ballot == definition.ballot);
  };
  const bool abandoned = definition.find(facts.region)->leaving() && all_others(gone_or_going);
  if (abandoned || !all_others([&](const Replica& one) { return !answers(one, StepAnswer::Verdict::kRemoved); }))
    return keeper_step(DefinitionStep::Kind::kDetach, definition, fresh);
  if (facts.outdated && !facts.filling) return keeper_step(DefinitionStep::Kind::kOutdated, definition, 0);
  const bool is_new = definition.find(facts.region)->state == model::MemberState::kCreating;
  if (is_new && facts.filling && facts.filled && !facts.outdated)
    return keeper_step(DefinitionStep::Kind::kFilled, definition, definition.epoch);
  if (facts.promise.spreading && all_others([&](const Replica& one) { return known_[one.number].ballot >= definition.ballot; }))
    return keeper_step(DefinitionStep::Kind::kSpread, definition, 0);
  return next_change(facts, now);
}

// A resync skips versions, so the lanes first deliver what piled up while the region was down.
bool DefinitionKeeper::needs_new_epoch(const ReplicaFacts& facts, Time now) {
  if (!facts.restarted || facts.outdated || facts.definition.consistency != model::Consistency::kEventual) {
    restarted_since_.reset();
    return false;
  }
  if (!restarted_since_) restarted_since_ = now;
  const Time waited = now - *restarted_since_;
  return waited >= kNewEpochDelay && waited >= Time(facts.longest_lag_micros / 1'000);
}

DefinitionKeeper::Action DefinitionKeeper::next_change(const ReplicaFacts& facts, Time now) {
  const Definition& definition = facts.definition;
  const Replica& self = *definition.find(facts.region);
  DefinitionChange change{definition.settings.name};
  const Replica* first_staying = nullptr;
  for (const Replica& member : definition.members) {
    const bool drained = member.leaving() && std::ranges::count(facts.drained, member.number) != 0;
    if (is_forced(facts, member)) {
      change.forced.push_back(member.region);
    } else if (&member != &self && (drained || answers(member, StepAnswer::Verdict::kUnknown))) {
      change.removed.push_back(member.number);
    } else if (first_staying == nullptr && member.state == model::MemberState::kActive) {
      first_staying = &member;
    }
  }
  change.activate = self.state == model::MemberState::kCreating && !facts.filling;
  if (needs_new_epoch(facts, now)) change.stale_epoch = definition.epoch;
  if (facts.promise.ballot != std::exchange(unused_, facts.promise.ballot)) unused_since_ = now;
  const bool unused =
      facts.promise.ballot > definition.ballot && now - unused_since_ >= std::chrono::microseconds(kPromiseUnusedMicros);
  // One member removes, so that they do not outbid each other.
  const bool removes = !change.removed.empty() && (first_staying == nullptr || first_staying == &self);
  const bool wanted =
      !change.forced.empty() || (!self.leaving() && (removes || change.activate || change.stale_epoch != 0 || unused));
  if (!wanted) return std::monostate{};
  return change;
}

}  // namespace stator::api
