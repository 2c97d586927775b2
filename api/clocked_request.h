// ClockedRequest: a request to group 0 that stores the present in order to compare it with a clock, or with a table's timestamps.
// Other requests are evaluated at the timestamp of their entry, which orders them after all earlier ones. But after the clocks
// were set back, that stands still in the future, so these get the clock's time instead (cluster/replica/operation_time.h).
#pragma once

#include "api/operation.h"

namespace stator::api {

struct ClockedRequest : Request {
  virtual bool goes_by_clock() const { return true; }
};

}  // namespace stator::api
