// How a node's budgets are divided among tables, and between vector caches and background work.
#include "actors/replica/node_memory.h"

#include <gtest/gtest.h>

namespace stator::actors {
namespace {

TEST(NodeMemory, TheLocksOfOneTableLeaveRoomForOtherTables) {
  NodeMemory memory({.requests = 1600});
  const model::TableId large(1), small(2), idle(3);
  memory.count_locks(large, 0, 800);
  EXPECT_FALSE(memory.has_room_for_locks(large));
  EXPECT_TRUE(memory.has_room_for_locks(small));
  memory.count_locks(small, 0, 100);
  EXPECT_FALSE(memory.has_room_for_locks(small));
  EXPECT_TRUE(memory.has_room_for_locks(idle));
  memory.count_locks(small, 100, 400);
  EXPECT_FALSE(memory.has_room_for_locks(idle));
  memory.count_locks(large, 800, 0);
  EXPECT_TRUE(memory.has_room_for_locks(small));
}

TEST(NodeMemory, BackgroundWorkGetsWhatVectorCachesLeave) {
  const NodeMemory memory({.background = 10, .vectors = 100});
  EXPECT_EQ(memory.background->free(), 110U);
  memory.set_vector_bytes(70);
  EXPECT_EQ(memory.background->free(), 40U);
  memory.set_vector_bytes(120);
  EXPECT_EQ(memory.background->free(), 10U);
}

}  // namespace
}  // namespace stator::actors
