// The router actor's behaviour, and the messages that Router sends it.
#include "actors/router/router_actor.h"

#include <atomic>
#include <utility>

#include "actors/runtime/protocol.h"
#include "os/published.h"

namespace stator::actors {

// Any thread. The handle must be released before the actor system ends.
class Router::ActorHandle {
 public:
  explicit ActorHandle(RouterProtocol actor) : actor_(std::move(actor)) {}

  template <class Message>
  void send(Message message) {
    if (const auto actor = actor_.get(); *actor) caf::anon_send(*actor, std::move(message));
  }
  void end() {
    if (const auto actor = actor_.get(); *actor) caf::anon_send_exit(*actor, caf::exit_reason::user_shutdown);
    actor_.set({});
  }

 private:
  os::Published<RouterProtocol> actor_;
};

void Router::start(caf::actor_system& system) {
  struct DrainWaker final : Waker {
    explicit DrainWaker(ActorHandle& handle) : actor(handle) {}
    void wake() override { actor.send(message::Drain{}); }
    void end() override { actor.end(); }
    ActorHandle& actor;
  };
  const auto behavior = [this](RouterProtocol::stateful_pointer<ActorState> self) -> RouterProtocol::behavior_type {
    return {
        [this, self](message::Drain) { drain(self->state); },
        [this, self](message::Tick) {
          tick_pending_ = false;
          retry_due(self->state);
        },
        [this, self](const message::LeadersChanged& changed) { retry_for(self->state, changed.partitions); },
    };
  };
  actor_ = std::make_shared<ActorHandle>(system.spawn(behavior));
  mailbox_->attach(std::make_unique<DrainWaker>(*actor_));
}

void Router::stop() {
  server_.stop_searches();
  mailbox_->close();
}

void Router::leaders_changed(std::vector<model::PartitionId> partitions) {
  if (parked_count_.load(std::memory_order_acquire) == 0 || partitions.empty()) return;
  actor_->send(message::LeadersChanged{std::move(partitions)});
}

void Router::tick() {
  if (parked_count_.load(std::memory_order_acquire) == 0 || tick_pending_.exchange(true)) return;
  actor_->send(message::Tick{std::chrono::steady_clock::now()});
}

void Router::drain(ActorState& state) {
  mailbox_->take(state.inputs);
  for (Input& input : state.inputs) {
    if (auto* parked = std::get_if<Park>(&input)) park(state, std::move(parked->attempt));
    if (auto* pause = std::get_if<Pause>(&input)) state.pauses.push_back(std::move(*pause));
    if (auto* batch = std::get_if<BatchDone>(&input)) handle(*batch);
    if (auto* page = std::get_if<PageDone>(&input)) handle(*page);
  }
  state.inputs.clear();
  count_waiting(state);
}

}  // namespace stator::actors
