// Where remembered requests go as they grow old, and where they are found again.
#include "cluster/replica/request_memory.h"

#include <algorithm>

namespace stator::cluster {
namespace {

// Rows of forgotten requests that go with one batch of rows.
constexpr size_t kForgottenRowsPerBatch = 256;

}  // namespace

RequestMemory::RequestMemory(model::PartitionId partition, HistoryLimits limits)
    : request_ids_(limits.memory_bytes_max), history_(partition, limits) {
  request_ids_.on_disk(0);
}

void RequestMemory::remember(const RequestId& id, model::Stamp stamp, raft::Index index, api::Result<api::Answer> outcome) {
  const RequestIds::Remembered& remembered = request_ids_.remember(id, stamp, index, std::move(outcome));
  if (index > history_.end()) history_.answered(remembered.outcome.bytes());
}

void RequestMemory::remember(RememberedRequest request) {
  rows_.emplace_back(request.stamp, request_row_key(request.index, request.id));
  remember(request.id, request.stamp, request.index, std::move(request.outcome));
}

void RequestMemory::write(raft::Index applied, model::Stamp stamp, std::vector<RowWrite>& rows) {
  if (history_.waiting_memory_bytes() > bytes_max_) history_due_ = true;
  history_.write(request_ids_, applied, stamp, std::exchange(history_due_, false), rows);
  for (size_t i = 0; i < kForgottenRowsPerBatch && !rows_.empty(); ++i) {
    if (rows_.front().first.micros + kRequestIdRetentionMicros >= stamp.micros) return;
    const RequestRowKey& key = rows_.front().second;
    rows.push_back({model::RowKind::kRequest, std::string(key.data(), key.size()), std::nullopt});
    rows_.pop_front();
  }
}

void RequestMemory::forget_before(uint64_t now_micros) {
  request_ids_.forget_before(model::Stamp{now_micros});
  history_.forget_before(model::Stamp{now_micros});
  history_due_ = request_ids_.oldest_index_after(history_.end()).has_value();
}

std::optional<raft::Index> RequestMemory::first_in_log_alone(raft::Index synced) const {
  const std::optional<raft::Index> in_memory = request_ids_.oldest_index_after(rows_index_);
  const std::optional<raft::Index> in_block = history_.first_unsynced(synced);
  if (!in_memory || !in_block) return in_memory ? in_memory : in_block;
  return std::min(*in_memory, *in_block);
}

void RequestMemory::recall(const StoredRow& row, raft::Index applied, uint64_t now_micros) {
  if (row.kind == model::RowKind::kRequestBlock) {
    history_.recall(row);
    return written(applied);
  }
  std::optional<RememberedRequest> request = decode_request_row(row);
  if (!request) {  // nothing but the memory of this request is lost
    RequestRowKey key;
    if (row.key.size() != key.size()) return;  // nobody writes such a row: it stays
    std::copy(row.key.begin(), row.key.end(), key.begin());
    rows_.emplace_back(rows_.empty() ? model::Stamp() : rows_.back().first, key);
    return;
  }
  rows_index_ = std::max(rows_index_, request->index);
  remember(std::move(*request));
  request_ids_.forget_before(model::Stamp{now_micros});  // of one that is too old the row's key stays
}

void RequestMemory::write_blocks_for(model::PartitionId half, raft::Index up_to, std::vector<RowWrite>& rows) const {
  constexpr HistoryLimits kLimits;
  raft::Index written = 0;
  size_t requests = 0;
  size_t bytes = 0;
  request_ids_.visit(0, up_to, [&](const RequestId&, const RequestIds::Remembered& remembered) {
    if (remembered.index == written) return;  // a block has whole entries
    bytes += remembered.outcome.bytes();
    if (++requests < kLimits.block_requests && bytes < kLimits.block_bytes) return;
    write_request_block(half, request_ids_, written, remembered.index, rows);
    written = remembered.index;
    requests = bytes = 0;
  });
  write_request_block(half, request_ids_, written, up_to, rows);
}

std::vector<StoredRow> RequestMemory::rows(raft::Index above, raft::Index up_to) const {
  std::vector<StoredRow> rows;
  request_ids_.visit(above, up_to, [&](const RequestId& id, const RequestIds::Remembered& remembered) {
    rows.push_back(encode_request_row({id, remembered.stamp, remembered.index, remembered.outcome.get()}));
  });
  return rows;
}

void RequestMemory::replace(const std::vector<StoredRow>& blocks, std::vector<RememberedRequest> requests, raft::Index applied) {
  request_ids_.clear();
  rows_.clear();
  history_.clear();
  for (const StoredRow& row : blocks) history_.recall(row);
  written(applied);
  for (RememberedRequest& request : requests) remember(std::move(request));
  rows_index_ = applied;
}

}  // namespace stator::cluster
