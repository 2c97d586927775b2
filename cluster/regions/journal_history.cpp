// A difference stays in all later checksums, so it is enough to compare some of them.
#include "cluster/regions/journal_history.h"

#include <string>

#include "model/byte_order.h"
#include "model/checksum.h"

namespace stator::cluster {
namespace {

constexpr size_t kJournalChecksumsMax = 1024;

}  // namespace

bool JournalHistory::compare(raft::Index index, uint64_t checksum) {
  if (checksum == 0 || checksums_.back() == 0) return true;
  if (index <= last_)
    return last_ - index >= checksums_.size() || checksums_[checksums_.size() - 1 - (last_ - index)] == checksum;
  if (!expected_) expected_.emplace(index, checksum);
  return true;
}

bool JournalHistory::add(raft::Term term, const RequestId& attempt) {
  ++last_;
  if (checksum() == 0) return true;
  std::string bytes(attempt.begin(), attempt.end());
  model::append_big_endian(bytes, term);
  model::append_big_endian(bytes, checksum());
  checksums_.push_back(model::checksum_of({bytes}) | 1);
  if (checksums_.size() > kJournalChecksumsMax) checksums_.pop_front();
  if (!expected_ || expected_->first != last_) return true;
  return std::exchange(expected_, std::nullopt)->second == checksum();
}

}  // namespace stator::cluster
