// How people write numbers and dates, and the same as the API takes them. Each function reads one spelling; who sees a whole
// column decides which spelling it is in (column.h). Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace stator::imports {

enum class DecimalMark : uint8_t { kPoint, kComma };

// "1,234.5" and "-12" with a point, "1.234,5" and "1 234,5" with a comma: "1234.5". Nothing: it is no number so, or one whose
// text counts, as that of "007" and "+49" does.
std::optional<std::string> plain_number(std::string_view text, DecimalMark mark);

enum class DateOrder : uint8_t { kDayFirst, kMonthFirst };

// "31.01.2024", "1/31/2024 2:05 PM", "2024/01/31", "31 Jan 2024": "2024-01-31", "2024-01-31T14:05". Dates that are ISO 8601 stay
// as they are. Nothing: it is no date, or none in that order. Years have four digits.
std::optional<std::string> iso_date(std::string_view text, DateOrder order);

// What tables have in place of a value: "n/a", "NULL", "-", "#N/A" and the like.
bool is_missing(std::string_view text);

}  // namespace stator::imports
