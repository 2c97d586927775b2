// The one parser of the times that people give to commands and to the live tail. Pure.
#pragma once

#include <optional>
#include <string_view>

#include "model/ids.h"

namespace stator::api {

// For error messages.
inline constexpr std::string_view kTimeExamples = "2026-12-24T06:00:00Z, 5m (ago) or seconds since 1970";

// Accepts these forms in any case, and nothing before 1970:
//
//   1798092000.5                                  seconds since 1970
//   2026-12-24T06:00:00.5+01:00, 2026-12-24 6:00  ISO 8601, in UTC unless it has an offset; "UTC" or "(UTC)" may follow
//   now, 5m, 1h30m, 2 days ago                    before `now`
std::optional<model::Stamp> parse_time(std::string_view text, model::Stamp now);

}  // namespace stator::api
