// A scan is a chain of short jobs for the readers, so that clients' reads get their turns.
#include "actors/regions/damage_check.h"

#include <utility>

#include "model/item_record.h"
#include "storage/items/record_iterator.h"

namespace stator::actors {
namespace {

constexpr size_t kCheckedBytesPerJob = size_t{1} << 20;
// Damage in another table is reported again and again. The scans that it causes take a tenth of the time at most.
constexpr int kPausePerScanTime = 9;
// The keeper asks ten times a second, but less often after a step has failed.
constexpr std::chrono::seconds kRemovalScanLifetime{10};

}  // namespace

DamageCheck::Verdict DamageCheck::check(const cluster::ClusterState& state, const model::Table& table, bool about_to_remove) {
  const uint64_t reports = services_.damage_reports();
  if (reports == 0 && !about_to_remove) return Verdict::kNoDamage;
  // Without its journal, a strong replica falls behind for good.
  if (table.strong() && !table.replication->journal_ended) {
    for (const cluster::Partition* partition : state.partitions_of(table.replication->journal)) {
      if (services_.is_closed(partition->id)) return Verdict::kUnreadable;
    }
  }
  const auto scan = std::make_shared<Scan>(Scan{table.id, table.replication->epoch, about_to_remove, JobClock::now(), {}, {}});
  for (const cluster::Partition* partition : state.partitions_of(table.id)) {
    if (services_.is_closed(partition->id)) return Verdict::kUnreadable;
    if (partition->replicas.size() <= 1 && services_.items.holds(partition->id)) scan->items.push_back(*partition);
  }
  if (scan->items.empty()) return Verdict::kNoDamage;

  std::erase_if(findings_, [&](const auto& one) { return !one.second.scanning && state.find(one.first) == nullptr; });
  Finding& finding = findings_[table.id];
  if (finding.verdict == Verdict::kUnreadable) return finding.verdict;
  if (scan->began < std::exchange(finding.may_remove_until, {}) && scan->epoch == finding.epoch) return Verdict::kNoDamage;
  const bool due = about_to_remove || finding.verdict == Verdict::kUndecided || reports != finding.reports;
  if (!due) return finding.verdict;
  if (finding.scanning || scan->began < finding.next_scan) return Verdict::kUndecided;
  finding = {.scanning = true, .error = std::move(finding.error)};
  submit(scan);
  return Verdict::kUndecided;
}

std::string DamageCheck::last_error(model::TableId table) {
  const auto finding = findings_.find(table);
  return finding == findings_.end() ? std::string() : finding->second.error;
}

void DamageCheck::submit(const std::shared_ptr<Scan>& scan) {
  auto read = actor_.bind([this, scan](const storage::Result<bool>& more) {
    if (more.ok()) return *more ? submit(scan) : finish(*scan, Verdict::kNoDamage);
    // Any other error may pass, and a mark is never taken back. Damage that is found after the items is not the table's.
    if (more.error().code == storage::ErrorCode::kCorruption && !scan->items.empty()) return finish(*scan, Verdict::kUnreadable);
    finish(*scan, Verdict::kUndecided, more.error().text());
  });
  auto job = [services = services_, scan, read]() mutable { read(read_some(services, *scan)); };
  if (!services_.readers.try_submit(std::move(job), {model::WorkClass::kBackground})) finish(*scan, Verdict::kUndecided);
}

storage::Result<bool> DamageCheck::read_some(const Services& services, Scan& scan) {
  if (scan.items.empty()) return scan.for_removal ? read_metadata(services, scan) : false;
  // Recent rows are only in memory and in the logs. In table files they no longer depend on those, and are checked with the rest.
  if (scan.for_removal && scan.files.empty()) {
    if (const auto flushed = services.items.flush(); !flushed.ok()) return storage::Failure(flushed.error());
  }
  cluster::Partition& partition = scan.items.back();
  const auto state = services.items.partition_state(partition.id);
  if (!state.ok()) return storage::Failure(state.error());
  const model::SpaceId space = state->space;
  // The halves of a split share a space.
  storage::SpaceCheck& files = scan.files.try_emplace(space, services.items.engine(), space).first->second;
  if (!files.done()) {
    if (const auto read = files.step(); !read.ok()) return storage::Failure(read.error());
    return true;
  }
  const storage::Result<bool> more = read_items(services, space, partition);
  if (!more.ok()) return storage::Failure(more.error());
  if (!*more) scan.items.pop_back();
  return true;
}

storage::Result<bool> DamageCheck::read_metadata(const Services& services, Scan& scan) {
  if (!scan.metadata) {
    const auto state = services.items.partition_state(model::PartitionId{});
    if (!state.ok()) return storage::Failure(state.error());
    scan.metadata.emplace(services.items.engine(), state->space);
  }
  const bool done = scan.metadata->done();
  if (done && !services.check_keys) return false;
  if (const auto read = done ? services.check_keys() : scan.metadata->step(); !read.ok()) return storage::Failure(read.error());
  return !done;
}

storage::Result<bool> DamageCheck::read_items(const Services& services, model::SpaceId space, cluster::Partition& partition) {
  storage::RecordIterator rows(services.items, space, partition.range);
  if (!services.items.is_live(partition.id, space))
    return storage::Failure(storage::Error{storage::ErrorCode::kNotFound, "The partition has been removed", {}});
  for (size_t bytes = 0; rows.valid() && bytes < kCheckedBytesPerJob; rows.next()) {
    if (!model::decode_item_record_header(rows.key(), rows.value()).ok())
      return storage::Failure(storage::Error{storage::ErrorCode::kCorruption, "An item is damaged", {}});
    bytes += rows.key().size() + rows.value().size();
  }
  if (const auto read = rows.status(); !read.ok()) return storage::Failure(read.error());
  if (rows.valid()) partition.range.from = rows.key();
  return rows.valid();
}

void DamageCheck::finish(const Scan& scan, Verdict verdict, std::string error) {
  const JobTime now = JobClock::now();
  Finding& finding = findings_[scan.table];
  finding = {verdict, false, services_.damage_reports(), now + kPausePerScanTime * (now - scan.began), {}, std::move(error)};
  finding.epoch = scan.epoch;
  if (scan.for_removal && verdict == Verdict::kNoDamage) finding.may_remove_until = now + kRemovalScanLifetime;
}

}  // namespace stator::actors
