// Goal: three voters of a journal agree on its writes, refuse the second of two conflicting ones, continue from their stored rows
// alone, and send nothing that their partition has not confirmed.
#include "cluster/regions/journal_voter.h"

#include <gtest/gtest.h>

#include <array>
#include <set>

#include "tests/unit/cluster/regions/region_testing.h"

namespace stator::cluster {
namespace {

class JournalVoterTest : public testing::Test {
 protected:
  using Verdict = JournalReply::Verdict;
  struct Region {
    std::optional<JournalVoter> voter;
    std::map<std::string, std::string> rows;
    std::vector<std::pair<std::string, uint64_t>> writes;  // key and stamp
    std::map<JournalToken, JournalReply> replies;
    std::map<std::string, std::string> rows_at_write;  // as the last write was handed out
    raft::Term partition_term = 0;
    raft::Term first_led_term = 1;
    bool cut = false;
    bool ignores_probes = false;  // it runs an earlier release
    bool loses_acknowledgements = false;
    bool replaced = false;  // its saves are never answered
  };

  JournalVoterTest() {
    for (uint16_t member = 0; member < 3; ++member) restart(member);
    run(10);
  }

  // All nodes of the region start, so none knows whether the rows are up to date.
  void start_region(uint16_t member) {
    regions[member].first_led_term = regions[member].partition_term + 1;
    restart(member);
  }

  // A failover within the region.
  void restart(uint16_t member) {
    Region& region = regions[member];
    const auto stored = region.rows.find(journal_row_key(0));
    model::Replication replication = three_members(member);
    replication.consistency = model::Consistency::kStrong;
    replication.journal_base = model::Stamp{1000};
    region.voter.emplace(replication, stored == region.rows.end() ? JournalState{} : decode_journal_state(stored->second).value(),
                         member + 1, JournalStart{++region.partition_term, region.first_led_term, ++last_token});
    region.replaced = false;
  }

  // False if it had nothing to do.
  bool carry_out(uint16_t member) {
    Region& region = regions[member];
    JournalOutputs out = region.voter->take_outputs();
    if (!out.writes.empty()) region.rows_at_write = region.rows;
    if (out.save && !region.replaced) {
      for (const model::RowWrite& row : *out.save)
        row.value ? void(region.rows[row.key] = *row.value) : void(region.rows.erase(row.key));
      region.voter->saved();
    }
    for (const auto& [to, bytes] : out.messages) {
      JournalEnvelope envelope = decode_journal_envelope(bytes).value();
      std::erase_if(envelope.raft, [&](const raft::Message& message) {
        return region.loses_acknowledgements && std::holds_alternative<raft::AppendResponse>(message.body);
      });
      envelope.answers_probes = !region.ignores_probes;
      if (regions[to].ignores_probes) envelope.probe = 0;
      if (!region.cut && !regions[to].cut) regions[to].voter->receive(std::move(envelope));
    }
    std::set<std::string> keys;
    for (const JournalWrite& write : out.writes) {
      EXPECT_TRUE(keys.insert(write.key).second) << "an item occurs twice in a batch";
      region.writes.emplace_back(write.key, write.stamp.micros);
    }
    if (!out.writes.empty()) region.voter->writes_applied();
    for (const raft::LogRead& read : out.log_reads)
      region.voter->log_loaded(read.id,
                               {decode_journal_log_row(read.first, region.rows.at(journal_row_key(read.first))).value()});
    for (const auto& [token, reply] : out.replies) region.replies[token] = reply;
    return !out.empty();
  }

  void run(int ticks) {
    for (int tick = 0; tick < ticks; ++tick) {
      for (Region& region : regions) region.voter->tick();
      while (carry_out(0) + carry_out(1) + carry_out(2) != 0) {
      }
    }
  }

  JournalToken propose(uint16_t member, const std::string& key, size_t bytes = 8, std::optional<raft::Index> read_at = {}) {
    JournalEntry entry;
    entry.key = key;
    entry.origin = member;
    entry.attempt[0] = static_cast<uint8_t>(++last_token);
    entry.record.assign(bytes, 'r');
    JournalVoter& voter = *regions[member].voter;
    voter.propose(last_token, encode_journal_entry(entry), read_at.value_or(voter.applied().index));
    return last_token;
  }

  JournalToken sync(uint16_t member) {
    regions[member].voter->sync(++last_token);
    return last_token;
  }

  std::optional<Verdict> verdict(uint16_t member, JournalToken token) {
    const auto found = regions[member].replies.find(token);
    return found == regions[member].replies.end() ? std::nullopt : std::optional(found->second.verdict);
  }

  std::array<Region, 3> regions;
  JournalToken last_token = 0;
};

TEST_F(JournalVoterTest, OfTwoWritesToOneItemTheSecondConflicts) {
  const JournalToken first = propose(0, "a"), second = propose(1, "a"), other = propose(1, "b");
  run(2);
  EXPECT_EQ(verdict(0, first), Verdict::kApplied);
  EXPECT_EQ(verdict(1, second), Verdict::kConflict);
  EXPECT_EQ(verdict(1, other), Verdict::kApplied);
  for (const Region& region : regions) EXPECT_EQ(region.writes, (decltype(region.writes){{"a", 1001}, {"b", 1002}}));
}

TEST_F(JournalVoterTest, ARepeatedCallIsNotToldOfAConflict) {
  const raft::Index read_at = regions[1].voter->applied().index;
  propose(1, "a");
  run(2);
  const JournalToken again = propose(1, "a", 8, read_at);
  run(2);
  EXPECT_EQ(verdict(1, again), Verdict::kUnknown);
  EXPECT_EQ(regions[1].writes.size(), 1u);
}

TEST_F(JournalVoterTest, ARegionCatchesUpFromTheOthersRowsWhichAreThenDeleted) {
  regions[2].cut = true;
  for (int round = 0; round < 2; ++round) {
    for (const char* key : {"a", "b", "c"}) propose(1, key, 400'000);  // more than one save takes
    run(2);
  }
  const JournalToken read = sync(2);
  restart(0);
  restart(1);
  run(100);
  EXPECT_EQ(verdict(2, read), std::nullopt);
  EXPECT_GE(regions[0].voter->stored_entries(), 6u);

  regions[2].cut = false;
  run(100);
  EXPECT_EQ(verdict(2, read), Verdict::kApplied);
  ASSERT_EQ(regions[2].writes.size(), 6u);
  EXPECT_EQ(regions[2].writes.back(), regions[0].writes.back());
  for (const Region& region : regions) EXPECT_EQ(region.rows.size(), 1u);
}

TEST_F(JournalVoterTest, ARegionCatchesUpAfterItAppliedEntriesWhoseAcknowledgementsWereLost) {
  regions[2].loses_acknowledgements = true;
  for (const char* key : {"a", "b", "c"}) {
    propose(0, key);
    run(2);
  }
  ASSERT_FALSE(regions[2].writes.empty());
  regions[2].cut = true;
  run(100);  // the leader starts again from the last acknowledged entry

  regions[2].cut = regions[2].loses_acknowledgements = false;
  propose(0, "d");
  run(100);
  EXPECT_EQ(regions[2].writes.size(), 4u);
  for (const Region& region : regions) EXPECT_EQ(region.rows.size(), 1u);
}

TEST_F(JournalVoterTest, AReplacedLeaderConfirmsNoRead) {
  ASSERT_EQ(regions[0].voter->leader(), 0);
  regions[0].replaced = true;
  const JournalToken stale = sync(0), fresh = sync(1);
  run(100);
  EXPECT_EQ(verdict(0, stale), std::nullopt);
  EXPECT_EQ(verdict(1, fresh), Verdict::kApplied);
}

TEST_F(JournalVoterTest, AVoterThatHasLostEntriesVotesNoMore) {
  const auto older = regions[2].rows;
  propose(0, "a");
  run(20);
  regions[2].rows = older;
  restart(2);
  run(5);
  EXPECT_TRUE(regions[2].voter->has_lost_entries());
  EXPECT_FALSE(regions[1].voter->has_lost_entries());
  regions[0].cut = true;
  const JournalToken stale = sync(2), other = sync(1);
  run(100);
  EXPECT_EQ(verdict(2, stale), std::nullopt);
  EXPECT_EQ(verdict(1, other), std::nullopt);
}

// With its vote, a region that lacks an acknowledged write would lead.
TEST_F(JournalVoterTest, AVoterLearnsOfItsLossFromOneThatHasRestarted) {
  const auto older = regions[2].rows;
  propose(0, "a");
  run(20);
  regions[1].cut = true;
  const JournalToken write = propose(0, "b");
  run(5);
  ASSERT_EQ(verdict(0, write), Verdict::kApplied);
  regions[0].cut = true;
  regions[1].cut = false;
  regions[2].rows = older;
  restart(1);
  restart(2);
  run(100);
  EXPECT_TRUE(regions[2].voter->has_lost_entries());
  EXPECT_EQ(regions[1].voter->leader(), std::nullopt);
}

class RestoredJournalTest : public JournalVoterTest {
 protected:
  // Only regions 0 and 1 have the write. Then region 1 is started on an older copy, and reaches only region 2.
  RestoredJournalTest() {
    regions[2].cut = true;
    const auto older = regions[1].rows;
    const JournalToken write = propose(0, "acknowledged");
    run(100);
    EXPECT_EQ(verdict(0, write), Verdict::kApplied);
    regions[0].cut = true;
    regions[2].cut = false;
    regions[1].rows = older;
    regions[1].writes.clear();
    start_region(1);
    read = sync(2);
    run(100);
  }

  JournalToken read = 0;
};

TEST_F(RestoredJournalTest, NobodyLeadsUntilTheRegionWithTheWriteReturns) {
  EXPECT_EQ(verdict(2, read), std::nullopt);
  EXPECT_EQ(regions[1].voter->awaited(), std::set<uint16_t>{0});
  restart(1);
  run(100);
  EXPECT_EQ(verdict(2, read), std::nullopt) << "a failover has ended the wait";
  regions[0].cut = false;
  run(100);
  EXPECT_EQ(verdict(2, read), Verdict::kApplied);
  EXPECT_EQ(regions[2].writes.size(), 1u);
}

TEST_F(RestoredJournalTest, AResponseAloneLetsNobodyLeadWithoutTheWrite) {
  regions[2].cut = true;
  regions[0].cut = false;
  regions[1].voter->set_disk_full(true);  // so it does not get the write back
  run(10);
  ASSERT_TRUE(regions[1].voter->awaited().empty() && regions[1].writes.empty());
  regions[1].voter->set_disk_full(false);
  regions[0].cut = true;
  regions[2].cut = false;
  run(200);
  EXPECT_EQ(verdict(2, read), std::nullopt);
}

TEST_F(RestoredJournalTest, ADamagedRegionIsNotAwaited) {
  regions[1].voter->excuse(0);
  run(100);
  EXPECT_EQ(verdict(2, read), Verdict::kApplied);
}

TEST_F(JournalVoterTest, AllRegionsStartTogetherWithDifferentLogs) {
  regions[0].cut = true;
  const JournalToken write = propose(1, "a");
  run(100);
  ASSERT_EQ(verdict(1, write), Verdict::kApplied);
  regions[0].cut = false;
  for (uint16_t member = 0; member < 3; ++member) start_region(member);
  run(100);
  EXPECT_EQ(regions[0].writes.size(), 1u);
}

TEST_F(JournalVoterTest, ARegionThatHasRejoinedSurvivesFailoversWithoutTheThird) {
  for (const bool among_earlier_releases : {false, true}) {
    regions[0].ignores_probes = regions[2].ignores_probes = among_earlier_releases;
    regions[0].cut = false;
    start_region(1);
    run(100);
    regions[0].cut = true;
    restart(1);
    const JournalToken write = propose(1, "a");
    run(100);
    EXPECT_EQ(verdict(1, write), Verdict::kApplied);
  }
}

class ForgetfulJournalTest : public JournalVoterTest {
 protected:
  struct Story {
    bool reuses_term = false;
    bool crashes = false;  // region 0, when its table has the write and its voter has not saved that yet
    bool idle = false;     // no client writes or reads afterwards
  };

  // Region 1 forgets a write that only region 0 has too, without a start of all its nodes, and goes on with region 2. Then region
  // 0 returns.
  void lose_a_write(const Story& story) {
    regions[2].cut = true;
    const auto older = regions[1].rows;
    if (story.reuses_term) restart(0);
    const JournalToken lost = propose(0, "lost");
    run(100);
    ASSERT_EQ(verdict(0, lost), Verdict::kApplied);
    if (story.crashes) {
      regions[0].rows = regions[0].rows_at_write;
      restart(0);
    }
    regions[0].cut = true;
    regions[2].cut = false;
    regions[1].rows = older;
    restart(1);
    const JournalToken later = story.idle ? sync(2) : propose(2, "later");
    run(100);
    ASSERT_EQ(verdict(2, later), Verdict::kApplied);
    if (story.reuses_term) {
      ASSERT_EQ(term(1), term(0)) << "the term is not used twice";
    }
    regions[0].cut = false;
    const JournalToken read = story.idle ? 0 : sync(0);
    run(100);
    EXPECT_EQ(verdict(0, read), std::nullopt);
    for (uint16_t member = 0; member < 3; ++member) EXPECT_EQ(regions[member].voter->has_lost_entries(), member == 0);
  }
  raft::Term term(uint16_t member) { return decode_journal_state(regions[member].rows.at(journal_row_key(0)))->hard.term; }
};

TEST_F(ForgetfulJournalTest, AVoterWithAWriteThatTheOthersHaveLostStops) { lose_a_write({}); }

TEST_F(ForgetfulJournalTest, ItAlsoStopsIfTheTermsAreAlike) { lose_a_write({.reuses_term = true}); }

TEST_F(ForgetfulJournalTest, ItAlsoStopsIfItCrashedJustAfterTheWrite) { lose_a_write({.crashes = true}); }

TEST_F(ForgetfulJournalTest, ItAlsoStopsIfTheLeadersLogIsAPrefixOfItsOwn) { lose_a_write({.reuses_term = true, .idle = true}); }

TEST_F(ForgetfulJournalTest, ItAlsoStopsIfAllOfTheseMeet) { lose_a_write({.reuses_term = true, .crashes = true, .idle = true}); }

TEST_F(JournalVoterTest, AVoterLearnsOfItsLossFromTheLeaderWhileTheThirdIsAway) {
  regions[2].cut = true;
  const auto older = regions[1].rows;
  propose(0, "a");
  run(20);
  regions[1].rows = older;
  restart(1);
  run(10);
  EXPECT_TRUE(regions[1].voter->has_lost_entries());
}

TEST_F(JournalVoterTest, ALeaderWithAFullDiskLetsTheOthersGoOn) {
  regions[0].voter->set_disk_full(true);
  const JournalToken write = propose(1, "a");
  run(100);
  EXPECT_EQ(verdict(1, write), Verdict::kApplied);
  EXPECT_TRUE(regions[0].writes.empty());
  regions[0].voter->set_disk_full(false);
  run(100);
  EXPECT_EQ(regions[0].writes.size(), 1u);
}

TEST_F(JournalVoterTest, NothingTakesEffectAfterTheFinalEntry) {
  regions[0].voter->dissolve();
  const JournalToken late = propose(1, "a");
  run(10);
  EXPECT_EQ(verdict(1, late), Verdict::kEnded);
  restart(2);
  const JournalToken read = sync(2);
  run(1);
  EXPECT_EQ(verdict(2, read), Verdict::kEnded);
  for (const Region& region : regions) EXPECT_TRUE(region.writes.empty());
}

}  // namespace
}  // namespace stator::cluster
