// Goal: each kind of write stops at its own part of the disk's reserve, and a follower without room still takes part in
// elections.
#include "actors/replica/replica_room.h"

#include <gtest/gtest.h>

namespace stator::actors {
namespace {

using cluster::DiskStage;

class ReplicaRoomTest : public ::testing::Test {
 protected:
  static constexpr cluster::SpaceEffect kPut{10, false, true}, kOverwrite{10, false, false}, kDelete{10, true, false, true};

  void set_free(uint64_t bytes) {
    free_ = bytes;
    for (int look = 0; look < 2; ++look) disk_.low(now_ += kDiskLookMillis);
  }

  // Offers a write for each 'w' and a schema for each 's' to a log that ends at 10. Returns how many pass, or -1 for no message.
  int offer(std::string_view kinds, raft::Index previous = 10, raft::Index commit = 10) {
    raft::Append append{previous, 1, commit, {}};
    for (const char kind : kinds) {
      cluster::LogHeader header;
      header.kind = kind == 'w' ? cluster::LogKind::kWrite : cluster::LogKind::kSchema;
      header.term = 1;
      header.index = ++previous;
      append.entries.push_back({previous, 1, raft::EntryKind::kNormal, cluster::seal_log_entry(header, "")});
    }
    return room_.admit(append, 10) ? static_cast<int>(append.entries.size()) : -1;
  }

  uint64_t free_ = 0;
  int64_t now_ = 0;
  DiskGuard disk_{[this] { return free_; }, 8'000};
  ReplicaRoom room_{disk_};
};

TEST_F(ReplicaRoomTest, TheMajorityDecides) {
  using enum DiskStage;
  set_free(100'000);
  EXPECT_FALSE(room_.is_short());
  room_.set_majority(kFull);
  EXPECT_TRUE(room_.is_short() && room_.refuse(kOverwrite));
  EXPECT_FALSE(room_.refuse(kDelete));
  room_.set_majority(kExhausted);
  EXPECT_TRUE(room_.refuse(kDelete));
}

TEST_F(ReplicaRoomTest, DeletionsUseTheReserveDownToItsFloor) {
  set_free(1'050);
  EXPECT_TRUE(room_.refuse(kPut));
  EXPECT_FALSE(room_.refuse(kDelete));
  EXPECT_FALSE(room_.refuse(kDelete));
  EXPECT_TRUE(room_.refuse(kDelete)) << "the earlier ones count before the disk shows them";
  set_free(1'050);
  EXPECT_FALSE(room_.refuse(kDelete));
}

TEST_F(ReplicaRoomTest, ALimitRefusesOnlyGrowth) {
  room_.set_limit_message("too large");
  EXPECT_EQ(room_.refuse(kPut).value_or(api::Error{}).message, "too large");
  EXPECT_FALSE(room_.refuse(kOverwrite) || room_.refuse(kDelete));
  room_.set_limit_message("");
  EXPECT_FALSE(room_.is_short() || room_.refuse(kPut));
}

TEST_F(ReplicaRoomTest, OnlyDeletionsPassAStalledBacklog) {
  set_free(100'000);
  room_.set_stalled_backlog(true);
  EXPECT_TRUE(room_.is_short());
  EXPECT_EQ(room_.refuse({.frees = true}).value_or(api::Error{}).code, api::ErrorCode::kProvisionedThroughputExceeded);
  EXPECT_FALSE(room_.refuse(kDelete));
}

TEST_F(ReplicaRoomTest, AFollowerSavesHalfOfItsReserveUntilItIsNeeded) {
  set_free(4'000);
  EXPECT_EQ(offer("w"), 1);
  set_free(3'999);
  EXPECT_EQ(offer("w"), 0);
  EXPECT_TRUE(room_.is_paused());
  room_.set_majority(DiskStage::kFull);
  EXPECT_EQ(offer("w"), 1);
  EXPECT_FALSE(room_.is_paused());
}

TEST_F(ReplicaRoomTest, APausedFollowerTakesWhatItsGroupWaitsFor) {
  set_free(0);
  EXPECT_EQ(offer("sw", 10, 12), 1);
  EXPECT_EQ(offer("wsw"), 2);
  EXPECT_EQ(offer("wsw", 10, 12), 0) << "the others have committed the schema";
  EXPECT_EQ(offer("", 20), -1);
  EXPECT_EQ(offer("w", 20), -1);
  EXPECT_EQ(offer("s", 20), 1);
  EXPECT_EQ(offer("s", 20), -1) << "each rejection costs the leader a window";
}

}  // namespace
}  // namespace stator::actors
