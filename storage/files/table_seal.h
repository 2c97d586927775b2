// The seal of a table file: a checksum of ours behind LevelDB's last byte, over the whole file. With it a scrub reads a file
// once from begin to end, takes no LevelDB for it, and finds damage that LevelDB's own checksums do not cover, or that it
// passes over (a damaged filter is not used). LevelDB does not see the seal: it finds a table's footer by the size that the
// MANIFEST names. Tables of before there were seals have none (file_check.h). Private to storage/.
//
//   XXH3-64 over all bytes before, u64 little-endian | "sttable" and 01
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

struct XXH3_state_s;

namespace stator::storage {

inline constexpr size_t kSealBytes = 16;
inline constexpr std::string_view kTableMagic("\x57\xfb\x80\x8b\x24\x75\x47\xdb", 8);  // the last bytes before the seal

// "000005.ldb": a table of LevelDB's; older versions of it wrote ".sst".
inline bool is_table(std::string_view name) { return name.ends_with(".ldb") || name.ends_with(".sst"); }

// One file's, fed as it is written or read. One thread.
class TableSeal {
 public:
  TableSeal();
  void add(std::string_view bytes);
  // kSealBytes: the seal of all that was added.
  std::string bytes() const;

 private:
  struct Free {
    void operator()(XXH3_state_s* state) const;
  };
  std::unique_ptr<XXH3_state_s, Free> state_;
};

}  // namespace stator::storage
