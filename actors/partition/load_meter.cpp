// What each kind of request costs, and which keys stand for it.
#include "actors/partition/load_meter.h"

#include <algorithm>
#include <string>
#include <utility>

#include "cluster/load/partition_limits.h"
#include "cluster/load/work_cost.h"

namespace stator::actors {
namespace {

// `choice` selects one of a batch's keys.
cluster::LoadSample sample_of_call(const PartitionCall& call, const api::PageAnswer* page, uint64_t choice) {
  if (const auto* part = std::get_if<cluster::PagePart>(&call.part)) {
    if (page == nullptr || !page->stopped) return cluster::page_sample(part->range, /*forward=*/true, {});
    const bool forward = static_cast<const api::PageOperation&>(call.operation()).forward(*call.request);
    return cluster::page_sample(part->range, forward, page->last_key);
  }
  if (call.keys.empty()) return {{}, model::KeyRange{}};
  if (call.is_step()) return cluster::transaction_sample(call.keys, choice);
  using Task = api::PartitionTask;
  if (call.task() == Task::kItems || call.task() == Task::kIndexWrite) return cluster::batch_sample(call.keys, choice);
  const std::string hash = call.keys[choice % call.keys.size()].substr(0, model::kHashSize);
  return {hash, model::KeyRange{hash, model::prefix_end(hash)}};
}

double read_units_of(const api::Answer& response) {
  if (const auto* item = std::get_if<api::ItemAnswer>(&response)) return item->capacity.read_units;
  double units = 0;
  if (const auto* batch = std::get_if<api::BatchAnswer>(&response)) {
    for (const auto& part : batch->parts) {
      if (const auto* item = std::get_if<api::ItemAnswer>(&part)) units += item->capacity.read_units;
    }
  }
  return units;
}

}  // namespace

void LoadMeter::count_write(const PartitionCall& call) {
  const uint64_t items = std::max<size_t>(call.keys.size(), 1);
  if (call.is_step() && (call.step().reads() || call.step().phase == api::TransactionPhase::kInquire))
    return count(kLeaderRead, items, cluster::read_cost_micros(items, 0, 0), call);
  uint64_t bytes = call.body ? call.body->size() : call.forwarded_bytes;
  if (call.operation().kind() == api::OperationKind::kBatch)  // other partitions may have some of its parts
    bytes = bytes * items / static_cast<const api::BatchOperation&>(call.operation()).parts(*call.request).size();
  count(kWrite, items, cluster::write_cost_micros(items, bytes), call);
}

void LoadMeter::count_read(const PartitionCall& call, const api::Answer& response, bool limited) {
  const bool consistent = call.consistent();
  const Kind kind = limited || consistent ? kLeaderRead : kReplicaRead;
  if (const auto* page = std::get_if<api::PageAnswer>(&response)) {
    const uint64_t micros = cluster::read_cost_micros(1, page->scanned_count, page->bytes_evaluated);
    return count(kind, std::max<uint64_t>(page->scanned_count, 1), micros, call, page);
  }
  const double units = read_units_of(response);
  const auto bytes = static_cast<uint64_t>(units * (consistent ? 4096 : 8192));  // saves measuring the items again
  count(kind, call.keys.size(), cluster::read_cost_micros(call.keys.size(), 0, bytes), call);
}

void LoadMeter::count_search(const PartitionCall& call, uint64_t micros) {
  count(kLeaderRead, 1, cluster::read_cost_micros(1, 0, 0) + micros, call);
}

void LoadMeter::count(Kind kind, uint64_t items, uint64_t micros, const PartitionCall& call, const api::PageAnswer* page) {
  items_.fetch_add(items, std::memory_order_relaxed);
  micros_.at(kind).fetch_add(micros, std::memory_order_relaxed);
  const uint64_t interval = sample_interval_.load(std::memory_order_relaxed);
  if (interval == 0) return;
  const uint64_t before = sampled_micros_.fetch_add(micros, std::memory_order_relaxed);
  const uint64_t end = (before + micros) / interval;
  if (before / interval == end) return;
  const os::MutexLock lock(mutex_);
  for (uint64_t number = before / interval; number < end && samples_.size() < cluster::kLoadSamplesMax; ++number)
    samples_.push_back(sample_of_call(call, page, number));
}

cluster::LoadWindow LoadMeter::take_window(double seconds) {
  const auto rate = [seconds](std::atomic<uint64_t>& counter, double unit) {
    return static_cast<double>(counter.exchange(0, std::memory_order_relaxed)) / unit / seconds;
  };
  return {.seconds = seconds,
          .items = items_.exchange(0, std::memory_order_relaxed),
          .work = {rate(micros_[kWrite], 1e6), rate(micros_[kLeaderRead], 1e6), rate(micros_[kReplicaRead], 1e6)},
          .read_limit_share = rate(read_half_units_, 2.0 * cluster::kPartitionReadUnits),
          .write_limit_share = rate(write_half_units_, 2.0 * cluster::kPartitionWriteUnits)};
}

std::vector<cluster::LoadSample> LoadMeter::take_samples() {
  const os::MutexLock lock(mutex_);
  return std::exchange(samples_, {});
}

}  // namespace stator::actors
