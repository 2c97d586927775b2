// The order of a run with failing disks, and the checks that need the whole cluster (disk_run.h).
#include "tests/simulation/node/disks/disk_run.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <thread>

#include "storage/items/applier.h"

namespace stator::simulated::disks {
namespace {

using simulation::Violation;

constexpr int kFaultsOfARun = 4;
constexpr Nanos kTakeOverTimeout = 15 * kSecond;
constexpr Nanos kRecoveryTimeout = 120 * kSecond;
// Items and change logs are synced, Raft logs are cut, and the scrub makes a pass, at least once in this time.
constexpr Nanos kUpkeepPeriod = storage::ApplierLimits{}.sync_every.count() * kMillisecond + 3 * kSecond;

Ending any_ending() { return static_cast<Ending>(draw(3)); }

}  // namespace

Report DiskRun::run_disks() {
  open([this](std::string_view line) { logged(line); });
  const std::unique_ptr<Workload> reader = followed();
  std::vector<std::thread> clients;
  try {
    begin_cluster();
    Client client(cluster_, report_.clients, 1);
    reader->prepare(client);
    fill(*reader, client);
    clients.emplace_back([this] { write_in_background(); });
    clients.emplace_back([&] { work(*reader, 3, faulty_); });
    suffer_faults(client);
    for (std::thread& thread : std::exchange(clients, {})) thread.join();
    for (const auto& node : nodes_) inspect(*node, client);
    reader->verify(client, cluster_);
    for (const auto& node : nodes_) node->stop(Ending::kOrderly);
  } catch (const Violation& violation) {
    violated(violation.what());
  }
  for (std::thread& thread : clients) thread.join();
  for (const auto& node : nodes_) node->stop(Ending::kKill);
  std::exchange(nodes_, {}).clear();
  if (!violation_.empty()) throw Violation("after " + fault_ + ": " + violation_);
  report_.workloads = std::to_string(journal_.records()) + " records";
  return close();
}

void DiskRun::logged(std::string_view line) {
  // This shows that the Raft log was cut.
  if (line.starts_with("partition " + journal_partition_ + ": installing")) ++report_.probes["journal sent as a snapshot"];
  for (const auto& node : nodes_) {
    if (&node->host().machine == &here()) node->logged(line);
  }
}

void DiskRun::begin_cluster() {
  HostOptions options;
  options.tick = std::chrono::milliseconds(100);
  options.partitions_per_table = chance(150) ? 2 : 1;
  options.store.items.write_buffer_bytes = size_t{128} * 1024;
  options.store.log.write_buffer_bytes = size_t{16} * 1024 << draw(3);
  options.store.changes.file_bytes = size_t{16} * 1024 << draw(3);
  options.configure = [this](Host& host, actors::NodeOptions& node_options) {
    if (nodes_.size() < host.number) {
      const auto report = [this](const std::string& what) { violated(what); };
      nodes_.push_back(std::make_unique<Supervisor>(cluster_, host, report_.probes, report));
    }
    node_options.log_cut_entries_min = 4;
    nodes_[host.number - 1]->configure(node_options);
  };
  cluster_.begin(3, std::move(options));
  for (const auto& node : nodes_) node->start();
}

// Each restart begins new files. In the end the Raft logs are cut, so that the other files hold the only copy.
void DiskRun::fill(Workload& reader, Client& client) {
  constexpr int kBatches = 6;
  journal_.create(client);
  for (int i = 0; i < kBatches; ++i) journal_.write(client, 15, 200);
  for (const auto& node : nodes_) node->restart(Ending::kOrderly);
  recover();
  for (int i = 0; i < kBatches; ++i) journal_.write(client, 15, 200);
  // A log keeps the entries whose request ids are nowhere else. The first write after a sync stores them, and the next sync cuts.
  for (int i = 0; i < 2; ++i) {
    for (int step = 0; step < 10; ++step) reader.step(client);
    sleep(kUpkeepPeriod);
    write_some(client);
  }
  journal_partition_ = Journal::first_partition(*cluster_.any());
  faulty_ = true;
}

void DiskRun::suffer_faults(Client& client) {
  for (int i = 0; i < kFaultsOfARun; ++i) {
    Supervisor& node = *nodes_[draw(nodes_.size())];
    for (const auto& [path, bytes] : node.host().disk.copy()) {
      if (!bytes.empty()) ++report_.probes[kind_of(path) + ": on the disk"];  // an empty file has no bit to flip
    }
    ++report_.faults;
    operator_may_wipe_ = false;
    chance(500) ? fail_calls(node, client) : damage_file(node, client);
    recover();
    inspect(node, client);
  }
  faulty_ = false;
}

void DiskRun::write_in_background() {
  Client client(cluster_, report_.clients, 2);
  while (working_ && faulty_) {
    client.pause(3 * kSecond);
    if (!asking_) continue;
    writing_ = true;
    journal_.write(client, client.random.between(1, 3), 100);
    writing_ = false;
  }
}

void DiskRun::write_some(Client& client) { journal_.write(client, client.random.between(1, 10), client.random.between(1, 2000)); }

void DiskRun::announce(const std::string& fault) {
  fault_ = fault;
  spdlog::info("fault: {}", fault_);
}

// --- Faults

void DiskRun::fail_calls(Supervisor& node, Client& client) {
  const FailingCalls calls = node.calls().choose();
  // A leader that cannot write would stop the table, while a follower would not be missed.
  if (calls.made_while_serving && chance(500)) {
    for (const auto& other : nodes_) {
      if (other.get() == &node || Journal::is_led_by(node.host())) continue;
      other->restart(Ending::kOrderly);
      recover();
    }
  }
  announce(calls.describe() + " on " + node.host().machine.name);
  node.calls().begin(calls);
  provoke(node, calls, client);
  if (node.calls().failures() > 0) {
    expect_writes(node, client);
    sleep(kReportTimeout);
    expect_writes(node, client);
  } else {
    ++report_.probes["no call failed"];
  }
  node.calls().end();
  if (!node.survived_failure()) return;
  // Then this very process must still write, and what it has written must be on the disk.
  ++report_.probes["failed call survived"];
  recover();
  inspect(node, client);
  node.restart(any_ending());
}

// Takes stronger and stronger steps until the node makes one of the calls.
void DiskRun::provoke(Supervisor& node, const FailingCalls& calls, Client& client) {
  const auto failed = [&] { return node.calls().failures() > 0; };
  const auto failed_or_whole = [&] { return failed() || cluster_.whole(); };
  if (calls.made_while_serving && chance(750)) {
    for (int i = 0; i < 3 && !failed(); ++i) journal_.write(client, 4, 8000);
    if (wait_for(failed, kUpkeepPeriod)) return void(++report_.probes["call failed while serving"]);
  }
  for (const Ending ending : {any_ending(), Ending::kOrderly}) {
    write_some(client);
    if (!failed()) node.restart(ending);
    wait_for(failed_or_whole, kRecoveryTimeout);
    if (failed()) return;
  }
  if (chance(700)) {
    node.mark_as_damaged();
    wait_for([&] { return failed() || (cluster_.whole() && !node.knows_damage()); }, kRecoveryTimeout);
    if (failed()) return;
  }
  node.wipe_by_hand();
  wait_for(failed_or_whole, kRecoveryTimeout);
}

void DiskRun::damage_file(Supervisor& node, Client& client) {
  constexpr const char* kMoments[] = {"stopped", "killed", "without power", "running"};
  write_some(client);
  const uint64_t moment = draw(std::size(kMoments));
  const bool runs = moment == std::size(kMoments) - 1;
  if (!runs) node.stop(static_cast<Ending>(moment));
  const uint64_t wipes = node.wipes();
  const Damage damage = node.damage_file();
  const std::string kind = kind_of(damage.path);
  announce(std::string(damage.name) + " of " + damage.path + " while " + node.host().machine.name + " is " + kMoments[moment]);
  ++report_.probes[kind + ": " + damage.name];
  ++report_.probes[std::string("damage while ") + kMoments[moment]];
  operator_may_wipe_ = !is_in_store(kind);  // a node that does not know who it is cannot ask to be rebuilt
  if (!runs) return node.start();

  write_some(client);
  const auto rebuilt = [&] { return node.wipes() != wipes; };
  if (chance(300)) {
    inspect(node, client);
  } else {
    wait_for(rebuilt, chance(400) ? kUpkeepPeriod : kSecond);
  }
  // Some files are read only by a start. Their damage must not wait until another node has a fault too.
  if (!rebuilt()) node.restart(any_ending());
}

// --- Checks

// Throws what another thread has found meanwhile.
bool DiskRun::wait_for(const std::function<bool()>& condition, Nanos timeout) {
  const bool met = eventually([&] { return !working_ || condition(); }, timeout);
  check();
  return met;
}

// Ten items reach both partitions nearly always. Only the other nodes are asked: one that is in no cluster yet holds each request
// until its deadline, which says nothing about the table.
void DiskRun::expect_writes(Supervisor& failing, Client& client) {
  failing.host().member = false;
  const bool written = wait_for([&] { return journal_.write(client, 10, 20, kSecond); }, kTakeOverTimeout);
  failing.host().member = true;
  if (!written) throw Violation("the table takes no writes:" + describe());
}

// Waits until the cluster is whole. An operator does only what docs/operate/disks.md asks for.
void DiskRun::recover() {
  const auto recovered = [this] {
    for (const auto& node : nodes_) {
      if (node->needs_restart()) node->restart(Ending::kOrderly);
      if (!operator_may_wipe_ || node->refusals() < 3) continue;
      ++report_.probes["folder wiped by hand"];
      node->wipe_by_hand();
    }
    return cluster_.whole() && std::ranges::none_of(nodes_, [](const auto& node) { return node->knows_damage(); });
  };
  if (wait_for(recovered, kRecoveryTimeout)) return;
  std::string refusals;
  for (const auto& node : nodes_) {
    if (node->refusals() > 0) refusals += " " + node->host().machine.name + " does not start: " + node->refusal();
  }
  throw Violation("the cluster does not become whole:" + refusals + describe());
}

// The node has to lead, take a write and hold everything. It may find damage in that, and is then read after its rebuild.
void DiskRun::inspect(Supervisor& node, Client& client) {
  constexpr int kAttempts = 4;
  asking_ = false;
  if (!wait_for([this] { return !writing_; }, kRecoveryTimeout)) throw Violation("a write does not end");
  for (int attempt = 1;; ++attempt) {
    const size_t first = node.host().number + draw(2);
    Supervisor& absent = *nodes_[first % 3];
    Supervisor& voter = *nodes_[3 - first % 3 - (node.host().number - 1)];
    // With one node away, the other has nobody else to hand its leaderships to.
    absent.stop(Ending::kOrderly);
    std::string obstacle;
    wait_for(
        [&] {
          voter.hand_over();
          obstacle = read_as_leader(node, client);
          return obstacle.empty() || !node.host().runs() || node.knows_damage();
        },
        kTakeOverTimeout);
    absent.start();
    voter.restart(Ending::kOrderly);  // a node that has handed over expects to end
    recover();
    if (obstacle.empty() && !node.knows_damage()) break;
    if (attempt == kAttempts) throw Violation(node.host().machine.name + " cannot be read as the leader: " + obstacle);
  }
  ++report_.probes[node.wipes() > 0 ? "rebuilt node read as the leader" : "node read as the leader"];
  asking_ = true;
}

// Returns what was in the way, or nothing if the node has everything.
std::string DiskRun::read_as_leader(Supervisor& node, Client& client) {
  Host& host = node.host();
  if (!wait_for([&] { return Journal::is_led_by(host); }, kSecond)) return "it does not lead";
  if (!journal_.write(client, 4, 20, kSecond)) return "it takes no writes";
  try {
    std::string obstacle = journal_.check(host);
    return obstacle.empty() && !Journal::is_led_by(host) ? "it does not keep the lead" : obstacle;
  } catch (const Violation& violation) {
    throw Violation("with " + host.machine.name + " as the leader, " + violation.what());
  }
}

}  // namespace stator::simulated::disks
