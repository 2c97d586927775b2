// The horizon and the progress of a global table, from its members' summaries.
#include "cluster/regions/progress.h"

#include <algorithm>

namespace stator::cluster {

void MemberReports::record(const model::Replication& replication, uint16_t member, LaneSummary summary) {
  if (summary.epoch != replication.epoch || !replication.find(member)) return;
  std::erase_if(summaries_, [&](const auto& known) { return known.second.epoch != replication.epoch; });
  // While a partition elects a leader its region says less than before, but what it said is still true.
  LaneSummary& known = summaries_[member];
  summary.closed = std::max(summary.closed, known.closed);
  summary.floor = std::max(summary.floor, known.floor);
  summary.filled |= known.filled;
  summary.drained |= known.drained;
  known = std::move(summary);
}

const LaneSummary* MemberReports::find(const model::Replication& replication, uint16_t member) const {
  const auto found = summaries_.find(member);
  return found != summaries_.end() && found->second.epoch == replication.epoch ? &found->second : nullptr;
}

std::optional<Horizon> MemberReports::horizon(const model::Replication& replication) const {
  Horizon horizon{model::Stamp{UINT64_MAX}, {}};
  for (const model::RegionMember& member : replication.members) {
    const LaneSummary* summary = find(replication, member.number);
    if (summary == nullptr || summary->closed == model::Stamp{}) return std::nullopt;
    horizon.closed = std::min(horizon.closed, summary->closed);
    horizon.highest_floor = std::max(horizon.highest_floor, summary->floor);
  }
  return horizon;
}

TableProgress MemberReports::progress(const model::Replication& replication) const {
  TableProgress progress;
  progress.epoch = replication.epoch;
  const LaneSummary* own = find(replication, replication.self);
  if (own != nullptr) {
    progress.filled = own->filled;
    progress.drained = own->drained;
    progress.tombstones = own->tombstones;
  }
  for (const model::RegionMember& member : replication.members) {
    if (member.number == replication.self) continue;
    PeerProgress& peer = progress.peers.emplace_back();
    peer.member = member.number;
    peer.region = member.region;
    if (const PeerFigures* sent = own ? own->peer(member.number) : nullptr) {
      peer.lag_micros = sent->lag_micros;
      peer.pending_writes = sent->pending;
      peer.conflicts = sent->conflicts;
      peer.resyncing = sent->resyncing;
    }
    const LaneSummary* theirs = find(replication, member.number);
    if (theirs == nullptr) continue;
    peer.filled = theirs->filled;
    peer.drained = theirs->drained;
    if (const PeerFigures* received = theirs->peer(replication.self)) peer.conflicts += received->conflicts;
  }
  return progress;
}

}  // namespace stator::cluster
