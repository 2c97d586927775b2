// ReplicaConfig: what a replica (replica.h) is told at its birth: which group it belongs to, and its bounds. Pure.
#pragma once

#include <cstddef>
#include <cstdint>

#include "cluster/log/log_entry.h"
#include "cluster/replica/request_history.h"
#include "model/ids.h"
#include "raft/node.h"

namespace stator::cluster {

struct ReplicaConfig {
  model::PartitionId partition;
  model::TableId table;  // none for group 0
  uint32_t formats_max = kLogFormatVersion;  // the newest format that this binary reads: it stops at a newer entry
  raft::Config raft;  // seal and unseal are set by the replica
  // Proposed and not applied yet, in bytes: commands are refused beyond (docs/internals/protocols.md, protocol 2).
  // Together with kLogBodyMax at most raft.uncommitted_bytes_max, so that a proposal never fails for want of
  // space.
  size_t unapplied_bytes_max = 16 * 1024 * 1024;
  HistoryLimits history;  // of requests that are remembered on the disk
  // Clients that wait for a row, a commit or a confirmation; more are refused.
  size_t waiting_max = 65'536;
  // This many entries may always be uncommitted, and more if the followers are distant (pipeline_depth.h). Beyond that, evaluated
  // writes wait and share an entry, as far as one body goes.
  raft::Index entries_in_flight_min = 1;
  // The log is cut only where that frees so many entries: each cut is a synced write.
  raft::Index log_cut_entries_min = 1024;
  // A stored log above this is cut beyond the members that lack half of it: they get a snapshot.
  uint64_t log_bytes_max = 256 * 1024 * 1024;
  // The receiver of a snapshot may lack this much of the log, and more as the snapshot advances (snapshot_transfers.h).
  uint64_t snapshot_log_bytes = 256 * 1024 * 1024;
  // In a single process all replicas write one log, in order, and commit whatever is in it. A decision that follows a token's
  // claim into that log is never durable without it, so the claim is answered before its sync, and both share one.
  bool shares_log = false;
};

// Why a replica stopped for good: it must be closed, and its node says so. It takes no inputs but completions
// any more, so that another replica leads, and answers what waits.
struct ReplicaFailure {
  LogEntryError error;
  raft::Index index = 0;
};

}  // namespace stator::cluster
