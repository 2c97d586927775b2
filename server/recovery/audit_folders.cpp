// Unlike the rebuild, this also reads the part of each log that is applied already.
#include "server/recovery/audit_folders.h"

namespace stator::server {
namespace {

constexpr std::string_view kBadTransactionRow = "a bad row of a transaction";

// Calls `add` for the stored rows of `kind` in the partition's range.
template <class Add>
storage::Result<void> audit_rows(const SurvivingFolder& folder, const RecoveredPartition& one, model::RowKind kind, Add add) {
  const auto replica = folder.replica({one.source->holder, one.source->holder_replica});
  if (!replica) return storage::Failure(replica.error());
  if (!replica->state) return {};
  auto rows = folder.store().items().scan(replica->state->space, kind, one.partition.range);
  for (; rows.valid(); rows.next()) {
    if (!add(rows.key(), rows.value())) return folder.damaged(one.source->holder, kBadTransactionRow);
  }
  return rows.status();
}

storage::Result<void> audit_copy(const SurvivingFolder& folder, const RecoveredPartition& one, TransactionAudit& audit) {
  const GroupCopy& copy = *one.source;
  const storage::ReplicaAddress address{copy.holder, copy.holder_replica};
  const auto replica = folder.replica(address);
  if (!replica) return storage::Failure(replica.error());
  const raft::Index applied = replica->state ? replica->state->applied.index : 0;
  // The items do not need the applied entries, so damage there only shortens the time that can be checked.
  const bool has_applied_log = copy.has_log && folder.is_readable(address, replica->log->first(), applied);
  const raft::Index first = has_applied_log ? replica->log->first() : applied + 1;

  AuditedCopy audited{one.partition.table, one.partition.range, first == 1 ? model::Stamp{} : copy.stamp, copy.stamp,
                      one.current};
  const auto note_first = [&](const cluster::LogHeader& header, const raft::Entry&) -> storage::Result<void> {
    if (first != 1) audited.logged_after.micros = header.stamp.micros - 1;
    return {};
  };
  if (auto read = folder.read_log(address, first, std::min(first, copy.last), note_first); !read) return read;
  audit.begin_copy(audited);

  const auto add_entry = [&](const cluster::LogHeader& header, const raft::Entry& entry) -> storage::Result<void> {
    if (header.kind != cluster::LogKind::kWrite) return {};
    const auto write = cluster::decode_write_body(cluster::log_body(*entry.data));
    if (!write || !audit.add_entry(header, *write)) return folder.damaged(copy.holder, kBadTransactionRow);
    return {};
  };
  const auto add_lock = [&](std::string_view key, std::string_view value) { return audit.add_lock(key, value); };
  if (auto read = folder.read_log(address, first, applied, add_entry); !read) return read;
  if (auto read = audit_rows(folder, one, model::RowKind::kLock, add_lock); !read) return read;
  return folder.read_log(address, applied + 1, copy.last, add_entry);
}

}  // namespace

storage::Result<TransactionFindings> audit_transactions(const RecoveryPlan& plan, std::span<const SurvivingFolder> folders) {
  TransactionAudit audit(plan.state);
  for (const RecoveredPartition& one : plan.partitions) {
    if (plan.state.find(one.partition.table)->index_of) continue;
    if (!one.source) {
      audit.begin_copy({one.partition.table, one.partition.range, {}, {}});
    } else if (auto read = audit_copy(folders[one.source->folder], one, audit); !read) {
      return storage::Failure(read.error());
    }
  }
  for (const RecoveredPartition& one : plan.partitions) {
    if (!one.source) continue;
    const auto add = [&](std::string_view key, std::string_view value) {
      return audit.add_record(one.partition.table, key, value);
    };
    if (auto read = audit_rows(folders[one.source->folder], one, model::RowKind::kTransaction, add); !read)
      return storage::Failure(read.error());
  }
  return audit.findings();
}

}  // namespace stator::server
