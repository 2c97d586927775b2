// EndStream and RenewStream: a reset turns a table's stream off while it restores items, and then replaces it by a seeded one
// (api/operations/streams/seeded_stream.h). Unlike UpdateTable, they do not wait for the partitions. Only a single server in
// memory calls them, so they have no codec. Pure.
#pragma once

#include <string>

#include "api/operations/shared/record_operation.h"
#include "api/typed_call.h"

namespace stator::api {

// A request that never leaves its node, so that its operation needs no codec.
struct LocalRequest : Request {};

extern const RecordOperation kEndStream;
extern const RecordOperation kRenewStream;

TypedCall end_stream_call(std::string table);
// The new stream has the view type of the last one. All earlier streams of the table are gone at once.
TypedCall renew_stream_call(std::string table, model::Stamp seed_end);

}  // namespace stator::api
