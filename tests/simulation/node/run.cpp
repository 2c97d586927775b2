// The order of a run, and what its nodes log.
#include "tests/simulation/node/run.h"

#include <spdlog/sinks/base_sink.h>
#include <spdlog/spdlog.h>

#include <cstdio>
#include <cstdlib>
#include <thread>

#include "tests/simulation/seeds.h"

namespace stator::simulated {

using simulation::Violation;

namespace {

constexpr Nanos kMinute = 60 * kSecond;
// So much longer are the pauses between faults in calm minutes: one a minute comes, or in some runs nearly none.
constexpr Nanos kCalmPace = 3;
constexpr Nanos kQuietPace = 60;
constexpr Nanos kHealed = 240 * kSecond;   // until a healed cluster is whole
constexpr Nanos kAnswered = 30 * kSecond;  // after its deadline a request is answered by then

// Rare paths, as the shipped code tells of them.
struct Line {
  std::string_view text;
  std::string_view probe;
  bool takes_many_runs = false;
};
constexpr Line kLines[] = {
    {"peer lost", "peer lost"},
    {"have no leader", "partitions without a leader"},
    {"the metadata has no leader", "metadata without a leader"},
    {"joining cluster", "joined"},
    {"leaderships handed over", "handed over", true},
    {"can no longer be written", "store failed"},
    {"index built", "index built"},
    {"has split: range epoch", "partition split"},
    {"this node's clock is more than", "clock astray", true},
    {": sending a snapshot", "snapshot begun", true},
    {"installing a snapshot", "snapshot installed", true},
    {"its replicas are rebuilt on other nodes", "node replaced", true},
};

// With STATOR_SIM_LOG=1 the lines are printed too.
class Lines final : public spdlog::sinks::base_sink<spdlog::details::null_mutex> {
 public:
  Lines(Probes& probes, std::function<void(std::string_view)> logged)
      : probes_(probes), logged_(std::move(logged)), prints_(std::getenv("STATOR_SIM_LOG") != nullptr) {}

 private:
  void sink_it_(const spdlog::details::log_msg& message) override {
    const std::string_view text(message.payload.data(), message.payload.size());
    note(text.data(), text.size());
    for (const Line& line : kLines) {
      if (text.find(line.text) != std::string_view::npos) ++probes_[std::string(line.probe)];
    }
    if (logged_) logged_(text);
    if (!prints_) return;
    std::fprintf(stderr, "%12.6f %-8s %.*s\n", static_cast<double>(now()) / 1e9, here().name.c_str(), static_cast<int>(text.size()),
                 text.data());
  }
  void flush_() override {}

  Probes& probes_;
  const std::function<void(std::string_view)> logged_;
  const bool prints_;
};

}  // namespace

std::vector<std::string> rare_paths(bool many_runs) {
  std::vector<std::string> names;
  for (const Line& line : kLines) {
    if (many_runs || !line.takes_many_runs) names.emplace_back(line.probe);
  }
  return names;
}

Run::~Run() {
  cluster_.end();
  spdlog::set_default_logger(std::make_shared<spdlog::logger>("silent"));
}

void Run::violated(const std::string& what) {
  if (violation_.empty()) violation_ = what;
  working_ = false;
}

void Run::check() const {
  if (!violation_.empty()) throw Violation(violation_);
}

void Run::rest(Nanos duration, Nanos calm_pace, const bool& goes_on) const {
  for (const Nanos begun = now(); goes_on;) {
    const Nanos left = begun + duration * (calm_ ? calm_pace : 1) - now();
    if (left <= 0) return;
    sleep(std::min(left, kSecond));
  }
}

void Run::work(Workload& workload, uint64_t number, const bool& goes_on) {
  Client client(cluster_, report_.clients, number);
  try {
    while (working_ && goes_on) {
      rest(static_cast<Nanos>(client.random.next() % static_cast<uint64_t>(workload.pause())), workload.calm_pace(), goes_on);
      if (working_ && goes_on && asking_) workload.step(client);
    }
  } catch (const Violation& violation) {
    violated(violation.what());
  }
}

// Things go wrong for `calm` minutes and a busy one; then the cluster has to become whole again. Half of the times nobody asks for
// anything in a last minute, and while it heals: what is left to do it does by itself.
void Run::suffer(uint64_t calm) {
  const auto pass = [this](Nanos duration) {
    for (const Nanos until = now() + duration; now() < until && working_;) sleep(kSecond);
  };
  faulty_ = true;
  calm_fault_pace_ = chance(100) ? kQuietPace : kCalmPace;
  std::thread machines([this] { happen_to_machines(); });
  std::thread surroundings([this] { happen_around_them(); });
  calm_ = true;
  pass(static_cast<Nanos>(calm) * kMinute);
  calm_ = false;
  pass(kMinute);
  asking_ = chance(500);
  if (!asking_) pass(kMinute);
  faulty_ = false;
  surroundings.join();
  machines.join();
  if (chance(500)) deafen_for_moments();  // after which nothing mends by chance what it leaves
  for (const auto& host : cluster_.hosts()) host->machine.wall_clock_ahead = 0;
  heal();
}

void Run::heal() {
  Network::get().heal();
  for (const auto& host : cluster_.hosts()) host->disk.set_sync_max(kUsualSyncMax);
  if (!eventually([this] { return !working_ || cluster_.whole(); }, kHealed))
    violated("healed, the cluster does not become whole:" + describe());
  asking_ = true;
}

void Run::open(std::function<void(std::string_view)> logged) {
  begin_run(seed_);
  Network::get().reset();
  begun_ = now();
  spdlog::set_default_logger(
      std::make_shared<spdlog::logger>("simulated", std::make_shared<Lines>(report_.probes, std::move(logged))));
  spdlog::set_level(spdlog::level::info);
}

Report Run::run(Nanos busy, uint64_t calm) {
  open();
  if (!chance(300)) members_max_ = 5;  // many nodes make a run slow
  cluster_.begin(3 + draw(3));

  std::vector<std::unique_ptr<Workload>> workloads;
  workloads.push_back(registers());
  workloads.push_back(bank());
  workloads.push_back(transfers());
  workloads.push_back(indexed());
  workloads.push_back(tables());
  workloads.push_back(batches());
  workloads.push_back(followed());
  workloads.push_back(own_writes(cluster_));
  workloads.push_back(shared_items(cluster_, report_.probes, 8 * kSecond));
  if (chance(250)) workloads.push_back(bulk());
  Client preparing(cluster_, report_.clients, 1);
  for (const auto& workload : workloads) workload->prepare(preparing);
  if (!cluster_.split("Batches", 3, 60 * kSecond)) throw Violation("a table cannot be split before anything goes wrong");
  std::vector<std::thread> clients;
  for (const auto& workload : workloads) {
    for (size_t i = 0; i < workload->clients(); ++i)
      clients.emplace_back([this, &workload = *workload, number = clients.size() + 2] { work(workload, number, working_); });
  }

  for (Nanos passed = 0; passed < busy && working_; passed += kMinute) suffer(calm);
  working_ = false;
  for (std::thread& client : clients) client.join();
  check();
  for (const auto& workload : workloads) {
    workload->verify(preparing, cluster_);
    report_.workloads += workload->summary() + "; ";
  }
  return close();
}

Report Run::close() {
  for (const auto& host : cluster_.hosts()) {
    if (const size_t count = host->unanswered_for(kAnswered))
      throw Violation(host->machine.name + " owes " + std::to_string(count) + " answers");
  }
  cluster_.end();
  report_.simulated = now() - begun_;
  report_.trace = trace();
  report_.switches = thread_switches();
  report_.messages = Network::get().messages();
  return report_;
}

std::string Run::describe() const {
  std::string text;
  for (const auto& host : cluster_.hosts()) {
    if (!host->member) continue;
    text += "\n" + host->machine.name + ": ";
    if (!host->runs()) {
      text += "does not run";
      continue;
    }
    text += host->node().ready() ? "ready" : "not ready";
    text += host->node().fully_replicated() ? "" : ", replicas missing";
    text += " " + host->node().status_json();
  }
  return text;
}

}  // namespace stator::simulated
