// AccessChange: what `stator user`, `key`, `group`, `role`, `policy` and `kms` change: documents of group 0
// (api/operations/shared/records.h). Not an operation of the API: it comes by the admin port (net/admin/access_commands.h), and
// goes the way of a table operation. Pure.
#pragma once

#include "api/operations/shared/record_operation.h"

namespace stator::api {

extern const RecordOperation kAccessChange;

}  // namespace stator::api
