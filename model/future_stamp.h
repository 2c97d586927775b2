// Recognizes a timestamp that was made before the clock was set back. Pure.
#pragma once

#include "model/clock_runs.h"
#include "model/ids.h"

namespace stator::model {

// No rule may wait for such a timestamp, or take it for a recent event.
inline bool is_future(Stamp stamp, Stamp clock) { return stamp.micros > clock.micros + kClockJumpMicros; }

}  // namespace stator::model
