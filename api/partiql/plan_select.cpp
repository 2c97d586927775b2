// SELECT to its reads, and their answers to one page. Pure.
#include <algorithm>
#include <map>
#include <set>

#include "api/expressions/binder.h"
#include "api/expressions/compare.h"
#include "api/operations/items/get_item.h"
#include "api/operations/items/page_target.h"
#include "api/operations/items/query.h"
#include "api/operations/items/scan.h"
#include "api/partiql/key_reads.h"
#include "api/partiql/nodes.h"
#include "api/partiql/page_token.h"
#include "api/partiql/plan.h"
#include "model/assert.h"
#include "model/limits.h"

namespace stator::partiql {
namespace {

using api::validation_error;
using expressions::ConditionNode;
using expressions::KeyAttributes;
using expressions::KeyOperator;

constexpr size_t kReadsAPage = 10;

struct Planner {
  const StatementPtr& request;
  const model::Table& table;
  const Statement& statement = request->statement;
  api::PageTarget target = {};
  KeyAttributes keys = {};
  // The reads of a statement share these.
  std::optional<expressions::Projection> projection = {};
  std::map<std::vector<const ConditionNode*>, expressions::Condition> filters = {};

  api::Result<void> check_list() const;
  api::Result<void> find_target();
  api::Result<void> check_order_terms() const;
  api::Result<void> check_order(const std::optional<std::vector<KeyedRead>>& reads) const;
  api::Result<void> check_types(const std::vector<KeyedRead>& reads) const;
  api::Result<void> sort(std::vector<KeyedRead>& reads) const;
  const OrderTerm* order_of(const std::vector<model::KeyAttribute>& key) const;
  bool forward() const;
  bool names_one_item(const KeyedRead& read) const;
  void read_members(api::PageRequest& page);
  api::RequestPtr get(const KeyedRead& read) const;
  std::shared_ptr<api::QueryRequest> query(const KeyedRead& read);
};

// Of SELECT's list: two of one name in the answer, and paths of which one holds the other.
api::Result<void> Planner::check_list() const {
  std::set<std::string_view> names;
  std::vector<expressions::DocumentPath> paths;
  for (const SelectedPath& selected : statement.paths) {
    if (!names.insert(selected.name).second) return validation_error("Duplicate identifiers in select clause: " + selected.name);
    paths.push_back(selected.path);
  }
  constexpr auto kKind = expressions::ExpressionKind::kProjection;
  if (auto distinct = expressions::check_paths_distinct(kKind, paths); !distinct)
    return validation_error(without_kind(kKind, distinct.error()));
  return {};
}

api::Result<void> Planner::find_target() {
  if (statement.index) {
    target.local = table.find_local(*statement.index);
    if (table.find_vector(*statement.index) != nullptr)
      return validation_error("Scan operation not supported on this index type");
    if (target.local == nullptr) target.global = table.find_secondary(*statement.index);
    if (!target.is_index()) return validation_error("The table does not have the specified index");
  }
  keys = api::key_attributes(table, target);
  if (keys.partition_key.size() > 1 || keys.sort_key.size() > 1)
    return validation_error(
        "PartiQL statements cannot be executed on tables with multi-attribute HASH keys or multi-attribute RANGE keys.");
  if (target.global != nullptr && request->consistent)
    return validation_error("Strongly consistent read is not supported on Global Secondary Indexes");
  if (!statement.where) return {};
  for (const std::string& attribute : expressions::nested_attributes(expressions::condition_paths(*statement.where))) {
    if (keys.has(attribute))
      return validation_error("Key attributes must be scalars; list random access '[]' and map lookup '.' are not allowed: Key " +
                              attribute);
  }
  return {};
}

const OrderTerm* Planner::order_of(const std::vector<model::KeyAttribute>& key) const {
  if (key.empty()) return nullptr;
  const auto found = std::ranges::find(statement.order, key.front().name, &OrderTerm::attribute);
  return found == statement.order.end() ? nullptr : &*found;
}

api::Result<void> Planner::check_order_terms() const {
  for (const OrderTerm& term : statement.order) {
    if (!keys.has(term.attribute))
      return validation_error("Attribute " + term.attribute + " in ORDER BY clause must be part of the primary key");
  }
  return {};
}

api::Result<void> Planner::check_order(const std::optional<std::vector<KeyedRead>>& reads) const {
  if (statement.order.empty() || target.is_index()) return {};
  if (!statement.where) return validation_error("Must have WHERE clause in the statement when using ORDER BY clause.");
  if (!reads)
    return validation_error("Must have at least one non-optional hash key condition in WHERE clause when using ORDER BY clause.");
  const bool several =
      std::ranges::any_of(*reads, [&](const KeyedRead& read) { return !(*read.partition_key == *reads->front().partition_key); });
  if (several && order_of(keys.partition_key) == nullptr)
    return validation_error(
        "Must have hash key in ORDER BY clause when more than one hash key condition specified in WHERE clause.");
  return {};
}

api::Result<void> Planner::check_types(const std::vector<KeyedRead>& reads) const {
  const auto fits = [](const std::optional<expressions::KeyPredicate>& predicate, const model::KeyAttribute& key) {
    return !predicate ||
           (predicate->operand.is(key.type) && (predicate->op != KeyOperator::kBetween || predicate->upper.is(key.type)));
  };
  for (const KeyedRead& read : reads) {
    if (!fits(read.partition_key, keys.partition_key.front())) return wrong_key_type(keys.partition_key.front().name);
    if (read.sort_key && !fits(read.sort_key, keys.sort_key.front())) return wrong_key_type(keys.sort_key.front().name);
  }
  return {};
}

// In the order of the keys, or as ORDER BY has it. Two that read one key are refused: it would come twice.
api::Result<void> Planner::sort(std::vector<KeyedRead>& reads) const {
  if (reads.size() < 2) return {};
  struct Placed {
    model::KeyRange range;
    KeyedRead read;
  };
  std::vector<Placed> placed;
  for (KeyedRead& read : reads) {
    std::vector<expressions::KeyPredicate> predicates{*read.partition_key};
    if (read.sort_key) predicates.push_back(*read.sort_key);
    auto query = expressions::KeyCondition(std::move(predicates)).resolve(keys);
    if (!query) return validation_error(std::move(query).error());
    placed.push_back({expressions::key_range(*query, api::key_prefix(target, query->partition_key)), std::move(read)});
  }
  const auto by_key = [](const Placed& a, const Placed& b) {
    const auto order = expressions::order(a.read.partition_key->operand, b.read.partition_key->operand);
    STATOR_ASSERT(order.has_value(), "keys are of one type, which has an order");
    return *order != 0 ? *order < 0 : a.range.from < b.range.from;
  };
  std::ranges::stable_sort(placed, by_key);
  for (size_t i = 1; i < placed.size(); ++i) {
    const model::KeyRange& before = placed[i - 1].range;
    if (placed[i].read.partition_key->operand == placed[i - 1].read.partition_key->operand &&
        (before.to.empty() || placed[i].range.from < before.to))
      return validation_error("Overlapping conditions with range keys are not supported in where clause");
  }
  const OrderTerm* partitions = order_of(keys.partition_key);
  const bool descending = partitions != nullptr && partitions->descending;
  if (descending) std::ranges::reverse(placed);
  if (descending == forward()) {  // the reads within one partition run the other way than the partitions do
    for (auto from = placed.begin(); from != placed.end();) {
      const auto to = std::find_if(from, placed.end(), [&](const Placed& one) {
        return !(one.read.partition_key->operand == from->read.partition_key->operand);
      });
      std::reverse(from, to);
      from = to;
    }
  }
  reads.clear();
  for (Placed& one : placed) reads.push_back(std::move(one.read));
  return {};
}

// Without the sort key, ORDER BY is descending in it.
bool Planner::forward() const {
  if (statement.order.empty()) return true;
  const OrderTerm* items = order_of(keys.sort_key);
  return items != nullptr && !items->descending;
}

bool Planner::names_one_item(const KeyedRead& read) const {
  return !target.is_index() && (keys.sort_key.empty() || (read.sort_key && read.sort_key->op == KeyOperator::kEqual));
}

void Planner::read_members(api::PageRequest& page) {
  page.index_name = statement.index;
  page.consistent = request->consistent;
  page.limit = request->limit;
  page.projection = projection;
  if (projection || statement.paths.empty()) return;
  // Whole attributes: write_answer() cuts them.
  std::vector<expressions::DocumentPath> attributes;
  for (const SelectedPath& selected : statement.paths) attributes.emplace_back(selected.path.attribute());
  std::ranges::sort(attributes, {}, &expressions::DocumentPath::attribute);
  const auto [from, to] = std::ranges::unique(attributes);
  attributes.erase(from, to);
  page.projection = projection.emplace(std::move(attributes));
}

api::RequestPtr Planner::get(const KeyedRead& read) const {
  auto get = planned_request<api::GetItemRequest>(request, api::kGetItem, table);
  get->key.set(read.partition_key->attribute, read.partition_key->operand);
  if (read.sort_key) get->key.set(read.sort_key->attribute, read.sort_key->operand);
  get->consistent = request->consistent;
  return get;
}

std::shared_ptr<api::QueryRequest> Planner::query(const KeyedRead& read) {
  auto query = planned_request<api::QueryRequest>(request, api::kQuery, table);
  read_members(*query);
  query->forward = forward();
  query->one_item = names_one_item(read);
  std::vector<expressions::KeyPredicate> predicates{*read.partition_key};
  if (read.sort_key) predicates.push_back(*read.sort_key);
  query->key_condition = expressions::KeyCondition(std::move(predicates));
  if (const auto known = filters.find(read.filter); known != filters.end()) {
    query->filter = known->second;
  } else if (read.filter.size() == 1) {
    query->filter = condition({statement.where, read.filter.front()});
  } else if (!read.filter.empty()) {
    auto all = std::make_shared<ConditionNode>();
    all->kind = ConditionNode::Kind::kAnd;
    for (const ConditionNode* filter : read.filter) all->children.push_back(*filter);
    query->filter = condition(std::move(all));
  }
  if (query->filter) filters.try_emplace(read.filter, *query->filter);
  return query;
}

}  // namespace

api::Result<api::StatementRun> plan_select(const StatementPtr& request, const model::Table& table) {
  Planner planner{request, table};
  const Statement& statement = request->statement;
  if (auto done = planner.check_list(); !done) return api::Failure(done.error());
  if (auto done = planner.find_target(); !done) return api::Failure(done.error());
  if (auto done = planner.check_order_terms(); !done) return api::Failure(done.error());
  std::optional<std::vector<KeyedRead>> reads;
  if (statement.where) reads = keyed_reads(*statement.where, planner.keys);
  if (reads) {
    if (auto done = planner.check_types(*reads); !done) return api::Failure(done.error());
  }
  if (auto done = planner.check_order(reads); !done) return api::Failure(done.error());
  if (reads) {
    if (auto done = planner.sort(*reads); !done) return api::Failure(done.error());
    if (reads->size() > kReadsMax) return validation_error("Too many decomposed read operations for a given query.");
  }
  PageToken token;
  if (!request->next_token.empty()) {
    auto read = read_token(*request);
    if (!read) return api::Failure(std::move(read).error());
    token = std::move(read).value();
    if (token.read >= (reads ? reads->size() : 1)) return validation_error("Invalid NextToken");
  }
  api::StatementRun run;
  run.first = run.step = token.read;
  if (!reads) {
    auto scan = planned_request<api::ScanRequest>(request, api::kScan, table);
    planner.read_members(*scan);
    if (statement.where) scan->filter = condition(statement.where);
    scan->start_key = std::move(token.after);
    run.steps.push_back(std::move(scan));
    return run;
  }
  if (reads->size() == 1 && reads->front().filter.empty() && planner.names_one_item(reads->front())) {
    run.steps.push_back(planner.get(reads->front()));
    return run;
  }
  for (const KeyedRead& read : *reads) {
    auto query = planner.query(read);
    query->step = static_cast<uint32_t>(run.steps.size());
    if (query->step == token.read) query->start_key = token.after;
    run.steps.push_back(std::move(query));
  }
  return run;
}

bool add_page(const StatementRequest& request, api::StatementRun& run, api::PageAnswer next) {
  const api::Request& step = *run.steps[run.step];
  const bool one_item = static_cast<const api::PageRequest&>(step).one_item;  // it takes one of Limit whatever it finds
  std::optional<model::Item> last;
  if (!one_item) {
    const auto& reader = static_cast<const api::PageReader&>(*step.operation);
    if (const model::Item* key = reader.last_evaluated_key(step, next)) last = *key;
  }
  run.read.scanned_count += one_item ? 1 : next.scanned_count;
  run.read.bytes_evaluated += next.bytes_evaluated;
  if (!run.answer) {
    run.answer = std::move(next);
  } else {
    auto& page = std::get<api::PageAnswer>(*run.answer);
    api::add_capacity(page.capacity, next.capacity);
    page.count += next.count;
    page.items.insert(page.items.end(), std::make_move_iterator(next.items.begin()), std::make_move_iterator(next.items.end()));
  }
  auto& page = std::get<api::PageAnswer>(*run.answer);
  page.scanned_count = run.read.scanned_count;
  page.last_evaluated_key = run.steps.size() == 1 ? last : std::nullopt;
  const bool ends = last.has_value();
  const size_t next_step = ends ? run.step : run.step + 1;
  if (next_step == run.steps.size()) return true;
  const size_t reads = next_step - run.first;
  if (!ends && reads < kReadsAPage && run.read.bytes_evaluated < model::kPageSizeMax &&
      (!request.limit || run.read.scanned_count < *request.limit)) {
    run.step = next_step;
    return false;
  }
  page.next_token = write_token(request, {static_cast<uint32_t>(next_step), std::move(last)});
  return true;
}

}  // namespace stator::partiql
