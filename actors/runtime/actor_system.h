// CAF's workers, for files that do without CAF's headers.
#pragma once

#include <cstddef>
#include <memory>

#include "actors/runtime/waker.h"

namespace caf {
class actor_system;
}

namespace stator::actors {

// Its last owner's end waits for all its actors.
std::shared_ptr<caf::actor_system> start_actor_system(size_t threads);
void await_actors(caf::actor_system& system);

}  // namespace stator::actors
