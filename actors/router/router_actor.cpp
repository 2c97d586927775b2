// The router actor's behaviour, and the messages that Router sends it.
#include "actors/router/router_actor.h"

#include <algorithm>
#include <utility>

#include "actors/replica/turns.h"
#include "actors/runtime/exceptions.h"
#include "actors/runtime/protocol.h"
#include "os/published.h"

namespace stator::actors {
namespace {

// A step is dropped. Its request fails with the last of them (routed_request.h).
void refuse_at_router(RouterInput&& input) {
  const RouterInput dropped = std::move(input);
  const auto* attempt = std::get_if<CallAttemptPtr>(&dropped);
  if (attempt == nullptr) return;
  const bool in_doubt = (*attempt)->doubtful && (*attempt)->call->writes();
  (*attempt)->done(in_doubt ? api::internal_error("The node is stopping; the outcome of this request is unknown")
                            : api::service_unavailable("The node is stopping", 50));
}

}  // namespace

// What other threads have of one actor.
struct RouterActors::Port {
  template <class Message>
  void send(Message message) const {
    if (const auto handle = actor.get(); *handle) caf::anon_send(*handle, std::move(message));
  }
  bool has_waiting() const { return waiting.load(std::memory_order_acquire) != 0; }

  const std::shared_ptr<RouterMailbox> mailbox = std::make_shared<RouterMailbox>(&refuse_at_router);
  os::Published<RouterProtocol> actor;  // must be released before the actor system ends
  std::atomic<size_t> waiting{0};       // calls and steps
  std::atomic<bool> tick_pending{false};
};

class RouterActors::Actor final : public RouterProtocol::base {
 public:
  Actor(caf::actor_config& config, RouterActors* all, Port* port)
      : RouterProtocol::base(config), all_(*all), port_(*port), waiting_(std::in_place, all->parked_bytes_) {}

  const char* name() const override { return "router"; }
  void on_exit() override { waiting_.reset(); }

 protected:
  behavior_type make_behavior() override {
    end_process_on_exception(*this);
    return {
        [this](message::Drain) {
          return turns_.take(*this, [this](bool /*may_be_long*/) {
            drain();
            return true;
          });
        },
        [this](message::Tick) {
          const os::RunningJob running(actor_workers());
          port_.tick_pending = false;
          waiting_->retry_due(WaitingCalls::Clock::now(), all_.retry_);
          count_waiting();
        },
        [this](const message::LeadersChanged& changed) {
          const os::RunningJob running(actor_workers());
          drain();  // calls that are about to be parked wait for the same leaders
          waiting_->retry_for(changed.partitions, WaitingCalls::Clock::now(), all_.retry_);
          count_waiting();
        },
    };
  }

 private:
  void drain() {
    port_.mailbox->take(inputs_);
    for (RouterInput& input : inputs_) {
      auto* step = std::get_if<RequestStep>(&input);
      if (step != nullptr && step->not_before == WaitingCalls::Clock::time_point{}) {
        RoutedRequest::run(*step);
        continue;
      }
      step != nullptr ? waiting_->add(std::move(*step))
                      : waiting_->park(std::get<CallAttemptPtr>(std::move(input)), WaitingCalls::Clock::now());
      count_waiting();
    }
    inputs_.clear();
  }
  void count_waiting() { port_.waiting.store(waiting_->size(), std::memory_order_release); }

  RouterActors& all_;
  Port& port_;
  std::optional<WaitingCalls> waiting_;  // ends before the node learns that the actor has
  std::vector<RouterInput> inputs_;      // kept for its memory
  Turns turns_;
};

RouterActors::RouterActors(WaitingCalls::Retry retry) : retry_(std::move(retry)) {}
RouterActors::~RouterActors() = default;

void RouterActors::start(const std::shared_ptr<TurnQueue>& workers, size_t count) {
  for (size_t i = 0; i < count; ++i) {
    Port& port = *ports_.emplace_back(std::make_unique<Port>());
    RouterProtocol actor = workers->system().spawn<Actor>(this, &port);
    port.actor.set(actor);
    port.mailbox->attach(std::make_shared<DrainWaker<RouterProtocol>>(std::move(actor), workers));
  }
}

void RouterActors::stop() {
  for (const auto& port : ports_) {
    port->mailbox->close();
    port->actor.set({});
  }
}

const std::shared_ptr<RouterMailbox>& RouterActors::next() {
  return ports_[turn_.fetch_add(1, std::memory_order_relaxed) % ports_.size()]->mailbox;
}

void RouterActors::leaders_changed(const std::vector<model::PartitionId>& partitions) {
  for (const auto& port : ports_) {
    if (port->has_waiting() && !partitions.empty()) port->send(message::LeadersChanged{partitions});
  }
}

void RouterActors::tick() {
  for (const auto& port : ports_) {
    if (port->has_waiting() && !port->tick_pending.exchange(true)) port->send(message::Tick{std::chrono::steady_clock::now()});
  }
}

bool RouterActors::has_waiting_calls() const { return std::ranges::any_of(ports_, &Port::has_waiting); }

}  // namespace stator::actors
