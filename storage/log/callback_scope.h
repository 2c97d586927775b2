// CallbackScope: lets the owner of a committer or an applier treat the callbacks of one write as a batch.
#pragma once

#include <functional>

namespace stator::storage {

// Calls `callbacks` once, on the calling thread.
using CallbackScope = void (*)(const std::function<void()>& callbacks);

inline void no_callback_scope(const std::function<void()>& callbacks) { callbacks(); }

}  // namespace stator::storage
