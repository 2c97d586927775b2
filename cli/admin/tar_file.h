// Writes small files into a tar archive, in the ustar format of POSIX. Pure.
#pragma once

#include <fmt/format.h>

#include <cstdint>
#include <string>
#include <string_view>

#include "model/assert.h"

namespace stator::cli {

inline constexpr size_t kTarBlockBytes = 512;
inline constexpr size_t kTarEndBytes = 2 * kTarBlockBytes;  // so many zeros end an archive

// The header and the padded contents of a regular file that only its owner can read.
inline std::string tar_entry(std::string_view name, std::string_view contents, uint64_t modified_seconds) {
  constexpr size_t kNameBytes = 100;
  constexpr size_t kChecksumAt = 148;
  constexpr size_t kMagicAt = 257;
  STATOR_ASSERT(name.size() < kNameBytes, "the program chooses the names");
  std::string entry(name);
  entry.resize(kNameBytes);
  // The mode, the owner, the group, the size, the time, blanks in place of the checksum, and the type.
  entry += fmt::format("0000600 0000000 0000000 {:011o} {:011o} {:8}0", contents.size(), modified_seconds, "");
  entry.resize(kMagicAt);
  entry.append("ustar").append(1, '\0').append("00");
  entry.resize(kTarBlockBytes);
  unsigned checksum = 0;
  for (const char byte : entry) checksum += static_cast<unsigned char>(byte);
  entry.replace(kChecksumAt, 7, fmt::format("{:06o}", checksum) + '\0');
  entry += contents;
  entry.resize((entry.size() + kTarBlockBytes - 1) / kTarBlockBytes * kTarBlockBytes);
  return entry;
}

}  // namespace stator::cli
