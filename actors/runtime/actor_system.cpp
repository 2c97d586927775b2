// What the other files need of CAF, so that they compile without its headers.
#include "actors/runtime/actor_system.h"

#include <caf/all.hpp>

#include "actors/runtime/exceptions.h"

namespace stator::actors {
namespace {

struct Running {
  explicit Running(size_t threads) {
    // The default, max(cores, 4), oversubscribes a machine that runs several nodes; "sharing" wakes idle
    // workers at once.
    config.set("scheduler.max-threads", static_cast<int64_t>(threads));
    config.set("scheduler.policy", caf::atom("sharing"));
    config.set("scheduler.max-throughput", int64_t{1});  // an actor with long turns takes turns with the others
    system = std::make_unique<caf::actor_system>(config);
  }
  caf::actor_system_config config;
  std::unique_ptr<caf::actor_system> system;
};

}  // namespace

std::shared_ptr<caf::actor_system> start_actor_system(size_t threads) {
  auto running = std::make_shared<Running>(threads);
  return {running, running->system.get()};
}

void await_actors(caf::actor_system& system) { system.await_all_actors_done(); }

void end_process_on_exception(caf::scheduled_actor& self) {
  self.set_exception_handler([](std::exception_ptr& exception) noexcept -> caf::error { std::rethrow_exception(exception); });
}

}  // namespace stator::actors
