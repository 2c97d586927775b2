// UpdateTimeToLive: turns on or off that items expire. Evaluated by group 0's leader; partition leaders delete what has
// expired. Source: API_UpdateTimeToLive. Pure.
#pragma once

#include "api/operations/shared/record_operation.h"

namespace stator::api {

struct UpdateTimeToLiveRequest : Request {
  bool enabled = false;
  std::string attribute;
};

extern const RecordOperation kUpdateTimeToLive;

}  // namespace stator::api
