// Parsed requests to Cap'n Proto and back.
#include "cluster/wire/forwarded_write.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <numeric>
#include <utility>

#include "api/internal/transaction_step.h"
#include "api/operations/items/batch_write_item.h"
#include "api/operations/items/condition_check.h"
#include "api/operations/items/delete_item.h"
#include "api/operations/items/get_item.h"
#include "api/operations/items/put_item.h"
#include "api/operations/items/update_item.h"
#include "api/wire/expression_wire.h"
#include "api/wire/wire_enum.h"
#include "cluster/log/body_codec.h"
#include "model/item_codec.h"
#include "model/size.h"

namespace stator::cluster {
namespace {

using api::wire::ActionExpressions;
using api::wire::enum_from_wire;
using api::wire::enum_to_wire;
using api::wire::WriteForm;
using WireAction = schemas::ForwardedWrite::Action;
using WireStep = schemas::ForwardedWrite::Step;
using ActionKind = WireAction::Kind;

constexpr size_t kStepActionsMax = 100;  // of a whole transaction

constexpr const api::Operation* kWireActions[] = {&api::kPutItem, &api::kUpdateItem, &api::kDeleteItem, &api::kConditionCheck,
                                                  &api::kGetItem};
constexpr api::ReturnValues kWireReturnValues[] = {api::ReturnValues::kNone, api::ReturnValues::kAllOld,
                                                   api::ReturnValues::kUpdatedOld, api::ReturnValues::kAllNew,
                                                   api::ReturnValues::kUpdatedNew};
constexpr api::ReturnConsumedCapacity kWireCapacityDetails[] = {
    api::ReturnConsumedCapacity::kNone, api::ReturnConsumedCapacity::kTotal, api::ReturnConsumedCapacity::kIndexes};

WriteForm write_form_of(const api::Request& request) {
  const api::wire::Codec* codec = api::wire::find_codec(*request.operation);
  return codec != nullptr ? codec->write : WriteForm::kNone;
}

ActionKind kind_of_action(const api::Request& action) { return enum_to_wire<ActionKind>(kWireActions, action.operation); }

// --- writing

// The item of a put, the key of any other action.
const model::Item& item_of_action(const api::Request& action) {
  if (kind_of_action(action) == ActionKind::GET) return static_cast<const api::GetItemRequest&>(action).key;
  return static_cast<const api::WriteRequest&>(action).item_or_key();
}

// Exact for the item, a guess for the rest.
size_t estimated_action_bytes(const api::Request& action) {
  return model::item_payload_bytes(item_of_action(action)) + (kind_of_action(action) == ActionKind::UPDATE ? 512 : 64);
}

void write_action(const api::Request& action, WireAction::Builder out) {
  const ActionKind kind = kind_of_action(action);
  out.setKind(kind);
  std::string item;
  model::append_item_payload(item, item_of_action(action));
  out.setItem(data_of(item));
  ActionExpressions expressions;
  if (kind == ActionKind::GET) {
    const auto& get = static_cast<const api::GetItemRequest&>(action);
    out.setCapacity(enum_to_wire<WireAction::CapacityDetail>(kWireCapacityDetails, get.capacity));
    expressions.projection = get.projection;
  } else {
    const auto& write = static_cast<const api::WriteRequest&>(action);
    out.setReturnValues(enum_to_wire<WireAction::ReturnValues>(kWireReturnValues, write.return_values));
    out.setReturnOldOnFailure(write.return_old_on_failure);
    out.setCapacity(enum_to_wire<WireAction::CapacityDetail>(kWireCapacityDetails, write.capacity));
    out.setCollectionMetrics(write.collection_metrics);
    expressions.condition = write.condition;
  }
  if (kind == ActionKind::PUT) out.setInBatch(static_cast<const api::PutItemRequest&>(action).in_batch);
  if (kind == ActionKind::UPDATE) expressions.update = static_cast<const api::UpdateItemRequest&>(action).update;
  if (expressions.condition || expressions.update || expressions.projection)
    write_expressions(expressions, out.initExpressions());
}

capnp::Data::Reader forwarded_id_data(const std::array<uint8_t, 16>& id) { return {id.data(), id.size()}; }

void write_step_lock(const api::LockName& lock, WireStep::Lock::Builder out) {
  out.setTable(data_of(lock.table));
  out.setKey(data_of(lock.key));
  out.setAt(lock.at.micros);
  out.setTableId(lock.table_id.value);
}

void write_forwarded_step(const api::TransactionStepRequest& step, const raft::ReadVoucher& voucher, WireStep::Builder out) {
  const api::TransactionNames& names = *step.names;
  out.setPhase(static_cast<uint8_t>(step.phase));
  out.setTransaction(forwarded_id_data(names.transaction));
  out.setCall(forwarded_id_data(names.call));
  out.setAttempt(forwarded_id_data(names.attempt));
  out.setBegun(names.begun.micros);
  write_step_lock(names.home(), out.initHome());
  out.setDecided(names.decided.micros);
  out.setDigest(forwarded_id_data(step.digest));
  out.setRepeated(step.repeated);
  out.setHandlesConflicts(step.handles_conflicts);
  out.setClaim(step.claim.micros);
  out.setNewestTable(step.newest_table.value);
  out.setVoucherReplica(voucher.replica.value);
  out.setVoucherTerm(voucher.term);
  auto locks = out.initLocks(static_cast<uint>(step.locks.size()));
  for (uint i = 0; i < locks.size(); ++i) write_step_lock(step.locks[i], locks[i]);
  if (!step.has_clients_parts()) return;
  auto actions = out.initActions(static_cast<uint>(step.parts.size()));
  for (uint i = 0; i < actions.size(); ++i) write_action(*step.parts[i], actions[i]);
}

// `fill` sets the union. `bytes`: about what it needs.
template <class Fill>
std::optional<std::string> build_forwarded_write(const Forward& forward, const api::Request& request, std::string_view table,
                                                 size_t bytes, const Fill& fill) {
  if (bytes > kForwardedWriteBytesMax) return std::nullopt;
  capnp::MallocMessageBuilder message(words_for(bytes));
  auto out = message.initRoot<schemas::ForwardedWrite>();
  out.setPartition(forward.partition.value);
  out.setRequestId(forwarded_id_data(forward.request_id));
  out.setRepeated(forward.repeated);
  out.setAttempt(forward.attempt);
  out.setRegion(data_of(request.region));
  out.setTable(data_of(table));
  fill(out);
  // Before flatten() makes two more copies. `bytes` does not count expressions, which may be far larger than their text.
  size_t words = 0;
  for (const auto segment : message.getSegmentsForOutput()) words += segment.size();
  if (words * sizeof(capnp::word) > kForwardedWriteBytesMax) return std::nullopt;
  return flatten(message);
}

std::optional<std::string> encode_forwarded_batch(const Forward& forward, const api::BatchRequest& batch) {
  const std::vector<uint32_t>& indexes = std::get<BatchParts>(forward.part).parts;
  size_t bytes = 0;
  for (const uint32_t index : indexes) bytes += estimated_action_bytes(*batch.parts[index]);
  return build_forwarded_write(forward, batch, batch.parts[indexes.front()]->table_name, bytes, [&](auto out) {
    auto actions = out.initBatch(static_cast<uint>(indexes.size()));
    for (uint i = 0; i < actions.size(); ++i) {
      write_action(*batch.parts[indexes[i]], actions[i]);
      actions[i].setIndex(static_cast<uint8_t>(indexes[i]));
    }
  });
}

std::optional<std::string> encode_forwarded_step(const Forward& forward, const api::TransactionStepRequest& step) {
  size_t bytes = 256;
  for (const api::LockName& lock : step.locks) bytes += lock.table.size() + lock.key.size() + 48;
  for (size_t i = 0; step.has_clients_parts() && i < step.parts.size(); ++i) {
    if (std::ranges::count(kWireActions, step.parts[i]->operation) == 0) return std::nullopt;
    bytes += estimated_action_bytes(*step.parts[i]);
  }
  auto message = build_forwarded_write(forward, step, step.parts.front()->table_name, bytes,
                                       [&](auto out) { write_forwarded_step(step, forward.voucher, out.initStep()); });
  // PartiQL has limits of its own, so a statement may give a tree that no expression gives, and that the receiver would refuse.
  if (message && step.parts.front()->planned_from && !decode_forwarded_write(*message).ok()) return std::nullopt;
  return message;
}

// --- reading. Each function returns false or null for what no node sends.

bool read_forwarded_id(capnp::Data::Reader in, std::array<uint8_t, 16>& out) {
  if (in.size() != out.size()) return false;
  std::memcpy(out.data(), in.begin(), out.size());
  return true;
}

template <class KeyedRequest>
std::shared_ptr<KeyedRequest> new_keyed_action(model::Item key) {
  auto action = std::make_shared<KeyedRequest>();
  action->key = std::move(key);
  return action;
}

std::shared_ptr<api::WriteRequest> new_put_action(model::Item item, bool in_batch) {
  const auto too_deep = [](const auto& entry) { return model::nesting_depth(entry.second) > model::kNestingMax; };
  const uint64_t size = model::size_bytes(item);
  if (size > model::kItemSizeMax || std::ranges::any_of(item, too_deep)) return nullptr;
  auto put = std::make_shared<api::PutItemRequest>();
  put->item = std::make_shared<const model::Item>(std::move(item));
  put->size_bytes = static_cast<uint32_t>(size);
  put->in_batch = in_batch;
  return put;
}

std::shared_ptr<api::Request> read_get_action(WireAction::Reader in, model::Item key, ActionExpressions expressions) {
  auto get = new_keyed_action<api::GetItemRequest>(std::move(key));
  if (expressions.condition || !enum_from_wire(kWireCapacityDetails, in.getCapacity(), get->capacity)) return nullptr;
  get->consistent = true;  // as every read of a transaction
  get->projection = std::move(expressions.projection);
  return get;
}

std::shared_ptr<api::Request> read_write_action(WireAction::Reader in, model::Item item, ActionExpressions expressions) {
  std::shared_ptr<api::WriteRequest> write;
  if (in.getKind() == ActionKind::PUT) {
    write = new_put_action(std::move(item), in.getInBatch());
  } else if (in.getKind() == ActionKind::UPDATE) {
    auto update = new_keyed_action<api::UpdateItemRequest>(std::move(item));
    update->update = std::move(expressions.update);
    write = std::move(update);
  } else if (in.getKind() == ActionKind::DELETE) {
    write = new_keyed_action<api::DeleteItemRequest>(std::move(item));
  } else {
    write = new_keyed_action<api::ConditionCheckRequest>(std::move(item));
  }
  if (!write || expressions.projection || !enum_from_wire(kWireReturnValues, in.getReturnValues(), write->return_values) ||
      !enum_from_wire(kWireCapacityDetails, in.getCapacity(), write->capacity))
    return nullptr;
  write->condition = std::move(expressions.condition);
  write->return_old_on_failure = in.getReturnOldOnFailure();
  write->collection_metrics = in.getCollectionMetrics();
  return write;
}

std::shared_ptr<api::Request> read_forwarded_action(WireAction::Reader in, std::string_view table) {
  const api::Operation* operation = nullptr;
  model::Item item;
  ActionExpressions expressions;
  if (!enum_from_wire(kWireActions, in.getKind(), operation) || !model::read_item_payload(view_of(in.getItem()), item))
    return nullptr;
  if (in.hasExpressions() && !read_expressions(in.getExpressions(), expressions)) return nullptr;
  if (expressions.update && in.getKind() != ActionKind::UPDATE) return nullptr;
  auto action = in.getKind() == ActionKind::GET ? read_get_action(in, std::move(item), std::move(expressions))
                                                : read_write_action(in, std::move(item), std::move(expressions));
  if (!action) return nullptr;
  action->operation = operation;
  action->table_name = table;
  return action;
}

std::shared_ptr<api::Request> read_forwarded_batch(capnp::List<WireAction>::Reader in, std::string_view table, BatchParts& sent) {
  auto batch = std::make_shared<api::BatchRequest>();
  batch->operation = &api::kBatchWriteItem;
  batch->parts.resize(model::kBatchWriteRequestsMax);
  for (const auto action : in) {
    const uint32_t index = action.getIndex();
    if (index >= batch->parts.size() || batch->parts[index] || action.hasExpressions()) return nullptr;
    if (action.getKind() != ActionKind::PUT && action.getKind() != ActionKind::DELETE) return nullptr;
    batch->parts[index] = read_forwarded_action(action, table);
    if (!batch->parts[index]) return nullptr;
    sent.parts.push_back(index);
  }
  return sent.parts.empty() ? nullptr : batch;
}

api::LockName read_step_lock(WireStep::Lock::Reader in) {
  return {std::string(view_of(in.getTable())), std::string(view_of(in.getKey())), {in.getAt()}, model::TableId(in.getTableId())};
}

std::shared_ptr<const api::TransactionNames> read_transaction_names(WireStep::Reader in) {
  auto names = std::make_shared<api::TransactionNames>();
  api::LockName home = read_step_lock(in.getHome());
  names->begun = {in.getBegun()};
  names->home_table = std::move(home.table);
  names->home_key = std::move(home.key);
  names->home_id = home.table_id;
  names->decided = {in.getDecided()};
  const bool whole = read_forwarded_id(in.getTransaction(), names->transaction) && read_forwarded_id(in.getCall(), names->call) &&
                     read_forwarded_id(in.getAttempt(), names->attempt);
  return whole ? names : nullptr;
}

bool read_step_actions(capnp::List<WireAction>::Reader in, std::string_view table, api::TransactionStepRequest& step) {
  if (in.size() == 0 || in.size() > kStepActionsMax) return false;
  for (const auto action : in) {
    if ((action.getKind() == ActionKind::GET) != step.reads()) return false;
    step.parts.push_back(read_forwarded_action(action, table));
    if (!step.parts.back()) return false;
  }
  return true;
}

std::shared_ptr<api::Request> read_forwarded_step(WireStep::Reader in, std::string_view table, BatchParts& sent) {
  using Phase = api::TransactionPhase;
  auto step = std::make_shared<api::TransactionStepRequest>();
  step->operation = &api::kTransactionStep;
  step->phase = static_cast<Phase>(in.getPhase());
  step->names = read_transaction_names(in);
  if (step->phase < Phase::kLock || step->phase > api::kLastTransactionPhase || !step->names) return nullptr;
  // The home's key names rows, and is copied into every lock.
  if (step->phase != Phase::kDrained && step->names->home_key.size() <= model::kHashSize) return nullptr;
  for (const auto lock : in.getLocks()) {
    step->locks.push_back(read_step_lock(lock));
    if (step->locks.back().key.size() <= model::kHashSize) return nullptr;
  }
  if (step->has_clients_parts()) {
    if (!read_step_actions(in.getActions(), table, *step)) return nullptr;
  } else {
    if (step->locks.empty() || (step->phase == Phase::kClaim && step->locks.size() != 1)) return nullptr;
    step = api::new_step(step->phase, step->names, std::move(step->locks));
  }
  if (!read_forwarded_id(in.getDigest(), step->digest)) return nullptr;
  step->repeated = in.getRepeated();
  step->handles_conflicts = in.getHandlesConflicts();
  step->claim = {in.getClaim()};
  step->newest_table = model::TableId(in.getNewestTable());
  sent.parts.resize(step->parts.size());
  std::iota(sent.parts.begin(), sent.parts.end(), 0);
  return step;
}

bool read_forwarded_write(schemas::ForwardedWrite::Reader in, ForwardedWrite& out) {
  const std::string_view table = view_of(in.getTable());
  if (table.size() > model::kTableArnSizeMax || !read_forwarded_id(in.getRequestId(), out.forward.request_id)) return false;
  out.forward.partition = model::PartitionId(in.getPartition());
  out.forward.repeated = in.getRepeated();
  out.forward.attempt = in.getAttempt();
  std::shared_ptr<api::Request> request;
  if (in.isSingle()) {
    request = read_forwarded_action(in.getSingle(), table);
    if (request && write_form_of(*request) != WriteForm::kSingle) return false;
  } else if (in.isBatch()) {
    request = read_forwarded_batch(in.getBatch(), table, out.forward.part.emplace<BatchParts>());
  } else if (in.isStep()) {
    request = read_forwarded_step(in.getStep(), table, out.forward.part.emplace<BatchParts>());
    out.forward.voucher = {model::ReplicaId(in.getStep().getVoucherReplica()), in.getStep().getVoucherTerm()};
  }
  if (!request) return false;
  request->region = view_of(in.getRegion());
  out.request = std::move(request);
  return true;
}

}  // namespace

std::optional<std::string> encode_forwarded_write(const Forward& forward, const api::Request& request) {
  if (request.planned_from) return std::nullopt;
  switch (write_form_of(request)) {
    case WriteForm::kSingle:
      return build_forwarded_write(forward, request, request.table_name, estimated_action_bytes(request),
                                   [&](auto out) { write_action(request, out.initSingle()); });
    case WriteForm::kBatch:
      return encode_forwarded_batch(forward, static_cast<const api::BatchRequest&>(request));
    case WriteForm::kStep:
      return encode_forwarded_step(forward, static_cast<const api::TransactionStepRequest&>(request));
    case WriteForm::kNone:
      break;
  }
  return std::nullopt;
}

// Not by decode_body(): expressions nest deeper than it allows.
model::Result<ForwardedWrite, WireError> decode_forwarded_write(std::string_view body) {
  const bool aligned = reinterpret_cast<uintptr_t>(body.data()) % alignof(capnp::word) == 0;
  if (!aligned || body.empty() || body.size() % sizeof(capnp::word) != 0 || body.size() > kForwardedWriteBytesMax)
    return model::Failure(WireError{});
  const kj::ArrayPtr<const capnp::word> segment(reinterpret_cast<const capnp::word*>(body.data()),
                                                body.size() / sizeof(capnp::word));
  capnp::ReaderOptions options;
  options.traversalLimitInWords =
      2 * segment.size() + 16;  // each object is read once; pointers to shared data cannot multiply it
  options.nestingLimit = 2 * api::wire::kExpressionDepthMax + 16;  // a list and its element a level
  ForwardedWrite write;
  try {
    capnp::SegmentArrayMessageReader reader(kj::arrayPtr(&segment, 1), options);
    if (read_forwarded_write(reader.getRoot<schemas::ForwardedWrite>(), write)) return write;
  } catch (const kj::Exception&) {
    return model::Failure(WireError{});
  }
  return model::Failure(WireError{});
}

}  // namespace stator::cluster
