// The rules of last writer wins, applied to a run's history.
#include "tests/simulation/node/regions/ledger.h"

#include <algorithm>

#include "tests/simulation/seeds.h"

namespace stator::simulated {
namespace {

// A stamp is pushed above earlier ones by microseconds.
constexpr Nanos kStampSlack = 20 * kMillisecond;

std::string value_text(const std::string& value) { return value.empty() ? "(deleted)" : value; }

}  // namespace

void Ledger::saw(uint64_t replica, const std::string& key, const std::string& value) {
  Seen& seen = seen_[{replica, key}];
  if (seen.replaced.contains(value)) throw simulation::Violation("an item went back to " + value + ": " + history(key));
  if (value != seen.current && !seen.current.empty()) seen.replaced.insert(seen.current);
  seen.current = value;
}

void Ledger::sent(uint64_t replica, const std::string& key, model::WriteVersion version, const std::string& value) {
  newest_ = std::max(newest_, version.stamp);
  std::vector<Sent>& rows = sent_[key];
  const auto same = [&](const Sent& row) { return row.replica == replica && row.version == version && row.value == value; };
  if (std::ranges::none_of(rows, same)) rows.push_back({replica, version, value, period_});
}

bool Ledger::defeats(const Write& later, const Write& earlier) const {
  if (&later == &earlier || !is_durable(later)) return false;
  if (!earlier.value.empty() && later.replaced == earlier.value) return true;
  if (earlier.acknowledged > later.began) return false;
  if (earlier.replica == later.replica) return true;
  return !earlier.transaction && earlier.acknowledged + 2 * skew_max_ + kStampSlack < later.began;
}

bool Ledger::may_win(const std::vector<Write>& writes, const Write& write) const {
  return std::ranges::none_of(writes, [&](const Write& other) { return defeats(other, write); });
}

// An expiry is a deletion at any later time, unless the item was written again before it was due.
bool Ledger::may_be_absent(const std::vector<Write>& writes) const {
  const auto may_expire = [&](const Write& write) {
    return write.expires != kNever && std::ranges::none_of(writes, [&](const Write& other) {
             return defeats(other, write) && !other.transaction && other.acknowledged + skew_max_ + kStampSlack < write.expires;
           });
  };
  return std::ranges::none_of(writes, [&](const Write& write) { return is_durable(write); }) ||
         std::ranges::any_of(
             writes, [&](const Write& write) { return write.value.empty() ? may_win(writes, write) : may_expire(write); });
}

// A replica's version of an item never falls, so the final one is at least the greatest that a remaining replica has sent.
// Only a table that is alone keeps no tombstones, so an item that it deletes and writes again may get a lower version.
void Ledger::check_version(const std::string& key, const std::string& value) const {
  const auto rows = sent_.find(key);
  if (rows == sent_.end()) return;
  const auto own = std::ranges::find(rows->second, value, &Sent::value);
  if (own == rows->second.end()) return;  // written while the table had one member
  for (const Sent& row : rows->second) {
    if (row.version > own->version && row.period >= own->period && !lost_.contains(row.replica))
      throw simulation::Violation("the final value " + value + " does not have the greatest version: " + history(key));
  }
}

void Ledger::check_final(const std::map<std::string, std::string>& values) const {
  for (const auto& [key, value] : values) {
    if (!writes_.contains(key)) throw simulation::Violation("nobody wrote the item " + key);
  }
  for (const auto& [key, writes] : writes_) {
    const auto found = values.find(key);
    if (found == values.end()) {
      if (!may_be_absent(writes)) throw simulation::Violation("an item is lost: " + history(key));
      continue;
    }
    const auto winner = std::ranges::find(writes, found->second, &Write::value);
    if (winner == writes.end() || !may_win(writes, *winner))
      throw simulation::Violation("the final value " + found->second + " was replaced or deleted: " + history(key));
    check_version(key, found->second);
  }
}

std::string Ledger::history(const std::string& key) const {
  const auto millis = [](Nanos time) { return time == kNever ? std::string("?") : std::to_string(time / kMillisecond); };
  std::string text = key;
  if (const auto writes = writes_.find(key); writes != writes_.end()) {
    for (const Write& write : writes->second) {
      text += "\n  replica " + std::to_string(write.replica) + (lost_.contains(write.replica) ? " (lost)" : "") + " wrote " +
              value_text(write.value) + " at " + millis(write.began) + "-" + millis(write.acknowledged) + " ms";
      if (write.transaction) text += " in a transaction";
      if (write.expires != kNever) text += ", expiring at " + millis(write.expires);
      if (!write.replaced.empty()) text += ", over " + write.replaced;
    }
  }
  if (const auto rows = sent_.find(key); rows != sent_.end()) {
    for (const Sent& row : rows->second) {
      text += "\n  replica " + std::to_string(row.replica) + " sent " + value_text(row.value) + " as (" +
              std::to_string(row.version.stamp.micros) + ", " + std::to_string(row.version.origin) + ")";
    }
  }
  return text;
}

}  // namespace stator::simulated
