// Goal: the new half of a split recognizes all requests that its parent remembered, from a few rows, whatever its siblings add to
// the space that they share.
#include <gtest/gtest.h>

#include <cstring>
#include <map>

#include "cluster/replica/request_memory.h"

namespace stator::cluster {
namespace {

RequestId id_of_entry(raft::Index index) {
  RequestId id{};
  std::memcpy(id.data(), &index, sizeof index);
  return id;
}

void remember_entries(RequestMemory& memory, raft::Index first, raft::Index last, std::vector<RowWrite>& rows) {
  for (raft::Index index = first; index <= last; ++index) {
    memory.remember(id_of_entry(index), model::Stamp{index}, index, api::Answer(api::ItemAnswer{}));
    memory.write(index, model::Stamp{index}, rows);
    memory.written(index);
  }
}

TEST(RequestMemoryLimit, ARequestLeavesTheMemoryOnlyOnceTheDiskHasIt) {
  RequestMemory memory(model::PartitionId(1), {});
  std::vector<RowWrite> rows;
  size_t in_memory = 0;
  for (raft::Index index = 1; index <= 200; ++index) {
    memory.remember(id_of_entry(index), model::Stamp{index}, index, api::Answer(api::ItemAnswer{}));
    memory.write(index, model::Stamp{index}, rows);
    if (index % 25 == 0) memory.written(index);
    memory.limit(10 * kRequestIdEntryBytes);
    in_memory = 0;
    for (raft::Index old = 1; old <= index; ++old) {
      const bool is_in_memory = memory.find(id_of_entry(old)) != nullptr;
      ASSERT_TRUE(is_in_memory || !memory.find_blocks(id_of_entry(old), 0).empty()) << old;
      in_memory += is_in_memory ? 1 : 0;
    }
  }
  EXPECT_EQ(in_memory, 10U);
}

TEST(RequestMemorySplit, TheNewHalfKnowsAllRequestsOfItsParent) {
  constexpr raft::Index kSplitIndex = 10'000;
  std::vector<RowWrite> rows;
  RequestMemory parent(model::PartitionId(1), {.memory_bytes_max = 500'000});  // about half of them stay in memory
  remember_entries(parent, 1, kSplitIndex, rows);
  parent.write_blocks_for(model::PartitionId(2), kSplitIndex, rows);
  EXPECT_LT(rows.size(), 30U);
  remember_entries(parent, kSplitIndex + 1, 3 * kSplitIndex, rows);

  std::map<std::string, std::string> blocks;
  for (const RowWrite& row : rows) {
    if (row.kind == model::RowKind::kRequestBlock) blocks[row.key] = row.value.value_or("");
  }
  RequestMemory half(model::PartitionId(2), {.requests_max = kSplitIndex + 2048});
  for (const auto& [key, value] : blocks) half.recall({model::RowKind::kRequestBlock, key, value}, kSplitIndex, kSplitIndex);
  for (raft::Index index = 1; index <= kSplitIndex; ++index)
    ASSERT_FALSE(half.find_blocks(id_of_entry(index), 0).empty()) << index;

  rows.clear();
  half.write(kSplitIndex + 1, model::Stamp{2 * kRequestIdRetentionMicros}, rows);
  for (const RowWrite& row : rows) blocks.erase(row.key);
  EXPECT_TRUE(blocks.empty()) << "the blocks of a sibling that has moved away would stay for ever";
}

}  // namespace
}  // namespace stator::cluster
