// Makes actions of requests, and tells which rows each kind is about.
#include "cluster/log/action.h"

#include <algorithm>

#include "api/internal/bulk_window.h"
#include "api/internal/journal_operations.h"
#include "api/internal/load_rows.h"
#include "api/internal/transaction_step.h"
#include "api/registry/operation_properties.h"
#include "model/assert.h"
#include "model/row_range.h"

namespace stator::cluster {
namespace {

template <class Request>
action::OnSeveralRows<Request> on_several_rows(api::RequestPtr request, std::vector<std::string> keys) {
  return {std::static_pointer_cast<const Request>(std::move(request)),
          std::make_shared<const std::vector<std::string>>(std::move(keys))};
}

struct ReadSetOfKind {
  template <class Request>
  ReadSet operator()(const action::OnOneItem<Request>& write) const {
    return {{&write.key, 1}, 1, true};
  }
  ReadSet operator()(const action::TransactionStep& step) const { return {*step.keys, step.request->items()}; }
  ReadSet operator()(const action::Load& load) const { return {*load.keys, load.keys->size()}; }
  ReadSet operator()(const action::BulkWindow& window) const { return {*window.keys, window.keys->size()}; }
  ReadSet operator()(const action::UpkeepRows&) const { return {}; }
  ReadSet operator()(const action::ChangePartition&) const { return {}; }
  ReadSet operator()(const action::Metadata&) const { return {}; }
};

struct KindFitsRange {
  const std::string& from;
  const std::string& to;

  bool has(const std::string& key) const { return key >= from && (to.empty() || key < to); }
  bool has_all(const std::vector<std::string>& keys) const {
    return std::ranges::all_of(keys, [this](const std::string& key) { return has(key); });
  }

  template <class Request>
  bool operator()(const action::OnOneItem<Request>& write) const {
    return has(write.key);
  }
  bool operator()(const action::TransactionStep& step) const { return has_all(*step.keys); }
  bool operator()(const action::Load& load) const { return has_all(*load.keys); }
  // Its sender takes the receipt for that of the whole range.
  bool operator()(const action::BulkWindow& window) const {
    return window.request->range.from == from && window.request->range.to == to && has_all(*window.keys);
  }
  // After a split, the new owner of the items derives their rows again.
  bool operator()(const action::UpkeepRows& upkeep) const {
    const model::KeyRange range{from, to};
    return std::ranges::all_of(upkeep.rows,
                               [&](const model::RowWrite& row) { return model::is_within(row.kind, row.key, range); });
  }
  bool operator()(const action::ChangePartition&) const { return true; }
  bool operator()(const action::Metadata&) const { return true; }
};

}  // namespace

Action item_action(api::RequestPtr request, std::string key) {
  using Task = api::PartitionTask;
  STATOR_ASSERT(request->operation->kind() == api::OperationKind::kItem, "partitions take item operations");
  switch (api::properties_of(*request->operation).task) {
    case Task::kItems:
      return action::ClientWrite{{std::move(request), std::move(key)}};
    case Task::kIndexWrite:
      return action::IndexWrite{{std::move(request), std::move(key)}};
    case Task::kExpiry:
      return action::Expiry{{std::move(request), std::move(key)}};
    case Task::kReplicatedWrite:
      return action::ReplicatedWrite{{std::move(request), std::move(key)}};
    case Task::kJournal:
      return action::JournalStep{{std::static_pointer_cast<const api::JournalRequest>(std::move(request)), std::move(key)}};
    case Task::kNone:
    case Task::kFencedRead:
    case Task::kSyncedRead:
    case Task::kSearch:
    case Task::kTransactionStep:
    case Task::kLoad:
    case Task::kBulkWindow:
    case Task::kVoterCall:
      break;
  }
  STATOR_ASSERT(false, "the request writes one item");
  return {};
}

Action step_action(api::RequestPtr step, std::vector<std::string> rows, raft::ReadVoucher voucher) {
  return action::TransactionStep{on_several_rows<api::TransactionStepRequest>(std::move(step), std::move(rows)), voucher};
}

Action load_action(api::RequestPtr load, const model::KeyRange& held) {
  std::vector<std::string> keys;
  for (const api::LoadRow& row : static_cast<const api::LoadRowsRequest&>(*load).rows) {
    if (!keys.empty() && !held.contains(row.key)) break;
    keys.push_back(row.key);
  }
  return action::Load{on_several_rows<api::LoadRowsRequest>(std::move(load), std::move(keys))};
}

Action bulk_action(api::RequestPtr window) {
  std::vector<std::string> keys;
  for (const api::BulkLinePtr& line : static_cast<const api::BulkWindowRequest&>(*window).lines) {
    if (line->put) keys.push_back(line->key);
  }
  std::ranges::sort(keys);
  keys.erase(std::ranges::unique(keys).begin(), keys.end());
  return action::BulkWindow{on_several_rows<api::BulkWindowRequest>(std::move(window), std::move(keys))};
}

Action change_action(PartitionChange change) {
  return action::ChangePartition{std::make_shared<const PartitionChange>(std::move(change))};
}

ReadSet read_set_of(const Action& action) { return std::visit(ReadSetOfKind{}, action); }

bool fits_range(const Action& action, const std::string& from, const std::string& to) {
  return std::visit(KindFitsRange{from, to}, action);
}

// The journal has decided that these take effect, and the other regions do not know the id. Their version shows a repetition.
bool ignores_known_id(const Action& action) {
  using Kind = api::JournalRequest::Kind;
  const auto* step = std::get_if<action::JournalStep>(&action);
  return step != nullptr && (step->request->kind == Kind::kApply || step->request->kind == Kind::kFloor);
}

}  // namespace stator::cluster
