// Whatever deviates from the specification is invalid. The optional fields of version 2 are skipped.
#include "net/socket/proxy_header.h"

#include <arpa/inet.h>

#include <array>
#include <optional>
#include <vector>

#include "model/text.h"

namespace stator::net {
namespace {

using ProxyStatus = ProxyHeader::Status;

constexpr std::string_view kProxyTextSignature = "PROXY ";
constexpr std::string_view kProxyBinarySignature("\r\n\r\n\0\r\nQUIT\n", 12);

std::string proxy_address_text(int family, const void* bytes) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  return inet_ntop(family, bytes, text.data(), text.size());
}

// Returns the address in the spelling that it would have on a direct connection.
std::optional<std::string> read_proxy_address(int family, std::string_view text) {
  in6_addr bytes{};
  if (text.contains('\0') || inet_pton(family, std::string(text).c_str(), &bytes) != 1) return std::nullopt;
  return proxy_address_text(family, &bytes);
}

bool is_proxy_port(std::string_view text) { return model::to_number<uint16_t>(text) && (text == "0" || !text.starts_with('0')); }

// "PROXY TCP4 SOURCE DESTINATION SOURCE_PORT DESTINATION_PORT\r\n"
ProxyHeader parse_text_proxy_header(std::string_view bytes) {
  constexpr size_t kLineBytesMax = 107;
  const size_t end = bytes.substr(0, kLineBytesMax).find("\r\n");
  if (end == std::string_view::npos) return {bytes.size() < kLineBytesMax ? ProxyStatus::kIncomplete : ProxyStatus::kInvalid};
  const std::vector<std::string_view> words = model::split(bytes.substr(0, end), ' ');
  if (words[1] == "UNKNOWN") return {ProxyStatus::kValid, end + 2};
  if (words.size() != 6 || (words[1] != "TCP4" && words[1] != "TCP6")) return {ProxyStatus::kInvalid};
  const int family = words[1] == "TCP4" ? AF_INET : AF_INET6;
  const auto client = read_proxy_address(family, words[2]);
  if (!client || !read_proxy_address(family, words[3]) || !is_proxy_port(words[4]) || !is_proxy_port(words[5]))
    return {ProxyStatus::kInvalid};
  return {ProxyStatus::kValid, end + 2, *client};
}

// The signature, a byte for the version and the command, one for the family and the transport, and the length of the rest.
ProxyHeader parse_binary_proxy_header(std::string_view bytes) {
  constexpr size_t kFixedBytes = 16;
  constexpr size_t kLocalCommand = 0x20, kProxyCommand = 0x21;
  constexpr size_t kTcpOverIpv4 = 0x11, kTcpOverIpv6 = 0x21;
  constexpr size_t kFamilyMax = 3, kTransportMax = 2;
  if (bytes.size() < kFixedBytes) return {ProxyStatus::kIncomplete};
  const auto byte = [&](size_t at) -> size_t { return static_cast<uint8_t>(bytes[at]); };
  const size_t command = byte(12), protocol = byte(13), size = kFixedBytes + (byte(14) << 8 | byte(15));
  if ((command != kLocalCommand && command != kProxyCommand) || size > kProxyHeaderBytesMax) return {ProxyStatus::kInvalid};
  if (bytes.size() < size) return {ProxyStatus::kIncomplete};
  if (command == kLocalCommand) return {ProxyStatus::kValid, size};
  if (protocol >> 4 > kFamilyMax || (protocol & 0xF) > kTransportMax) return {ProxyStatus::kInvalid};
  if (protocol != kTcpOverIpv4 && protocol != kTcpOverIpv6) return {ProxyStatus::kValid, size};
  const bool is_ipv4 = protocol == kTcpOverIpv4;
  const size_t endpoint_bytes = (is_ipv4 ? sizeof(in_addr) : sizeof(in6_addr)) + sizeof(in_port_t);
  if (size < kFixedBytes + 2 * endpoint_bytes) return {ProxyStatus::kInvalid};
  return {ProxyStatus::kValid, size, proxy_address_text(is_ipv4 ? AF_INET : AF_INET6, bytes.data() + kFixedBytes)};
}

}  // namespace

ProxyHeader parse_proxy_header(std::string_view bytes) {
  if (bytes.starts_with(kProxyTextSignature)) return parse_text_proxy_header(bytes);
  if (bytes.starts_with(kProxyBinarySignature)) return parse_binary_proxy_header(bytes);
  const bool may_begin = kProxyTextSignature.starts_with(bytes) || kProxyBinarySignature.starts_with(bytes);
  return {may_begin ? ProxyStatus::kIncomplete : ProxyStatus::kAbsent};
}

}  // namespace stator::net
