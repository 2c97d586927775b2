// The order of a run of jobs, and the faults that only it has.
#include "tests/simulation/node/jobs/job_run.h"

#include <algorithm>
#include <thread>

#include "archive/catalog.h"
#include "tests/simulation/node/jobs/checks.h"
#include "tests/simulation/node/jobs/workloads.h"
#include "tests/simulation/seeds.h"

namespace stator::simulated::jobs {
namespace {

using simulation::Violation;
using Trouble = Store::Trouble;

constexpr Nanos kClockErrorMax = 200 * kMillisecond;
constexpr Micros kStampError = 5'000;  // without any: a stamp may be read a moment before its write arrives
constexpr uint64_t kScheduledUnits = 7;
constexpr size_t kMomentsChecked = 12;

}  // namespace

void JobRun::logged(std::string_view line) {
  const auto has = [&](std::string_view text) { return line.find(text) != std::string_view::npos; };
  if (has("were trimmed before")) ++report_.probes[has("kinesis/") ? "gap logged: kinesis" : "gap logged: trigger"];
  if (line.starts_with("archive:") && has("Orders//")) violated("the log has an internal name: " + std::string(line));
  // No disk is full, and no folder is a copy.
  if (!put_back_ && (has("begins a new timeline") || has("another copy of this data folder"))) violated(std::string(line));
}

void JobRun::begin_cluster() {
  world_.trigger_table = seed_ % 4 < 2 ? "Ledger" : "Orders";
  world_.kinesis_table = chance(500) ? "Ledger" : "Orders";
  HostOptions options = world_.host_options();
  options.partitions_per_table = chance(200) ? 2 : 1;
  cluster_.begin(3, std::move(options));
  world_.history.clock_error = kStampError;
  if (chance(500)) return;
  for (const auto& host : cluster_.hosts()) host->machine.wall_clock_ahead = draw_between(-kClockErrorMax, kClockErrorMax);
  world_.history.clock_error += kClockErrorMax / kMicrosecond;
}

void JobRun::trouble(Store& store, Trouble kind) {
  store.trouble = kind;
  sleep(draw_between(kSecond, 15 * kSecond));
  store.trouble = Trouble::kNone;
}

void JobRun::slow_archive() { world_.backup_store.slow_until = now() + draw_between(5 * kSecond, 20 * kSecond); }

// A write reaches the archive after later writes of the same object.
void JobRun::delay_write() {
  Store& store = world_.backup_store;
  std::optional<std::pair<std::string, std::string>> write;
  store.delayed_write = &write;
  sleep(draw_between(10 * kSecond, 30 * kSecond));
  store.delayed_write = nullptr;
  if (write && store.objects.contains(write->first)) (void)store.put(write->first, write->second);
}

// Kills the next node that reads or writes items or changes. Jobs are short, so a kill at a drawn time rarely meets one.
void JobRun::interrupt_job() {
  uint64_t working = 0;
  world_.backup_store.called_by_job = [&working](const Host& caller) { working = caller.number; };
  for (int waits = 0; working == 0 && waits < 2000 && faulty_; ++waits) sleep(5 * kMillisecond);
  world_.backup_store.called_by_job = nullptr;
  if (working == 0 || !cluster_.hosts()[working - 1]->runs()) return;
  Host& host = *cluster_.hosts()[working - 1];
  host.kill(chance(500));
  ++report_.probes["job interrupted"];
  sleep(outage());
  restart(host);
}

void JobRun::refuse_events() {
  world_.webhook.failures = world_.kinesis.failures = 1000;
  sleep(draw_between(kSecond, 15 * kSecond));
  world_.webhook.failures = world_.kinesis.failures = Endpoint::kUsualFailures;
}

void JobRun::suffer_for(Nanos duration) {
  faulty_ = true;
  std::thread machines([this] {
    happen({{"kill", 3, &JobRun::kill_one},
            {"power cut", 3, &JobRun::cut_power},
            {"kill in a job", 4, [this](Run&) { interrupt_job(); }},
            {"orderly restart", 1, &JobRun::restart_orderly},
            {"pause", 3, &JobRun::pause_one}},
           20 * kSecond);
  });
  std::thread network([this] {
    const auto split = [this](Run&) { cluster_.split(chance(500) ? "Ledger" : "Orders", 3, 5 * kSecond); };
    happen({{"cut off", 3, &JobRun::cut_off}, {"one-way cut", 2, &JobRun::cut_one_way}, {"split", 2, split}}, 25 * kSecond);
  });
  std::thread services([this] {
    happen({{"archive fails", 3, [this](Run&) { trouble(world_.backup_store, Trouble::kFailing); }},
            {"archive hangs", 3, [this](Run&) { trouble(world_.backup_store, Trouble::kHanging); }},
            {"archive is absent", 3, [this](Run&) { trouble(world_.backup_store, Trouble::kAbsent); }},
            {"archive is flaky", 3, [this](Run&) { trouble(world_.backup_store, Trouble::kFlaky); }},
            {"archive is congested", 3, [this](Run&) { trouble(world_.backup_store, Trouble::kCongested); }},
            {"archive is slow", 3, [this](Run&) { slow_archive(); }},
            {"bucket fails", 1, [this](Run&) { trouble(world_.bucket, Trouble::kFailing); }},
            {"endpoints refuse", 5, [this](Run&) { refuse_events(); }}},
           8 * kSecond, /*first=*/seed_);
  });
  std::thread writes([this] { happen({{"write is late", 1, [this](Run&) { delay_write(); }}}, 30 * kSecond); });
  rest(duration, 1, working_);
  faulty_ = false;
  for (std::thread* thread : {&machines, &network, &services, &writes}) thread->join();
}

std::string JobRun::claims() const {
  const auto names = world_.backup_store.list(std::string(archive::kOwnersFolder));
  std::string all;
  for (const std::string& one : *names) all += world_.backup_store.objects.at(one);
  return all;
}

// The archive may come back later than the nodes.
void JobRun::stop_all() {
  for (const auto& host : cluster_.hosts()) {
    if (host->runs()) host->kill(true);
    if (puts_back()) folders_.push_back(host->disk.copy());
  }
  claims_at_stop_ = claims();
  const Nanos retention = kRetention * kMicrosecond;
  const Nanos stop = stops_long() ? draw_between(3 * retention, 5 * retention) : draw_between(0, 3 * kSecond);
  for (Nanos left = stop; left > 0; left -= kSecond) {
    sleep(std::min(left, kSecond));
    world_.stopped += std::min(left, kSecond);
  }
  ++report_.probes[stops_long() ? "fault: stop longer than the retention" : "fault: power cut of all"];
  const bool absent = seed_ % 4 == 1 || chance(300);
  if (absent) world_.backup_store.trouble = Trouble::kAbsent;
  for (const auto& host : cluster_.hosts()) restart(*host);
  if (!absent) return;
  ++report_.probes["fault: archive is absent"];
  sleep(draw_between(5 * kSecond, 10 * kSecond));
  world_.backup_store.trouble = Trouble::kNone;
}

// Due in the middle of the long stop, if there is one.
void JobRun::schedule_scaling(Client& client) {
  const std::string target =
      R"({"ServiceNamespace":"dynamodb","ScalableDimension":"dynamodb:table:ReadCapacityUnits","ResourceId":"table/Ledger",)";
  const Micros due = wall_time() + (stops_long() ? 200 : 30) * kWallSecond;
  const std::string time = archive::text_of(model::Stamp{static_cast<uint64_t>(due)});
  world_.perform(client, "RegisterScalableTarget", target + R"("MinCapacity":1,"MaxCapacity":20})");
  world_.perform(client, "PutScheduledAction",
                 target + R"("ScheduledActionName":"morning","Schedule":"at()" + time.substr(0, time.find('.')) +
                     R"~()","ScalableTargetAction":{"MinCapacity":)~" + std::to_string(kScheduledUnits) + "}}");
}

void JobRun::check_scaling(Client& client) {
  model::Throughput throughput;
  world_.await(
      [&] {
        throughput =
            std::get<api::TableAnswer>(*world_.call(client, "DescribeTable", R"({"TableName":"Ledger"})")).table.throughput;
        return throughput.read_units == kScheduledUnits;
      },
      "a scheduled action never runs");
  ++report_.probes["scaled on schedule"];
}

// The cluster goes on from the power cut a second time, with other writes. The archive has the first future, which has to stay.
void JobRun::put_folders_back(Client& client) {
  // Until then there is only one history in the archive, which the folders would be right to go on with.
  world_.await([this] { return claims() != claims_at_stop_; }, "the cluster never claims its archive again");
  put_back_ = true;
  for (const auto& host : cluster_.hosts()) host->kill(false);
  const std::map<std::string, std::string> before = world_.backup_store.objects;
  const std::string timeline = world_.timeline(world_.ledger()).value_or(World::Timeline{}).folder;
  for (const auto& host : cluster_.hosts()) {
    host->disk.put_back(folders_[host->number - 1]);
    restart(*host);
  }
  heal();
  const Table& ledger = world_.ledger();
  State accounts;
  for (size_t i = 0; i < kAccountsOfTable; ++i) {
    world_.write(client, {{ledger.account(i)}});
    accounts[ledger.account(i)] = world_.history.keys().at(ledger.account(i)).back();
  }
  for (const std::string& arn : world_.backups) {
    world_.perform(client, "DeleteBackup", R"({"BackupArn":")" + arn + "\"}", {api::ErrorCode::kBackupNotFound});
  }
  // "The latest" is the moment of the request by one node's clock, and another's has stamped the writes.
  sleep(2 * world_.history.clock_error * kMicrosecond);
  std::optional<std::string> failure;
  world_.await(
      [&] {
        world_.perform(client, "RestoreTableToPointInTime",
                       R"({"SourceTableName":"Ledger","TargetTableName":"Second","UseLatestRestorableTime":true})");
        failure = await_filled(world_, client, "Second");
        // An item may expire between the request and the new timeline's first reading.
        return !failure || failure->find("the first moment that can be restored") == std::string::npos;
      },
      "folders that were put back never have their latest moment");
  if (failure) throw Violation("folders that were put back: " + *failure);
  State restored = state_of(world_.items(client, "Second"));
  std::erase_if(restored, [&](const auto& item) { return !accounts.contains(item.first); });
  if (restored != accounts) throw Violation("folders that were put back restore another history than their own");
  std::vector<std::string> kept{timeline};
  for (const std::string& arn : world_.backups) kept.push_back(archive::backup_folder(arn.substr(arn.rfind('/') + 1)));
  for (const auto& [name, bytes] : before) {
    if (std::ranges::none_of(kept, [&object = name](const std::string& folder) { return object.starts_with(folder); })) continue;
    const auto after = world_.backup_store.get(name);
    if (!after || *after != bytes) throw Violation("folders that were put back change another history's " + name);
  }
  ++report_.probes["folders put back"];
}

// To itself, a cluster that starts again looks like a snapshot of one that still runs. This plays that original: it finds the new
// claim an interval later and marks the owner as shared. Meanwhile the copy is cleaned up, and nothing of the original may go.
void JobRun::clean_up_as_copy(Client& client) {
  put_back_ = true;
  for (const auto& host : cluster_.hosts()) host->kill(false);
  Store& store = world_.backup_store;
  const World::Timeline timeline = world_.timeline(world_.ledger()).value_or(World::Timeline{});
  std::vector<std::string> kept = *store.list(timeline.folder);
  const std::string before = claims();
  for (const auto& host : cluster_.hosts()) restart(*host);
  bool claimed = false;
  std::thread original([&] {
    claimed = eventually([&] { return claims() != before; }, 400 * kSecond);
    sleep(std::chrono::nanoseconds(kArchiveInterval).count());
    (void)archive::put_manifest(store, archive::shared_claim_name(timeline.progress.owner), archive::Claim{2});
  });
  try {
    for (const std::string& arn : world_.backups) {
      const auto names = store.list(archive::backup_folder(arn.substr(arn.rfind('/') + 1)));
      kept.insert(kept.end(), names->begin(), names->end());
      world_.perform(client, "DeleteBackup", R"({"BackupArn":")" + arn + "\"}", {api::ErrorCode::kBackupNotFound});
    }
    world_.perform(client, "UpdateContinuousBackups",
                   R"({"TableName":"Ledger","PointInTimeRecoverySpecification":{"PointInTimeRecoveryEnabled":false}})");
  } catch (const Violation& violation) {
    violated(violation.what());
  }
  original.join();
  if (!claimed) throw Violation("a copy never claims the archive");
  sleep(4 * std::chrono::nanoseconds(kArchiveInterval).count());
  for (const std::string& name : kept) {
    if (name.find("/progress/") != std::string::npos) continue;  // each new version of the progress replaces its numbered copy
    if (!store.objects.contains(name)) throw Violation("a copy deletes the original's " + name);
  }
  ++report_.probes["copy cleaned up"];
}

Report JobRun::run_jobs() {
  open([this](std::string_view line) { logged(line); });
  begin_cluster();
  Client client(cluster_, report_.clients, 1);
  world_.prepare(client);
  schedule_scaling(client);

  const std::unique_ptr<Workload> writing = writers(world_);
  const std::unique_ptr<Operators> operating = operators(world_);
  std::vector<std::thread> clients;
  bool clients_go_on = true;
  for (Workload* workload : {writing.get(), static_cast<Workload*>(operating.get())}) {
    for (size_t i = 0; i < workload->clients(); ++i)
      clients.emplace_back([&, workload, number = clients.size() + 2] { work(*workload, number, clients_go_on); });
  }
  try {
    suffer_for(draw_between(5 * kSecond, 25 * kSecond));
    stop_all();
    suffer_for(draw_between(5 * kSecond, 20 * kSecond));
    heal();
    world_.healed = wall_time();
    world_.await([&] { return operating->finished(); }, "the operators never finish");
  } catch (const Violation& violation) {
    violated(violation.what());
  }
  clients_go_on = false;
  for (std::thread& thread : clients) thread.join();
  check();

  writing->verify(client, cluster_);
  check_consumers(world_, client);
  check_scaling(client);
  check_timelines(world_, kMomentsChecked);
  check_archive(world_);
  check();
  if (puts_back()) put_folders_back(client);
  if (runs_as_copy()) clean_up_as_copy(client);
  check();
  report_.workloads =
      writing->summary() + ", " + std::to_string(world_.webhook.records() + world_.kinesis.records()) + " records";
  return close();
}

}  // namespace stator::simulated::jobs
