// Adding up the reports of partitions, and the encoding of reports.
#include "cluster/regions/reports.h"

#include <algorithm>

#include "cluster/log/body_codec.h"
#include "schemas/region_writes.capnp.h"

namespace stator::cluster {
namespace {

// Ranges overlap when a report from before a split meets one from after it.
bool covers_all_keys(std::vector<PartitionReport>& reports) {
  std::sort(reports.begin(), reports.end(), [](const auto& a, const auto& b) { return a.range.from < b.range.from; });
  std::string_view end;
  for (const PartitionReport& report : reports) {
    if (report.range.from > end) return false;
    if (report.range.to.empty()) return true;
    end = std::max<std::string_view>(end, report.range.to);
  }
  return false;
}

void add_peer_figures(std::vector<PeerFigures>& sums, const PeerFigures& peer) {
  const auto sum = std::ranges::find(sums, peer.member, &PeerFigures::member);
  if (sum == sums.end()) return sums.push_back(peer);
  sum->lag_micros = std::max(sum->lag_micros, peer.lag_micros);
  sum->pending += peer.pending;
  sum->conflicts += peer.conflicts;
  sum->resyncing |= peer.resyncing;
}

void add_continuity(Continuity& sum, const Continuity& part) {
  sum.complete = std::min(sum.complete, part.complete);
  sum.covered = std::max(sum.covered, part.covered);
  sum.trusted |= part.trusted;
  sum.outdated |= part.outdated;
}

void write_lane_summary(const LaneSummary& summary, schemas::LaneSummary::Builder out) {
  out.setEpoch(summary.epoch);
  out.setClosed(summary.closed.micros);
  out.setFloor(summary.floor.micros);
  out.setFilled(summary.filled);
  out.setDrained(summary.drained);
  out.setTombstones(summary.tombstones);
  out.setComplete(summary.continuity.complete.micros);
  out.setCovered(summary.continuity.covered);
  out.setWhole(summary.continuity.whole);
  out.setTrusted(summary.continuity.trusted);
  out.setOutdated(summary.continuity.outdated);
  out.setLocked(summary.locked);
  out.setHasItems(summary.has_items);
  auto peers = out.initPeers(static_cast<uint>(summary.peers.size()));
  for (uint i = 0; i < peers.size(); ++i) {
    const PeerFigures& peer = summary.peers[i];
    peers[i].setMember(peer.member);
    peers[i].setLagMicros(peer.lag_micros);
    peers[i].setPending(peer.pending);
    peers[i].setConflicts(peer.conflicts);
    peers[i].setResyncing(peer.resyncing);
  }
}

LaneSummary read_lane_summary(schemas::LaneSummary::Reader in) {
  LaneSummary summary;
  summary.epoch = in.getEpoch();
  summary.closed = model::Stamp{in.getClosed()};
  summary.floor = model::Stamp{in.getFloor()};
  summary.filled = in.getFilled();
  summary.drained = in.getDrained();
  summary.tombstones = in.getTombstones();
  summary.continuity = {model::Stamp{in.getComplete()}, in.getCovered(), in.getWhole(), in.getTrusted(), in.getOutdated()};
  summary.locked = in.getLocked();
  summary.has_items = in.getHasItems();
  for (const auto peer : in.getPeers())
    summary.peers.push_back({peer.getMember(), peer.getLagMicros(), peer.getPending(), peer.getConflicts(), peer.getResyncing()});
  return summary;
}

}  // namespace

const PeerFigures* LaneSummary::peer(uint16_t member) const {
  const auto found = std::ranges::find(peers, member, &PeerFigures::member);
  return found == peers.end() ? nullptr : &*found;
}

LaneSummary summarize(std::vector<PartitionReport> reports, uint64_t epoch) {
  std::erase_if(reports, [epoch](const PartitionReport& report) { return report.summary.epoch != epoch; });
  LaneSummary sum;
  sum.epoch = epoch;
  if (covers_all_keys(reports)) {
    sum.closed = sum.continuity.complete = model::Stamp{UINT64_MAX};
    sum.filled = sum.drained = sum.continuity.whole = true;
  }
  for (const PartitionReport& report : reports) {
    const LaneSummary& part = report.summary;
    sum.closed = std::min(sum.closed, part.closed);
    sum.floor = std::max(sum.floor, part.floor);
    sum.filled &= part.filled;
    sum.drained &= part.drained;
    sum.has_items |= part.has_items;
    sum.tombstones += part.tombstones;
    add_continuity(sum.continuity, part.continuity);
    for (const PeerFigures& peer : part.peers) add_peer_figures(sum.peers, peer);
  }
  return sum;
}

std::string encode_partition_report(const PartitionReport& report) {
  capnp::MallocMessageBuilder message(words_for(0));
  auto out = message.initRoot<schemas::PartitionReport>();
  out.setFrom(data_of(report.range.from));
  out.setTo(data_of(report.range.to));
  write_lane_summary(report.summary, out.initSummary());
  return flatten(message);
}

std::optional<PartitionReport> decode_partition_report(std::string_view body) {
  auto decoded = decode_body<PartitionReport>(body, false, [](BodyReader& reader) -> model::Result<PartitionReport, bool> {
    const auto in = reader.root<schemas::PartitionReport>();
    return PartitionReport{{std::string(view_of(in.getFrom())), std::string(view_of(in.getTo()))},
                           read_lane_summary(in.getSummary())};
  });
  return decoded.ok() ? std::optional(std::move(*decoded)) : std::nullopt;
}

std::string encode_region_report(const RegionReport& report) {
  capnp::MallocMessageBuilder message(words_for(256 * report.tables.size()));
  auto out = message.initRoot<schemas::RegionReport>();
  out.setClock(report.clock.micros);
  auto tables = out.initTables(static_cast<uint>(report.tables.size()));
  for (uint i = 0; i < tables.size(); ++i) {
    tables[i].setGlobalId(report.tables[i].global_id);
    tables[i].setMember(report.tables[i].member);
    write_lane_summary(report.tables[i].summary, tables[i].initSummary());
  }
  return flatten(message);
}

std::optional<RegionReport> decode_region_report(std::string_view body) {
  auto decoded = decode_body<RegionReport>(body, false, [](BodyReader& reader) -> model::Result<RegionReport, bool> {
    const auto in = reader.root<schemas::RegionReport>();
    RegionReport report{model::Stamp{in.getClock()}, {}};
    for (const auto table : in.getTables())
      report.tables.push_back({table.getGlobalId(), table.getMember(), read_lane_summary(table.getSummary())});
    return report;
  });
  return decoded.ok() ? std::optional(std::move(*decoded)) : std::nullopt;
}

}  // namespace stator::cluster
