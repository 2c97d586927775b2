// Helpers for text: case, trimming, splitting, joining and numbers. They know only ASCII, leave other bytes as they are, and
// ignore the locale. A view that is returned points into the argument. Pure.
#pragma once

#include <algorithm>
#include <charconv>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace stator::model {

constexpr bool is_digit(char c) { return c >= '0' && c <= '9'; }
constexpr char to_lower(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }
constexpr char to_upper(char c) { return c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c; }

// Returns the value of a hexadecimal digit of either case, or -1.
constexpr int hex_digit(char c) {
  if (is_digit(c)) return c - '0';
  const char letter = to_lower(c);
  return letter >= 'a' && letter <= 'f' ? letter - 'a' + 10 : -1;
}

std::string lower_case(std::string_view text);
std::string upper_case(std::string_view text);

namespace detail {
bool same_size_equals_ignoring_case(std::string_view a, std::string_view b);
}

// The sizes are compared inline, because they decide most comparisons in a search for a header or a keyword.
inline bool equals_ignoring_case(std::string_view a, std::string_view b) {
  return a.size() == b.size() && detail::same_size_equals_ignoring_case(a, b);
}

// These remove the characters of `blanks` from the end, or from both ends. They avoid find_first_not_of(), which calls memchr()
// for each character.
constexpr std::string_view trimmed_end(std::string_view text, std::string_view blanks) {
  while (!text.empty() && std::ranges::count(blanks, text.back()) != 0) text.remove_suffix(1);
  return text;
}
constexpr std::string_view trimmed(std::string_view text, std::string_view blanks = " \t") {
  while (!text.empty() && std::ranges::count(blanks, text.front()) != 0) text.remove_prefix(1);
  return trimmed_end(text, blanks);
}

// Returns all parts, including empty ones, so there is always one more than there are separators.
std::vector<std::string_view> split(std::string_view text, char separator);
// Returns the elements of a list such as "a, b,": without the spaces around them, and without empty ones.
std::vector<std::string> comma_separated(std::string_view text);

// `text_of` turns an element into text.
template <typename Range, typename TextOf = std::identity>
std::string joined(const Range& elements, std::string_view separator, TextOf text_of = {}) {
  std::string text;
  std::string_view before;
  for (const auto& element : elements) text.append(std::exchange(before, separator)).append(std::invoke(text_of, element));
  return text;
}

// Removes the number that `text` begins with, and returns it. If there is none, or it does not fit into T, `text` stays as it is.
// The syntax is that of std::from_chars: no blanks, "+" or "0x", and "-" only for signed types. `base` applies to integers.
template <typename T>
std::optional<T> take_number(std::string_view& text, int base = 10) {
  T number{};
  std::from_chars_result read{};
  if constexpr (std::is_integral_v<T>) {
    read = std::from_chars(text.data(), text.data() + text.size(), number, base);
  } else {
    read = std::from_chars(text.data(), text.data() + text.size(), number);
  }
  if (read.ec != std::errc()) return std::nullopt;
  text.remove_prefix(static_cast<size_t>(read.ptr - text.data()));
  return number;
}

// Returns the number that `text` begins with, whatever follows it.
template <typename T>
std::optional<T> leading_number(std::string_view text, int base = 10) {
  return take_number<T>(text, base);
}

// Returns the number only if it is all of `text`.
template <typename T>
std::optional<T> to_number(std::string_view text, int base = 10) {
  const std::optional<T> number = take_number<T>(text, base);
  return text.empty() ? number : std::nullopt;
}

}  // namespace stator::model
