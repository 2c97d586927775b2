// How many threads a server runs, and how large its buffers are, for the processors and the memory that it has. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "actors/runtime/memory_shares.h"
#include "server/settings/setting_texts.h"

namespace stator::server {

inline constexpr unsigned kServerCoresMax = 4096;
inline constexpr uint64_t kServerMemoryMin = uint64_t{64} << 20U;

struct Resources {
  unsigned cores = 0;
  uint64_t memory_bytes = 0;
  bool operator==(const Resources&) const = default;
};

struct ResourcePlan {
  unsigned http_threads = 1;
  unsigned actor_threads = 1;
  unsigned reader_threads = 2;
  unsigned search_threads = 1;
  unsigned item_writers = 1;
  unsigned table_partitions = 1;  // up to which a single process splits a busy table

  // Totals of the node's item databases. LevelDB may hold twice the write buffer.
  uint64_t write_buffer_bytes = 0;
  uint64_t block_cache_bytes = 0;
  uint64_t open_table_bytes = 0;  // for the indexes and filters of open table files, without what they borrow from the vectors
  unsigned open_tables = 0;       // as many as there are descriptors for

  actors::MemoryShares memory;
  uint64_t stream_bytes = 0;  // of stream records, where the data is in memory
  unsigned connections = 0;
};

struct PlanInput {
  Resources resources;
  uint64_t descriptors = 0;   // the limit on open files
  unsigned http_threads = 0;  // 0: by the cores
  bool in_memory = false;
  std::optional<uint64_t> vector_bytes = std::nullopt;  // nothing: by the memory
  bool has_peers = false;
  bool has_region = false;
};

ResourcePlan plan_resources(const PlanInput& input);

// `given`, with the machine's figures where it has 0.
Resources or_machine(Resources given, Resources machine);
// What each of `nodes` processes on one machine gets. Requires nodes > 0.
Resources share_of(Resources total, unsigned nodes);

// "auto" gives 0.
SettingError parse_count_or_auto(std::string_view text, unsigned most, unsigned& out);
// As in 512MB, 512m, 1.5GiB or "2 G": all units are powers of 1,024, and a plain number is bytes. "auto" gives 0.
SettingError parse_memory_size(std::string_view text, uint64_t& out);
// The same for a part of the memory, which may be 0. "auto" gives nothing.
SettingError parse_cache_size(std::string_view text, std::optional<uint64_t>& out);

}  // namespace stator::server
