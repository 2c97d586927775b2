// What a node does once it has found damage in its store.
#include "actors/node/damage_handler.h"

#include <spdlog/spdlog.h>

#include <utility>

namespace stator::actors {

std::vector<Job> DamageHandler::jobs() {
  const Job check{.kind = "damage_check", .interval = kUpkeepInterval, .step = [this](const JobStep& s) { contain(s); }};
  if (view_.alone()) return {check};
  return {cluster_job(view_, 25, check),
          cluster_job(view_, 25, {.kind = "damage_release", .step = [this](const JobStep& s) { ask_for_release(s); }})};
}

void DamageHandler::contain(const JobStep& step) const {
  const std::optional<std::string> damage = storage_.observer.damage();
  if (!damage) return;
  step.fail(*damage);
  if (view_.alone()) return storage_.scrubber->hurry();  // it names the file
  storage_.scrubber->pause(true);                        // the whole folder will go
}

void DamageHandler::ask_for_release(const JobStep& step) {
  const std::optional<std::string> damage = storage_.observer.damage();
  if (!damage || view_.handing_over || !storage_.can_give_up() || !bootstrap_.registered()) return;
  const cluster::AdministerRequest request{cluster::AdministerVerb::kCondemn, view_.self(), view_.incarnation};
  const auto answered = [this, step, why = *damage](const model::Result<std::string, std::string>& answer) {
    if (!answer.ok()) return step.fail(answer.error());
    const auto reply = cluster::decode_administer_reply(*answer);
    if (!reply.ok()) return step.fail("the answer could not be read");
    if (reply->state == cluster::AdministerState::kDone) {
      if (!storage_.readers->try_submit([this, why] { storage_.give_up(why, true); })) step.fail("the node's readers are busy");
      return;
    }
    step.fail(reply->text);
    if (std::exchange(logged_refusal_, reply->text) != reply->text)
      spdlog::warn("the damaged data folder is kept for now: {}", reply->text);
  };
  metadata_.administer(std::make_shared<const std::string>(cluster::encode(request)), JobClock::now() + std::chrono::seconds(2),
                       answered);
}

}  // namespace stator::actors
