// The two ways in which a node runs the turns of its replicas (actors/replica/turns.h), and which of them a seed chooses.
#pragma once

#include <array>
#include <cstdint>

namespace stator::simulated {

enum class Path : uint8_t {
  kActors,   // as with many cores: actors run all turns
  kInPlace,  // as with one or two cores: the HTTP thread, the link's thread and the committer run them too
};

inline constexpr std::array kPaths{Path::kActors, Path::kInPlace};

// Simulations choose their scenarios by the seed modulo 2, 3 or 4, so a period of 5 gives each scenario both paths within 12
// seeds. Seeds 1 and 2 differ, because some simulations have only two runs by default.
constexpr Path path_of_seed(uint64_t seed) { return seed % 5 == 0 || seed % 5 == 2 ? Path::kInPlace : Path::kActors; }

constexpr const char* path_label(Path path) { return path == Path::kInPlace ? "path: in place" : "path: actors"; }

}  // namespace stator::simulated
