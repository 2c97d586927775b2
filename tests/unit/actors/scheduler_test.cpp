// Goal: the scheduler starts steps when it should and only then, and the board describes them correctly. Time is made up.
#include "actors/runtime/scheduler.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <optional>
#include <set>
#include <stdexcept>

#include "actors/runtime/blocking_pool.h"
#include "actors/runtime/job_board.h"
#include "api/json.h"
#include "tests/eventually.h"

namespace stator::actors {
namespace {

using std::chrono::milliseconds;
using testing::ElementsAre;
using testing::HasSubstr;

class JobScheduler : public testing::Test {
 protected:
  static JobTime at(int64_t millis) { return JobTime(std::chrono::hours(1) + milliseconds(millis)); }
  // Polls every 10 ms, and notes when steps start.
  void run_until(int64_t end) {
    for (; now <= end; now += 10) scheduler.poll(at(now));
  }
  Job every(int64_t millis, std::function<void(const JobStep&)> work = [](const JobStep&) {}) {
    return {.kind = "test", .interval = milliseconds(millis), .step = [this, work](const JobStep& step) {
              starts.push_back(now);
              work(step);
            }};
  }
  // Its steps last until `held` is reset.
  Job asynchronous(int64_t millis) {
    return every(millis, [this](const JobStep& step) { held = step; });
  }
  JobStatus status(const std::string& name = "test") const { return board->find(name).value(); }

  int64_t now = 0;
  std::vector<int64_t> starts;
  std::set<model::PartitionId> led;
  std::atomic<int> messages{0};
  JobDuration cpu{};
  std::optional<JobStep> held;
  const std::shared_ptr<JobBoard> board = std::make_shared<JobBoard>();
  Scheduler scheduler{{"tester", board, [this](model::PartitionId id) { return led.contains(id); }, [this] { ++messages; },
                       [this] { return cpu; }}};
};

TEST_F(JobScheduler, AStepLastsUntilItsContinuationHasRun) {
  const Continuations actor(scheduler.post());
  std::function<void(std::string)> answer;
  scheduler.set(
      every(100, [&](const JobStep& step) { answer = actor.bind([step](const std::string& why) { step.fail(why); }); }));
  run_until(0);
  std::exchange(answer, nullptr)("refused");
  EXPECT_EQ(messages, 1);
  EXPECT_EQ(status().state, JobState::kRunning);
  scheduler.collect(at(now));
  EXPECT_EQ(status().last_error, "refused");
}

TEST_F(JobScheduler, DropsTheContinuationsOfAnObjectThatHasEnded) {
  std::optional<Continuations> owner(scheduler.post());
  int calls = 0;
  auto early = owner->bind([&calls] { ++calls; });
  auto late = early;
  early();
  owner.reset();
  late();
  scheduler.collect(at(now));
  EXPECT_EQ(calls, 0);
}

TEST_F(JobScheduler, RunsAtOnceAndThenAtItsIntervalWithoutMessages) {
  scheduler.set(every(100));
  run_until(250);
  EXPECT_THAT(starts, ElementsAre(0, 100, 200));
  EXPECT_EQ(scheduler.next_due(), at(300));
  EXPECT_EQ(messages, 0);
  EXPECT_EQ(status().steps, 3U);
  EXPECT_EQ(status().last_success, at(200));
}

TEST_F(JobScheduler, WaitsForTheDelayOnlyBeforeTheFirstStep) {
  Job job = every(100);
  job.delay = milliseconds(250);
  scheduler.set(job);
  run_until(400);
  EXPECT_THAT(starts, ElementsAre(250, 350));
}

TEST_F(JobScheduler, DoesNotMakeUpForMissedSteps) {
  scheduler.set(every(100));
  run_until(0);
  now = 5000;
  run_until(5100);
  EXPECT_THAT(starts, ElementsAre(0, 5000, 5100));
}

TEST_F(JobScheduler, RunsOneStepAtATimeAndPausesAfterIt) {
  Job job = asynchronous(100);
  job.min_pause = milliseconds(50);
  scheduler.set(job);
  run_until(490);
  EXPECT_EQ(status().state, JobState::kRunning);
  held.reset();
  EXPECT_EQ(messages, 1);
  run_until(600);
  EXPECT_THAT(starts, ElementsAre(0, 550));
}

TEST_F(JobScheduler, BacksOffUpToTheLimitAndKeepsTheLastError) {
  Job job = every(1000, [this](const JobStep& step) {
    if (step.consecutive_failures() < 4 && now < 1000) step.fail("disk " + std::to_string(step.consecutive_failures()));
  });
  job.retry = {milliseconds(100), milliseconds(300)};
  scheduler.set(job);
  run_until(700);
  EXPECT_EQ(status().state, JobState::kRetrying);
  EXPECT_EQ(status().consecutive_failures, 4U);
  scheduler.run_by("test", at(710));  // has no effect on a backoff
  run_until(1900);
  EXPECT_THAT(starts, ElementsAre(0, 100, 300, 600, 900, 1900));
  EXPECT_EQ(status().state, JobState::kWaiting);
  EXPECT_EQ(status().failures, 4U);
  EXPECT_EQ(status().last_error, "disk 3");
}

TEST_F(JobScheduler, AnExceptionFailsOnlyItsStep) {
  scheduler.set(every(100, [](const JobStep&) { throw std::runtime_error("no memory"); }));
  run_until(100);
  EXPECT_THAT(starts, ElementsAre(0, 100));
  EXPECT_THAT(status().last_error, HasSubstr("no memory"));
}

TEST_F(JobScheduler, ANewDescriptionKeepsTheTimingAndRunByShortensIt) {
  scheduler.set(every(1000));
  run_until(100);
  scheduler.set(every(1000));
  scheduler.run_by("test", at(300));
  run_until(400);
  EXPECT_THAT(starts, ElementsAre(0, 300));
}

TEST_F(JobScheduler, ALeadersJobWaitsForLeadershipAndIsCancelledWithoutIt) {
  Job job = asynchronous(100);
  job.scope = JobScope::kPartitionLeader;
  job.partition = model::PartitionId(7);
  scheduler.set(job);
  led = {model::PartitionId{}};
  run_until(150);
  EXPECT_EQ(status().state, JobState::kStandby);
  led = {model::PartitionId(7)};
  run_until(300);
  EXPECT_THAT(starts, ElementsAre(200));
  EXPECT_FALSE(held->cancelled());
  led.clear();
  run_until(310);
  EXPECT_TRUE(held->cancelled());
  held->fail("interrupted");
  held.reset();
  run_until(500);
  EXPECT_EQ(status().state, JobState::kStandby);
  EXPECT_EQ(status().failures, 0U);
}

TEST_F(JobScheduler, ARemovedJobGoesWhenItsStepHasEnded) {
  scheduler.set(asynchronous(100));
  run_until(0);
  scheduler.remove("test");
  run_until(200);
  EXPECT_FALSE(held->cancelled());
  scheduler.cancel_step("test");
  EXPECT_TRUE(held->cancelled());
  EXPECT_TRUE(scheduler.contains("test"));
  held.reset();
  run_until(400);
  EXPECT_THAT(starts, ElementsAre(0));
  EXPECT_FALSE(scheduler.contains("test"));
  EXPECT_FALSE(board->find("test"));
  EXPECT_EQ(board->totals().at("test").steps, 1U);
}

TEST_F(JobScheduler, AStepThatTimesOutIsCancelledAndNotWaitedFor) {
  std::vector<JobStep> steps;
  Job job = every(100, [&](const JobStep& step) { steps.push_back(step); });
  job.timeout = milliseconds(300);
  scheduler.set(job);
  run_until(400);
  EXPECT_THAT(starts, ElementsAre(0, 400));
  EXPECT_TRUE(steps[0].cancelled());
  EXPECT_FALSE(steps[1].cancelled());
  EXPECT_EQ(status().last_error, "The step timed out");
}

TEST_F(JobScheduler, APacedJobPausesInProportionToItsCost) {
  Job job = every(100, [this](const JobStep&) { cpu += milliseconds(10); });
  job.paced = true;
  scheduler.set(job);
  run_until(1000);
  EXPECT_THAT(starts, ElementsAre(0, 500, 1000));
}

TEST_F(JobScheduler, AJobThatAStepAddsStartsInTheSamePoll) {
  scheduler.set({.kind = "plan", .step = [this](const JobStep& step) {
                   scheduler.set(every(100));
                   step.finish_job();
                 }});
  run_until(0);
  EXPECT_THAT(starts, ElementsAre(0));
  EXPECT_FALSE(scheduler.contains("plan"));
}

TEST(BlockingPoolQueue, RunsWhatItAcceptedAndRefusesMore) {
  std::atomic<bool> released{false};
  std::vector<int> ran;
  BlockingPool pool("test", 1, 2);
  EXPECT_TRUE(pool.try_run([&] { released.wait(false); }));
  for (const int number : {1, 2, 3}) EXPECT_EQ(pool.try_run([&ran, number] { ran.push_back(number); }), number <= 2);
  released = true;
  released.notify_one();
  pool.stop();
  EXPECT_THAT(ran, ElementsAre(1, 2));
}

TEST_F(JobScheduler, AFullPoolQueuesItsJobsAndDelaysNoOthers) {
  BlockingPool pool("test", 2);
  for (const char* subject : {"a", "b", "c"}) {
    scheduler.set({.kind = "copy", .subject = subject, .pool = &pool, .unit = "items", .step = [](const JobStep& step) {
                     step.set_progress(1, 4);
                     tests::eventually([&] { return step.cancelled(); }, std::chrono::seconds(60));
                     step.finish_job();
                   }});
  }
  scheduler.set(every(100));
  run_until(100);
  EXPECT_THAT(starts, ElementsAre(0, 100));
  EXPECT_EQ(status("copy/b").state, JobState::kRunning);
  EXPECT_EQ(status("copy/c").state, JobState::kQueued);
  scheduler.cancel_step("copy/a");
  EXPECT_TRUE(tests::eventually([&] { return pool.has_room(); }, std::chrono::seconds(60)));
  run_until(110);
  EXPECT_FALSE(scheduler.contains("copy/a"));
  EXPECT_EQ(status("copy/c").state, JobState::kRunning);
  scheduler.cancel_all_steps();
  pool.stop();
  EXPECT_EQ(board->totals().at("copy").total, 8U);
  EXPECT_FALSE(pool.try_run([] {}));
}

TEST_F(JobScheduler, JobsTakeTurnsInAPoolThatCannotKeepUp) {
  BlockingPool pool("test", 1);
  std::string order;
  std::atomic<bool> polled{false};
  for (const char* subject : {"a", "b", "c"}) {
    scheduler.set({.kind = "visit", .subject = subject, .pool = &pool, .step = [&, subject](const JobStep&) {
                     order += subject;
                     tests::eventually([&] { return polled.load(); }, std::chrono::seconds(60));
                   }});
  }
  for (; now < 60; now += 10) {
    polled = false;
    scheduler.poll(at(now));
    polled = true;
    EXPECT_TRUE(tests::eventually([&] { return pool.has_room(); }, std::chrono::seconds(60)));
  }
  pool.stop();
  EXPECT_EQ(order, "abcabc");
}

TEST_F(JobScheduler, TheBoardListsFailingJobsFirstAndStaysValidJson) {
  for (size_t i = 0; i < kJobsListedMax; ++i)
    scheduler.set({.kind = "idle", .subject = std::to_string(i), .step = [](const JobStep&) {}});
  Job job = every(100, [](const JobStep& step) {
    step.set_progress(2, 5);
    step.fail("bad \"byte\" \xff");
  });
  job.table = "Music";
  job.unit = "items";
  scheduler.set(job);
  run_until(0);
  const std::string json = board->json(model::NodeId(3), at(2000), 1000.5);
  EXPECT_THAT(
      json, testing::StartsWith(R"({"node":3,"omitted":1,"jobs":[{"name":"test","kind":"test","actor":"tester","table":"Music",)"
                                R"("scope":"node","state":"retrying","progress":{"done":2,"total":5,"unit":"items"},"steps":1,)"
                                R"("failures":1,"consecutive_failures":1,"last_success":null,)"
                                R"("last_error":{"message":"bad \"byte\" ?","time":998},)"
                                R"("items_per_second":0,"remaining_seconds":null,"limited_by":null},)"));
  api::json::Parser parser;
  EXPECT_TRUE(parser.parse(json).ok());
  EXPECT_EQ(board->totals().size(), 2U);
}

}  // namespace
}  // namespace stator::actors
