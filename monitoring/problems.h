// The one definition of health: the kinds of problems that a cluster can have. Nodes report their problems in GET /problems and
// in the metric stator_problems; the console, `stator cluster status` and the alerts all show those. Pure.
//
// To add a kind, extend the enum and the table in problems.cpp. tests/tidy/test_monitoring.py then asks for its alert and for its
// section of the runbook.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace stator::monitoring {

class Scrape;

// The worst first.
enum class ProblemKind : uint8_t {
  kMajorityLost,
  kNoLeader,
  kStorageDamaged,
  kDiskFull,
  kRegionReplicaDamaged,
  kCertificateExpired,
  kNodeDown,
  kNodeCrashing,
  kNodeImpaired,
  kLinkBroken,
  kRebuilding,
  kNotServing,
  kUnderReplicated,
  kReplicasMoving,
  kNoRoomForReplicas,
  kFaultToleranceLow,
  kNodeIdClaimed,
  kClockSkewed,
  kWeakProtections,
  kReloadFailing,
  kSettingsDiffer,
  kRegionUnreachable,
  kConnectionLimit,
  kTriggerFailing,
  kJobFailing,
  kWorkStalled,
  kVectorMemoryLow,
  kWorkWaiting,
  kLinkSlow,
  kStorageMemoryLow,
  kStorageBlocksSmall,
  kCollectionsSplit,
  kCollectionKeptWhole,
  kHotKey,
  kCertificateExpiring,
  kMovesPaused,
  kBuildsDiffer,
  kNodeDrained,
  kRegionCut,
};

// It carries all that its kind says, so that a reader can show the problems of a newer version.
struct Problem {
  std::string kind;
  // As the alert's: "critical" if requests fail or data is at risk, "warning", or "info" for what leaves the cluster healthy.
  std::string severity;
  std::string subject;  // "node 3", "table Music"; empty: the cluster. Reports of one kind and subject are one problem.
  std::string text;
  std::string advice;
  std::string runbook;           // the anchor of its section in docs/runbook.md
  bool blocks_restarts = false;  // no node should be stopped meanwhile
  std::string reason = {};       // why a node cannot be reached, if that is known; the advice then depends on it

  std::string text_with_reason() const { return reason.empty() ? text : text + ": " + reason; }
  bool is(ProblemKind other) const;
  // False for what is only shown.
  bool is_unhealthy() const { return severity != "info"; }
};
using Problems = std::vector<Problem>;

Problem make_problem(ProblemKind kind, std::string subject, std::string text);
std::string node_subject(uint64_t node);

bool has_problem(const Problems& problems, ProblemKind kind);
bool has_problem(const Problems& problems, ProblemKind kind, const std::string& subject);

// Sorts them, the worst first, and replaces all but the first 20 of each kind with their count.
Problems summarize_problems(const Problems& problems);
// The metric stator_problems, with a series for every kind.
void write_problem_counts(const Problems& problems, Scrape& out);

}  // namespace stator::monitoring
