// Intel's ISA-L computes the checksum, with the processor's instructions where it has them.
#include "storage/files/crc32c.h"

#include <isa-l/crc.h>

#include <array>
#include <climits>

namespace stator::storage {

namespace {

constexpr uint32_t kPolynomial = 0x82F63B78;  // reflected

// The remainder of each byte, for flipped_bit().
constexpr std::array<uint32_t, 256> kTable = [] {
  std::array<uint32_t, 256> table{};
  for (uint32_t byte = 0; byte < 256; ++byte) {
    uint32_t crc = byte;
    for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1) ^ ((crc & 1) ? kPolynomial : 0);
    table[byte] = crc;
  }
  return table;
}();

}  // namespace

uint32_t crc32c(std::string_view bytes) {
  uint32_t crc = ~0U;
  while (!bytes.empty()) {
    // The library takes the length as an int. It only reads the buffer, although its parameter is not const.
    const std::string_view part = bytes.substr(0, INT_MAX / 2);
    crc = crc32_iscsi(reinterpret_cast<unsigned char*>(const_cast<char*>(part.data())), static_cast<int>(part.size()), crc);
    bytes.remove_prefix(part.size());
  }
  return ~crc;
}

// The checksum is linear: a flipped bit changes it by what that bit alone comes to, behind the bytes that follow it.
std::optional<size_t> flipped_bit(std::string_view bytes, uint32_t checksum) {
  const uint32_t difference = crc32c(bytes) ^ checksum;
  std::array<uint32_t, 8> changes;
  for (size_t bit = 0; bit < 8; ++bit) changes[bit] = kTable[size_t{1} << bit];
  for (size_t at = bytes.size(); at-- > 0;) {
    for (size_t bit = 0; bit < 8; ++bit) {
      if (changes[bit] == difference) return 8 * at + bit;
      changes[bit] = (changes[bit] >> 8) ^ kTable[changes[bit] & 0xff];
    }
  }
  return std::nullopt;
}

}  // namespace stator::storage
