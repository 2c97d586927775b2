// Each fault draws from a generator of its own, so that requests which it does not match leave its sequence alone.
#include "net/faults/fault_table.h"

#include <algorithm>

namespace stator::net {

// Not a distribution of the standard library, whose results differ between implementations.
bool FaultTable::Active::draw() {
  if (fault.count != 0 && injected == fault.count) return false;
  const bool strikes = static_cast<double>(random() >> 11) * 0x1p-53 < fault.rate;
  injected += strikes ? 1 : 0;
  return strikes;
}

// DynamoDB processes at least one item of a batch that it does not refuse.
void FaultTable::Active::withhold(std::span<const std::string_view> tables, std::vector<bool>& withheld) {
  withheld.resize(tables.size());
  auto processed = std::ranges::count(withheld, false);
  for (size_t part = tables.size(); part-- > 0 && processed > 1;) {
    if (withheld[part] || !covers(tables[part]) || !draw()) continue;
    withheld[part] = true;
    --processed;
  }
  if (static_cast<size_t>(processed) == tables.size()) withheld.clear();
}

std::optional<uint64_t> FaultTable::add(Fault fault) {
  const os::MutexLock lock(mutex_);
  if (active_.size() >= kFaultsMax) return std::nullopt;
  const uint64_t seed = fault.seed;
  active_.push_back({next_id_, std::move(fault), std::mt19937_64(seed), 0});
  return next_id_++;
}

size_t FaultTable::clear(std::optional<uint64_t> id) {
  const os::MutexLock lock(mutex_);
  // After a clear of all, the nodes of a cluster number their faults alike again, even if one has restarted.
  if (!id) next_id_ = 1;
  statuses_.release(id);
  return std::erase_if(active_, [&](const Active& one) { return !id || one.id == *id; });
}

std::string FaultTable::json() const {
  std::string text;
  api::json::Writer out(text);
  out.begin_object().key("faults").begin_array();
  const os::MutexLock lock(mutex_);
  for (const Active& one : active_) {
    out.begin_object().key("id").integer(one.id);
    write_fault(one.fault, out);
    out.key("injected").integer(one.injected).end_object();
  }
  out.end_array().end_object();
  return text;
}

FaultVerdict FaultTable::decide(const api::Operation& operation, std::span<const std::string_view> tables) {
  FaultVerdict verdict;
  const os::MutexLock lock(mutex_);
  for (Active& one : active_) {
    const auto part = std::ranges::find_if(tables, [&](std::string_view table) { return one.covers(table); });
    if (part == tables.end() || one.fault.kind == FaultKind::kSlowStatus || !fault_applies(one.fault, operation)) continue;
    if (one.fault.kind == FaultKind::kLatency) {
      if (one.draw()) verdict.delay = std::min(verdict.delay + one.fault.delay, kFaultLatencyMax);
    } else if (verdict.refusal) {
      continue;
    } else if (one.fault.kind == FaultKind::kUnprocessed) {
      one.withhold(tables, verdict.withheld);
    } else if (one.draw()) {
      verdict.refusal = one.fault.kind;
      verdict.refused_part = static_cast<size_t>(part - tables.begin());
    }
  }
  return verdict;
}

std::chrono::milliseconds FaultTable::index_lag(std::string_view table) const {
  std::chrono::milliseconds lag{0};
  const os::MutexLock lock(mutex_);
  for (const Active& one : active_) {
    if (one.fault.kind == FaultKind::kIndexLag && one.covers(table)) lag = std::max(lag, one.fault.delay);
  }
  return lag;
}

bool FaultTable::holds_expiry(std::string_view table) const {
  const os::MutexLock lock(mutex_);
  return std::ranges::any_of(active_,
                             [&](const Active& one) { return one.fault.kind == FaultKind::kHoldExpiry && one.covers(table); });
}

api::Result<void> FaultTable::admit(const api::Request& request, std::span<const std::string_view> tables) const {
  const os::MutexLock lock(mutex_);
  return statuses_.admit(request, tables, std::chrono::steady_clock::now());
}

void FaultTable::apply_statuses(const api::Request& request, api::Result<api::Answer>& result) {
  const auto now = std::chrono::steady_clock::now();
  const os::MutexLock lock(mutex_);
  if (!changes_table_status(*request.operation)) return statuses_.show(request, result, now);
  const auto* answer = result ? std::get_if<api::TableAnswer>(&*result) : nullptr;
  if (answer == nullptr || !has_transient_status(answer->table)) return;
  for (Active& one : active_) {
    if (one.fault.kind != FaultKind::kSlowStatus || !one.covers(request.table_name)) continue;
    if (fault_applies(one.fault, *request.operation) && one.draw())
      return statuses_.hold(*answer, {now + one.fault.delay, one.id}, now);
  }
  statuses_.hold(*answer, {now + status_delay_, std::nullopt}, now);
}

}  // namespace stator::net
