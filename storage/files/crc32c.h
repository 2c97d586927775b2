// CRC-32C (Castagnoli, RFC 3720 B.4), as LevelDB's logs carry it: masked, since a checksum of bytes that
// contain checksums is weak. Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace stator::storage {

uint32_t crc32c(std::string_view bytes);
// LevelDB's log format: rotated right by 15 bits, plus a constant.
inline uint32_t masked_crc32c(uint32_t crc) { return ((crc >> 15) | (crc << 17)) + 0xa282ead8U; }
inline uint32_t unmasked_crc32c(uint32_t masked) {
  const uint32_t rotated = masked - 0xa282ead8U;
  return (rotated >> 17) | (rotated << 15);
}

// The bit (8 * byte + bit) that has to be flipped for `bytes` to have this checksum; nullopt where no single one does. Right
// for a flipped bit always; of bytes that are wrong in another way, one in 2^32 for each bit is taken for such. About 1 ms
// for 32 KiB.
std::optional<size_t> flipped_bit(std::string_view bytes, uint32_t checksum);

}  // namespace stator::storage
