// A seeded stream begins with the records of its table's seed data, although those were written to an earlier stream. So a reset
// can replace a stream without writing the seed data again (api/internal/renew_stream.h). Pure.
//
// In Table::streams, such a stream follows a seed marker: an entry that clients do not see, and that ends when the seed data was
// complete. Only a single server in memory has markers, so no data folder and no other node ever gets one.
#pragma once

#include <memory>
#include <string_view>

#include "api/change_view.h"
#include "model/table.h"

namespace stator::api {

// The records up to `seed_end` are those of the seed data.
model::Stream seed_marker(model::Stamp seed_end);

// Returns the partition as the readers of the stream `label` see it, or null if that is just `stored`. The result refers to
// `stored`.
std::unique_ptr<ChangeView> seeded_view(const model::Table& table, std::string_view label, const ChangeView& stored);

}  // namespace stator::api
