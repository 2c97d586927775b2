// When a process counts as stuck, what explains a stall, and when the process exits.
#include "os/stall_judge.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <functional>
#include <thread>

#include "os/executor.h"
#include "os/indirect_progress.h"

namespace stator::os {
namespace {

constexpr uint64_t kPoolId = 1;
constexpr int kWorkerId = 10, kOtherId = 11;

// A pool with one thread that sleeps in a job, while more work waits.
class StallJudgeTest : public testing::Test {
 protected:
  StallJudgeTest() {
    pool() = {.name = "reader", .waiting = true};
    worker() = {.runs_jobs = true, .executor = kPoolId, .job = 1, .state = ThreadState::kAsleep};
  }

  ExecutorActivity& pool() { return activity_.executors[kPoolId]; }
  ThreadActivity& worker() { return activity_.threads[kWorkerId]; }
  ThreadActivity& other() { return activity_.threads[kOtherId]; }

  // Calls `change` before each sample. Returns early with an exit.
  StallVerdict after(int seconds, const std::function<void()>& change = [] {}) {
    StallVerdict verdict;
    for (int i = 0; i < seconds * kStallSamplesPerSecond && verdict.exit == StallExit::kNone; ++i) {
      change();
      Activity sample = activity_;
      for (auto& [id, thread] : sample.threads) {
        if (!judge_.wants_thread_states()) thread.state = ThreadState::kUnknown;
      }
      verdict = judge_.judge(sample);
    }
    return verdict;
  }

  void finish_job() {
    ++worker().job;
    ++pool().finished;
  }

  void expect_stuck_without_exit(StallCause cause, const std::function<void()>& change = [] {}) {
    const StallVerdict verdict = after(1'000, change);
    EXPECT_EQ(verdict.stalls.stuck, "reader");
    EXPECT_EQ(verdict.cause, cause);
    EXPECT_EQ(verdict.exit, StallExit::kNone);
  }

  StallJudge judge_{/*has_peers=*/false};
  Activity activity_;
};

TEST_F(StallJudgeTest, ADeadlockIsNamedAndThenEndsTheProcess) {
  EXPECT_EQ(after(6).stalls.stuck, "");
  EXPECT_EQ(after(1).stalls.stuck, "reader");
  EXPECT_EQ(after(53).exit, StallExit::kNone);
  EXPECT_EQ(after(1).exit, StallExit::kStuck);
}

TEST_F(StallJudgeTest, OneFinishedJobEndsTheStall) {
  for (int round = 0; round < 3; ++round) {
    const StallVerdict verdict = after(59);
    EXPECT_EQ(verdict.stalls.stuck, "reader");
    EXPECT_EQ(verdict.exit, StallExit::kNone);
    finish_job();
    EXPECT_EQ(after(1).stalls.stuck, "");
    finish_job();
  }
}

TEST_F(StallJudgeTest, AnIdleOrBusyExecutorIsNotEvenInspected) {
  EXPECT_EQ(after(100, [&] { finish_job(); }).stalls.stuck, "");
  EXPECT_FALSE(judge_.wants_thread_states());
  pool().waiting = false;
  worker().executor = 0;
  EXPECT_EQ(after(100).stalls.stuck, "");
  EXPECT_FALSE(judge_.wants_thread_states());
}

TEST_F(StallJudgeTest, WorkThatNoThreadTakesIsStuck) {
  worker().executor = 0;
  EXPECT_EQ(after(7).stalls.stuck, "reader");
  EXPECT_EQ(after(54).exit, StallExit::kStuck);
}

TEST_F(StallJudgeTest, ABlockedJobIsStuckAlthoughOtherThreadsFinishTheirs) {
  other() = {.runs_jobs = true, .executor = kPoolId, .disk = DiskUse::kRead, .state = ThreadState::kRunnable};
  const auto work = [&] {
    ++other().job;
    ++pool().finished;
  };
  EXPECT_EQ(after(7, work).stalls.stuck, "reader");
  EXPECT_EQ(after(54, work).exit, StallExit::kStuck);
}

TEST_F(StallJudgeTest, ALongJobThatHoldsUpNothingIsNotStuck) {
  pool().waiting = false;
  worker().state = ThreadState::kRunnable;
  EXPECT_EQ(after(1'000).stalls.stuck, "");
}

TEST_F(StallJudgeTest, AThreadThatGetsNoCpuCausesNoExit) {
  worker().state = ThreadState::kRunnable;
  expect_stuck_without_exit(StallCause::kCpu);
}

TEST_F(StallJudgeTest, WaitingForAComputingThreadCausesNoExit) {
  other().state = ThreadState::kAsleep;
  expect_stuck_without_exit(StallCause::kCpu, [&] { other().cpu_ms += 100; });
}

TEST_F(StallJudgeTest, WaitingForAThreadOnASlowDiskCausesNoExit) {
  other() = {.disk = DiskUse::kWrite, .state = ThreadState::kAsleep};
  expect_stuck_without_exit(StallCause::kDisk, [&] { ++other().disk_call; });
}

TEST_F(StallJudgeTest, AnUnmarkedWaitForADeviceCausesNoExit) {
  worker().state = ThreadState::kUninterruptible;
  expect_stuck_without_exit(StallCause::kDisk);
}

TEST_F(StallJudgeTest, NothingExitsWithoutTheKernelsView) {
  worker().state = ThreadState::kUnknown;
  expect_stuck_without_exit(StallCause::kCpu);
}

TEST_F(StallJudgeTest, TheEndOfADiskCallLeavesTimeToRecover) {
  worker().disk = DiskUse::kRead;
  expect_stuck_without_exit(StallCause::kDisk);
  worker().disk = DiskUse::kNone;
  EXPECT_EQ(after(29).exit, StallExit::kNone);
  EXPECT_EQ(after(2).exit, StallExit::kStuck);
}

TEST_F(StallJudgeTest, ABystanderExplainsOnlyWhileItIsHeldUp) {
  other() = {.disk = DiskUse::kRead, .state = ThreadState::kAsleep, .is_bystander = true};
  expect_stuck_without_exit(StallCause::kDisk);
  EXPECT_EQ(after(31, [&] { ++other().disk_call; }).exit, StallExit::kStuck);
}

TEST_F(StallJudgeTest, OccasionalBackgroundWorkDoesNotHideADeadlock) {
  other().state = ThreadState::kAsleep;
  int sample = 0;
  EXPECT_EQ(after(61, [&] { other().cpu_ms += ++sample % 5 == 0 ? 250 : 0; }).exit, StallExit::kStuck);
}

TEST_F(StallJudgeTest, InAClusterOnlyAWaitForRoomSendsNoClientAway) {
  for (const DiskUse use : {DiskUse::kRoom, DiskUse::kWrite, DiskUse::kRead}) {
    StallJudge judge(/*has_peers=*/true);
    worker().disk = use;
    StallVerdict verdict;
    for (int i = 0; i < 1'000; ++i) verdict = judge.judge(activity_);
    EXPECT_EQ(verdict.stalls.stuck, use == DiskUse::kRoom ? "" : "reader");
    EXPECT_EQ(verdict.stalls.background, use == DiskUse::kRoom ? "reader" : "");
    EXPECT_GT(verdict.stalls.waiting_ms[model::Stage::kExecutors], 200'000U) << "peers with room should take over";
    EXPECT_EQ(verdict.exit, StallExit::kNone);
  }
}

TEST_F(StallJudgeTest, ABackgroundStallHoldsUpNoStageButStillEndsTheProcess) {
  pool().stage = Executor::kBackground;
  const Stalls stalls = after(7).stalls;
  EXPECT_EQ(stalls.stuck, "");
  EXPECT_EQ(stalls.background, "reader");
  EXPECT_EQ(stalls.waiting_ms, model::PerStage<uint32_t>{});
  EXPECT_EQ(after(54).exit, StallExit::kStuck);
}

TEST_F(StallJudgeTest, AJobBehindAWriteThatHangsIsABackgroundStallUntilWorkWaits) {
  pool().waiting = false;
  other() = {.disk = DiskUse::kWrite, .state = ThreadState::kAsleep};
  EXPECT_EQ(after(100, [&] { ++other().disk_call; }).stalls.background, "");
  const Stalls stalls = after(7).stalls;
  EXPECT_EQ(stalls.background, "reader");
  EXPECT_EQ(stalls.stuck, "");
  pool().waiting = true;
  EXPECT_EQ(after(7).stalls.stuck, "reader");
  EXPECT_EQ(after(1).stalls.background, "");
}

TEST_F(StallJudgeTest, AWriteThatHangsOutsideAnyJobIsABackgroundStall) {
  other() = {.disk = DiskUse::kWrite, .state = ThreadState::kAsleep};
  const StallVerdict verdict = after(1'000, [&] { finish_job(); });
  EXPECT_EQ(verdict.stalls.background, "disk-writes");
  EXPECT_EQ(verdict.stalls.stuck, "");
  EXPECT_EQ(verdict.exit, StallExit::kNone);
}

TEST_F(StallJudgeTest, AWaitCountsForTheStageOfItsExecutor) {
  pool().stage = model::Stage::kApplying;
  const Stalls stalls = after(3).stalls;
  EXPECT_EQ(stalls.waiting_ms[model::Stage::kApplying], 2'500U);
  EXPECT_EQ(stalls.waiting_ms[model::Stage::kExecutors], 0U);
  EXPECT_NE(stalls.pending[model::Stage::kApplying], 0U);
}

TEST_F(StallJudgeTest, AReadThatHangsCountsAlthoughNothingWaitsBehindIt) {
  pool().waiting = false;
  worker().disk = DiskUse::kRead;
  const Stalls moving = after(100, [&] { ++worker().disk_call; }).stalls;
  EXPECT_EQ(moving.waiting_ms, model::PerStage<uint32_t>{});
  EXPECT_EQ(moving.pending[model::Stage::kReading], 1U);
  EXPECT_EQ(after(3).stalls.waiting_ms[model::Stage::kReading], 3'000U);
  EXPECT_EQ(after(3).stalls.stuck, "reader");
  pool().stage = Executor::kBackground;
  EXPECT_EQ(after(1).stalls.waiting_ms, model::PerStage<uint32_t>{});
  EXPECT_EQ(after(1).stalls.background, "reader");
}

TEST_F(StallJudgeTest, AStopHasATimeoutAfterTheDrainDelay) {
  worker().disk = DiskUse::kWrite;
  const auto repeat_signal = [&] { judge_.begin_stop(100); };
  EXPECT_EQ(after(100 + kStopTimeoutSeconds - 1, repeat_signal).exit, StallExit::kNone);
  EXPECT_EQ(after(1, repeat_signal).exit, StallExit::kStopTimeout);
}

TEST_F(StallJudgeTest, ADeadlockedProcessStopsRightAfterTheDrainDelay) {
  EXPECT_EQ(after(7).stalls.stuck, "reader");
  judge_.begin_stop(5);
  EXPECT_EQ(after(4).exit, StallExit::kNone);
  EXPECT_EQ(after(1).exit, StallExit::kStuck);
}

TEST(RecordedActivity, ShowsTheOutermostJobAndDiskCallOfEachThread) {
  start_recording_activity();
  Executor outer("outer", Executor::Backlog::kWhileBusy), inner("inner", Executor::Backlog::kReported);
  const auto executor = [](const std::string& name) {
    for (const auto& [id, one] : recorded_activity().executors) {
      if (one.name == name) return one;
    }
    return ExecutorActivity{};
  };
  const size_t threads_before = recorded_activity().threads.size();
  std::jthread([&] {
    const auto self = [] { return recorded_activity().threads.at(gettid()); };
    const RunningJob job(outer);
    const ThreadActivity before = self();
    {
      const RunningJob nested(inner);
      const DiskCall call(DiskUse::kWrite), nested_call(DiskUse::kRead);
      {
        const DiskCall wait(DiskUse::kRoom);
        EXPECT_EQ(self().disk, DiskUse::kRoom);
      }
      EXPECT_EQ(self().disk, DiskUse::kWrite);
    }
    EXPECT_EQ(self().disk, DiskUse::kNone);
    EXPECT_EQ(self().executor, before.executor);
    EXPECT_EQ(self().job, before.job);
    EXPECT_TRUE(executor("outer").waiting);
    RunningJob::next();
    EXPECT_NE(self().job, before.job);
  }).join();
  EXPECT_EQ(recorded_activity().threads.size(), threads_before);
  EXPECT_FALSE(executor("outer").waiting);
  EXPECT_EQ(executor("outer").finished, 2U);
  EXPECT_EQ(executor("inner").finished, 0U);
  {
    const IndirectProgress progress(inner, [] { return 7; });
    EXPECT_EQ(executor("inner").finished, 7U);
    EXPECT_EQ(executor("outer").finished, 2U);
  }
  EXPECT_EQ(executor("inner").finished, 0U);
}

}  // namespace
}  // namespace stator::os
