// The comparator and its counts (counting_comparator.h).
#include "storage/engine/internals/counting_comparator.h"

#include <string>

#include "leveldb/slice.h"

namespace stator::storage {
namespace {

constinit thread_local Comparisons thread_comparisons;

class CountingComparator final : public leveldb::Comparator {
 public:
  int Compare(const leveldb::Slice& a, const leveldb::Slice& b) const override {
    const int order = a.compare(b);
    ++thread_comparisons.all;
    thread_comparisons.equal += order == 0 ? 1 : 0;
    return order;
  }
  const char* Name() const override { return leveldb::BytewiseComparator()->Name(); }
  void FindShortestSeparator(std::string* start, const leveldb::Slice& limit) const override {
    leveldb::BytewiseComparator()->FindShortestSeparator(start, limit);
  }
  void FindShortSuccessor(std::string* key) const override { leveldb::BytewiseComparator()->FindShortSuccessor(key); }
};

}  // namespace

const leveldb::Comparator* counting_comparator() {
  static const auto* const comparator = new CountingComparator;  // never destroyed, since a compaction may run during exit
  return comparator;
}

Comparisons comparisons_of_this_thread() { return thread_comparisons; }

}  // namespace stator::storage
