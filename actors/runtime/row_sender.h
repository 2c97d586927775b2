// Takes any number of sorted rows (api/internal/load_rows.h) to the partitions that hold them, side by side. Any thread; does
// not block.
#pragma once

#include "actors/runtime/node_context.h"
#include "api/internal/load_rows.h"

namespace stator::actors {

// `done` gets an answer once all rows are stored, or else the first error. Then some may be stored, and all can be sent again.
void send_rows(NodeContext& node, const api::LoadRowsRequest& request, NodeContext::Deadline deadline, net::Done done);

}  // namespace stator::actors
