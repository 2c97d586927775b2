// Goal: a snapshot brings a replica up to date whose entries are cut (Raft §7), piece by piece over a network
// that loses and repeats, and never takes away what is committed, what is newer, or what is just being
// applied.
#include <gtest/gtest.h>

#include "lone.h"
#include "raft/snapshot_receiver.h"

namespace stator::raft {
namespace {

std::shared_ptr<const std::string> bytes(std::string text) {
  return std::make_shared<const std::string>(std::move(text));
}

SnapshotMeta meta(Index index, Term term) { return {index, term, voters({1, 2, 3})}; }

SnapshotChunk whole(Index index, Term term) { return {meta(index, term), 1, 0, true, bytes("state")}; }

Lone follower(const std::vector<Term>& log, Term term) {
  return Lone(config_of(1), Lone::with_log(voters({1, 2, 3}), log, {term, ReplicaId()}));
}

// A leader whose log begins at 6 and ends at 11, in term 2; replica 2 follows, replica 3 is not heard of.
Lone cut_leader() {
  Lone lone(config_of(1),
            Lone::with_log(voters({1, 2, 3}), {1, 1, 1, 1, 1, 1, 1, 1, 1, 1}, {1, ReplicaId()}));
  lone.lead({2});
  lone.acknowledge(2, 11);
  lone->compact(5);
  return lone;
}

// -- follower
// -----------------------------------------------------------------------------------------------------------

TEST(Snapshot, S7_ASnapshotReplacesALogThatIsBehind) {
  Lone lone = follower({1, 1}, 2);
  lone.step(2, 2, whole(10, 2));
  Output out = lone.pump();
  ASSERT_EQ(out.snapshot_chunks.size(), 1u);
  EXPECT_FALSE(out.installed);
  lone->snapshot_stored(1, 0);
  out = lone.pump();
  ASSERT_TRUE(out.installed);
  EXPECT_EQ(*out.installed, meta(10, 2));
  EXPECT_EQ(lone->first_index(), 11u);
  EXPECT_EQ(lone->last_index(), 10u);
  EXPECT_EQ(lone->commit_index(), 10u);
  EXPECT_EQ(lone->applied_index(), 10u);
  ASSERT_NE(out.to<AppendResponse>(2), nullptr);
  EXPECT_EQ(out.to<AppendResponse>(2)->index, 10u);
  lone.step(2, 2, Append{10, 2, 11, {entry(11, 2)}});
  EXPECT_EQ(lone.pump().committed.size(), 1u);
}

TEST(Snapshot, S7_AConflictingSuffixGoesWithTheInstall) {
  Lone lone = follower({1, 1, 1, 1, 1, 1}, 2);
  lone.step(2, 2, whole(4, 2));
  lone.pump();
  lone->snapshot_stored(1, 0);
  ASSERT_TRUE(lone.pump().installed);
  EXPECT_EQ(lone->last_index(), 4u) << "indexes 5 and 6 followed an entry that was never committed";
  EXPECT_TRUE(lone.disk().log.entries.empty());
}

TEST(Snapshot, S7_ASnapshotOfWhatTheLogHoldsCutsNothing) {
  Lone lone = follower({1, 1, 1, 1, 1, 1}, 2);
  lone.step(2, 2, whole(4, 1));
  const Output out = lone.pump();
  EXPECT_TRUE(out.snapshot_chunks.empty());
  EXPECT_EQ(lone->last_index(), 6u);
  EXPECT_EQ(lone->commit_index(), 4u);
  ASSERT_NE(out.to<AppendResponse>(2), nullptr);
  EXPECT_EQ(out.to<AppendResponse>(2)->index, 4u);
}

TEST(Snapshot, ASnapshotBehindTheCommitIsAnsweredNotTaken) {
  Lone lone = follower({}, 2);
  lone.step(2, 2, Append{0, 0, 2, {entry(1, 1), entry(2, 1), entry(3, 2)}});
  lone.pump();
  lone.step(2, 2, whole(1, 1));
  const Output out = lone.pump();
  EXPECT_TRUE(out.snapshot_chunks.empty());
  EXPECT_EQ(lone->last_index(), 3u);
  EXPECT_EQ(out.to<AppendResponse>(2)->index, 2u);
}

TEST(Snapshot, AppendsThatCatchUpMeanwhileMakeItSuperfluous) {
  Lone lone = follower({1}, 2);
  lone.step(2, 2, whole(3, 2));
  lone.pump();
  lone.step(2, 2, Append{1, 1, 4, {entry(2, 2), entry(3, 2), entry(4, 2)}});
  lone.pump();
  lone->snapshot_stored(1, 0);
  const Output out = lone.pump();
  EXPECT_FALSE(out.installed);
  EXPECT_TRUE(out.snapshot_abandoned);
  EXPECT_EQ(lone->last_index(), 4u);
}

TEST(Snapshot, AnInstallWaitsForWhatIsBeingApplied) {
  Lone lone = follower({1, 1}, 2);
  lone.hold_applies = true;
  lone.step(2, 2, Append{2, 1, 2, {}});
  ASSERT_EQ(lone.pump().committed.size(), 2u);
  lone.step(2, 2, whole(10, 2));
  lone.pump();
  lone->snapshot_stored(1, 0);
  EXPECT_FALSE(lone.pump().installed);
  lone.apply();
  EXPECT_TRUE(lone.pump().installed);
}

TEST(Snapshot, NothingIsAppliedOrAcknowledgedBeforeTheInstallIsSynced) {
  Lone lone = follower({1, 1}, 2);
  lone.hold_syncs = true;
  lone.step(2, 2, whole(10, 2));
  lone.pump();
  lone->snapshot_stored(1, 0);
  lone.step(2, 2, Append{10, 2, 11, {entry(11, 2)}});
  Output out = lone.pump();
  ASSERT_TRUE(out.installed);
  EXPECT_TRUE(out.committed.empty());
  EXPECT_EQ(out.to<AppendResponse>(2), nullptr);
  out = lone.sync();
  EXPECT_EQ(out.committed.size(), 1u);
  EXPECT_NE(out.to<AppendResponse>(2), nullptr);
}

// The replaced log was longer and synced: that says nothing of the new one.
TEST(Snapshot, TheSyncsOfTheReplacedLogCountForNothing) {
  Lone lone = follower({1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1}, 2);
  lone.hold_syncs = true;
  lone.step(2, 2, whole(10, 2));
  lone.pump();
  lone->snapshot_stored(1, 0);
  lone.step(2, 2, Append{10, 2, 11, {entry(11, 2)}});
  const Output out = lone.pump();
  ASSERT_TRUE(out.installed);
  EXPECT_TRUE(out.committed.empty());
  EXPECT_EQ(lone.sync().committed.size(), 1u);
}

TEST(Snapshot, ANewTermAbandonsIt) {
  Lone lone = follower({1}, 2);
  lone.step(2, 2, SnapshotChunk{meta(10, 2), 1, 0, false, bytes("half")});
  ASSERT_EQ(lone.pump().snapshot_chunks.size(), 1u);
  lone.step(3, 3, Heartbeat{});
  EXPECT_TRUE(lone.pump().snapshot_abandoned);
  lone->snapshot_stored(1, 0);
  EXPECT_TRUE(lone.pump().messages.empty());
}

TEST(Snapshot, ALostLeaderDoesNotStopAnInstall) {
  Lone lone = follower({1}, 2);
  lone.step(2, 2, whole(10, 2));
  lone.pump();
  lone->peer_connection_lost(id(2));
  lone->snapshot_stored(1, 0);
  EXPECT_TRUE(lone.pump().installed);
  lone.step(2, 2, whole(10, 2));
  EXPECT_EQ(lone.pump().to<AppendResponse>(2)->index, 10u);
}

TEST(Snapshot, ARefusedOneBeginsAnew) {
  Lone lone = follower({1}, 2);
  SnapshotChunk chunk{meta(10, 2), 1, 0, false, bytes("one ")};
  lone.step(2, 2, chunk);
  lone.pump();
  lone->snapshot_stored(1, 0);
  lone.pump();
  SnapshotChunk second{meta(10, 2), 1, 4, true, bytes("two")};
  lone.step(2, 2, second);
  ASSERT_EQ(lone.pump().snapshot_chunks.size(), 1u);
  lone->snapshot_refused(7);  // none of ours
  EXPECT_FALSE(lone.pump().snapshot_abandoned);
  lone->snapshot_refused(1);
  EXPECT_TRUE(lone.pump().snapshot_abandoned);
  lone->snapshot_stored(1, 4);  // too late
  EXPECT_FALSE(lone.pump().installed);
  lone.step(2, 2, second);  // sent again: from the start, please
  Output out = lone.pump();
  ASSERT_NE(out.to<SnapshotAck>(2), nullptr);
  EXPECT_EQ(out.to<SnapshotAck>(2)->next_offset, 0u);
  lone.step(2, 2, chunk);
  EXPECT_EQ(lone.pump().snapshot_chunks.size(), 1u);
}

TEST(Snapshot, PiecesWaitForTheOneThatIsBeingWritten) {
  Lone lone = follower({1}, 2);
  for (const uint64_t offset : {0, 4, 4, 12, 8}) lone.step(2, 2, SnapshotChunk{meta(10, 2), 1, offset, false, bytes("abcd")});
  Output out = lone.pump();
  for (const uint64_t offset : {0, 4, 8}) {
    ASSERT_EQ(out.snapshot_chunks.size(), 1u);
    EXPECT_EQ(out.snapshot_chunks[0].chunk.offset, offset);
    lone->snapshot_stored(1, offset, 100);
    out = lone.pump();
    EXPECT_EQ(out.to<SnapshotAck>(2)->window_bytes, 100u);
  }
  EXPECT_TRUE(out.snapshot_chunks.empty()) << "the piece after a gap was dropped";
}

TEST(Snapshot, PiecesComeOnceAndInOrder) {
  SnapshotReceiver receiver;
  const SnapshotMeta about = meta(10, 2);
  EXPECT_EQ(receiver.receive({about, 1, 4, false, bytes("late")}).answer->next_offset, 0u)
      << "from the start, please";
  EXPECT_TRUE(receiver.receive({about, 1, 0, false, bytes("abcd")}).write);
  EXPECT_FALSE(receiver.receive({about, 1, 0, false, bytes("abcd")}).write) << "being written";
  EXPECT_FALSE(receiver.stored(2, 0));
  EXPECT_FALSE(receiver.stored(1, 9));
  EXPECT_EQ(receiver.stored(1, 0)->next_offset, 4u);
  EXPECT_FALSE(receiver.stored(1, 0));
  const auto again = receiver.receive({about, 1, 0, false, bytes("abcd")});
  EXPECT_FALSE(again.write);
  EXPECT_EQ(again.answer->next_offset, 4u);
  EXPECT_FALSE(receiver.receive({about, 1, 4, false, bytes("")}).write)
      << "an empty piece would come for ever";
  EXPECT_FALSE(receiver.receive({meta(11, 2), 1, 4, true, bytes("ef")}).write) << "of another snapshot";
  EXPECT_TRUE(receiver.receive({about, 1, 4, true, bytes("ef")}).write);
  EXPECT_EQ(receiver.complete(), nullptr);
  EXPECT_FALSE(receiver.stored(1, 4));
  ASSERT_NE(receiver.complete(), nullptr);
  EXPECT_EQ(*receiver.complete(), about);
  EXPECT_TRUE(receiver.receive({meta(12, 2), 2, 0, true, bytes("newer")}).write)
      << "a newer stream replaces it";
  EXPECT_EQ(receiver.complete(), nullptr);
  EXPECT_FALSE(receiver.receive({about, 1, 0, false, bytes("abcd")}).write) << "an older one does not";
}

// -- leader
// -------------------------------------------------------------------------------------------------------------

TEST(Snapshot, S7_APeerBehindTheLogGetsOnePieceAfterPiece) {
  Lone lone = cut_leader();
  lone.step(3, 2, AppendResponse{true, 10, 0, 0});
  Output out = lone.pump();
  ASSERT_EQ(out.snapshot_requests.size(), 1u);
  const SnapshotRequest request = out.snapshot_requests[0];
  EXPECT_EQ(request.to, id(3));
  EXPECT_EQ(request.offset, 0u);
  EXPECT_TRUE(lone->snapshot_chunk(id(3), request.stream, meta(11, 2), 0, false, bytes("abcd")));
  out = lone.pump();
  ASSERT_NE(out.to<SnapshotChunk>(3), nullptr);
  EXPECT_EQ(*out.to<SnapshotChunk>(3)->data, "abcd");
  lone.step(3, 2, SnapshotAck{request.stream, 0, 4});
  lone.step(3, 2, SnapshotAck{request.stream, 0, 4});  // doubled by the network
  out = lone.pump();
  ASSERT_EQ(out.snapshot_requests.size(), 1u);
  EXPECT_EQ(out.snapshot_requests[0].offset, 4u);
  EXPECT_TRUE(lone->snapshot_chunk(id(3), request.stream, meta(11, 2), 4, true, bytes("ef")));
  lone.pump();
  out = lone.acknowledge(3, 11);
  ASSERT_EQ(out.snapshot_closes.size(), 1u);
  EXPECT_EQ(out.snapshot_closes[0].stream, request.stream);
  EXPECT_EQ(lone->status().peers[1].state, PeerStatus::State::kReplicate);
  EXPECT_FALSE(lone->snapshot_chunk(id(3), request.stream, meta(11, 2), 0, false, bytes("late")));
}

TEST(Snapshot, TheWindowGrowsAsFarAsThePeerAllowsAndClosesAfterATimeout) {
  using Offsets = std::vector<uint64_t>;
  Lone lone = cut_leader();
  const auto sent_after = [&](MessageBody body) {
    lone.step(3, 2, std::move(body));
    Offsets sent;
    for (Output out = lone.pump(); !out.snapshot_requests.empty(); out = lone.pump()) {
      sent.push_back(out.snapshot_requests[0].offset);
      lone->snapshot_chunk(id(3), 1, meta(11, 2), sent.back(), false, bytes("x"));
    }
    return sent;
  };
  EXPECT_EQ(sent_after(AppendResponse{true, 10, 0, 0}), (Offsets{0}));
  EXPECT_EQ(sent_after(SnapshotAck{1, 0, 1}), (Offsets{1})) << "as to an earlier release";
  EXPECT_EQ(sent_after(SnapshotAck{1, 1, 2, 4}), (Offsets{2, 3}));
  EXPECT_EQ(sent_after(SnapshotAck{1, 2, 3, 4}), (Offsets{4, 5, 6}));
  EXPECT_EQ(sent_after(SnapshotAck{1, 3, 4, 4}), (Offsets{7}));
  Offsets repeated;
  for (int tick = 0; tick < 1000 && repeated.empty(); ++tick) {
    lone.ticks(1);
    repeated = sent_after(HeartbeatResponse{});
  }
  EXPECT_EQ(repeated, (Offsets{4}));
  EXPECT_EQ(sent_after(SnapshotAck{1, 4, 7}), (Offsets{7})) << "only acknowledgements were lost";
}

TEST(Snapshot, ALostPieceIsAskedForAgain) {
  Config config = config_of(1);
  config.snapshot_resend_ticks = 5;
  Lone lone(config, Lone::with_log(voters({1, 2, 3}), {1, 1, 1}, {1, ReplicaId()}));
  lone.lead({2});
  lone.acknowledge(2, 4);
  lone->compact(3);
  lone.step(3, 2, AppendResponse{true, 3, 0, 0});
  const Output out = lone.pump();
  ASSERT_EQ(out.snapshot_requests.size(), 1u);
  lone.ticks(4);
  EXPECT_TRUE(lone.pump().snapshot_requests.empty());
  lone.ticks(1);
  ASSERT_EQ(lone.pump().snapshot_requests.size(), 1u);
  const uint64_t stream = out.snapshot_requests[0].stream;
  lone.step(3, 2, SnapshotAck{stream, 0, 7});
  lone.step(3, 2, SnapshotAck{stream, 7, 9});
  ASSERT_EQ(lone.pump().snapshot_requests.size(), 2u);
  lone.step(3, 2, SnapshotAck{stream, 9, 0});
  Output restarted = lone.pump();
  ASSERT_EQ(restarted.snapshot_requests.size(), 1u) << "the peer restarted";
  EXPECT_EQ(restarted.snapshot_requests[0].offset, 0u);
  // An answer of its earlier life must not send the leader where it is no more (found by simulation: the peer
  // said over and over what it had, and was not believed).
  lone.step(3, 2, SnapshotAck{stream, 7, 9});
  EXPECT_TRUE(lone.pump().snapshot_requests.empty());
  lone.step(3, 2, SnapshotAck{stream, 0, 7});
  ASSERT_EQ(lone.pump().snapshot_requests.size(), 1u);
  lone.step(3, 2, SnapshotAck{stream, 7, 2});
  restarted = lone.pump();
  ASSERT_EQ(restarted.snapshot_requests.size(), 1u) << "again, and it got less far";
  EXPECT_EQ(restarted.snapshot_requests[0].offset, 2u);
}

// The owner would open a snapshot for nobody, and keep the log for it.
TEST(Snapshot, NothingIsAskedForOnceItIsClosed) {
  Lone lone = cut_leader();
  lone.step(3, 2, AppendResponse{true, 10, 0, 0});
  const uint64_t stream = lone.pump().snapshot_requests.at(0).stream;
  lone.step(3, 2, SnapshotAck{stream, 0, 7});
  lone.step(3, 2, AppendResponse{false, 11, 0, 0});
  const Output out = lone.pump();
  EXPECT_EQ(out.snapshot_closes.size(), 1u);
  EXPECT_TRUE(out.snapshot_requests.empty());
}

// Its disk is full. Others wait for their snapshots meanwhile, and the log is kept for it.
TEST(Snapshot, OneThatIsNotTakenIsClosedForAWhile) {
  Lone lone = cut_leader();
  lone.step(3, 2, AppendResponse{true, 10, 0, 0});
  const uint64_t stream = lone.pump().snapshot_requests.at(0).stream;
  Output out;
  for (int i = 0; i < 5'000 && out.snapshot_closes.empty(); ++i) {
    for (uint64_t peer : {2, 3}) lone.step(peer, 2, HeartbeatResponse{});
    lone.ticks(1);
    out = lone.pump();
    for (const SnapshotRequest& request : out.snapshot_requests)
      lone->snapshot_chunk(id(3), request.stream, meta(11, 2), request.offset, false, bytes("abcd"));
  }
  ASSERT_EQ(out.snapshot_closes.size(), 1u);
  EXPECT_TRUE(out.snapshot_requests.empty());
  lone.step(3, 2, HeartbeatResponse{});
  out = lone.pump();
  ASSERT_EQ(out.snapshot_requests.size(), 1u);
  EXPECT_GT(out.snapshot_requests[0].stream, stream);
}

TEST(Snapshot, AFailedOneIsTriedAgainAfterASignOfLife) {
  Lone lone = cut_leader();
  lone.step(3, 2, AppendResponse{true, 10, 0, 0});
  const Output out = lone.pump();
  ASSERT_EQ(out.snapshot_requests.size(), 1u);
  lone->snapshot_failed(id(3), out.snapshot_requests[0].stream);
  const Output failed = lone.pump();
  EXPECT_EQ(failed.snapshot_closes.size(), 1u);
  EXPECT_TRUE(failed.snapshot_requests.empty());
  lone.step(3, 2, HeartbeatResponse{});
  const Output again = lone.pump();
  ASSERT_EQ(again.snapshot_requests.size(), 1u);
  EXPECT_GT(again.snapshot_requests[0].stream, out.snapshot_requests[0].stream);
}

TEST(Snapshot, ADeadPeerKeepsNoneOpen) {
  Lone lone = cut_leader();
  lone.step(3, 2, AppendResponse{true, 10, 0, 0});
  ASSERT_EQ(lone.pump().snapshot_requests.size(), 1u);
  size_t closes = 0;
  size_t requests = 0;
  for (int i = 0; i < 100; ++i) {
    lone.ticks(1);
    lone.step(2, 2, HeartbeatResponse{});
    const Output out = lone.pump();
    closes += out.snapshot_closes.size();
    requests += out.snapshot_requests.size();
  }
  EXPECT_EQ(closes, 1u);
  EXPECT_EQ(requests, 0u);
}

// Returns what the leader has done while replica 3 was silent for so many ticks.
std::pair<size_t, size_t> closes_and_requests(Lone& lone, uint32_t ticks) {
  size_t closes = 0, requests = 0;
  for (uint32_t i = 0; i < ticks; ++i) {
    lone.ticks(1);
    lone.step(2, 2, HeartbeatResponse{});
    const Output out = lone.pump();
    closes += out.snapshot_closes.size();
    requests += out.snapshot_requests.size();
  }
  return {closes, requests};
}

TEST(Snapshot, OneThatHasBegunWaitsForASilentPeerButNotForEver) {
  const uint32_t pause_max = Config{}.snapshot_pause_ticks_max;
  using Counts = std::pair<size_t, size_t>;
  Lone lone = cut_leader();
  lone.step(3, 2, AppendResponse{true, 10, 0, 0});
  const uint64_t stream = lone.pump().snapshot_requests.at(0).stream;
  lone.step(3, 2, SnapshotAck{stream, 0, 7});
  lone.pump();
  lone->peer_connection_lost(id(3));
  EXPECT_EQ(closes_and_requests(lone, pause_max - 10), Counts(0, 0));
  lone.step(3, 2, HeartbeatResponse{});
  lone.ticks(1);
  const Output resumed = lone.pump();
  ASSERT_EQ(resumed.snapshot_requests.size(), 1u);
  EXPECT_EQ(resumed.snapshot_requests[0].stream, stream);
  EXPECT_EQ(resumed.snapshot_requests[0].offset, 7u);
  lone.step(3, 2, SnapshotAck{stream, 7, 9});
  lone.pump();
  EXPECT_EQ(closes_and_requests(lone, pause_max - 10), Counts(0, 0)) << "progress starts the time anew";
  EXPECT_EQ(closes_and_requests(lone, 20), Counts(1, 0));
}

TEST(Snapshot, AReceiverThatLosesItsLeaderKeepsItsPieces) {
  Lone lone = follower({1}, 2);
  lone.step(2, 2, SnapshotChunk{meta(10, 2), 1, 0, false, bytes("half")});
  lone.pump();
  lone->snapshot_stored(1, 0);
  lone.pump();
  lone->peer_connection_lost(id(2));
  lone.ticks(200);
  const Output silence = lone.pump();
  EXPECT_FALSE(silence.snapshot_abandoned);
  EXPECT_TRUE(silence.messages.empty());
  lone.step(3, 3, PreVoteRequest{10, 2});
  EXPECT_TRUE(lone.pump().to<PreVoteResponse>(3)->granted) << "it does not keep others from being elected";
  lone.step(2, 2, SnapshotChunk{meta(10, 2), 1, 4, true, bytes("rest")});
  lone.pump();
  lone->snapshot_stored(1, 4);
  EXPECT_TRUE(lone.pump().installed);
}

// It may be the only one that can win.
TEST(Snapshot, AReceiverThatAppendsHaveCaughtUpCampaigns) {
  Lone lone = follower({1}, 2);
  lone.step(2, 2, SnapshotChunk{meta(3, 2), 1, 0, false, bytes("half")});
  lone.step(2, 2, Append{1, 1, 1, {entry(2, 2), entry(3, 2), entry(4, 2)}});
  lone.pump();
  lone.ticks(20);
  EXPECT_NE(lone.pump().to<PreVoteRequest>(3), nullptr);
}

TEST(Snapshot, LeadershipsEndClosesThem) {
  Lone lone = cut_leader();
  lone.step(3, 2, AppendResponse{true, 10, 0, 0});
  lone.pump();
  lone.step(2, 9, Heartbeat{});
  EXPECT_EQ(lone.pump().snapshot_closes.size(), 1u);
}

// Found by the simulation: Appends of a full window were lost, then the log was cut beyond them. The window
// never emptied, so the peer got neither entries nor a snapshot.
TEST(Snapshot, AFullWindowOfLostAppendsDoesNotKeepItAway) {
  Config config = config_of(1);
  config.inflight_messages_max = 1;
  config.append_bytes_max = 1;
  Lone lone(config, Lone::fresh(voters({1, 2, 3})));
  lone.lead({2});
  lone.acknowledge(2, 1);
  lone.acknowledge(3, 1);
  for (Index index = 2; index <= 10; ++index) {
    ASSERT_TRUE(lone->propose("x").ok());
    lone.pump();
    lone.acknowledge(2, index);
  }
  lone->compact(9);
  lone.step(3, 1, HeartbeatResponse{});
  EXPECT_EQ(lone.pump().snapshot_requests.size(), 1u);
}

}  // namespace
}  // namespace stator::raft
