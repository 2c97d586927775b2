// LevelDB's bytewise order, with a count of the comparisons that each thread makes.
//
// An iterator passes over deleted rows and old versions without saying so. It has to compare their keys, though, so the counts
// before and after a step show how many there were (stripe_cursor.h). Unlike a clock, they ignore the disk and other threads.
#pragma once

#include <cstdint>

#include "leveldb/comparator.h"

namespace stator::storage {

struct Comparisons {
  uint64_t all = 0;
  uint64_t equal = 0;
};

// It has the name and the order of the default comparator, so the files are the same with either.
const leveldb::Comparator* counting_comparator();
Comparisons comparisons_of_this_thread();

}  // namespace stator::storage
