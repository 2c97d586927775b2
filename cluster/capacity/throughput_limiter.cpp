// Which bucket limits what, and what is said of it.
#include "cluster/capacity/throughput_limiter.h"

#include <algorithm>
#include <set>

#include "model/assert.h"
#include "model/index_kinds.h"

namespace stator::cluster {
namespace {

using api::ThrottledAccess;
using api::ThrottledLimit;

uint64_t rate_of(uint64_t units, LeadershipShare share) {
  return std::min(units, TokenBucket::kRateMax / TokenBucket::kRateOfUnit) * TokenBucket::kRateOfUnit * share.led /
         share.all;
}

KeySlice slice_of_entry(const api::IndexEntryCost& entry) {
  KeySlice slice = slice_of_key({}, entry.key);
  slice.index = entry.index;
  return slice;
}

}  // namespace

ThroughputLimiter::ThroughputLimiter(const model::Table& table, LeadershipShare share, uint64_t now_micros,
                                     IndexShares index_shares, model::ThrottlingMode setting)
    : setting_(setting), table_(table), share_(share), index_shares_(std::move(index_shares)) {
  STATOR_ASSERT(!table.index_of, "an index is limited with its table");
  STATOR_ASSERT(share.all > 0 && share.led <= share.all, "a share of the partitions");
  set_rates(now_micros);
}

void ThroughputLimiter::configure(const model::Table& table, uint64_t now_micros) {
  STATOR_ASSERT(table.id == table_.id, "a limiter is of one table");
  if (table.schema_version <= table_.schema_version) return;
  table_ = table;
  set_rates(now_micros);
}

void ThroughputLimiter::set_share(LeadershipShare share, uint64_t now_micros, IndexShares index_shares) {
  STATOR_ASSERT(share.all > 0 && share.led <= share.all, "a share of the partitions");
  if (share == share_ && index_shares == index_shares_) return;
  index_shares_ = std::move(index_shares);
  share_ = share;
  set_rates(now_micros);
}

// --- rates
// ----------------------------------------------------------------------------------------------------------------

ThroughputLimiter::Units ThroughputLimiter::units_of(const model::Throughput& throughput,
                                                     const model::OnDemandLimits& limits) const {
  if (table_.billing_mode == model::BillingMode::kProvisioned) return {throughput.read_units, throughput.write_units};
  return {limits.read_units, limits.write_units};
}

void ThroughputLimiter::set(std::optional<SharedBucket>& bucket, LimitId id, uint64_t units, LeadershipShare share,
                            uint64_t now_micros) {
  if (units == 0) return bucket.reset();
  if (bucket) return bucket->set_rates(rate_of(units, {}), rate_of(units, share), now_micros);
  bucket.emplace(id, rate_of(units, {}), rate_of(units, share), now_micros);
}

void ThroughputLimiter::set_resource(uint16_t number, const std::string& name, Units units, uint64_t now_micros) {
  Resource& resource = resources_[number];
  resource.index = name;
  const CapacityOwner owner{table_.id, number};
  const LeadershipShare read_share = index_shares_.contains(number) ? index_shares_.at(number) : share_;
  set(resource.buckets.read, {owner, false}, units.read, read_share, now_micros);
  set(resource.buckets.write, {owner, true}, units.write, share_, now_micros);
}

void ThroughputLimiter::set_rates(uint64_t now_micros) {
  const bool strict = throttling_of(table_, setting_) == model::ThrottlingMode::kStrict;
  if (strict != slices_.is_strict()) slices_ = SliceLimits(strict);
  std::set<uint16_t> numbers{kTableItself};
  set_resource(kTableItself, {}, units_of(table_.throughput, table_.on_demand), now_micros);
  for (const model::GlobalIndex& index : model::secondary_indexes(table_)) {
    set_resource(index.number, index.name, units_of(index.throughput, index.on_demand), now_micros);
    numbers.insert(index.number);
  }
  std::erase_if(resources_, [&](const auto& resource) { return !numbers.contains(resource.first); });
}

// --- requests
// -------------------------------------------------------------------------------------------------------------

api::ThrottlingCause ThroughputLimiter::cause(uint16_t index, ThrottledAccess access, ThrottledLimit limit) const {
  const auto resource = resources_.find(index);
  return {table_.name, resource == resources_.end() ? std::string() : resource->second.index, access, limit,
          table_.billing_mode == model::BillingMode::kPayPerRequest};
}

// An index that is not known (any more) limits nothing.
ThroughputLimiter::Refusal ThroughputLimiter::refuse(uint16_t index, ThrottledAccess access, uint64_t now_micros) {
  const auto resource = resources_.find(index);
  if (resource == resources_.end()) return std::nullopt;
  Buckets& buckets = resource->second.buckets;
  auto& bucket = access == ThrottledAccess::kRead ? buckets.read : buckets.write;
  if (!bucket || bucket->admits(now_micros)) return std::nullopt;
  const bool provisioned = table_.billing_mode == model::BillingMode::kProvisioned;
  return cause(index, access, provisioned ? ThrottledLimit::kProvisionedThroughput : ThrottledLimit::kMaxOnDemandThroughput);
}

ThroughputLimiter::Refusal ThroughputLimiter::refuse_slice(uint16_t index, KeySlice slice, ThrottledAccess access,
                                                           uint64_t now_micros) {
  if (slices_.admits(slice, access, now_micros)) return std::nullopt;
  return cause(index, access, ThrottledLimit::kKeyRangeThroughput);
}

ThroughputLimiter::Refusal ThroughputLimiter::refuse_read(uint16_t index, std::optional<KeySlice> slice, uint64_t now_micros) {
  if (auto refused = refuse(index, ThrottledAccess::kRead, now_micros)) return refused;
  return slice ? refuse_slice(index, *slice, ThrottledAccess::kRead, now_micros) : std::nullopt;
}

void ThroughputLimiter::take_read(uint16_t index, std::optional<KeySlice> slice, uint64_t half_units, uint64_t now_micros) {
  if (slice) slices_.take(*slice, ThrottledAccess::kRead, half_units, now_micros);
  const auto resource = resources_.find(index);
  if (resource != resources_.end() && resource->second.buckets.read)
    resource->second.buckets.read->take(half_units, now_micros);
}

ThroughputLimiter::Refusal ThroughputLimiter::refuse_write(KeySlice slice, uint64_t now_micros) {
  if (auto refused = refuse(kTableItself, ThrottledAccess::kWrite, now_micros)) return refused;
  return refuse_slice(kTableItself, slice, ThrottledAccess::kWrite, now_micros);
}

ThroughputLimiter::Refusal ThroughputLimiter::take_write(model::PartitionId id, const api::WriteCost& cost,
                                                         std::span<const api::ItemCost> items, uint64_t now_micros) {
  for (const auto& [index, units] : cost.indexes) {
    if (auto refused = refuse(index, ThrottledAccess::kWrite, now_micros)) return refused;
  }
  if (slices_.is_strict()) {
    const std::vector<api::IndexEntryCost> entries = api::index_entry_costs(cost.changes);
    for (const api::IndexEntryCost& entry : entries) {
      if (auto refused = refuse_slice(entry.index, slice_of_entry(entry), ThrottledAccess::kWrite, now_micros)) return refused;
    }
    for (const api::IndexEntryCost& entry : entries)
      slices_.take(slice_of_entry(entry), ThrottledAccess::kWrite, entry.half_units, now_micros);
  }
  for (const api::ItemCost& item : items)
    slices_.take(slice_of_key(id, item.key), ThrottledAccess::kWrite, item.half_units, now_micros);
  const auto take = [&](uint16_t index, uint64_t units) {
    const auto resource = resources_.find(index);
    if (resource != resources_.end() && resource->second.buckets.write)
      resource->second.buckets.write->take(units, now_micros);
  };
  take(kTableItself, cost.table);
  for (const auto& [index, units] : cost.indexes) take(index, units);
  return std::nullopt;
}

void ThroughputLimiter::append_uses(std::vector<LimitUse>& uses, uint64_t now_micros) const {
  for (const auto& [number, resource] : resources_) {
    if (resource.buckets.read) uses.push_back(resource.buckets.read->use(now_micros));
    if (resource.buckets.write) uses.push_back(resource.buckets.write->use(now_micros));
  }
}

bool ThroughputLimiter::receive(const LimitUse& use, const LimitReport& previous, uint64_t now_micros) {
  const auto resource = resources_.find(use.id.owner.index);
  if (resource == resources_.end()) return false;
  auto& bucket = use.id.writes ? resource->second.buckets.write : resource->second.buckets.read;
  return bucket && bucket->receive(use, previous, now_micros);
}

void ThroughputLimiter::renew_loans(std::span<const LimitReport* const> leaders, uint64_t now_micros) {
  for (auto& [number, resource] : resources_) {
    if (resource.buckets.read) resource.buckets.read->renew_loan(leaders, now_micros);
    if (resource.buckets.write) resource.buckets.write->renew_loan(leaders, now_micros);
  }
}

bool ThroughputLimiter::idle(uint64_t now_micros) const {
  return slices_.is_idle(now_micros) &&
         std::ranges::all_of(resources_, [&](const auto& one) { return one.second.buckets.full(now_micros); });
}

}  // namespace stator::cluster
