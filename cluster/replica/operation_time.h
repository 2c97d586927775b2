// The time at which a leader evaluates an action: the timestamp of its entry, or the clock's time for an api::ClockedRequest.
// Pure.
#pragma once

#include <variant>

#include "api/clocked_request.h"
#include "cluster/log/action.h"
#include "model/future_stamp.h"

namespace stator::cluster {

inline model::Stamp operation_time(const Action& action, model::Stamp stamp, model::Stamp clock) {
  if (!model::is_future(stamp, clock)) return stamp;
  const auto* metadata = std::get_if<action::Metadata>(&action);
  const auto* request = metadata != nullptr ? std::get_if<api::RequestPtr>(&metadata->request) : nullptr;
  const auto* clocked = request != nullptr ? dynamic_cast<const api::ClockedRequest*>(request->get()) : nullptr;
  return clocked != nullptr && clocked->goes_by_clock() ? clock : stamp;
}

}  // namespace stator::cluster
