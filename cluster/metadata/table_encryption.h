// A cluster that has users and plain data folders gives no table a KMS key, since DescribeTable would call that table encrypted.
// One without users protects nothing anyway, and has to load templates that were written for AWS. Pure.
#pragma once

#include "api/answer.h"
#include "api/error.h"
#include "api/view.h"

namespace stator::cluster {

// Looks at the effects, so that it covers every operation that creates or changes a table. A table that has a key keeps it.
api::Result<void> check_table_encryption(const api::TableView& tables, const api::Effects& effects);

}  // namespace stator::cluster
