// The blocks of answered requests on the disk, and the table that finds a request's.
#include "cluster/replica/request_history.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <functional>
#include <utility>

namespace stator::cluster {
namespace {

// All bits of the id count: a node's own differ in few.
uint32_t number_of(const RequestId& id) {
  uint64_t halves[2];
  std::memcpy(halves, id.data(), sizeof halves);
  uint64_t mixed = halves[0] + halves[1] * 0x9E3779B97F4A7C15ULL;
  mixed = (mixed ^ (mixed >> 32)) * 0xD6E8FEB86659FD93ULL;
  return static_cast<uint32_t>(mixed >> 32);
}

bool is_old(model::Stamp stamp, model::Stamp now) { return stamp.micros + kRequestIdRetentionMicros < now.micros; }

}  // namespace

void RequestHistory::recall(const StoredRow& row) {
  std::vector<RequestId> ids;
  const std::optional<RequestBlock> block = read_request_block(row, ids);
  if (!block) return old_rows_.push_back(row.key);  // nothing but the memory of these requests is lost
  if (block->partition == partition_) {
    end_ = written_ = std::max(end_, block->last);
    if (first_recalled_ == 0) first_recalled_ = block->first;
  } else if (first_recalled_ != 0 && block->first > first_recalled_) {
    unused_rows_.emplace(block->stamp, row.key);
    return;
  }
  add({*block, 0}, ids);
}

void RequestHistory::clear() {
  first_ = next_block();
  blocks_.clear();
  slots_ = std::vector<Slot>();
  old_rows_.clear();
  used_ = requests_ = answer_bytes_ = waiting_ = waiting_bytes_ = 0;
  unused_rows_.clear();
  end_ = written_ = applied_ = first_recalled_ = 0;
}

void RequestHistory::write(const RequestIds& ids, raft::Index applied, model::Stamp stamp, bool now,
                           std::vector<RowWrite>& rows) {
  forget_before(stamp);
  const bool due = waiting_ >= limits_.block_requests || waiting_bytes_ >= limits_.block_bytes;
  if (due || (now && waiting_ != 0)) {
    if (const auto block = write_request_block(partition_, ids, end_, applied, rows)) {
      std::vector<RequestId> held;
      held.reserve(block->requests);
      ids.visit(end_, applied, [&](const RequestId& id, const RequestIds::Remembered&) { held.push_back(id); });
      add({*block, applied}, held);
    }
    end_ = applied;
    waiting_ = waiting_bytes_ = 0;
  }
  for (std::string& key : std::exchange(old_rows_, {})) {
    rows.push_back({model::RowKind::kRequestAnswers, key, std::nullopt});
    rows.push_back({model::RowKind::kRequestBlock, std::move(key), std::nullopt});
  }
}

raft::Index RequestHistory::written(raft::Index applied) {
  applied_ = std::max(applied_, applied);
  for (auto at = blocks_.rbegin(); written_ != end_ && at != blocks_.rend(); ++at) {
    if (at->applied > applied_) continue;
    written_ = std::max(written_, at->applied);
    break;
  }
  return written_;
}

std::optional<raft::Index> RequestHistory::first_unsynced(raft::Index index) const {
  std::optional<raft::Index> first;
  for (auto at = blocks_.rbegin(); at != blocks_.rend() && at->applied > index; ++at) first = at->block.first;
  return first;
}

void RequestHistory::forget_before(model::Stamp now) {
  while (!unused_rows_.empty() && is_old(unused_rows_.begin()->first, now))
    old_rows_.push_back(std::move(unused_rows_.extract(unused_rows_.begin()).mapped()));
  while (!blocks_.empty() && is_old(blocks_.front().block.stamp, now)) {
    old_rows_.push_back(request_block_key(blocks_.front().block));
    drop_oldest();
  }
  if (!blocks_.empty()) return;
  slots_ = std::vector<Slot>();  // which gives its memory back
  used_ = 0;
}

std::vector<std::string> RequestHistory::find(const RequestId& id, uint32_t from) const {
  if (slots_.empty()) return {};
  const uint32_t number = number_of(id);
  std::vector<uint32_t> found;
  for (size_t i = number & (slots_.size() - 1); slots_[i].block != 0; i = (i + 1) & (slots_.size() - 1)) {
    const uint32_t block = slots_[i].block;
    if (slots_[i].id == number && block >= from && is_known(block) && blocks_[block - first_].applied <= applied_)
      found.push_back(block);
  }
  std::sort(found.begin(), found.end(), std::greater<>());
  found.erase(std::unique(found.begin(), found.end()), found.end());
  std::vector<std::string> keys;
  keys.reserve(found.size());
  for (const uint32_t block : found) keys.push_back(request_block_key(blocks_[block - first_].block));
  return keys;
}

void RequestHistory::add(Block block, const std::vector<RequestId>& ids) {
  requests_ += block.block.requests;
  answer_bytes_ += block.block.answer_bytes;
  blocks_.push_back(block);
  while (blocks_.size() > 1 && (requests_ > limits_.requests_max || answer_bytes_ > limits_.answer_bytes_max)) {
    // The other half of a split goes on with its own.
    if (blocks_.front().block.partition == partition_) old_rows_.push_back(request_block_key(blocks_.front().block));
    drop_oldest();
  }
  make_room(ids.size());
  for (const RequestId& id : ids) insert({number_of(id), next_block() - 1});
}

void RequestHistory::drop_oldest() {
  requests_ -= blocks_.front().block.requests;
  answer_bytes_ -= blocks_.front().block.answer_bytes;
  blocks_.pop_front();
  ++first_;
}

// Requires room.
void RequestHistory::insert(Slot slot) {
  size_t i = slot.id & (slots_.size() - 1);
  while (slots_[i].block != 0) i = (i + 1) & (slots_.size() - 1);
  slots_[i] = slot;
  ++used_;
}

// At most seven eighths of the table are used, and at most five after it was rebuilt: then it is another third of the requests
// until the next time.
void RequestHistory::make_room(size_t requests) {
  if (used_ + requests <= slots_.size() / 8 * 7) return;
  const std::vector<Slot> before =
      std::exchange(slots_, std::vector<Slot>(std::bit_ceil(std::max<size_t>(requests_ * 8 / 5, 64))));
  used_ = 0;
  for (const Slot& slot : before) {
    if (slot.block != 0 && is_known(slot.block)) insert(slot);
  }
}

}  // namespace stator::cluster
