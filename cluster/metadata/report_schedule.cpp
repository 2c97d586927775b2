// Compares a report with the last one, and takes turns among the peers.
#include "cluster/metadata/report_schedule.h"

#include <utility>

namespace stator::cluster {

std::vector<model::NodeId> ReportSchedule::recipients(Report report, model::NodeId metadata_leader) {
  report.disk.reset();
  report.consumed.reset();
  report.load.clear();
  for (Leadership& leadership : report.partitions) {
    leadership.totals = {};
    leadership.copied_bytes = 0;
  }
  const std::string before = std::exchange(told_, encode_report(report));
  const size_t peers = report.reaches.size();
  if (before != told_ || !metadata_leader || peers <= kReportTurnsPerRound) return std::move(report.reaches);
  std::vector<model::NodeId> chosen;
  for (size_t i = 0; i < peers; ++i) {
    const model::NodeId peer = report.reaches[(next_turn_ + i) % peers];
    if (i < kReportTurnsPerRound || peer == metadata_leader) chosen.push_back(peer);
  }
  next_turn_ = (next_turn_ + kReportTurnsPerRound) % peers;
  return chosen;
}

}  // namespace stator::cluster
