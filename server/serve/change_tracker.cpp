// A write counts unless its condition has failed. Whatever is not understood here makes the reset load the table again.
#include "server/serve/change_tracker.h"

#include <algorithm>

#include "api/operations/items/write_operation.h"
#include "api/registry/operation_properties.h"
#include "cluster/metadata/cluster_state.h"
#include "net/gateway/request_kinds.h"
#include "os/retry.h"

namespace stator::server {
namespace {

bool may_change_anything(const api::Request& request) {
  if (request.operation->kind() != api::OperationKind::kTables) return !net::is_read(request);
  return static_cast<const api::TableOperation&>(*request.operation).writes();
}

// Other errors may come from one part of a batch, whose other parts were written.
bool has_written_nothing(const api::Error& error) {
  using Code = api::ErrorCode;
  return error.code == Code::kConditionalCheckFailed || error.code == Code::kTransactionCanceled ||
         error.code == Code::kDuplicateItem;
}

double write_units_of(const api::Answer& answer) {
  if (const auto* item = std::get_if<api::ItemAnswer>(&answer)) return item->capacity.write_units;
  const auto* batch = std::get_if<api::BatchAnswer>(&answer);
  if (batch == nullptr) return 0;
  double units = 0;
  for (const auto& part : batch->parts) {
    if (const auto* item = std::get_if<api::ItemAnswer>(&part)) units += item->capacity.write_units;
  }
  return units;
}

}  // namespace

void ChangeTracker::execute(api::RequestPtr request, net::CallContext context, net::Done done) {
  if (!may_change_anything(*request)) return node_->execute(std::move(request), std::move(context), std::move(done));
  os::MutexLock lock(mutex_);
  ++period_->writes;
  RequestKeys keys;
  if (!period_->keys.empty()) note(request, keys);
  // Tables that outlast a reset remember ids and tokens. Where none does, every node can tell a reset by the age of the tables.
  context.token_scope = sees_all_ ? period_->number : 0;
  context.oldest_table = oldest_table_;
  if (context.client_retry_id) {
    for (size_t i = 0; i < sizeof context.token_scope; ++i)
      context.request_id[i] ^= static_cast<uint8_t>(context.token_scope >> (8 * i));
  }
  auto finish = [this, period = period_, keys = std::move(keys),
                 done = std::move(done)](api::Result<api::Answer> result) mutable {
    {
      const os::MutexLock held(mutex_);
      note_outcome(result, keys, *period);
      ++period->finished_writes;
    }
    done(std::move(result));
  };
  lock.unlock();
  node_->execute(std::move(request), std::move(context), std::move(finish));
}

void ChangeTracker::note(const api::RequestPtr& request, RequestKeys& keys) {
  const api::Operation& operation = *request->operation;
  if (!state_) return forget({});
  if (operation.kind() == api::OperationKind::kItem) return note_item(*request, keys);
  if (operation.kind() == api::OperationKind::kBatch) {
    for (const api::RequestPtr& part : static_cast<const api::BatchOperation&>(operation).parts(*request)) note(part, keys);
  } else if (operation.kind() == api::OperationKind::kStatement) {
    const auto find = [state = state_](std::string_view name) { return state->find(name); };
    const auto run = static_cast<const api::StatementOperation&>(operation).plan(request, find);
    if (!run || run->doubtful) return forget(request->table_name);
    for (const api::RequestPtr& step : run->steps) note(step, keys);
  } else if (const auto* properties = api::find_properties(operation);
             properties == nullptr || properties->status_role != api::StatusRole::kCreates) {
    // Programs often try to create a table that exists, which changes nothing.
    forget(request->table_name);
  }
}

void ChangeTracker::note_item(const api::Request& request, RequestKeys& keys) {
  const auto tracked = period_->keys.find(request.table_name);
  if (tracked == period_->keys.end()) return;
  const auto* write = dynamic_cast<const api::WriteRequest*>(&request);
  const model::Table* table = state_->find(request.table_name);
  if (write == nullptr || table == nullptr || period_->key_bytes > kTrackedKeyBytesMax) return forget(request.table_name);
  const model::Item& item = write->item_or_key();
  if (write->effect() == api::WriteEffect::kNone || !model::item_key(table->key, item)) return;
  model::Item key;
  key.set(table->key.partition_key.name, *item.find(table->key.partition_key.name));
  if (const auto& sort_key = table->key.sort_key) key.set(sort_key->name, *item.find(sort_key->name));
  std::string json;
  api::json::Writer(json).item(key);
  tracked->second.has_begun = true;
  keys[request.table_name].push_back(std::move(json));
}

void ChangeTracker::note_outcome(const api::Result<api::Answer>& result, const RequestKeys& keys, Period& period) {
  if (!result && has_written_nothing(result.error())) return;
  // Such a write may still take effect later.
  if (!result && api::error_shape(result.error().code).http_status >= 500) return period.keys.clear();
  for (const auto& [table, of_table] : keys) {
    const auto tracked = period.keys.find(table);
    if (tracked == period.keys.end()) continue;
    if (result) tracked->second.write_units += static_cast<uint64_t>(write_units_of(*result));
    for (const std::string& key : of_table) {
      if (tracked->second.keys.insert(key).second) period.key_bytes += key.size();
    }
  }
}

void ChangeTracker::forget(const std::string& table) {
  if (table.empty()) period_->keys.clear();
  period_->keys.erase(table);
}

void ChangeTracker::give_up(const std::string& table) {
  const os::MutexLock lock(mutex_);
  forget(table);
}

void ChangeTracker::state_changed(std::shared_ptr<const cluster::ClusterState> state) {
  model::TableId oldest;
  if (!sees_all_) {
    for (const auto& [name, table] : state->tables) {
      if (!table.hidden() && (!oldest || table.id < oldest)) oldest = table.id;
    }
  }
  const os::MutexLock lock(mutex_);
  state_ = std::move(state);
  oldest_table_ = oldest;
}

std::shared_ptr<const cluster::ClusterState> ChangeTracker::state() const {
  const os::MutexLock lock(mutex_);
  return state_;
}

uint64_t ChangeTracker::writes() const {
  const os::MutexLock lock(mutex_);
  return period_->writes;
}

bool ChangeTracker::is_untouched(const std::string& table) const {
  const os::MutexLock lock(mutex_);
  const auto tracked = period_->keys.find(table);
  return tracked != period_->keys.end() && !tracked->second.has_begun;
}

WrittenKeys ChangeTracker::restart(const std::set<std::string>& tables, const std::stop_token& stop) {
  using std::chrono::milliseconds;
  constexpr std::chrono::seconds kWriteTimeout{6};  // above a request's own deadline
  os::MutexLock lock(mutex_);
  const std::shared_ptr<Period> ended = std::exchange(period_, std::make_shared<Period>());
  period_->number = ended->number + 1;
  if (!sees_all_) return {};
  for (const std::string& table : tables) period_->keys.try_emplace(table);
  os::Retry retry({milliseconds(1), milliseconds(50)}, stop, kWriteTimeout);
  while (ended->finished_writes != ended->writes) {
    lock.unlock();
    const bool has_time = retry.wait();
    lock.lock();
    if (!has_time) return {};
  }
  return std::move(ended->keys);
}

}  // namespace stator::server
