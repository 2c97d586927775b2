// The bookkeeping of snapshot transfers, and the checks of a received snapshot.
#include "cluster/replica/snapshot_transfers.h"

#include <utility>

#include "model/assert.h"

namespace stator::cluster {

void SnapshotTransfers::take_work(raft::Ready& ready, raft::Index applied, ReplicaOutputs& out) {
  for (const raft::SnapshotClose& close : ready.snapshot_closes) {
    auto it = outgoing_.find(close.to);
    if (it != outgoing_.end() && it->second.stream == close.stream) outgoing_.erase(it);
    out.snapshot_closes.push_back(close);
  }
  for (const raft::SnapshotRequest& request : ready.snapshot_requests) {
    Outgoing& outgoing = outgoing_[request.to];
    // The snapshot is opened later, so its index will be at least this.
    if (outgoing.stream != request.stream) outgoing = {request.stream, applied};
    out.snapshot_requests.push_back(request);
  }
  if (ready.snapshot_abandoned) {
    receiving_.reset();
    received_.reset();
    out.snapshot_pieces.clear();
    out.snapshot_abandoned = true;
  }
  for (raft::SnapshotPiece& piece : ready.snapshot_chunks) {
    receiving_ = Incoming{piece.chunk.stream, piece.chunk.meta};
    out.snapshot_pieces.push_back(std::move(piece));
  }
}

void SnapshotTransfers::set_sent_index(model::ReplicaId to, uint64_t stream, raft::Index index) {
  if (const auto it = outgoing_.find(to); it != outgoing_.end() && it->second.stream == stream) it->second.index = index;
}

std::optional<raft::Index> SnapshotTransfers::sent_index(model::ReplicaId to) const {
  const auto it = outgoing_.find(to);
  return it == outgoing_.end() ? std::nullopt : std::optional(it->second.index);
}

bool SnapshotTransfers::complete(SnapshotState whole, StateMachine& machine) {
  STATOR_ASSERT(receiving_, "a snapshot is complete only after its pieces");
  received_.reset();
  const raft::SnapshotMeta& meta = receiving_->meta;
  if (whole.state.index != meta.index || whole.state.term != meta.term) return false;
  Received received;
  received.state = std::move(whole.state);
  received.state.membership = meta.membership;
  std::vector<StoredRow> machine_rows;
  for (StoredRow& row : whole.rows) {
    if (row.kind == model::RowKind::kRequestBlock) {
      received.blocks.push_back(std::move(row));
      continue;
    }
    if (row.kind != model::RowKind::kRequest) {
      machine_rows.push_back(std::move(row));
      continue;
    }
    std::optional<RememberedRequest> request = decode_request_row(row);
    const bool in_order = request && request->index <= received.state.index &&
                          (received.requests.empty() || received.requests.back().stamp <= request->stamp);
    if (!in_order) return false;
    received.requests.push_back(std::move(*request));
  }
  auto install = machine.prepare_install(machine_rows);
  if (!install.ok()) return false;
  received.install = std::move(*install);
  received_ = std::move(received);
  return true;
}

SnapshotTransfers::Received SnapshotTransfers::begin_install(const raft::SnapshotMeta& meta, uint64_t persist_id) {
  STATOR_ASSERT(received_ && received_->state.index == meta.index, "what is installed was received whole");
  STATOR_ASSERT(persist_id != 0, "an install writes to the log");
  Received received = std::move(*received_);
  received_.reset();
  receiving_.reset();
  install_id_ = persist_id;
  return received;
}

bool SnapshotTransfers::finish_install(uint64_t persist_id) {
  if (!installing() || persist_id < install_id_) return false;
  install_id_ = 0;
  return true;
}

}  // namespace stator::cluster
