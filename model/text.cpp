// The helpers for text that are not inline.
#include "model/text.h"

#include <cstdint>
#include <cstring>

namespace stator::model {
namespace {

// Eight characters in lower case. The sums set a byte's highest bit if it is at least 'A', and if it is above 'Z'.
uint64_t lower_eight(const char* text) {
  constexpr uint64_t kOnes = 0x0101010101010101ULL;
  uint64_t word = 0;
  std::memcpy(&word, text, sizeof word);
  const uint64_t ascii = word & (kOnes * 0x7F);
  const uint64_t capitals = (ascii + kOnes * (0x80 - 'A')) & ~(ascii + kOnes * (0x7F - 'Z')) & ~word & (kOnes * 0x80);
  return word | (capitals >> 2);
}

}  // namespace

std::string lower_case(std::string_view text) {
  std::string out(text);
  for (char& c : out) c = to_lower(c);
  return out;
}

std::string upper_case(std::string_view text) {
  std::string out(text);
  for (char& c : out) c = to_upper(c);
  return out;
}

bool detail::same_size_equals_ignoring_case(std::string_view a, std::string_view b) {
  if (a.size() < 8) return std::equal(a.begin(), a.end(), b.begin(), [](char x, char y) { return to_lower(x) == to_lower(y); });
  const size_t last = a.size() - 8;  // the last eight may overlap those before them
  for (size_t at = 0; at < last; at += 8) {
    if (lower_eight(a.data() + at) != lower_eight(b.data() + at)) return false;
  }
  return lower_eight(a.data() + last) == lower_eight(b.data() + last);
}

std::vector<std::string_view> split(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  while (true) {
    const size_t end = text.find(separator);
    parts.push_back(text.substr(0, end));
    if (end == std::string_view::npos) return parts;
    text.remove_prefix(end + 1);
  }
}

std::vector<std::string> comma_separated(std::string_view text) {
  std::vector<std::string> elements;
  for (const std::string_view part : split(text, ',')) {
    if (const std::string_view element = trimmed(part, " "); !element.empty()) elements.emplace_back(element);
  }
  return elements;
}

}  // namespace stator::model
