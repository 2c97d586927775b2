// AccessRead: what `stator user list` and its kin show, and `stator policy test`. As AccessChange, and changes nothing. Pure.
#pragma once

#include "api/operations/shared/record_operation.h"

namespace stator::api {

extern const RecordOperation kAccessRead;

}  // namespace stator::api
