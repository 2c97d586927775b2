// The exchange of reports between regions, and what operators see of them. Each node has the reports of its region's partition
// leaders, so any node can answer for its region, and each node asks the other regions itself.
#include <algorithm>
#include <set>

#include "actors/regions/replicator.h"
#include "actors/runtime/clock.h"
#include "api/operations/shared/encryption_keys.h"
#include "api/regions/replica_damage.h"
#include "cluster/metadata/state_view.h"
#include "model/outdated_replica.h"

namespace stator::actors {
namespace {

constexpr std::chrono::milliseconds kReportInterval{1000};
// While a member is being added or removed, clients wait for the reports. After a restart, the lanes wait for the first one.
constexpr std::chrono::milliseconds kUrgentReportInterval{100};
constexpr std::chrono::milliseconds kReportTimeout{5000};

// The other clock was read at some time between `asked` and `answered`, so only what lies outside is certain to be skew.
int64_t certain_skew_micros(model::Stamp asked, model::Stamp theirs, model::Stamp answered) {
  if (theirs > answered) return static_cast<int64_t>(theirs.micros - answered.micros);
  return theirs < asked ? -static_cast<int64_t>(asked.micros - theirs.micros) : 0;
}

bool membership_is_changing(const model::Replication& replication) {
  const auto active = [](const model::RegionMember& member) { return member.state == model::MemberState::kActive; };
  return !std::ranges::all_of(replication.members, active);
}

double seconds_of_micros(int64_t micros) { return static_cast<double>(micros) / 1e6; }

}  // namespace

Job Replicator::report_job() {
  return {.kind = "region_reports", .interval = kUrgentReportInterval, .step = [this](const JobStep& step) { poll(step); }};
}

Replicator::GlobalTables Replicator::global_tables() {
  const auto state = services_.node.state();
  const os::MutexLock lock(mutex_);
  if (!state || state == state_.lock()) return tables_;
  auto tables = std::make_shared<std::vector<GlobalTable>>();
  std::set<uint64_t> ids;
  for (const auto& [name, table] : state->tables) {
    // A strong table has no lanes. Its partitions report only whether they are empty, while it is being prepared.
    if (!table.global() || (table.strong() && table.replication->phase != model::JournalPhase::kPreparing)) continue;
    GlobalTable& added = tables->emplace_back(GlobalTable{table.id, table.name, *table.replication});
    added.unusable_key = api::locked_by(cluster::StateView(*state), table);
    for (const cluster::Partition* partition : state->partitions_of(table.id)) added.partitions.push_back(partition->id);
    ids.insert(table.replication->global_id);
  }
  std::erase_if(reports_, [&](const auto& known) { return !ids.contains(known.first); });
  std::erase_if(peers_, [&](const auto& peer) {
    return std::ranges::none_of(*tables, [&](const GlobalTable& table) { return table.replication.find(peer.first); });
  });
  state_ = state;
  tables_ = std::move(tables);
  return tables_;
}

// A reserved name has a promise too, and the region may have had that replica already.
void Replicator::note_inherited_tables() {
  if (const os::MutexLock lock(mutex_); opened_) return;
  const bool leads = services_.node.leads_metadata();
  const bool confirmed = services_.node.has_confirmed_state();
  const auto state = services_.node.state();
  if (!state) return;
  const cluster::StateView tables(*state);
  const os::MutexLock lock(mutex_);
  tables.list_documents(model::DocumentKind::kGlobalTable, {}, [&](const std::string& name, const std::string&) REQUIRES(mutex_) {
    if (const auto promise = api::find_promise(tables, name)) inherited_.insert(promise->id);
    return true;
  });
  opened_ = state->bootstrapped() ? confirmed : leads;
}

std::vector<cluster::PartitionReport> Replicator::partition_reports(const GlobalTable& table, bool led_here) const {
  std::vector<cluster::PartitionReport> reports;
  for (const model::PartitionId partition : table.partitions) {
    if (led_here && !services_.node.leads(partition)) continue;
    if (auto report = cluster::decode_partition_report(services_.report_of(partition))) reports.push_back(std::move(*report));
  }
  return reports;
}

cluster::LaneSummary Replicator::update_own_summary(const GlobalTable& table) {
  const model::Replication& replication = table.replication;
  cluster::LaneSummary summary = cluster::summarize(partition_reports(table, false), replication.epoch);
  summary.locked = table.unusable_key.has_value();
  // Its unsent writes can never be read again, so there is nothing to wait for.
  const auto seconds = static_cast<int64_t>(wall_clock_micros() / 1'000'000);
  if (summary.locked && table.unusable_key->gone(seconds) && replication.leaving() && services_.node.trusts_clock())
    summary.drained = true;
  // A damaged replica sends nothing anyway, and a partition that cannot be opened never reports that.
  summary.drained |= replication.leaving() && replication.filling && !summary.continuity.whole;
  // Nor does it report a floor, for which a restarted region would wait before it lets another member leave.
  if (model::is_outdated(replication)) summary.continuity.whole = summary.continuity.outdated = true;
  const os::MutexLock lock(mutex_);
  cluster::MemberReports& reports = reports_[replication.global_id];
  if (opened_ && !inherited_.contains(replication.global_id)) reports.trust();
  reports.record(replication, replication.self, summary);
  return summary;
}

cluster::Standing Replicator::standing(const model::Replication& replication) const {
  const os::MutexLock lock(mutex_);
  const auto reports = reports_.find(replication.global_id);
  cluster::Standing standing = reports == reports_.end() ? cluster::Standing{} : reports->second.standing(replication);
  standing.slowest_clock = model::Stamp{UINT64_MAX};
  for (const model::RegionMember& member : replication.members) {
    if (member.number == replication.self) continue;
    const auto peer = peers_.find(member.region);
    standing.slowest_clock = std::min(standing.slowest_clock, peer == peers_.end() ? model::Stamp{} : peer->second.clock);
  }
  return standing;
}

void Replicator::poll(const JobStep& step) {
  if (publishes_.exchange(false)) services_.publish_reports();
  note_inherited_tables();
  const GlobalTables tables = global_tables();
  if (tables->empty()) return;
  const JobTime now = step.started();
  const bool routine = now >= summarized_ + kReportInterval;
  if (routine) summarized_ = now;
  std::map<std::string, bool> regions;  // whether their reports are urgent
  for (const GlobalTable& table : *tables) {
    const cluster::Standing known = standing(table.replication);
    const bool urgent = membership_is_changing(table.replication) || (!known.trusted && known.reported.empty());
    if (urgent || routine) update_own_summary(table);
    for (const model::RegionMember& member : table.replication.members) {
      if (member.number != table.replication.self) regions[member.region] |= urgent;
    }
  }
  if (services_.transport == nullptr) return step.fail("There are global tables, but the node was started without --region-addr");
  for (const auto& [region, urgent] : regions) {
    os::MutexLock lock(mutex_);
    Peer& peer = peers_[region];
    if (!peer.error.empty()) step.fail("No report from " + region + ": " + peer.error);
    if (peer.asking || (!urgent && now < peer.asked + kReportInterval)) continue;
    peer.asking = true;
    peer.asked = now;
    lock.unlock();
    ask_for_report(region);
  }
}

void Replicator::ask_for_report(const std::string& region) {
  services_.transport->call(
      region, net::RegionMessage::kReport, {}, kReportTimeout,
      [self = shared_from_this(), region, asked = model::Stamp{wall_clock_micros()}](
          const model::Result<net::LinkBody, net::CallError>& answer) { self->record_report(region, asked, answer); });
}

// Touches nothing but this object, since the node may have stopped.
void Replicator::record_report(const std::string& region, model::Stamp asked,
                               const model::Result<net::LinkBody, net::CallError>& answer) {
  auto report = answer.ok() ? cluster::decode_region_report(**answer) : std::nullopt;
  const os::MutexLock lock(mutex_);
  const auto peer = peers_.find(region);
  if (peer == peers_.end()) return;
  peer->second.asking = false;
  peer->second.error = report ? "" : answer.ok() ? "its answer is damaged" : answer.error().text;
  if (!report) return;
  peer->second.clock = report->clock;
  peer->second.skew_micros = certain_skew_micros(asked, report->clock, model::Stamp{wall_clock_micros()});
  std::map<uint64_t, cluster::RegionReport::Table*> theirs;
  for (cluster::RegionReport::Table& table : report->tables) theirs[table.global_id] = &table;
  for (const GlobalTable& table : *tables_) {
    const auto found = theirs.find(table.replication.global_id);
    const model::RegionMember* member = table.replication.find(region);
    if (found == theirs.end() || member == nullptr || member->number != found->second->member) continue;
    reports_[table.replication.global_id].record(table.replication, member->number, std::move(found->second->summary));
  }
}

std::string Replicator::report_for(const std::string& region) {
  cluster::RegionReport report;
  const GlobalTables tables = global_tables();
  for (const GlobalTable& table : *tables) {
    if (table.replication.find(region))
      report.tables.push_back({table.replication.global_id, table.replication.self, update_own_summary(table)});
  }
  report.clock = model::Stamp{wall_clock_micros()};
  return cluster::encode_region_report(report);
}

std::optional<cluster::TableProgress> Replicator::progress(model::TableId id) {
  const GlobalTables tables = global_tables();
  const auto table = std::ranges::find(*tables, id, &GlobalTable::id);
  if (table == tables->end()) return std::nullopt;
  update_own_summary(*table);
  const os::MutexLock lock(mutex_);
  cluster::TableProgress progress = reports_[table->replication.global_id].progress(table->replication);
  for (cluster::PeerProgress& member : progress.peers) {
    const auto peer = peers_.find(member.region);
    if (peer != peers_.end()) member.clock_skew_micros = peer->second.skew_micros.value_or(0);
  }
  return progress;
}

void Replicator::collect_damage(monitoring::Scrape& out) const {
  auto& damaged = out.gauges("stator_region_replica_damaged",
                             "1 for each replica of a global table that is outdated, partly copied or diverged.",
                             {"table", "replica_region"});
  const auto state = services_.node.state();
  if (!state) return;
  for (const auto& [name, table] : state->tables) {
    for (const api::DamagedReplica& replica : api::damaged_replicas(table)) damaged.add({name, replica.region}, 1);
  }
}

void Replicator::collect(monitoring::Scrape& out) {
  collect_damage(out);
  auto& ahead = out.gauges("stator_region_stamps_ahead_seconds",
                           "How far the timestamps of new writes are ahead of the clock, because clocks were wrong earlier, "
                           "in the partitions that this node leads.",
                           {"table"});
  auto& lag =
      out.gauges("stator_region_lag_seconds",
                 "Age of the oldest change that another region has not acknowledged, in the partitions that this node leads.",
                 {"table", "peer_region"});
  auto& pending = out.gauges("stator_region_pending_writes",
                             "Writes that another region has not acknowledged, with the items of a resync, in the partitions "
                             "that this node leads. Approximate.",
                             {"table", "peer_region"});
  auto& tombstones = out.gauges("stator_region_tombstones",
                                "Deleted items that are remembered until all regions have their deletions, in the partitions "
                                "that this node leads.",
                                {"table"});
  auto& floor_age = out.gauges(
      "stator_region_floor_age_seconds",
      "All regions have every write that is older than this. It delays expiry and the purge of tombstones.", {"table"});
  auto& skew = out.gauges("stator_region_clock_skew_seconds", "How far another region's clock is ahead of this node's, at least.",
                          {"peer_region"});
  const GlobalTables tables = global_tables();
  for (const GlobalTable& table : *tables) {
    std::vector<cluster::PartitionReport> reports = partition_reports(table, true);
    if (reports.empty() || table.replication.strong()) continue;
    model::Stamp lowest_next;
    for (const cluster::PartitionReport& report : reports)
      lowest_next = std::max({lowest_next, report.summary.closed, report.summary.floor});
    ahead.add({table.name},
              seconds_of_micros(std::max<int64_t>(static_cast<int64_t>(lowest_next.micros - wall_clock_micros()), 0)));
    const cluster::LaneSummary summary = cluster::summarize(std::move(reports), table.replication.epoch);
    tombstones.add({table.name}, static_cast<double>(summary.tombstones));
    if (summary.floor != model::Stamp{}) {
      const auto age = static_cast<int64_t>(wall_clock_micros() - summary.floor.micros);
      floor_age.add({table.name}, seconds_of_micros(std::max<int64_t>(age, 0)));
    }
    for (const cluster::PeerFigures& peer : summary.peers) {
      const std::string& region = table.replication.find(peer.member)->region;
      lag.add({table.name, region}, seconds_of_micros(static_cast<int64_t>(peer.lag_micros)));
      pending.add({table.name, region}, static_cast<double>(peer.pending));
    }
  }
  const os::MutexLock lock(mutex_);
  for (const auto& [region, peer] : peers_) {
    if (peer.skew_micros) skew.add({region}, seconds_of_micros(*peer.skew_micros));
  }
}

}  // namespace stator::actors
