// Empties the replicas' meters, and decides which of them sample keys.
#include "actors/node/health/load_monitor.h"

#include <algorithm>
#include <chrono>
#include <string>

#include "cluster/load/work_cost.h"
#include "cluster/metadata/whole_collections.h"

namespace stator::actors {
namespace {

// Keys are sampled from this pressure on. It is below a third, because a partition's three replicas may share its reads.
constexpr double kSamplingPressure = 0.2;

monitoring::Problem hot_key_problem(const model::Table& table, const cluster::LoadWatch& watch) {
  const std::string subject = "partition " + std::to_string(watch.load().partition.value) + " of table " + table.name;
  if (const std::string key = cluster::keeps_collection_order(table) ? watch.busy_collection() : std::string(); !key.empty()) {
    return make_problem(monitoring::ProblemKind::kCollectionKeptWhole, subject,
                        subject + " is busy, but " + cluster::describe_collection(key) + " is kept whole");
  }
  const std::string text = subject + " is busy, and a split would not help: ";
  if (watch.is_tied_by_transactions())
    return make_problem(monitoring::ProblemKind::kHotKey, subject, text + "its transactions would span both halves");
  const char* cause = table.local_indexes.empty() ? "the same items, or to keys in order" : "one partition key";
  return make_problem(monitoring::ProblemKind::kHotKey, subject, text + "most of its requests go to " + cause);
}

}  // namespace

std::vector<Job> LoadMonitor::jobs() {
  return {{.kind = "load_check", .interval = std::chrono::seconds(1), .paced = true, .step = [this](const JobStep& step) {
             measure(step.started());
           }}};
}

void LoadMonitor::add_problems(monitoring::Problems& problems) const {
  const auto hot_keys = hot_keys_.get();
  problems.insert(problems.end(), hot_keys->begin(), hot_keys->end());
}

void LoadMonitor::measure(JobTime now) {
  const ClusterView::StatePtr state = view_.state();
  if (!state || view_.is_stopping() || now <= measured_at_) return;
  const double seconds = std::chrono::duration<double>(now - std::exchange(measured_at_, now)).count();
  measure_node(seconds);
  auto before = std::exchange(watches_, {});
  std::vector<std::shared_ptr<PartitionPort>> active;
  double node_work = 0;
  for (const HeldReplicas::Held& held : view_.replicas.all()) {
    if (!held.port) continue;
    LoadMeter& meter = held.port->held()->load;
    const cluster::LoadWindow window = meter.take_window(seconds);
    watches_.insert(before.extract(held.partition));
    if (window.items == 0 && !watches_.contains(held.partition)) continue;
    const uint32_t epoch = held.port->held()->epoch();
    const auto role = held.port->leads() ? cluster::ReplicaRole::kLeader : cluster::ReplicaRole::kFollower;
    cluster::LoadWatch& watch = watches_.try_emplace(held.partition, held.partition, epoch, role).first->second;
    watch.add(epoch, role, window, meter.take_samples());
    node_work += watch.load().work.total();
    active.push_back(held.port);
  }
  for (auto& [id, removed] : before) removed.add(removed.load().range_epoch, cluster::ReplicaRole::kRemoved, {}, {});
  watches_.merge(before);
  monitoring::Problems hot_keys;
  for (const auto& port : active) {
    cluster::LoadWatch& watch = watches_.at(port->partition());
    const cluster::Partition* partition = state->partitions.get(port->partition());
    const model::Table* table = partition != nullptr ? state->find(partition->table) : nullptr;
    const double pressure = table == nullptr || watch.is_idle() ? 0 : pressure_on(watch, node_work);
    if (table == nullptr || pressure < kSamplingPressure) {
      watch.forget_cuts();
      port->held()->load.set_sample_interval(0);
    } else {
      // The load of a restore passes, and the table's owner has had no chance yet to turn on its stream.
      port->held()->load.set_sample_interval(watch.look_for_cuts(cluster::may_split_collections(*table) && !table->restore));
      if (pressure >= 1 && watch.has_hot_key() && !table->restore) hot_keys.push_back(hot_key_problem(*table, watch));
    }
  }
  std::erase_if(watches_, [](const auto& one) { return one.second.is_idle(); });
  cluster::LoadReport report = cpu_;
  report.waiting = waits_.waiting();
  report.has_waited = waits_.has_waited();
  for (const auto& [id, watch] : watches_) report.replicas.push_back(watch.load());
  view_.publish_load(std::move(report));
  hot_keys_.set(std::move(hot_keys));
}

void LoadMonitor::measure_node(double seconds) {
  if (!read_cpu_) return;
  const CpuReading reading = read_cpu_();
  const double used_cores = (reading.used_seconds - std::exchange(cpu_seconds_, reading.used_seconds)) / seconds;
  cluster::update_load_average(cpu_.used_cores, std::min(used_cores, reading.cores));  // --cores is not enforced
  if (reading.cores != cpu_.cores) cpu_ = {reading.cores};  // what was used under another quota says nothing
  waits_.add(seconds, {reading.pool_seconds, storage_.readers->waited_seconds(), storage_.readers->for_disk().waited_seconds(),
                       storage_.committer->waited_seconds(), storage_.applier->waited_seconds()});
}

double LoadMonitor::pressure_on(const cluster::LoadWatch& watch, double node_work) const {
  const cluster::WorkRate& work = watch.load().work;
  const double cost = cluster::cores_per_work(cpu_, node_work);
  const double share = node_work > 0 ? work.total() / node_work : 0;
  const double waiting = share * cluster::waiting_caused_by(node_work, waits_.waiting());
  const auto items_max = static_cast<double>(view_.config.split_policy.items_per_second);
  return std::max({cpu_.cores > 0 ? work.total() * cost / cpu_.cores / cluster::kBusyUtilization : 0,
                   waiting / cluster::kBusyUtilization, work.writes * cost / cluster::kPartitionCoresMax,
                   items_max > 0 ? watch.items_per_second() / items_max : 0, watch.limit_share() / cluster::kAtLimitShare});
}

}  // namespace stator::actors
