// ExecuteStatement. Pure.
#include "api/operations/statements/execute_statement.h"

#include "api/item_reader.h"
#include "api/operations/shared/common.h"
#include "api/partiql/plan.h"
#include "api/shapes/statement_shapes.h"
#include "model/assert.h"

namespace stator::api {
namespace {

using namespace shapes;
using partiql::Returning;
using partiql::StatementKind;
using partiql::StatementRequest;

constexpr Member kExecuteStatementMembers[] = {
    {"Statement", &kPartiQLStatement, kRequired},
    {"Parameters", &kPreparedStatementParameters},
    {"ConsistentRead", &kConsistentRead},
    {"NextToken", &kPartiQLNextToken},
    {"ReturnConsumedCapacity", &kReturnConsumedCapacity},
    {"Limit", &kPositiveIntegerObject},
    {"ReturnValuesOnConditionCheckFailure", &kReturnValuesOnConditionCheckFailure},
};
constexpr Shape kExecuteStatementInput = structure_of("ExecuteStatementInput", kExecuteStatementMembers);

const StatementRequest& as_execute_statement(const Request& request) { return static_cast<const StatementRequest&>(request); }

}  // namespace

constinit const ExecuteStatement kExecuteStatement;

const Shape& ExecuteStatement::input() const { return kExecuteStatementInput; }

Result<void> read_statement(const json::Value& body, StatementRequest& request) {
  request.text = read_text(body, "Statement").value_or(std::string_view());
  request.consistent = read_boolean(body, "ConsistentRead", false);
  request.return_old_on_failure = read_text(body, "ReturnValuesOnConditionCheckFailure") == "ALL_OLD";
  if (const auto parameters = json::member(body, "Parameters")) {
    for (const auto element : json::array_of(*parameters)) {
      auto value = read_attribute_value(element);
      if (!value) return Failure(std::move(value).error());
      request.parameters.push_back(std::make_shared<const model::AttributeValue>(std::move(value).value()));
    }
  }
  auto statement = partiql::parse_statement(request.text, request.parameters);
  if (!statement) return validation_error(std::move(statement).error());
  request.statement = std::move(statement).value();
  request.table_given = request.statement.table;
  request.table_name = *table_name_of(request.statement.table);
  return {};
}

Result<std::shared_ptr<Request>> ExecuteStatement::read(const json::Value& body) const {
  auto request = std::make_shared<StatementRequest>();
  if (auto done = read_statement(body, *request); !done) return Failure(done.error());
  if (request->statement.kind == StatementKind::kExists)
    return validation_error("EXISTS can only be used in ExecuteTransaction write requests.");
  request->capacity = read_return_consumed_capacity(body);
  if (const auto limit = read_integer(body, "Limit")) request->limit = static_cast<uint64_t>(*limit);
  if (const auto token = read_text(body, "NextToken")) request->next_token = *token;
  return std::shared_ptr<Request>(std::move(request));
}

bool ExecuteStatement::writes(const Request& request) const { return as_execute_statement(request).statement.writes(); }

Result<StatementRun> ExecuteStatement::plan(const RequestPtr& request, const FindTable& tables) const {
  const model::Table* table = tables(request->table_name);
  if (table == nullptr) return resource_not_found();
  return partiql::plan(std::static_pointer_cast<const StatementRequest>(request), *table);
}

Result<bool> ExecuteStatement::add(const Request& request, StatementRun& run, Result<Answer> result) const {
  if (!result) return Failure(statement_error(as_execute_statement(request).statement, std::move(result).error()));
  if (auto* page = std::get_if<PageAnswer>(&*result))
    return partiql::add_page(as_execute_statement(request), run, std::move(*page));
  run.answer = std::move(result).value();
  return true;
}

std::string_view ExecuteStatement::table_of(const Request& request, size_t) const { return request.table_name; }

Error statement_error(const partiql::Statement& statement, Error error) {
  if (statement.kind == StatementKind::kInsert && error.code == ErrorCode::kConditionalCheckFailed) return duplicate_item().error;
  return error;
}

bool write_statement_item(const partiql::Statement& statement, const model::Item& item, json::Writer& out) {
  if (statement.returning == Returning::kModifiedOld || statement.returning == Returning::kModifiedNew) {
    const model::Item modified = statement.update->touched(item);
    if (modified.empty()) return false;
    out.item(modified);
    return true;
  }
  if (statement.paths.empty()) {
    out.item(item);
    return true;
  }
  out.begin_object();
  for (const partiql::SelectedPath& selected : statement.paths) {
    if (const model::AttributeValue* value = selected.path.find(item)) out.key(selected.name).value(*value);
  }
  out.end_object();
  return true;
}

void ExecuteStatement::write_answer(const Request& request, const Answer& answer, json::Writer& out) const {
  const StatementRequest& statement = as_execute_statement(request);
  out.begin_object();
  out.key("Items").begin_array();
  const Capacity* capacity = nullptr;
  if (const auto* item = std::get_if<ItemAnswer>(&answer)) {
    if (item->item) write_statement_item(statement.statement, *item->item, out);
    capacity = &item->capacity;
  } else if (const auto* page = std::get_if<PageAnswer>(&answer)) {
    for (const PageItem& item_of_page : page->items) {
      const auto* packed = std::get_if<model::PackedItem>(&item_of_page);
      if (packed == nullptr) {
        write_statement_item(statement.statement, std::get<model::Item>(item_of_page), out);
      } else if (statement.statement.paths.empty()) {
        out.item(*packed);
      } else {  // a page from another node is packed even if it was projected
        write_statement_item(statement.statement, unpacked(item_of_page), out);
      }
    }
    capacity = &page->capacity;
  }
  STATOR_ASSERT(capacity != nullptr, "a statement gives an item or a page");
  out.end_array();
  if (const auto* page = std::get_if<PageAnswer>(&answer)) {
    if (page->last_evaluated_key) out.key("LastEvaluatedKey").item(*page->last_evaluated_key);
    if (!page->next_token.empty()) out.key("NextToken").string(page->next_token);
  }
  write_consumed_capacity(request, *capacity, statement.capacity, out);
  out.end_object();
}

}  // namespace stator::api
