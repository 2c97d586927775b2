// Receiving a snapshot piece by piece.
#include "raft/snapshot_receiver.h"

namespace stator::raft {
namespace {

// The window limits an orderly sender long before this does.
constexpr size_t kWaitingPiecesMax = 32;

uint64_t piece_bytes(const SnapshotChunk& chunk) { return chunk.data ? chunk.data->size() : 0; }

}  // namespace

SnapshotReceiver::Verdict SnapshotReceiver::receive(const SnapshotChunk& chunk) {
  Verdict verdict;
  const uint64_t bytes = piece_bytes(chunk);
  if (bytes == 0 && !chunk.done) return verdict;  // would be asked for for ever
  if (!transfer_ || chunk.stream > transfer_->stream) {
    if (chunk.offset != 0) {
      // The middle of a stream whose beginning is not here (this replica restarted): from the start, please.
      verdict.answer = SnapshotAck{chunk.stream, chunk.offset, 0};
      return verdict;
    }
    transfer_ = Transfer{chunk.stream, chunk.meta, 0, Writing{0, bytes, chunk.done}, false};
    verdict.write = true;
    return verdict;
  }
  if (chunk.stream < transfer_->stream || chunk.meta != transfer_->meta) return verdict;
  if (transfer_->writing) keep_if_next(chunk);
  if (transfer_->complete || transfer_->writing) return verdict;
  if (chunk.offset != transfer_->stored) {
    verdict.answer = SnapshotAck{chunk.stream, chunk.offset, transfer_->stored};
    return verdict;
  }
  transfer_->writing = Writing{chunk.offset, bytes, chunk.done};
  verdict.write = true;
  return verdict;
}

void SnapshotReceiver::keep_if_next(const SnapshotChunk& chunk) {
  std::vector<SnapshotChunk>& waiting = transfer_->waiting;
  const uint64_t end = waiting.empty() ? transfer_->writing->offset + transfer_->writing->bytes
                                       : waiting.back().offset + piece_bytes(waiting.back());
  if (chunk.offset == end && waiting.size() < kWaitingPiecesMax) waiting.push_back(chunk);
}

std::optional<SnapshotChunk> SnapshotReceiver::take_next() {
  if (!transfer_ || transfer_->complete || transfer_->writing || transfer_->waiting.empty()) return std::nullopt;
  SnapshotChunk chunk = std::move(transfer_->waiting.front());
  transfer_->waiting.erase(transfer_->waiting.begin());
  transfer_->writing = Writing{chunk.offset, piece_bytes(chunk), chunk.done};
  return chunk;
}

std::optional<SnapshotAck> SnapshotReceiver::stored(uint64_t stream, uint64_t offset) {
  if (!transfer_ || transfer_->stream != stream) return std::nullopt;
  if (!transfer_->writing || transfer_->writing->offset != offset) return std::nullopt;
  transfer_->stored = offset + transfer_->writing->bytes;
  transfer_->complete = transfer_->writing->done;
  transfer_->writing.reset();
  if (transfer_->complete) return std::nullopt;
  return SnapshotAck{stream, offset, transfer_->stored};
}

}  // namespace stator::raft
