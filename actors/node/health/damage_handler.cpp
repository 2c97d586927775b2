// What a node does once it has found damage in its store.
#include "actors/node/health/damage_handler.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "actors/metadata/membership.h"
#include "cluster/metadata/fault_tolerance.h"
#include "model/text.h"

namespace stator::actors {
namespace {

constexpr char kReadersBusyWithDamage[] = "the node's readers are busy";
constexpr int kStepsBetweenRepairRestarts = 10;

}  // namespace

std::vector<Job> DamageHandler::jobs() {
  const Job check{.kind = "damage_check", .interval = kUpkeepInterval, .step = [this](const JobStep& s) { contain(s); }};
  if (view_.alone()) return {check};
  const auto release = [this](const JobStep& step) {
    const std::optional<std::string> damage = storage_.observer.damage();
    if (!damage || view_.is_handing_over() || !storage_.can_give_up() || !bootstrap_.registered()) return;
    if (!storage_.readers->try_submit([this, step, damage] { repair(step, *damage); })) step.fail(kReadersBusyWithDamage);
  };
  return {cluster_job(view_, 25, check), cluster_job(view_, 25, {.kind = "damage_release", .step = release})};
}

void DamageHandler::contain(const JobStep& step) const {
  const std::optional<std::string> damage = storage_.observer.damage();
  if (!damage) return;
  step.fail(*damage);
  if (view_.alone()) return storage_.scrubber->hurry();                            // it names the file
  if (storage_.observer.damaged_tables().empty()) storage_.scrubber->pause(true);  // the whole folder will go
}

void DamageHandler::warn_once(std::string& last, const std::string& text) {
  if (std::exchange(last, text) != text) spdlog::warn("{}", text);
}

void DamageHandler::repair(const JobStep& step, const std::string& damage) {
  auto replicas = storage_.damaged_replicas();
  if (!replicas.ok()) {
    if (replicas.error().code != storage::ErrorCode::kCorruption) return step.fail(replicas.error().text());
    warn_once(logged_plan_, "the whole data folder has to be replaced. " + replicas.error().text());
    return ask_for_release(step, damage, {});
  }
  if (replicas->empty()) return restart_when_spared(step);
  const std::string ids = model::joined(*replicas, ", ", [](model::ReplicaId id) { return std::to_string(id.value); });
  warn_once(logged_plan_, "replicas that may have lost rows have to be replaced: " + ids);
  ask_for_release(step, damage, std::move(*replicas));
}

// Without `replicas` it asks for the whole folder.
void DamageHandler::ask_for_release(const JobStep& step, const std::string& damage, std::vector<model::ReplicaId> replicas) {
  cluster::AdministerRequest request{cluster::AdministerVerb::kCondemn, view_.self(), view_.incarnation()};
  request.replicas = std::move(replicas);
  const auto answered = [this, step, damage](const model::Result<std::string, std::string>& answer) {
    if (!answer.ok()) return step.fail(answer.error());
    const auto reply = cluster::decode_administer_reply(*answer);
    if (!reply.ok()) return step.fail("the answer could not be read");
    if (reply->state == cluster::AdministerState::kDone) {
      if (!storage_.readers->try_submit([this, damage] { storage_.give_up(damage, true); })) step.fail(kReadersBusyWithDamage);
      return;
    }
    // ReplicaManager deletes the replicas that were replaced.
    if (reply->state == cluster::AdministerState::kUnderWay && reply->text.empty()) return;
    step.fail(reply->text);
    warn_once(logged_refusal_, "the damaged data folder is kept for now: " + reply->text);
  };
  metadata_.administer(std::make_shared<const std::string>(cluster::encode(request)), JobClock::now() + std::chrono::seconds(2),
                       answered);
}

void DamageHandler::restart_when_spared(const JobStep& step) {
  const ClusterView::StatePtr state = view_.state();
  if (!state) return;
  const cluster::Sight sight = observe_folders(view_, *state);
  // A peer's disk may stay full for days, and the repair must not wait that long.
  if (const std::string why = cluster::why_not_stopped(*state, sight, view_.self(), /*needs_room=*/false); !why.empty()) {
    spared_steps_ = 0;
    warn_once(logged_refusal_, "the restart that repairs the damaged files has to wait: " + why);
    return step.fail(why);
  }
  // Damaged nodes may all have waited for the same peer, and must not restart together.
  const auto goes_first = [&](const auto& node) {
    return node.first < view_.self() && node.second.live && node.second.verdict.has(cluster::Impairment::kStorageDamaged);
  };
  if (spared_steps_++ < kStepsBetweenRepairRestarts * std::ranges::count_if(sight.nodes, goes_first)) return;
  if (auto restarted = storage_.restart_for_repair(); !restarted.ok()) step.fail(restarted.error().text());
}

}  // namespace stator::actors
