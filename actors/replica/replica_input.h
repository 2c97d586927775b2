// What comes to a replica from other threads: clients' calls, completions of disk work, wishes of group 0.
// Values that are moved once, into the replica's mailbox (mailbox.h).
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "actors/replica/upkeep.h"
#include "actors/runtime/mailbox.h"
#include "api/answer.h"
#include "api/operation.h"
#include "cluster/log/log_entry.h"
#include "cluster/log/metadata_command.h"
#include "cluster/log/request_ids.h"
#include "cluster/log/split.h"
#include "cluster/log/state_machine.h"
#include "model/table.h"
#include "net/gateway/dispatcher.h"
#include "net/socket/unique_function.h"
#include "os/memory_queue.h"
#include "raft/messages.h"
#include "storage/files/error.h"

namespace stator::actors {

// A write, or an operation that may turn out to be one. `done` is called exactly once.
struct WriteCall {
  cluster::Action action;
  std::optional<cluster::RequestId> id;
  net::Done done;
  bool repeated = false;  // cluster::Command's, as the others
  os::WorkTicket ticket = {};
  bool in_large_batch = false;  // see long_inputs.h
  uint8_t attempt = 0;          // these two are cluster::Command's as well
  std::shared_ptr<const api::Error> refusal = nullptr;
};

// A step of a transaction. `keys`: of its parts.
WriteCall step_call(api::RequestPtr step, std::vector<std::string> keys, net::Done done, bool repeated,
                    raft::ReadVoucher voucher = {});

// What a node asks of group 0 (cluster/log/metadata_command.h).
struct MetadataCall {
  std::shared_ptr<const cluster::MetadataCommand> command;
  net::Done done;
};

// A read of items/. Called exactly once: with null where it may read now (then on a reader's thread), else
// with the error.
using ReadJob = net::UniqueFunction<void(const api::Error*)>;
struct ReadCall {
  ReadJob job;
  os::WorkTicket ticket = {model::WorkClass::kItem};
  raft::ReadVoucher voucher = {};  // may spare a consistent read its round of confirmation
};

struct LoadedRow {
  cluster::RowLoad load;
  api::Result<api::StoredItemPtr> row;
  uint64_t collection_bytes = 0;  // where the load asked for them
};
struct RowsLoaded {
  std::vector<LoadedRow> rows;
  bool more_on_disk = false;  // other rows of the same load follow
};
struct Persisted {
  uint64_t id = 0;
  std::optional<storage::Error> error;
};
struct Applied {
  raft::Index index = 0;
  std::optional<storage::Error> error;
};
struct LogLoaded {
  uint64_t id = 0;
  std::vector<raft::Entry> entries;
  os::MemoryLeasePtr memory = nullptr;
};
struct ItemsSynced {
  raft::Index index = 0;
};
struct Configure {
  model::Table table;
};
struct Campaign {};
// So many times kTick has passed (ticker.h).
struct Tick {
  uint32_t count = 1;
};
// What a replica on another node says.
struct Step {
  raft::Message message;
  os::MemoryLeasePtr memory = nullptr;  // of large entries, until the replica counts them
};
// The connection to this member's node is lost.
struct PeerLost {
  model::ReplicaId replica;
};
// What the group's leader writes, and who should belong to the group, by group 0.
struct Reconfigure {
  raft::Membership members;  // where group 0 was heard since the replica began to lead ...
  raft::Term term = 0;       // ... in this term; 0: it was not, and what is known of members may be old
  uint32_t active_version = cluster::kLogFormatVersion;
  bool operator==(const Reconfigure&) const = default;
};
// This node is impaired, so that others should lead, or is no longer.
struct BeReluctant {
  bool reluctant = false;
};
// A stage of this node stands still, so clients should stop waiting for it.
struct NodeHung {};
// Hand the leadership to this member, if it is ours.
struct Transfer {
  model::ReplicaId to;
  bool urgent = false;  // even if that discards a snapshot on its way
};
// The writes that wait for memory may go on. The reservation is null if memory has become free without one.
struct WriteMemory {
  os::MemoryLeasePtr reservation = nullptr;
};
struct Room {};  // a queue that was full has room again
// Runs on the replica's actor: for what only it may read (group 0's tables).
struct Run {
  net::UniqueFunction<void()> function;
};

using ReplicaInput =
    std::variant<WriteCall, ReadCall, MetadataCall, RowsLoaded, Persisted, Applied, LogLoaded, ItemsSynced, Configure, Campaign,
                 Tick, Step, PeerLost, Reconfigure, BeReluctant, NodeHung, Transfer, WriteMemory, UpkeepTick, DesiredSplit,
                 AwaitIndexes, Resume, Room, Run>;

using ReplicaMailbox = Mailbox<ReplicaInput>;

}  // namespace stator::actors
