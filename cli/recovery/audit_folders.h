// Reads the copies that a recovery plan has chosen into a TransactionAudit. Blocks on the disk.
#pragma once

#include <span>

#include "cli/recovery/surviving_folder.h"
#include "cli/recovery/transaction_audit.h"

namespace stator::cli {

storage::Result<TransactionFindings> audit_transactions(const RecoveryPlan& plan, std::span<const SurvivingFolder> folders);

}  // namespace stator::cli
