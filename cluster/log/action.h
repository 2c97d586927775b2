// Action: what a command (command.h) asks of a replica, with one type for each kind. Its rows, its rules and its evaluator are
// found by visits without a default, so a new kind does not compile until it has them (docs/internals/writes.md). Pure.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <variant>
#include <vector>

#include "api/operation.h"
#include "cluster/log/metadata_command.h"
#include "cluster/log/split.h"
#include "model/row_kind.h"
#include "raft/entry.h"

namespace stator::api {
struct BulkWindowRequest;
struct JournalRequest;
struct LoadRowsRequest;
struct TransactionStepRequest;
}  // namespace stator::api

namespace stator::cluster {
namespace action {

template <class Request>
struct OnOneItem {
  std::shared_ptr<const Request> request;
  std::string key;  // model::item_key
};

template <class Request>
struct OnSeveralRows {
  std::shared_ptr<const Request> request;
  std::shared_ptr<const std::vector<std::string>> keys;
};

// PutItem, UpdateItem or DeleteItem: alone, from a batch, or planned from a statement.
struct ClientWrite : OnOneItem<api::Request> {};
// An entry of a global index is written or removed.
struct IndexWrite : OnOneItem<api::Request> {};
// An expired item or an old tombstone is deleted.
struct Expiry : OnOneItem<api::Request> {};
// A write that another region of a global table has acknowledged.
struct ReplicatedWrite : OnOneItem<api::Request> {};
// A step of a strongly consistent table's journal. One that is about no item has any key of the partition.
struct JournalStep : OnOneItem<api::JournalRequest> {};
// The keys are those of its items, followed by that of the transaction's record if the step needs it.
struct TransactionStep : OnSeveralRows<api::TransactionStepRequest> {
  raft::ReadVoucher voucher = {};  // may spare a step that only reads its round of confirmation
};
// The keys are those of the first rows of the request.
struct Load : OnSeveralRows<api::LoadRowsRequest> {};
// The keys are those of its lines, each once.
struct BulkWindow : OnSeveralRows<api::BulkWindowRequest> {};
// Rows other than items, which the leader has derived from applied rows. An empty list is a fence: when it has its response,
// every entry with an earlier timestamp is applied.
struct UpkeepRows {
  std::vector<model::RowWrite> rows;
};
// The replica logs it as an entry of its own, without its state machine (cluster/replica/replica_split.cpp).
struct ChangePartition {
  std::shared_ptr<const PartitionChange> change;
};
// The only kind that group 0 takes: an operation on tables, or a node's command.
struct Metadata {
  using OfNode = std::shared_ptr<const MetadataCommand>;
  std::variant<api::RequestPtr, OfNode> request;
};

}  // namespace action

using Action = std::variant<action::ClientWrite, action::IndexWrite, action::Expiry, action::ReplicatedWrite, action::JournalStep,
                            action::TransactionStep, action::Load, action::BulkWindow, action::UpkeepRows,
                            action::ChangePartition, action::Metadata>;

// The kind follows from the operation's PartitionTask. REQUIRES: the request writes one item, or is a step of a journal.
Action item_action(api::RequestPtr request, std::string key);
// `rows` is what rows_of_step() returns.
Action step_action(api::RequestPtr step, std::vector<std::string> rows, raft::ReadVoucher voucher = {});
// Takes the first rows of a load, as far as they are in `held`. It always has the first row, so that the replica can refuse it.
Action load_action(api::RequestPtr load, const model::KeyRange& held);
Action bulk_action(api::RequestPtr window);
Action change_action(PartitionChange change);

// The rows that must be in memory before an action is evaluated. It is valid as long as the action, and survives a move of it
// unless `one_item` is set.
struct ReadSet {
  std::span<const std::string> keys = {};
  size_t item_count = 0;  // the first keys are those of items; the other one is that of a transaction's record
  bool one_item = false;  // its kind never reads more

  std::span<const std::string> items() const { return keys.first(item_count); }
};
ReadSet read_set_of(const Action& action);

// Whether a partition with the range [from, to) has all that the action is about. An empty `to` means no end.
bool fits_range(const Action& action, const std::string& from, const std::string& to);

// Whether the action is evaluated even if the replica knows its request id.
bool ignores_known_id(const Action& action);

}  // namespace stator::cluster
