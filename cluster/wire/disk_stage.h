// The stages in which work stops as a node's disk fills up (docs/internals/space.md). No other file computes a multiple of
// --disk-reserve. Pure.
//
// Free space always means what is left after the room for compactions.
#pragma once

#include <algorithm>
#include <cstdint>

namespace stator::cluster {

// Each stage includes the restrictions of those before it, so stages can be compared.
enum class DiskStage : uint8_t {
  kAmple,
  kNoJobs,     // Jobs and copies of replicas stop, so that they never make the node refuse clients' writes.
  kFull,       // Only writes that free space are accepted.
  kPaused,     // Replicas store no writes, unless they are needed for a majority.
  kExhausted,  // Not even deletions are stored. The rest is for compactions, elections and the metadata.
};

// Returns the free space below which `stage` begins. With a reserve of 0, none ever does.
constexpr uint64_t stage_threshold(DiskStage stage, uint64_t reserve) {
  constexpr uint64_t kExhaustedBytesMax = uint64_t{32} << 20U;
  switch (stage) {
    case DiskStage::kNoJobs:
      return reserve + (reserve / 2);
    case DiskStage::kFull:
      return reserve;
    case DiskStage::kPaused:
      return reserve / 2;
    case DiskStage::kExhausted:
      return std::min(reserve / 8, kExhaustedBytesMax);
    case DiskStage::kAmple:
      break;
  }
  return UINT64_MAX;
}

// A disk that `was_full` stays so until a quarter more than the reserve is free, so that writes do not start and stop all the
// time.
constexpr DiskStage disk_stage(uint64_t free_bytes, uint64_t reserve, bool was_full) {
  using enum DiskStage;
  for (const DiskStage stage : {kExhausted, kPaused, kFull, kNoJobs}) {
    const uint64_t margin = stage == kFull && was_full ? reserve / 4 : 0;
    if (free_bytes < stage_threshold(stage, reserve) + margin) return stage;
  }
  return kAmple;
}

}  // namespace stator::cluster
