// Goal: backups, recovery, restores, exports, imports, expiry, auto scaling, triggers and Kinesis destinations lose nothing when
// they all run together under faults (docs/internals/simulation.md).
//
//   STATOR_SIM_RUNS=n   so many runs (default 12)
//   STATOR_SEED=s       begin with this seed; with STATOR_SIM_RUNS unset, run it alone
//   STATOR_SIM_LOG=1    print what the nodes log
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdio>

#include "archive/catalog.h"
#include "model/master_key.h"
#include "tests/simulation/node/jobs/checks.h"
#include "tests/simulation/node/jobs/job_run.h"
#include "tests/simulation/seeds.h"

namespace stator::simulated::jobs {
namespace {

constexpr uint64_t kJobRunsDefault = 16;
// What runs of the default size have to reach, or they prove too little.
constexpr const char* kJobProbes[] = {
    "transaction",
    "item expired",
    "backup restored",
    "damaged backup refused",
    "second restored",
    "latest restored",
    "exported and imported",
    "archived moment checked",
    "all tables checked at one moment",
    "moment before the first refused",
    "job interrupted",
    "copy cleaned up",
    "index added",
    "index checked",
    "restored index checked",
    "stream switched",
    "table split",
    "table created again",
    "scaled to its minimum",
    "scaled on schedule",
    "folders put back",
    "trigger got every record",
    "kinesis got every record",
    "fault: power cut of all",
    "fault: archive fails",
    "fault: archive hangs",
    "fault: archive is flaky",
    "fault: archive is congested",
    "fault: archive is slow",
    "fault: archive is absent",
    "fault: write is late",
    "fault: endpoints refuse",
    "fault: stop longer than the retention",
};

TEST(JobSimulation, LosesNothing) {
  const auto [first, runs] = simulation::Seeds::of_environment(kJobRunsDefault);
  simulation::ReplayCommand replay("simulation_node", "JobSimulation.LosesNothing");
  Probes all;
  for (uint64_t seed = first; seed < first + runs; ++seed) {
    const char* command = replay.set(seed);
    const double begun = processor_seconds();
    try {
      const Report report = JobRun(seed).run_jobs();
      for (const auto& [name, count] : report.probes) all[name] += count;
      std::printf("run %llu, %.0f s in %.2f s of processor: %llu faults, %llu writes, %s, %llu switches\n",
                  static_cast<unsigned long long>(seed), static_cast<double>(report.simulated) / 1e9, processor_seconds() - begun,
                  static_cast<unsigned long long>(report.faults), static_cast<unsigned long long>(report.clients.writes),
                  report.workloads.c_str(), static_cast<unsigned long long>(report.switches));
      std::fflush(stdout);
    } catch (const simulation::Violation& violation) {
      ADD_FAILURE() << "seed " << seed << ": " << violation.what() << "\n" << command;
    }
  }
  for (const auto& [name, count] : all) std::printf("  %-40s %llu\n", name.c_str(), static_cast<unsigned long long>(count));
  if (runs < kJobRunsDefault) return;
  for (const char* probe : kJobProbes) EXPECT_GT(all[probe], 0u) << probe;
}

TEST(JobSimulation, EqualSeedsGiveEqualRuns) {
  const uint64_t trace = JobRun(3).run_jobs().trace;
  EXPECT_NE(JobRun(2).run_jobs().trace, trace);
  EXPECT_EQ(JobRun(3).run_jobs().trace, trace);
}

// Three nodes in the world of the runs, without drawn faults.
class ScriptedJobs : public testing::Test {
 protected:
  ScriptedJobs() {
    begin_run(1);
    Network::get().reset();
  }
  ~ScriptedJobs() override {
    cluster.end();
    Network::get().reset();
  }
  void begin(HostOptions options) {
    cluster.begin(3, std::move(options));
    client.emplace(cluster, counts, 1);
  }
  void kill_all() {
    for (const auto& host : cluster.hosts()) host->kill(false);
  }
  void start_all() {
    for (const auto& host : cluster.hosts()) cluster.start(*host);
  }
  size_t timelines() const { return archive::list_recoveries(world.backup_store)->size(); }
  // The last version of the progress is then one that an earlier release would have written.
  void remove_token() {
    auto timeline = world.timeline(world.ledger());
    ASSERT_TRUE(timeline);
    timeline->progress.token = timeline->progress.serial = 0;
    ASSERT_TRUE(
        archive::put_manifest(world.backup_store, timeline->folder + std::string(archive::kProgressName), timeline->progress));
  }
  // Returns while the node that stored a progress with a new write has yet to tell group 0.
  void write_and_await_progress() {
    world.write(*client, {{world.ledger().account(0)}});
    const auto written = static_cast<uint64_t>(wall_time());
    progress_stored = false;
    world.backup_store.stored = [this, written](const std::string& name) {
      if (!name.ends_with(archive::kProgressName) || world.timeline(world.ledger())->progress.time.micros < written) return;
      progress_stored = true;
      sleep(2 * kSecond);
    };
    world.await([this] { return progress_stored; }, "nothing is archived");
  }
  void restore_latest() {
    const Micros asked = wall_time();
    world.perform(*client, "RestoreTableToPointInTime",
                  R"({"SourceTableName":"Ledger","TargetTableName":"Copy","UseLatestRestorableTime":true})");
    EXPECT_EQ(await_filled(world, *client, "Copy"), std::nullopt);
    moment = {asked, wall_time()};
  }

  Cluster cluster{1};
  Probes probes;
  const bool working = true;
  World world{cluster, probes, working};
  ClientCounts counts;
  std::optional<Client> client;
  bool progress_stored = false;
  Span moment;
};

TEST_F(ScriptedJobs, AnEarlierReleaseThatWasKilledWhileArchivingKeepsItsTimeline) {
  world.kinesis_table.clear();
  begin(world.host_options());
  world.create_table(*client, "Ledger");
  world.await([this] { return world.timeline(world.ledger()).has_value(); }, "recovery does not begin");
  sleep(15 * kSecond);
  write_and_await_progress();
  kill_all();
  world.backup_store.stored = nullptr;
  remove_token();
  start_all();
  restore_latest();
  check_table(world, *client, "Copy", world.ledger(), moment, "after the upgrade");
  EXPECT_EQ(timelines(), 1u);
}

TEST_F(ScriptedJobs, AFolderOfAnEarlierReleaseThatLacksArchivedWritesBeginsATimeline) {
  world.kinesis_table.clear();
  begin(world.host_options());
  world.create_table(*client, "Ledger");
  world.await([this] { return world.timeline(world.ledger()).has_value(); }, "recovery does not begin");
  sleep(kSecond);
  kill_all();
  std::vector<Disk::Copy> folders;
  for (const auto& host : cluster.hosts()) folders.push_back(host->disk.copy());
  start_all();
  write_and_await_progress();
  kill_all();
  world.backup_store.stored = nullptr;
  remove_token();
  for (const auto& host : cluster.hosts()) host->disk.put_back(folders[host->number - 1]);
  // Its log grows beyond the archive's, with other writes.
  world.backup_store.trouble = Store::Trouble::kAbsent;
  start_all();
  for (int i = 0; i < 10; ++i) world.write(*client, {{world.ledger().account(1)}});
  world.backup_store.trouble = Store::Trouble::kNone;
  restore_latest();
  EXPECT_EQ(state_of(world.items(*client, "Copy")), state_of(world.items(*client, "Ledger")));
  EXPECT_EQ(timelines(), 2u);
}

TEST_F(ScriptedJobs, ACopyLeavesATimelineThatTheOriginalHasNotExtendedYet) {
  world.kinesis_table.clear();
  begin(world.host_options());
  world.create_table(*client, "Ledger");
  world.await([this] { return world.timeline(world.ledger()).has_value(); }, "recovery does not begin");
  kill_all();
  std::vector<Disk::Copy> folders;
  for (const auto& host : cluster.hosts()) folders.push_back(host->disk.copy());
  const std::string name =
      world.timeline(world.ledger()).value_or(World::Timeline{}).folder + std::string(archive::kProgressName);
  const std::string progress = world.backup_store.objects.at(name);
  start_all();
  sleep(15 * kSecond);
  kill_all();
  // As if the original had only claimed the archive.
  world.backup_store.objects[name] = progress;
  std::erase_if(world.backup_store.objects,
                [](const auto& object) { return object.first.find("/progress/") != std::string::npos; });
  for (const auto& host : cluster.hosts()) host->disk.put_back(folders[host->number - 1]);
  start_all();
  restore_latest();
  EXPECT_EQ(world.backup_store.objects.at(name), progress);
  EXPECT_EQ(timelines(), 2u);
}

TEST_F(ScriptedJobs, AProgressThatStaysDamagedEndsItsTimelineAndDeletesNothing) {
  world.kinesis_table.clear();
  begin(world.host_options());
  world.create_table(*client, "Ledger");
  world.await([this] { return world.timeline(world.ledger()).has_value(); }, "recovery does not begin");
  sleep(25 * kSecond);
  const World::Timeline first = world.timeline(world.ledger()).value_or(World::Timeline{});
  const std::string name = first.folder + std::string(archive::kProgressName);
  const std::string sound = std::exchange(world.backup_store.objects.at(name), "damaged");
  sleep(50 * kSecond);
  EXPECT_EQ(timelines(), 1u);
  world.await([this] { return timelines() == 2; }, "recovery does not go on");
  sleep(60 * kSecond);

  world.backup_store.objects.at(name) = sound;
  const Micros second = first.progress.time.seconds() - 1;
  world.perform(*client, "RestoreTableToPointInTime",
                R"({"SourceTableName":"Ledger","TargetTableName":"Copy","RestoreDateTime":)" + std::to_string(second) + "}");
  EXPECT_EQ(await_filled(world, *client, "Copy"), std::nullopt);
  check_table(world, *client, "Copy", world.ledger(), {second * kWallSecond, second * kWallSecond}, "before the damage");
}

TEST_F(ScriptedJobs, KinesisCountsAGapInAShardOfWhichNothingWasDelivered) {
  begin(world.host_options());
  world.kinesis.reachable = false;
  world.trigger_table.clear();
  const Table& table = world.create_table(*client, "Ledger");
  world.perform(*client, "UpdateContinuousBackups",
                table.request() + R"(,"PointInTimeRecoverySpecification":{"PointInTimeRecoveryEnabled":false}})");
  world.write(*client, {{table.account(0)}});
  sleep(kSecond);
  kill_all();
  sleep(3 * kRetention * kMicrosecond);
  start_all();
  sleep(10 * kSecond);  // the record is trimmed, but a member may have read it first
  kill_all();
  world.kinesis.reachable = true;
  world.healed = wall_time();
  start_all();
  check_consumers(world, *client);
  EXPECT_EQ(probes["kinesis counted a gap"], 1u);
}

TEST_F(ScriptedJobs, AStreamThatBeginsAndExpiresWhileNoNodeRunsTheTriggerIsAGap) {
  bool allowed = true;
  HostOptions options = world.host_options();
  options.configure = [&allowed, usual = options.configure](Host& host, actors::NodeOptions& node) {
    usual(host, node);
    if (!allowed) node.triggers.rules.hosts.clear();
  };
  world.kinesis_table.clear();
  world.webhook.failures = 0;
  begin(std::move(options));
  world.prepare(*client);
  const auto set_stream = [this](const std::string& members) {
    world.perform(*client, "UpdateTable", R"({"TableName":"Ledger","StreamSpecification":{"StreamEnabled":)" + members + "}}");
    sleep(10 * kSecond);
  };
  set_stream("false");
  kill_all();
  allowed = false;
  start_all();
  set_stream(R"(true,"StreamViewType":"NEW_IMAGE")");
  world.write(*client, {{world.ledger().account(0)}});
  set_stream("false");
  sleep(kRetention * kMicrosecond);
  world.healed = wall_time();
  check_consumers(world, *client);
  EXPECT_EQ(probes["trigger counted a gap"], 1u);
}

TEST_F(ScriptedJobs, ASlowEventIsNotOvertakenWhateverHappensToItsNode) {
  world.kinesis_table.clear();
  world.trigger_timeout_s = 25;
  world.webhook.failures = world.webhook.slow_calls = 0;
  begin(world.host_options());
  world.prepare(*client);
  const std::function<void(Host&)> faults[] = {
      [](Host& host) { host.stop(true); },
      [this](Host& host) {
        cluster.deafen(host);
        cluster.silence(host);
      },
      [this](Host& host) {
        EXPECT_TRUE(cluster.split("Ledger", 2, 5 * kSecond));
        host.kill(false);
      },
  };
  for (const auto& fault : faults) {
    world.healed = wall_time();
    check_consumers(world, *client);
    world.webhook.slow_calls = 1000;
    world.write(*client, {{world.ledger().account(0)}});
    world.await([this] { return world.webhook.slow_caller() != 0; }, "no event begins");
    world.webhook.slow_calls = 0;
    world.write(*client, {{world.ledger().account(0)}});
    Host& host = *cluster.hosts()[world.webhook.slow_caller() - 1];
    fault(host);
    sleep(30 * kSecond);
    Network::get().heal();
    if (!host.runs()) cluster.start(host);
    check_consumers(world, *client);
  }
}

TEST_F(ScriptedJobs, AnEventThatFailsUntilLaterShardsHaveExpiredIsNotOvertaken) {
  world.kinesis_table.clear();
  world.webhook.failures = world.webhook.slow_calls = 0;
  world.webhook.reachable = false;
  begin(world.host_options());
  world.prepare(*client);
  const std::string key = world.ledger().account(1);
  world.webhook.refused = world.history.keys().at(key).back();
  world.webhook.reachable = true;
  for (int write = 0; write < 40; ++write) {  // a longer pause would keep the shard open
    sleep(kRetention * kMicrosecond / 20);
    world.write(*client, {{key}});
  }
  const Version held = std::exchange(world.webhook.refused, 0);
  world.healed = wall_time();
  world.await([&] { return world.webhook.has(key, held); }, "the failing event is not repeated");
  check_consumers(world, *client);
  EXPECT_EQ(probes["trigger counted a gap"], 1u);
}

TEST_F(ScriptedJobs, ANewArchiveOfEncryptedNodesIsEncrypted) {
  HostOptions options = world.host_options();
  options.configure = [usual = options.configure](Host& host, actors::NodeOptions& node) {
    usual(host, node);
    node.encrypted = true;
    node.master_keys =
        std::make_shared<model::MasterKeys>(model::MasterKeys::of_bytes(std::string(model::MasterKeys::kKeyBytes, 'k')));
  };
  world.kinesis_table.clear();
  begin(std::move(options));
  world.create_table(*client, "Ledger");
  sleep(30 * kSecond);
  restore_latest();
  check_table(world, *client, "Copy", world.ledger(), moment, "from an encrypted archive");
  const auto names = world.backup_store.list("tables/");
  EXPECT_FALSE(names->empty());
  for (const std::string& name : *names) EXPECT_TRUE(world.backup_store.objects[name].starts_with("stator-sealed\n")) << name;
}

TEST_F(ScriptedJobs, CapacityFollowsTheLoadAfterAFailover) {
  world.kinesis_table.clear();
  begin(world.host_options());
  const Table& table = world.create_table(*client, "Ledger");
  const std::string target =
      R"({"ServiceNamespace":"dynamodb","ScalableDimension":"dynamodb:table:WriteCapacityUnits","ResourceId":"table/Ledger",)";
  world.perform(*client, "RegisterScalableTarget", target + R"("MinCapacity":1,"MaxCapacity":100})");
  world.perform(*client, "PutScalingPolicy", target + R"("PolicyName":"follow","PolicyType":"TargetTrackingScaling",
      "TargetTrackingScalingPolicyConfiguration":{"TargetValue":40,
      "PredefinedMetricSpecification":{"PredefinedMetricType":"DynamoDBWriteCapacityUtilization"}}})");
  const auto leader = std::ranges::find_if(cluster.hosts(), [](const auto& host) { return host->node().leads_metadata(); });
  ASSERT_NE(leader, cluster.hosts().end());
  (*leader)->kill(true);
  sleep(10 * kSecond);
  cluster.start(**leader);
  uint64_t units = 1;
  world.await(
      [&] {
        world.write(*client, {{table.account(0)}});
        sleep(500 * kMillisecond);
        units =
            std::get<api::TableAnswer>(*world.call(*client, "DescribeTable", table.request() + "}")).table.throughput.write_units;
        return units != 1;
      },
      "the capacity does not follow the load");
  EXPECT_EQ(units, 3u);  // a write a second is 40 % of 2.5
}

}  // namespace
}  // namespace stator::simulated::jobs
