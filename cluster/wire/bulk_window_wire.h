// A window of a bulk put between two nodes (schemas/bulk_window.capnp). Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "api/internal/bulk_window.h"

namespace stator::cluster {

std::string encode_bulk_window(const api::BulkWindowRequest& request);
// Takes any bytes.
api::Result<api::RequestPtr> decode_bulk_window(std::string_view body);

}  // namespace stator::cluster
