// BatchExecuteStatement. Pure.
#include "api/operations/statements/batch_execute_statement.h"

#include <algorithm>

#include "api/operations/items/batch_operation.h"
#include "api/operations/items/get_item.h"
#include "api/operations/statements/execute_statement.h"
#include "api/partiql/plan.h"
#include "api/shapes/statement_shapes.h"
#include "model/assert.h"

namespace stator::api {
namespace {

using namespace shapes;
using partiql::StatementKind;
using partiql::StatementPtr;
using partiql::StatementRequest;

constexpr Member kBatchExecuteStatementMembers[] = {
    {"Statements", &kPartiQLBatchRequest, kRequired},
    {"ReturnConsumedCapacity", &kReturnConsumedCapacity},
};
constexpr Shape kBatchExecuteStatementInput = structure_of("BatchExecuteStatementInput", kBatchExecuteStatementMembers);

struct StatementsRequest : partiql::StatementListRequest {
  std::vector<std::optional<Error>> refused;  // of each: it is no statement
  ReturnConsumedCapacity capacity = ReturnConsumedCapacity::kNone;
};

const StatementsRequest& as_batch_execute_statement(const Request& request) {
  return static_cast<const StatementsRequest&>(request);
}

// The statements that could be planned, as one batch of operations on items.
class StatementBatch final : public Batch {
 public:
  std::string_view name() const override { return "BatchExecuteStatement"; }
  const Shape& input() const override { return kBatchExecuteStatementInput; }
  // Each by itself.
  Result<Answer> combine(const Request&, BatchAnswer parts) const override { return Answer(std::move(parts)); }
  void write_answer(const Request&, const Answer&, json::Writer&) const override {
    STATOR_ASSERT(false, "the statement's operation writes it");
  }

 protected:
  Result<std::shared_ptr<Request>> read(const json::Value&) const override {
    return internal_error("a batch of planned statements is not read");
  }
};
constinit const StatementBatch kStatementBatch;

// One of them, as the operation that a batch has it as.
Result<RequestPtr> plan_part(const StatementPtr& request, const model::Table& table) {
  auto run = partiql::plan(request, table);
  if (!run) return Failure(std::move(run).error());
  const RequestPtr& step = run->steps.front();
  if (!request->statement.writes() && (run->steps.size() > 1 || step->operation->kind() != OperationKind::kItem))
    return validation_error("Select statements within BatchExecuteStatement must specify the primary key in the where clause.");
  auto key = static_cast<const ItemOperation&>(*step->operation).key(table, *step);
  if (!key) return Failure(std::move(key).error());
  return step;
}

std::string_view code_of(ErrorCode code) {
  switch (code) {
    case ErrorCode::kConditionalCheckFailed:
      return "ConditionalCheckFailed";
    case ErrorCode::kItemCollectionSizeLimitExceeded:
      return "ItemCollectionSizeLimitExceeded";
    case ErrorCode::kLimitExceeded:
      return "RequestLimitExceeded";
    case ErrorCode::kValidation:
      return "ValidationError";
    case ErrorCode::kProvisionedThroughputExceeded:
      return "ProvisionedThroughputExceeded";
    case ErrorCode::kThrottling:
      return "ThrottlingError";
    case ErrorCode::kResourceNotFound:
      return "ResourceNotFound";
    case ErrorCode::kAccessDenied:
      return "AccessDenied";
    case ErrorCode::kDuplicateItem:
      return "DuplicateItem";
    case ErrorCode::kTransactionConflict:
      return "TransactionConflict";
    default:
      return "InternalServerError";
  }
}

// Whether it came so far as to look at its item: then the answer names the table.
bool reached_item(ErrorCode code) { return code == ErrorCode::kConditionalCheckFailed || code == ErrorCode::kDuplicateItem; }

}  // namespace

constinit const BatchExecuteStatement kBatchExecuteStatement;

const Shape& BatchExecuteStatement::input() const { return kBatchExecuteStatementInput; }

Result<std::shared_ptr<Request>> BatchExecuteStatement::read(const json::Value& body) const {
  auto request = std::make_shared<StatementsRequest>();
  request->capacity = read_return_consumed_capacity(body);
  for (const auto element : json::array_of(*json::member(body, "Statements"))) {
    auto statement = std::make_shared<StatementRequest>();
    std::optional<Error> refused;
    const std::string_view text = read_text(element, "Statement").value_or(std::string_view());
    if (text.find_first_not_of(" \t\n\v\f\r") == std::string_view::npos) {
      refused = validation_error("The statement was empty.").error;
    } else if (auto done = read_statement(element, *statement); !done) {
      refused = done.error();
    } else if (statement->statement.kind == StatementKind::kExists) {
      refused = validation_error("EXISTS can only be used in ExecuteTransaction write requests.").error;
    }
    statement->capacity = request->capacity;
    request->statements.push_back(std::move(statement));
    request->refused.push_back(std::move(refused));
  }
  return std::shared_ptr<Request>(std::move(request));
}

RequestPtr BatchExecuteStatement::with_refusals(const Request& request, const std::vector<std::optional<Error>>& errors) {
  auto copy = std::make_shared<StatementsRequest>(as_batch_execute_statement(request));
  STATOR_ASSERT(errors.size() == copy->refused.size(), "an entry for each statement");
  for (size_t i = 0; i < errors.size(); ++i) {
    if (!copy->refused[i]) copy->refused[i] = errors[i];
  }
  return copy;
}

bool BatchExecuteStatement::writes(const Request& request) const {
  const StatementsRequest& batch = as_batch_execute_statement(request);
  for (size_t i = 0; i < batch.statements.size(); ++i) {
    if (!batch.refused[i] && batch.statements[i]->statement.writes()) return true;
  }
  return false;
}

Result<StatementRun> BatchExecuteStatement::plan(const RequestPtr& request, const FindTable& tables) const {
  const StatementsRequest& batch = as_batch_execute_statement(*request);
  auto planned = std::make_shared<BatchRequest>();
  planned->operation = &kStatementBatch;
  planned->region = request->region;
  planned->planned_from = request;
  StatementRun run;
  BatchAnswer answer;
  bool reads = false;
  bool writes = false;
  for (size_t i = 0; i < batch.statements.size(); ++i) {
    const StatementRequest& statement = *batch.statements[i];
    answer.parts.emplace_back(ItemAnswer{});
    if (batch.refused[i]) {
      answer.parts[i] = *batch.refused[i];
      continue;
    }
    const model::Table* table = tables(statement.table_name);
    auto part = table != nullptr ? plan_part(batch.statements[i], *table) : Result<RequestPtr>(resource_not_found());
    if (!part) {
      answer.parts[i] = std::move(part).error();
      run.doubtful = true;
      continue;
    }
    (statement.statement.writes() ? writes : reads) = true;
    planned->step |= 1u << i;  // so that a node that plans other parts of it notices
    planned->parts.push_back(std::move(part).value());
  }
  if (reads && writes) return validation_error("Read and write requests together in the same batch is not supported.");
  run.answer = std::move(answer);
  if (!planned->parts.empty()) run.steps.push_back(std::move(planned));
  return run;
}

Result<bool> BatchExecuteStatement::add(const Request& request, StatementRun& run, Result<Answer> result) const {
  if (!result) return Failure(std::move(result).error());
  const uint32_t planned = run.steps.front()->step;
  auto& parts = std::get<BatchAnswer>(*result).parts;
  auto& all = std::get<BatchAnswer>(*run.answer).parts;
  // Nothing was done, and nobody could: the whole may be sent again.
  const auto unavailable = [](const auto& part) {
    const auto* error = std::get_if<Error>(&part);
    return error != nullptr && error->code == ErrorCode::kServiceUnavailable;
  };
  if (parts.size() == all.size() && std::ranges::all_of(parts, unavailable)) return Failure(std::get<Error>(parts.front()));
  size_t next = 0;
  for (size_t i = 0; i < all.size(); ++i) {
    if ((planned & (1u << i)) == 0) continue;
    all[i] = std::move(parts[next++]);
    if (auto* error = std::get_if<Error>(&all[i]))
      *error = statement_error(as_batch_execute_statement(request).statements[i]->statement, std::move(*error));
  }
  return true;
}

std::string_view BatchExecuteStatement::table_of(const Request& request, size_t part) const {
  return as_batch_execute_statement(request).statements[part]->table_name;
}

void BatchExecuteStatement::write_answer(const Request& request, const Answer& answer, json::Writer& out) const {
  const StatementsRequest& batch = as_batch_execute_statement(request);
  const auto* parts = std::get_if<BatchAnswer>(&answer);
  STATOR_ASSERT(parts != nullptr && parts->parts.size() == batch.statements.size(), "an answer each statement");
  std::vector<std::pair<std::string_view, Capacity>> consumed;
  out.begin_object();
  out.key("Responses").begin_array();
  for (size_t i = 0; i < parts->parts.size(); ++i) {
    const StatementRequest& statement = *batch.statements[i];
    out.begin_object();
    if (const auto* error = std::get_if<Error>(&parts->parts[i])) {
      out.key("Error").begin_object();
      out.key("Code").string(code_of(error->code));
      out.key("Message").string(error->message);
      if (error->item && reached_item(error->code)) out.key("Item").item(*error->item);
      out.end_object();
      if (reached_item(error->code)) out.key("TableName").string(statement.table_given);
    } else {
      const auto& item = std::get<ItemAnswer>(parts->parts[i]);
      out.key("TableName").string(statement.table_given);
      if (item.item) {
        std::string text;
        json::Writer writer(text);
        if (write_statement_item(statement.statement, *item.item, writer)) out.key("Item").raw(text);
      }
      const auto known = std::ranges::find(consumed, statement.table_given, &std::pair<std::string_view, Capacity>::first);
      Capacity& sum = known == consumed.end() ? consumed.emplace_back(statement.table_given, Capacity{}).second : known->second;
      add_capacity(sum, item.capacity);
    }
    out.end_object();
  }
  out.end_array();
  if (batch.capacity != ReturnConsumedCapacity::kNone && !consumed.empty()) {
    out.key("ConsumedCapacity").begin_array();
    for (const auto& [table, capacity] : consumed) write_capacity_entry(table, capacity, batch.capacity, out);
    out.end_array();
  }
  out.end_object();
}

}  // namespace stator::api
