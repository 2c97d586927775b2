// Goal: the members of a group share its shards evenly, a child waits for its parent's end, and what a silent member held goes to
// the others. Each member plans for itself, and the table lets one of several win, as the cluster's does.
#include "consumers/group_plan.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace stator::consumers {
namespace {

using std::chrono::seconds;

class GroupPlanTest : public testing::Test {
 protected:
  void join(const std::string& id) {
    rows_.members.push_back({id, 1});
    plans_.emplace(id, GroupPlan(id));
  }
  // One turn of each member that lives, three seconds later.
  void turn(const std::set<std::string>& silent = {}) {
    now_ += seconds(3);
    for (auto& [id, plan] : plans_) {
      if (silent.contains(id)) continue;
      const auto self = std::ranges::find(rows_.members, id, &GroupMember::id);
      ASSERT_NE(self, rows_.members.end()) << id << " was taken for dead";
      ++self->beat;
      const GroupSteps steps = plan.next(rows_, listed_, now_);
      for (const std::string& shard : steps.give) lease(shard)->owner.clear();
      for (const GroupMember& member : steps.bury)
        std::erase_if(rows_.members, [&](const auto& one) { return one.id == member.id; });
      for (const ShardLease& gone : steps.forget)
        std::erase_if(rows_.leases, [&](const auto& one) { return one.shard == gone.shard; });
      for (const ShardLease& wanted : steps.take) {
        if (!lease(wanted.shard)) rows_.leases.push_back(wanted);
        ASSERT_EQ(lease(wanted.shard)->epoch, wanted.epoch);
        lease(wanted.shard)->owner = id;
        ++lease(wanted.shard)->epoch;
      }
    }
  }
  ShardLease* lease(const std::string& shard) {
    const auto found = std::ranges::find(rows_.leases, shard, &ShardLease::shard);
    return found == rows_.leases.end() ? nullptr : &*found;
  }
  std::string owner(const std::string& shard) { return lease(shard) ? lease(shard)->owner : "(nobody knows it)"; }
  // How many each has, the fewest first.
  std::vector<size_t> shares() {
    std::vector<size_t> shares;
    for (const auto& [id, plan] : plans_) {
      shares.push_back(static_cast<size_t>(
          std::ranges::count_if(rows_.leases, [&](const ShardLease& one) { return one.owner == id && !one.over(); })));
    }
    std::ranges::sort(shares);
    return shares;
  }

  GroupRows rows_;
  std::vector<ListedShard> listed_;
  std::map<std::string, GroupPlan> plans_;
  GroupPlan::TimePoint now_{};
};

TEST_F(GroupPlanTest, TheEventOfAMemberThatIsGoneHasItsTimeoutEvenAfterARewind) {
  for (const bool rewound : {false, true}) {
    ShardLease busy{"1", "s", "gone", 1, {}};
    busy.busy_seconds = 60;
    GroupRows rows;
    (rewound ? rows.outdated_leases : rows.leases).push_back(busy);
    GroupPlan plan("a");
    for (const int second : {0, 59, 60})
      EXPECT_EQ(plan.next(rows, {{"1", "", "s"}}, now_ + seconds(second)).take.empty(), second < 60) << rewound << second;
  }
}

TEST_F(GroupPlanTest, TheChildOfAnExpiredShardWaitsForEarlierExpiredOnes) {
  join("a");
  rows_.leases.push_back({"1", "s", "a", 1, {}});
  listed_.push_back({"3", "2", "s"});
  turn();
  EXPECT_EQ(lease("3"), nullptr);
  lease("1")->place = ShardLease::kOver;
  turn();
  EXPECT_EQ(owner("3"), "a");
}

TEST_F(GroupPlanTest, ShardsAreSharedEvenlyAsMembersCome) {
  for (const std::string id : {"1", "2", "3", "4", "5"}) listed_.push_back({id, "", "s"});
  join("a");
  turn();
  EXPECT_EQ(shares(), (std::vector<size_t>{5}));
  join("b");
  for (int i = 0; i < 8; ++i) turn();
  EXPECT_EQ(shares(), (std::vector<size_t>{2, 3}));
  join("c");
  for (int i = 0; i < 8; ++i) turn();
  EXPECT_EQ(shares(), (std::vector<size_t>{1, 2, 2}));
  const auto before = rows_.leases;
  for (int i = 0; i < 5; ++i) turn();
  for (const ShardLease& one : before) EXPECT_EQ(lease(one.shard)->epoch, one.epoch) << "nothing moves any more";
}

TEST_F(GroupPlanTest, ASilentMembersShardsGoToTheOthers) {
  listed_ = {{"1", "", "s"}, {"2", "", "s"}};
  join("a");
  join("b");
  turn();
  turn();
  ASSERT_EQ(shares(), (std::vector<size_t>{1, 1}));
  turn({"b"});
  turn({"b"});
  EXPECT_EQ(shares(), (std::vector<size_t>{1, 1})) << "it may come back";
  for (int i = 0; i < 3; ++i) turn({"b"});
  EXPECT_EQ(owner("1"), "a");
  EXPECT_EQ(owner("2"), "a");
  EXPECT_EQ(rows_.members.size(), 1u);
}

TEST_F(GroupPlanTest, AChildWaitsForItsParentsEnd) {
  listed_ = {{"1", "0", "s"}, {"2", "1", "s"}, {"3", "1", "s"}};  // 0 was deleted long ago
  join("a");
  turn();
  turn();
  EXPECT_EQ(owner("1"), "a");
  EXPECT_EQ(lease("2"), nullptr);
  lease("1")->place = ShardLease::kOver;
  turn();
  EXPECT_EQ(owner("2"), "a");
  EXPECT_EQ(owner("3"), "a");
  listed_.erase(listed_.begin());
  turn();
  EXPECT_EQ(lease("1"), nullptr) << "its row goes with it";
}

TEST_F(GroupPlanTest, AStreamThatExpiresBeforeItsFirstLeaseIsMissed) {
  using Labels = std::set<std::string>;
  GroupPlan plan("a");
  rows_.leases = {{"1", "t/s1", "a", 1, {}}};
  listed_ = {{"1", "", "t/s1"}, {"2", "", "t/s2"}, {"3", "", "t/s3"}};
  rows_.awaited = plan.next(rows_, listed_, now_).await;
  EXPECT_EQ(rows_.awaited, (Labels{"s1", "s2", "s3"}));
  rows_.awaited.erase("s1");

  rows_.leases = {{"3", "t/s3", "a", 1, std::string(ShardLease::kOver)}};
  listed_ = {{"3", "", "t/s3"}};
  const GroupSteps steps = plan.next(rows_, listed_, now_);
  EXPECT_EQ(steps.reached, Labels{"s3"});
  EXPECT_TRUE(steps.await.empty());
  EXPECT_TRUE(steps.missed.empty()) << "one listing may be from a node that is behind";
  EXPECT_EQ(plan.next(rows_, listed_, now_ + GroupPlan::kSilenceMax).missed, Labels{"s2"});
}

TEST_F(GroupPlanTest, AStreamThatExpiresWithAShardThatHadNoLeaseIsMissed) {
  GroupPlan plan("a");
  rows_.leases = {{"1", "t/s1", "a", 1, {}}};
  listed_ = {{"1", "", "t/s1"}, {"2", "1", "t/s1"}};
  rows_.awaited = plan.next(rows_, listed_, now_).await;
  EXPECT_TRUE(plan.next(rows_, listed_, now_).reached.empty());

  listed_.clear();  // while its owner retries the last batch of shard 1
  for (const auto when : {now_, now_ + GroupPlan::kSilenceMax}) {
    const GroupSteps steps = plan.next(rows_, listed_, when);
    EXPECT_TRUE(steps.reached.empty() && steps.missed.empty());
  }
  rows_.leases[0].place = ShardLease::kOver;
  EXPECT_TRUE(plan.next(rows_, listed_, now_ + GroupPlan::kSilenceMax).missed.empty());
  EXPECT_EQ(plan.next(rows_, listed_, now_ + 2 * GroupPlan::kSilenceMax).missed, std::set<std::string>{"s1"});
}

TEST_F(GroupPlanTest, AStreamWhoseLeaseIsLostIsNoSecondGap) {
  GroupPlan plan("a");
  rows_.leases = {{"1", "t/s1", "", 1, {}}};
  rows_.awaited = {"s1"};
  (void)plan.next(rows_, {}, now_);
  const GroupSteps steps = plan.next(rows_, {}, now_ + GroupPlan::kSilenceMax);
  EXPECT_EQ(steps.lost.size(), 1U);
  EXPECT_EQ(steps.reached, rows_.awaited);
  EXPECT_TRUE(steps.missed.empty());
}

TEST_F(GroupPlanTest, ANewStreamWaitsForTheOldOnesEnd) {
  listed_ = {{"1", "", "s1"}};
  join("a");
  turn();
  listed_ = {{"2", "", "s2"}};
  turn();
  EXPECT_EQ(lease("2"), nullptr);
  lease("1")->place = ShardLease::kOver;
  turn();
  EXPECT_EQ(owner("2"), "a");
}

// A shard of the old stream that nobody knew of, since its parent has just ended, comes first.
TEST_F(GroupPlanTest, StreamsThatAreListedTogetherAreReadOneAfterTheOther) {
  listed_ = {{"1", "", "s1"}};
  join("a");
  turn();
  lease("1")->place = ShardLease::kOver;
  listed_ = {{"4", "", "s2"}, {"1", "", "s1"}, {"2", "1", "s1"}, {"3", "1", "s1"}};
  turn();
  EXPECT_EQ(owner("2"), "a");
  EXPECT_EQ(owner("3"), "a");
  EXPECT_EQ(lease("4"), nullptr);
  lease("2")->place = lease("3")->place = ShardLease::kOver;
  turn();
  EXPECT_EQ(owner("4"), "a");
}

TEST_F(GroupPlanTest, AStreamIsFinishedOnlyWhenItIsDisabledAndRead) {
  listed_ = {{"2", "", "s2"}, {"1", "", "s1"}};
  rows_.leases = {{"1", "s1", "", 1, std::string(ShardLease::kOver)}};
  GroupPlan plan("a");
  EXPECT_EQ(plan.next(rows_, listed_, now_).first_stream, "") << "another partition may still add a shard";
  listed_[1].stream_disabled = true;
  EXPECT_EQ(plan.next(rows_, listed_, now_).first_stream, "s2");
  rows_.leases[0].place.clear();
  EXPECT_EQ(plan.next(rows_, listed_, now_).first_stream, "");
}

TEST_F(GroupPlanTest, AnUnreadShardIsLostOnlyIfItStaysUnlisted) {
  rows_.leases = {{"1", "s", "", 1, ""}};
  GroupPlan plan("a");
  const GroupSteps first = plan.next(rows_, {}, now_);
  EXPECT_TRUE(first.take.empty() && first.lost.empty());
  EXPECT_EQ(plan.next(rows_, {{"1", "", "s"}}, now_ + seconds(20)).take.size(), 1u);
  EXPECT_TRUE(plan.next(rows_, {}, now_ + seconds(40)).lost.empty());
  EXPECT_EQ(plan.next(rows_, {}, now_ + seconds(60)).lost.size(), 1u);
}

TEST(NoteStreams, AnExpiredStreamIsUnseenOnlyIfItIsLaterThanAllThatWereNoted) {
  const GroupRows rows{{}, {{"1", "arn/s3", "", 1, ""}}, {"s4"}};
  const StreamListing listing{{{"2", "", "arn/s6"}}, {"s1", "s2", "s3", "s4", "s5"}};
  const StreamNotes notes = note_streams({0, 1, "s1", "s1"}, rows, listing);
  EXPECT_EQ(notes.unseen, (std::set<std::string>{"s2", "s5"}));
  EXPECT_EQ(notes.noted, "s6");
  const StreamNotes later = note_streams({0, 1, "s1", notes.noted}, {}, {{}, {"s2", "s5", "s6"}});
  EXPECT_TRUE(later.unseen.empty()) << "the rows of expired streams are gone by then";
  EXPECT_EQ(later.noted, "s6");
}

TEST(NoteStreams, AGroupOfAnEarlierVersionIsComparedByItsRows) {
  const StreamListing listing{{}, {"s1", "s2", "s3"}};
  EXPECT_EQ(note_streams({0, 1, "s1"}, {{}, {{"1", "arn/s2", "", 1, ""}}}, listing).unseen, std::set<std::string>{"s3"});
  const StreamNotes notes = note_streams({0, 1, "s1"}, {}, listing);
  EXPECT_TRUE(notes.unseen.empty());
  EXPECT_EQ(notes.noted, "s3");
}

}  // namespace
}  // namespace stator::consumers
