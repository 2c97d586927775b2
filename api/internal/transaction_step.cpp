// Steps of transactions as requests between nodes.
#include "api/internal/transaction_step.h"

#include <algorithm>

#include "api/internal/shapes.h"
#include "api/operations/items/transact_get_items.h"
#include "api/operations/items/transact_write_items.h"
#include "api/operations/shared/common.h"
#include "api/operations/statements/execute_transaction.h"
#include "model/assert.h"

namespace stator::api {
namespace {

constexpr Shape kItemInput = {.type = ShapeType::kStructure, .name = "LockedItemInput"};

// Older nodes neither send nor read the members that are not required.
constexpr Member kLockMembers[] = {
    {"Table", &kText, kRequired}, {"Key", &kText, kRequired}, {"At", &kNumber, kRequired}, {"TableId", &kNumber}};
constexpr Shape kLock = structure_of("LockName", kLockMembers);
constexpr Shape kLocks = list_of("LockNameList", kLock);
constexpr Shape kIndexes = list_of("PartIndexList", kNumber);
// And "Request": the client's body, which its own operation checks.
constexpr Member kStepMembers[] = {
    {"Phase", &kNumber, kRequired},
    {"Transaction", &kText, kRequired},
    {"Call", &kText, kRequired},
    {"Attempt", &kText, kRequired},
    {"Begun", &kNumber, kRequired},
    {"HomeTable", &kText, kRequired},
    {"HomeKey", &kText, kRequired},
    {"Digest", &kText, kRequired},
    {"Repeated", &kNumber, kRequired},
    {"Locks", &kLocks, kRequired},
    {"Parts", &kIndexes, kRequired},
    {"Statements", &kNumber, kRequired},
    {"HomeId", &kNumber},
    {"Decided", &kNumber},
};
constexpr Shape kStepInput = structure_of("TransactionStepInput", kStepMembers);

const TransactionStepRequest& step_of(const Request& request) { return static_cast<const TransactionStepRequest&>(request); }

std::string_view bytes_of(const TransactionId& id) { return {reinterpret_cast<const char*>(id.data()), id.size()}; }

bool read_bytes(const json::Value& body, std::string_view name, std::string& out) {
  const std::string_view text = *read_text(body, name);
  if (!json::is_base64(text)) return false;
  out = json::unbase64(text);
  return true;
}

bool read_id(const json::Value& body, std::string_view name, TransactionId& out) {
  std::string bytes;
  if (!read_bytes(body, name, bytes) || bytes.size() != out.size()) return false;
  std::copy(bytes.begin(), bytes.end(), out.begin());
  return true;
}

uint64_t number_or_zero(const json::Value& body, std::string_view name) {
  return static_cast<uint64_t>(read_integer(body, name).value_or(0));
}

bool read_step_names(const json::Value& body, TransactionNames& names) {
  names.begun = {static_cast<uint64_t>(*read_integer(body, "Begun"))};
  names.home_table = *read_text(body, "HomeTable");
  names.home_id = model::TableId(number_or_zero(body, "HomeId"));
  names.decided = {number_or_zero(body, "Decided")};
  return read_id(body, "Transaction", names.transaction) && read_id(body, "Call", names.call) &&
         read_id(body, "Attempt", names.attempt) && read_bytes(body, "HomeKey", names.home_key);
}

Failure unreadable() { return serialization_error("A step of a transaction could not be read"); }

void name_parts(TransactionStepRequest& step) {
  for (const LockName& lock : step.locks) {
    auto part = std::make_shared<LockedItemRequest>();
    part->operation = &kLockedItem;
    part->table_name = part->table_given = lock.table;
    part->key = lock.key;
    step.parts.push_back(std::move(part));
  }
}

Result<void> take_parts(const TransactionRequest& request, TransactionStepRequest& step) {
  for (const uint32_t index : step.indexes) {
    if (index >= request.parts.size()) return unreadable();
    step.parts.push_back(request.parts[index]);
  }
  return {};
}

// The client's actions that the step is about.
Result<void> read_parts(const json::Value& body, TransactionStepRequest& step) {
  const auto client = json::member(body, "Request");
  if (!client || !client->is_object()) return unreadable();
  const bool statements = *read_integer(body, "Statements") != 0;
  const Operation* operation = step.reads() ? static_cast<const Operation*>(&kTransactGetItems) : &kTransactWriteItems;
  if (statements) operation = &kExecuteTransaction;
  auto request = operation->parse(*client);
  if (!request) return Failure(std::move(request).error());
  for (const auto index : json::array_of(*json::member(body, "Parts"))) {
    uint64_t at = 0;
    if (index.get_uint64().get(at) != simdjson::SUCCESS || at > UINT32_MAX) return unreadable();
    step.indexes.push_back(static_cast<uint32_t>(at));
  }
  if (step.indexes.empty()) return unreadable();
  if (!statements) return take_parts(static_cast<const TransactionRequest&>(**request), step);
  step.statements = std::move(request).value();
  return {};
}

}  // namespace

constinit const LockedItem kLockedItem;
constinit const TransactionStep kTransactionStep;

// --- an item ---

const Shape& LockedItem::input() const { return kItemInput; }

Result<std::shared_ptr<Request>> LockedItem::read(const json::Value&) const {
  return internal_error("A locked item is named by a step of a transaction");
}

Result<std::string> LockedItem::key(const model::Table&, const Request& request) const {
  return static_cast<const LockedItemRequest&>(request).key;
}

Evaluation LockedItem::evaluate(const model::Table&, const ItemView&, const Request&, model::Stamp) const {
  return internal_error("A locked item is changed by a step of a transaction").error;
}

void LockedItem::write_answer(const Request&, const Answer&, json::Writer&) const {
  STATOR_ASSERT(false, "no client receives it");
}

// --- a step ---

const Shape& TransactionStep::input() const { return kStepInput; }

const std::vector<RequestPtr>& TransactionStep::parts(const Request& request) const { return step_of(request).parts; }

Result<void> TransactionStep::check_keys(const Request&, const std::vector<std::string>&,
                                         const std::vector<model::TableId>&) const {
  return {};
}

Result<Answer> TransactionStep::combine(const Request&, BatchAnswer parts) const { return Answer(std::move(parts)); }

void TransactionStep::write_answer(const Request&, const Answer&, json::Writer&) const {
  STATOR_ASSERT(false, "no client receives it");
}

Result<std::shared_ptr<Request>> TransactionStep::read(const json::Value& body) const {
  auto step = std::make_shared<TransactionStepRequest>();
  const int64_t phase = *read_integer(body, "Phase");
  if (phase < static_cast<int64_t>(TransactionPhase::kLock) || phase > static_cast<int64_t>(TransactionPhase::kDrained))
    return unreadable();
  step->phase = static_cast<TransactionPhase>(phase);
  auto names = std::make_shared<TransactionNames>();
  if (!read_step_names(body, *names) || !read_id(body, "Digest", step->digest)) return unreadable();
  step->names = std::move(names);
  step->repeated = *read_integer(body, "Repeated") != 0;
  for (const auto lock : json::array_of(*json::member(body, "Locks"))) {
    LockName name{std::string(*read_text(lock, "Table")), {}, {static_cast<uint64_t>(*read_integer(lock, "At"))}};
    name.table_id = model::TableId(number_or_zero(lock, "TableId"));
    if (!read_bytes(lock, "Key", name.key) || name.key.size() <= model::kHashSize) return unreadable();
    step->locks.push_back(std::move(name));
  }
  if (step->has_clients_parts()) {
    if (auto done = read_parts(body, *step); !done) return Failure(done.error());
  } else {
    if (step->locks.empty()) return unreadable();
    name_parts(*step);
  }
  return std::shared_ptr<Request>(std::move(step));
}

std::string TransactionStep::body(const TransactionStepRequest& step) {
  std::string text;
  if (step.has_clients_parts() && step.body) text.reserve(step.body->size() + 1024);
  json::Writer out(text);
  const TransactionNames& names = *step.names;
  out.begin_object().key("Phase").integer(static_cast<int64_t>(step.phase));
  out.key("Transaction").string(json::base64(bytes_of(names.transaction)));
  out.key("Call").string(json::base64(bytes_of(names.call)));
  out.key("Attempt").string(json::base64(bytes_of(names.attempt)));
  out.key("Begun").integer(names.begun.micros);
  out.key("HomeTable").string(names.home_table).key("HomeKey").string(json::base64(names.home_key));
  out.key("HomeId").integer(names.home_id.value);
  out.key("Decided").integer(names.decided.micros);
  out.key("Digest").string(json::base64(bytes_of(step.digest))).key("Repeated").integer(step.repeated ? 1 : 0);
  out.key("Locks").begin_array();
  for (const LockName& lock : step.locks) {
    out.begin_object().key("Table").string(lock.table).key("Key").string(json::base64(lock.key));
    out.key("TableId").integer(lock.table_id.value);
    out.key("At").integer(lock.at.micros).end_object();
  }
  out.end_array().key("Parts").begin_array();
  for (const uint32_t index : step.indexes) out.integer(index);
  out.end_array().key("Statements").integer(step.parts.front()->planned_from ? 1 : 0);
  if (step.has_clients_parts() && step.body) out.key("Request").raw(*step.body);
  out.end_object();
  return text;
}

Result<RequestPtr> TransactionStep::planned(const RequestPtr& request, const FindTable& tables) {
  const TransactionStepRequest& step = step_of(*request);
  if (!step.statements) return request;
  auto run = kExecuteTransaction.plan(step.statements, tables);
  if (!run) return not_leading("The two nodes do not see the statements' tables alike yet");
  auto whole = std::make_shared<TransactionStepRequest>(step);
  whole->statements.reset();
  if (auto done = take_parts(static_cast<const TransactionRequest&>(*run->steps.front()), *whole); !done)
    return Failure(done.error());
  return RequestPtr(std::move(whole));
}

std::shared_ptr<TransactionStepRequest> new_step(TransactionPhase phase, std::shared_ptr<const TransactionNames> names,
                                                 std::vector<LockName> locks) {
  STATOR_ASSERT(!locks.empty(), "a step is about something");
  auto step = std::make_shared<TransactionStepRequest>();
  step->operation = &kTransactionStep;
  step->phase = phase;
  step->names = std::move(names);
  step->table_name = step->table_given = locks.front().table;
  step->locks = std::move(locks);
  name_parts(*step);
  return step;
}

}  // namespace stator::api
