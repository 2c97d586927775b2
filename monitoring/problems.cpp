// The table of the kinds of problems.
#include "monitoring/problems.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "model/assert.h"
#include "model/outside_text.h"
#include "model/text.h"
#include "monitoring/families.h"

namespace stator::monitoring {
namespace {

constexpr size_t kProblemsOfOneKindMax = 20;

struct ProblemKindRow {
  ProblemKind kind;
  std::string_view name;
  std::string_view severity;
  std::string_view alert;  // in monitoring/alerts.yml, and the title of a section of docs/runbook.md
  bool blocks_restarts;
  std::string_view advice;
};

constexpr auto kProblemKinds = std::to_array<ProblemKindRow>({
    {ProblemKind::kMajorityLost, "majority_lost", "critical", "StatorMajorityLost", true,
     "Bring the missing nodes back with their data folders, and nothing is lost. Do not empty any folder."},
    {ProblemKind::kNoLeader, "no_leader", "critical", "StatorPartitionsWithoutLeader", true,
     "An election takes seconds. If it takes longer, start the nodes that hold the replicas."},
    {ProblemKind::kStorageDamaged, "storage_damaged", "critical", "StatorStorageDamaged", true,
     "Check the disk. A node of a cluster is rebuilt from its peers; a single process needs `stator repair`."},
    {ProblemKind::kDiskFull, "disk_full", "critical", "StatorDiskFull", false,
     "Enlarge the disk or delete data, so that more than --disk-reserve is free. Stream records and unarchived changes stay "
     "unless you accept their loss with `stator space discard`. "
     "In a cluster, you can also add a node in the same zone. Never delete files in a data folder."},
    {ProblemKind::kRegionReplicaDamaged, "region_replica_damaged", "critical", "StatorRegionReplicaDamaged", false,
     "Replace the replica. `stator region list` names the steps."},
    {ProblemKind::kCertificateExpired, "certificate_expired", "critical", "StatorCertificateExpired", false,
     "Renew the certificate; nodes reload it without a restart. Until then, new connections fail, so do not restart a node."},
    {ProblemKind::kNodeDown, "node_down", "warning", "StatorNodeDisconnected", true,
     "Start or resume the node, or repair the network. If its machine is gone for good, decommission it."},
    {ProblemKind::kNodeCrashing, "node_crashing", "warning", "StatorNodeCrashing", false,
     "Look for the cause in the node's log, and in the kernel's log for a lack of memory."},
    {ProblemKind::kNodeImpaired, "node_impaired", "warning", "StatorNodeImpaired", true,
     "Repair the node's disk, network or master key, or restart it if it is stuck. Healthy nodes take over its work until then. "
     "If all nodes are stuck, check their shared storage instead."},
    {ProblemKind::kLinkBroken, "link_broken", "warning", "StatorLinkBroken", true,
     "Repair the network between the two nodes. Until then, do not stop the node that relays their traffic."},
    {ProblemKind::kRebuilding, "rebuilding", "warning", "StatorNodeRebuilding", true,
     "Wait until the node has copied its replicas. Do not stop another node before that."},
    {ProblemKind::kNotServing, "not_serving", "warning", "StatorNodeNotServing", true,
     "Wait if the node is starting or stopping. Otherwise its log names the cause."},
    {ProblemKind::kUnderReplicated, "under_replicated", "warning", "StatorUnderReplicated", true,
     "Do not stop a node now. If the replicas do not catch up, check the disk and the network of their node."},
    {ProblemKind::kReplicasMoving, "replicas_moving", "warning", "StatorReplicasMoving", true,
     "Wait for this to end before you stop a node."},
    {ProblemKind::kNoRoomForReplicas, "no_room_for_replicas", "warning", "StatorNoRoomForReplicas", false,
     "Enlarge the disks, add nodes, or bring the missing nodes back. The remaining replicas keep serving."},
    {ProblemKind::kFaultToleranceLow, "fault_tolerance_low", "warning", "StatorFaultToleranceLow", false,
     "Give each zone a healthy node with enough disk space, and resume moves if they are paused."},
    {ProblemKind::kNodeIdClaimed, "node_id_claimed", "warning", "StatorNodeIdClaimed", false,
     "If the id was copied by mistake, stop that process. If the node is gone for good, run `stator cluster replace`."},
    {ProblemKind::kClockSkewed, "clock_astray", "warning", "StatorClockAstray", false,
     "Fix the time synchronization of the node. It needs no restart."},
    {ProblemKind::kWeakProtections, "weak_protections", "warning", "StatorWeakProtections", false,
     "Restart the weaker nodes with the settings that are named."},
    {ProblemKind::kReloadFailing, "reload_failing", "warning", "StatorReloadFailing", true,
     "Correct the file or put the previous one back. Do not restart the node before that: it still has the one that works."},
    {ProblemKind::kSettingsDiffer, "settings_differ", "warning", "StatorSettingsDiffer", false,
     "Give all nodes the same value, and restart those that you changed, one at a time."},
    {ProblemKind::kRegionUnreachable, "region_unreachable", "warning", "StatorRegionUnreachable", false,
     "Check the other region and the network between the regions. Replication catches up by itself."},
    {ProblemKind::kConnectionLimit, "connection_limit", "warning", "StatorConnectionLimit", false,
     "Look for a program at that address that creates clients and never closes them. Idle connections make room for new ones."},
    {ProblemKind::kTriggerFailing, "trigger_failing", "warning", "StatorTriggerFailing", false,
     "Fix the receiver. `stator stream groups` shows the last error."},
    {ProblemKind::kJobFailing, "job_failing", "warning", "StatorJobFailing", false,
     "Remove the cause that the error names. The job is retried automatically."},
    {ProblemKind::kWorkStalled, "work_stalled", "warning", "StatorWorkStalled", false,
     "The node keeps its clients. Check whether its disk hangs or is full. If it does not, restart the node."},
    {ProblemKind::kVectorMemoryLow, "vector_memory_low", "warning", "StatorVectorMemoryLow", false,
     "Raise --vector-memory or add nodes. Searches still work, but take longer."},
    {ProblemKind::kWorkWaiting, "work_waiting", "info", "StatorWorkWaiting", false,
     "The work goes on by itself once it has what it waits for. The runbook has a remedy for each cause."},
    {ProblemKind::kLinkSlow, "link_slow", "info", "StatorLinkSlow", false,
     "Check the node's network, unless it was placed far from the others on purpose."},
    {ProblemKind::kStorageMemoryLow, "storage_memory_low", "info", "StatorStorageMemoryLow", false,
     "Add nodes, or raise the limit that is named: --memory, or that on open files to 12,000 more than the storage files. Reads "
     "still work, but take longer."},
    {ProblemKind::kStorageBlocksSmall, "storage_blocks_small", "info", "StatorStorageBlocksSmall", false,
     "Restart the node when it is convenient. Its new storage files then need less memory."},
    {ProblemKind::kCollectionsSplit, "collections_split", "info", "StatorCollectionsSplit", false,
     "If the order of each item is enough, tag the table with stator:split-collections=on. Otherwise copy it into a new table "
     "that has a stream."},
    {ProblemKind::kCollectionKeptWhole, "collection_kept_whole", "info", "StatorCollectionKeptWhole", false,
     "This keeps its stream records in order. If the order of each item is enough, tag the table with "
     "stator:split-collections=on."},
    {ProblemKind::kHotKey, "hot_key", "info", "StatorHotKey", false,
     "Contributor Insights shows the key. Spread its requests over several partition keys, or cache the item."},
    {ProblemKind::kCertificateExpiring, "certificate_expiring", "info", "StatorCertificateExpiring", false,
     "Renew the certificate; nodes reload it without a restart."},
    {ProblemKind::kMovesPaused, "moves_paused", "info", "StatorMovesPaused", false,
     "`stator cluster resume-moves` lets replicas move again."},
    {ProblemKind::kBuildsDiffer, "builds_differ", "info", "StatorBuildsDiffer", false,
     "Finish the upgrade, or go back on all nodes."},
    {ProblemKind::kNodeDrained, "node_drained", "info", "StatorNodeDrained", false,
     "`stator cluster undrain` returns the node to service."},
    {ProblemKind::kRegionCut, "region_cut", "info", "StatorRegionCut", false,
     "`stator cluster heal` connects the regions again."},
});

const ProblemKindRow& row_of_problem_kind(ProblemKind kind) {
  const auto* row = std::ranges::find(kProblemKinds, kind, &ProblemKindRow::kind);
  STATOR_ASSERT(row != kProblemKinds.end(), "every kind of problem has a row");
  return *row;
}

}  // namespace

bool Problem::is(ProblemKind other) const { return kind == row_of_problem_kind(other).name; }

Problem make_problem(ProblemKind kind, std::string subject, std::string text) {
  const ProblemKindRow& row = row_of_problem_kind(kind);
  std::string anchor = model::lower_case(row.alert);
  return {.kind = std::string(row.name),
          .severity = std::string(row.severity),
          .subject = std::move(subject),
          .text = model::redacted(text),
          .advice = std::string(row.advice),
          .runbook = std::move(anchor),
          .blocks_restarts = row.blocks_restarts};
}

std::string node_subject(uint64_t node) { return "node " + std::to_string(node); }

bool has_problem(const Problems& problems, ProblemKind kind) {
  return std::ranges::any_of(problems, [&](const Problem& problem) { return problem.is(kind); });
}

bool has_problem(const Problems& problems, ProblemKind kind, const std::string& subject) {
  return std::ranges::any_of(problems, [&](const Problem& problem) { return problem.is(kind) && problem.subject == subject; });
}

Problems summarize_problems(const Problems& problems) {
  Problems summary;
  for (const ProblemKindRow& row : kProblemKinds) {
    size_t count = 0;
    for (const Problem& problem : problems) {
      if (problem.kind == row.name && ++count <= kProblemsOfOneKindMax) summary.push_back(problem);
    }
    if (count <= kProblemsOfOneKindMax) continue;
    const std::string more = std::to_string(count - kProblemsOfOneKindMax);
    summary.push_back(make_problem(row.kind, "others", "problems of the kind " + std::string(row.name) + " not listed: " + more));
  }
  return summary;
}

void write_problem_counts(const Problems& problems, Scrape& out) {
  auto& counts = out.gauges("stator_problems", "Problems of this kind that the node reports in /problems.", {"kind"});
  for (const ProblemKindRow& row : kProblemKinds)
    counts.add({row.name}, static_cast<double>(std::ranges::count(problems, row.name, &Problem::kind)));
}

}  // namespace stator::monitoring
