// Parses addresses itself, because the core includes no header of the system's network library.
#include "model/ip_address.h"

#include <cstdint>

#include "model/text.h"

namespace stator::model {
namespace {

// Four bytes.
std::optional<std::string> read_ipv4(std::string_view text) {
  std::string out;
  for (int part = 0; part < 4; ++part) {
    if (part != 0) {
      if (!text.starts_with('.')) return std::nullopt;
      text.remove_prefix(1);
    }
    const size_t before = text.size();
    const auto value = take_number<uint8_t>(text);
    if (!value || before - text.size() > 3) return std::nullopt;
    out.push_back(static_cast<char>(*value));
  }
  return text.empty() ? std::optional(out) : std::nullopt;
}

// Sixteen bytes.
std::optional<std::string> read_ipv6(std::string_view text) {
  std::string out, tail;
  bool shortened = false;
  while (!text.empty()) {
    if (text.starts_with("::")) {
      if (shortened) return std::nullopt;
      shortened = true;
      text.remove_prefix(2);
      continue;
    }
    if (text.front() == ':') {
      if (out.empty() && tail.empty()) return std::nullopt;
      text.remove_prefix(1);
    }
    std::string& part = shortened ? tail : out;
    if (text.find('.') != std::string_view::npos && text.find(':') == std::string_view::npos) {
      const auto last = read_ipv4(text);
      if (!last) return std::nullopt;
      part += *last;
      break;
    }
    const size_t before = text.size();
    const unsigned value = take_number<unsigned>(text, 16).value_or(0);
    const size_t digits = before - text.size();
    if (digits == 0 || digits > 4) return std::nullopt;
    part.push_back(static_cast<char>(value >> 8));
    part.push_back(static_cast<char>(value & 255));
    if (!text.empty() && text.front() != ':') return std::nullopt;
    if (text == ":") return std::nullopt;
  }
  if (out.size() + tail.size() > 16 || (!shortened && out.size() != 16) || (shortened && out.size() + tail.size() > 14))
    return std::nullopt;
  return out.append(16 - out.size() - tail.size(), '\0').append(tail);
}

}  // namespace

std::optional<std::string> parse_ip_address(std::string_view text) {
  auto address = text.find(':') == std::string_view::npos ? read_ipv4(text) : read_ipv6(text);
  static constexpr std::string_view kMapped("\0\0\0\0\0\0\0\0\0\0\xFF\xFF", 12);
  if (address && address->starts_with(kMapped)) address->erase(0, kMapped.size());
  return address;
}

bool is_same_network(std::string_view a, std::string_view b, int bits) {
  if (a.size() != b.size()) return false;
  const auto whole = static_cast<size_t>(bits / 8);
  if (a.substr(0, whole) != b.substr(0, whole)) return false;
  const int rest = bits % 8;
  return rest == 0 || (static_cast<uint8_t>(a[whole]) ^ static_cast<uint8_t>(b[whole])) >> (8 - rest) == 0;
}

std::optional<IpNetwork> parse_ip_network(std::string_view text) {
  const size_t slash = text.find('/');
  const auto address = parse_ip_address(text.substr(0, slash));
  if (!address) return std::nullopt;
  const int bits_max = static_cast<int>(address->size()) * 8;
  const auto bits = slash == std::string_view::npos ? bits_max : to_number<int>(text.substr(slash + 1)).value_or(-1);
  if (bits < 0 || bits > bits_max) return std::nullopt;
  return IpNetwork{*address, bits};
}

}  // namespace stator::model
