// The origin of an item record (item_record.h), for code that sorts many records by it. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace stator::model {

// ItemRecordHeader::origin_region, without verifying the record's checksum: use it inside a log entry that was verified.
// Nothing if `record` is empty, as that of a removed row is.
std::optional<uint16_t> record_origin(std::string_view record);

}  // namespace stator::model
