// Small readers by hand: each takes a value from its begin to its end, or gives nothing.
#include "api/imports/spelling.h"

#include <algorithm>
#include <array>

#include "model/calendar.h"
#include "model/text.h"

namespace stator::imports {
namespace {

constexpr std::string_view kNoBreakSpace = "\xC2\xA0";
constexpr std::string_view kNarrowSpace = "\xE2\x80\xAF";
constexpr std::string_view kMinus = "\xE2\x88\x92";

bool take(std::string_view& text, std::string_view begin) {
  if (!text.starts_with(begin)) return false;
  text.remove_prefix(begin.size());
  return true;
}

std::string_view take_digits(std::string_view& text, size_t most = std::string_view::npos) {
  size_t count = 0;
  while (count < std::min(text.size(), most) && model::is_digit(text[count])) ++count;
  const std::string_view digits = text.substr(0, count);
  text.remove_prefix(count);
  return digits;
}

// The mark between thousands that `text` begins with; empty: none.
std::string_view group_mark(std::string_view text, DecimalMark mark) {
  for (const std::string_view one : {mark == DecimalMark::kPoint ? std::string_view(",") : std::string_view("."),
                                     std::string_view(" "), std::string_view("'"), kNoBreakSpace, kNarrowSpace}) {
    if (text.starts_with(one)) return one;
  }
  return {};
}

// "1,234,567"
bool take_whole_part(std::string_view& text, DecimalMark mark, std::string& out) {
  const std::string_view first = take_digits(text);
  out += first;
  if (first.empty() || (first.size() > 1 && first[0] == '0')) return false;
  const std::string_view group = group_mark(text, mark);
  if (group.empty()) return true;
  if (first.size() > 3 || first == "0") return false;
  while (take(text, group)) {
    const std::string_view digits = take_digits(text);
    if (digits.size() != 3) return false;
    out += digits;
  }
  return true;
}

struct Date {
  int year = 0;
  int month = 0;
  int day = 0;
};

bool is_valid(const Date& date) { return date.year >= 1000 && model::is_valid_date(date.year, date.month, date.day); }

int number_of(std::string_view digits) {
  int value = 0;
  for (const char c : digits) value = 10 * value + (c - '0');
  return value;
}

// "Jan", "january"; 0: none.
int take_month_name(std::string_view& text) {
  constexpr std::array<std::string_view, 12> kMonths = {"january", "february", "march",     "april",   "may",      "june",
                                                        "july",    "august",   "september", "october", "november", "december"};
  size_t length = 0;
  std::string word;
  while (length < text.size() && model::to_lower(text[length]) >= 'a' && model::to_lower(text[length]) <= 'z')
    word.push_back(model::to_lower(text[length++]));
  if (word.size() < 3) return 0;
  for (size_t i = 0; i < kMonths.size(); ++i) {
    if (word != kMonths[i] && word != kMonths[i].substr(0, 3) && !(word == "sept" && i == 8)) continue;
    text.remove_prefix(length);
    return static_cast<int>(i) + 1;
  }
  return 0;
}

std::string two_digits(int value) { return {static_cast<char>('0' + value / 10), static_cast<char>('0' + value % 10)}; }

// "31 Jan 2024", "31-Jan-2024", "Jan 31, 2024"
std::optional<Date> take_named_date(std::string_view& text) {
  Date date;
  date.month = take_month_name(text);
  if (date.month != 0) {
    if (!take(text, " ")) return std::nullopt;
    date.day = number_of(take_digits(text, 2));
    take(text, ",");
  } else {
    date.day = number_of(take_digits(text, 2));
    take(text, ".");
    if (!take(text, " ") && !take(text, "-")) return std::nullopt;
    date.month = take_month_name(text);
    take(text, ".");
  }
  if (!take(text, " ") && !take(text, "-")) return std::nullopt;
  const std::string_view year = take_digits(text);
  date.year = year.size() == 4 ? number_of(year) : 0;
  return date;
}

std::optional<Date> take_date(std::string_view& text, DateOrder order) {
  const std::string_view before = text;
  const std::string_view first = take_digits(text);
  const char mark = text.empty() ? '\0' : text[0];
  const bool numbers = (mark == '/' || mark == '.' || mark == '-') && text.size() > 1 && model::is_digit(text[1]);
  if (!numbers) {
    text = before;
    return take_named_date(text);
  }
  text.remove_prefix(1);
  const std::string_view second = take_digits(text);
  if (text.empty() || text[0] != mark) return std::nullopt;
  text.remove_prefix(1);
  const std::string_view third = take_digits(text);
  if (first.size() == 4 && second.size() <= 2 && third.size() <= 2)
    return Date{number_of(first), number_of(second), number_of(third)};
  if (first.empty() || first.size() > 2 || second.empty() || second.size() > 2 || third.size() != 4) return std::nullopt;
  const bool day_first = order == DateOrder::kDayFirst;
  return Date{number_of(third), number_of(day_first ? second : first), number_of(day_first ? first : second)};
}

// "14:05", "2:05:33 PM"; false: something else follows the date.
bool take_time(std::string_view& text, std::string& out) {
  if (text.empty()) return true;
  if (!take(text, " ") && !take(text, "T")) return false;
  int hour = number_of(take_digits(text, 2));
  if (!take(text, ":")) return false;
  const std::string_view minute = take_digits(text);
  if (minute.size() != 2 || number_of(minute) > 59) return false;
  std::string rest = ":" + std::string(minute);
  if (take(text, ":")) {
    const std::string_view second = take_digits(text);
    if (second.size() != 2 || number_of(second) > 60) return false;
    rest += ":" + std::string(second);
    if (take(text, ".")) rest += "." + std::string(take_digits(text));
  }
  take(text, " ");
  const bool before_noon = take(text, "AM") || take(text, "am"),
             after_noon = !before_noon && (take(text, "PM") || take(text, "pm"));
  if ((before_noon || after_noon) && (hour < 1 || hour > 12)) return false;
  if (before_noon || after_noon) hour = hour % 12 + (after_noon ? 12 : 0);
  if (hour > 23) return false;
  out += "T" + two_digits(hour) + rest;
  // An offset from UTC, as ISO 8601 has it.
  if (text == "Z") return out += "Z", text = {}, true;
  return text.empty();
}

}  // namespace

std::optional<std::string> plain_number(std::string_view text, DecimalMark mark) {
  std::string out;
  if (take(text, "-") || take(text, kMinus)) out = "-";
  const size_t whole_begin = out.size();
  const bool fraction_only = text.starts_with(mark == DecimalMark::kPoint ? "." : ",");
  if (fraction_only) out += "0";
  if (!fraction_only && !take_whole_part(text, mark, out)) return std::nullopt;
  if (take(text, mark == DecimalMark::kPoint ? "." : ",")) {
    const std::string_view fraction = take_digits(text);
    if (fraction.empty()) return std::nullopt;
    out.append(".").append(fraction);
  }
  if (text.starts_with('e') || text.starts_with('E')) {
    std::string exponent = "e";
    text.remove_prefix(1);
    if (text.starts_with('-') || text.starts_with('+')) {
      exponent.push_back(text[0]);
      text.remove_prefix(1);
    }
    const std::string_view digits = take_digits(text);
    if (digits.empty() || digits.size() > 3) return std::nullopt;
    out.append(exponent).append(digits);
  }
  return text.empty() && out.size() > whole_begin ? std::optional(std::move(out)) : std::nullopt;
}

std::optional<std::string> iso_date(std::string_view text, DateOrder order) {
  const bool iso = text.size() >= 10 && text[4] == '-' && text[7] == '-';
  std::string_view rest = text;
  const auto date = take_date(rest, order);
  if (!date || !is_valid(*date)) return std::nullopt;
  if (iso) {
    // With whatever offset: it stays.
    const bool time = rest.empty() || rest[0] == 'T' || rest[0] == ' ';
    return time ? std::optional(std::string(text)) : std::nullopt;
  }
  std::string out = std::to_string(date->year) + "-" + two_digits(date->month) + "-" + two_digits(date->day);
  if (!take_time(rest, out)) return std::nullopt;
  return out;
}

bool is_missing(std::string_view text) {
  constexpr std::array<std::string_view, 14> kMissing = {"n/a",          "na", "nan",  "null",    "none",    "-",     "--",
                                                         "\xE2\x80\x93", "?",  "#n/a", "#div/0!", "#value!", "#ref!", "#name?"};
  std::string folded;
  for (const char c : text.substr(0, 16)) folded.push_back(model::to_lower(c));
  return text.size() <= 16 && std::find(kMissing.begin(), kMissing.end(), folded) != kMissing.end();
}

}  // namespace stator::imports
