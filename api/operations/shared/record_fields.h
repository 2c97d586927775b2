// Members of the documents of backups, exports and imports, and of answers about them. Used inside api/operations/ only. Pure.
#pragma once

#include <string>
#include <string_view>

#include "api/json_fields.h"
#include "api/operations/shared/common.h"
#include "model/ids.h"
#include "model/stream.h"

namespace stator::api {

inline constexpr uint64_t kMicrosOfSecond = 1'000'000;

// As answers have them: with milliseconds.
inline double seconds_of(model::Stamp stamp) { return static_cast<double>(stamp.micros / 1000) / 1000.0; }

// "2026-12-24T06:12:30.000Z"
inline std::string time_text(model::Stamp stamp) { return model::Stream{stamp, model::StreamView::kKeysOnly, {}}.label() + "Z"; }

// What is empty is left out.
inline void write_text(std::string_view name, const std::string& text, json::Writer& out) {
  if (!text.empty()) out.key(name).string(text);
}
// Of a stored document: a member of another type is read as absent.
inline std::string text_of(const json::Value& body, std::string_view name) { return json::text_field(body, name).value_or(""); }
inline uint64_t count_of(const json::Value& body, std::string_view name) { return json::number_field(body, name).value_or(0); }
inline model::Stamp read_stamp(const json::Value& body, std::string_view name) { return model::Stamp{count_of(body, name)}; }

}  // namespace stator::api
