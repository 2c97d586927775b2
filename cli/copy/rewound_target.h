// Finds out whether the target of a copy has been put back to an earlier state, which leaves its table's ID as it was. The call
// blocks, and only reads.
#pragma once

#include "cli/copy/copied_table.h"
#include "cli/copy/item_pages.h"

namespace stator::cli {

struct RewindCheckServices {
  CopyClients& clients;
  CopyState& state;
  CopyWorkers& writers;
  ReadPacer& source_pacer;
};

// `progress` is the result of plan_table_copy(). If the target denies the lookups, this prints a warning and returns false.
CopyResult<bool> is_copy_target_rewound(const CopiedTable& table, const CopyProgress& progress,
                                        const RewindCheckServices& services);

}  // namespace stator::cli
