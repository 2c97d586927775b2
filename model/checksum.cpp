// XXH3 over parts, for the records of model/. Runs for each record written or read. Pure; any thread.
#include "model/checksum.h"

#define XXH_STATIC_LINKING_ONLY  // the streaming state on the stack
#include <xxhash.h>

#include <cstring>

// These give the same hashes with the widest vectors that the processor has, about twice as fast. Only some builds of the
// library have them; in others they are null.
extern "C" {
[[gnu::weak]] XXH64_hash_t XXH3_64bits_dispatch(const void* input, size_t size);
[[gnu::weak]] XXH_errorcode XXH3_64bits_update_dispatch(XXH3_state_t* state, const void* input, size_t size);
}

namespace stator::model {
namespace {

// Up to this many bytes a copy into one buffer is cheaper than the streaming state, which sets up 200 bytes
// of its own.
constexpr size_t kGatherMax = 2048;

}  // namespace

uint64_t checksum_of(std::initializer_list<std::string_view> parts) {
  size_t total = 0;
  for (const std::string_view part : parts) total += part.size();
  if (total <= kGatherMax) {
    char gathered[kGatherMax];
    size_t at = 0;
    for (const std::string_view part : parts) {
      if (!part.empty()) std::memcpy(gathered + at, part.data(), part.size());
      at += part.size();
    }
    return XXH3_64bits_dispatch != nullptr ? XXH3_64bits_dispatch(gathered, total) : XXH3_64bits(gathered, total);
  }
  XXH3_state_t state;
  XXH3_64bits_reset(&state);
  const auto update = XXH3_64bits_update_dispatch != nullptr ? XXH3_64bits_update_dispatch : XXH3_64bits_update;
  for (const std::string_view part : parts) update(&state, part.data(), part.size());
  return XXH3_64bits_digest(&state);
}

}  // namespace stator::model
