// PartiQL is parsed into the syntax trees of expressions, which are printed here. Recursion: one level for each operator.
#include "cli/sql/bulk_plan.h"

#include <algorithm>
#include <array>
#include <ranges>
#include <set>
#include <utility>

#include "api/json.h"
#include "api/partiql/key_reads.h"
#include "api/partiql/nodes.h"
#include "api/partiql/parser.h"
#include "client/pager.h"
#include "model/key.h"
#include "model/text.h"

namespace stator::cli {
namespace {

// Prints the expressions of one request. Every name and value gets a placeholder, so nothing needs quoting.
class ExpressionPrinter {
 public:
  std::string name(const std::string& text) {
    const auto index = std::ranges::find(names_, text) - names_.begin();
    if (std::cmp_equal(index, names_.size())) names_.push_back(text);
    return "#" + std::to_string(index);
  }

  std::string condition(const expressions::ConditionNode& node) {
    using Kind = expressions::ConditionNode::Kind;
    constexpr std::array kComparators{" = ", " <> ", " < ", " <= ", " > ", " >= "};
    const auto nested = [this](const expressions::ConditionNode& child) { return "(" + condition(child) + ")"; };
    const std::vector<std::string> terms = operands(node.operands);
    switch (node.kind) {
      case Kind::kAnd:
        return model::joined(node.children, " AND ", nested);
      case Kind::kOr:
        return model::joined(node.children, " OR ", nested);
      case Kind::kNot:
        return "NOT " + nested(node.children.front());
      case Kind::kCompare:
        return model::joined(terms, kComparators.at(std::to_underlying(node.comparator)));
      case Kind::kBetween:
        return terms[0] + " BETWEEN " + terms[1] + " AND " + terms[2];
      case Kind::kIn:
        return terms[0] + " IN (" + model::joined(std::vector(terms.begin() + 1, terms.end()), ", ") + ")";
      case Kind::kFunction:
        break;
    }
    return terms[0];
  }

  std::string key_condition(const expressions::KeyPredicate& predicate) {
    constexpr std::array kOperators{"", " = ", " < ", " <= ", " > ", " >= ", " BETWEEN "};
    const std::string key = name(predicate.attribute);
    const std::string operand = value(predicate.operand);
    if (predicate.op == expressions::KeyOperator::kBeginsWith) return "begins_with(" + key + ", " + operand + ")";
    const std::string upper = predicate.op == expressions::KeyOperator::kBetween ? " AND " + value(predicate.upper) : "";
    return key + kOperators.at(std::to_underlying(predicate.op)) + operand + upper;
  }

  std::string update(const expressions::Update& update) {
    constexpr std::array kSections{"SET ", "REMOVE ", "ADD ", "DELETE "};
    std::array<std::string, kSections.size()> sections;
    for (const expressions::UpdateAction& action : update.actions()) {
      std::string& text = sections.at(std::to_underlying(action.section));
      text += text.empty() ? kSections.at(std::to_underlying(action.section)) : ", ";
      text += path(action.target.path) + (action.section == expressions::UpdateSection::kSet ? " = " : " ");
      if (!action.value.empty()) text += operand(action.value.front()) + " ";
    }
    return model::joined(sections, "");
  }

  void write_placeholders(api::json::Writer& out) const {
    out.key("ExpressionAttributeNames").begin_object();
    for (size_t i = 0; i < names_.size(); ++i) out.key("#" + std::to_string(i)).string(names_[i]);
    out.end_object();
    if (values_.empty()) return;
    out.key("ExpressionAttributeValues").begin_object();
    for (size_t i = 0; i < values_.size(); ++i) out.key(":" + std::to_string(i)).value(values_[i]);
    out.end_object();
  }

 private:
  std::string value(const model::AttributeValue& literal) {
    values_.push_back(literal);
    return ":" + std::to_string(values_.size() - 1);
  }

  std::string path(const expressions::DocumentPath& place) {
    std::string text = name(place.attribute());
    for (const expressions::PathElement& element : place.elements()) {
      const auto* key = std::get_if<std::string>(&element);
      text += key != nullptr ? "." + name(*key) : "[" + std::to_string(std::get<uint32_t>(element)) + "]";
    }
    return text;
  }

  std::string operand(const expressions::Operand& term) {
    if (const auto* place = term.path()) return path(place->path);
    if (const auto* literal = term.value()) return value(*literal->value);
    if (const auto* call = term.function()) return call->name + "(" + model::joined(operands(call->arguments), ", ") + ")";
    return model::joined(operands(term.arithmetic()->arguments), term.arithmetic()->subtract ? " - " : " + ");
  }

  std::vector<std::string> operands(const std::vector<expressions::Operand>& terms) {
    std::vector<std::string> texts;
    texts.reserve(terms.size());
    for (const expressions::Operand& term : terms) texts.push_back(operand(term));
    return texts;
  }

  std::vector<std::string> names_;
  std::vector<model::AttributeValue> values_;
};

bool reads_any_attribute(const std::vector<expressions::Operand>& terms, const std::vector<std::string>& attributes) {
  return std::ranges::any_of(terms, [&](const expressions::Operand& term) {
    if (const auto* place = term.path()) return std::ranges::contains(attributes, place->path.attribute());
    if (const auto* call = term.function()) return reads_any_attribute(call->arguments, attributes);
    return term.arithmetic() != nullptr && reads_any_attribute(term.arithmetic()->arguments, attributes);
  });
}

// An index counts against it, because removing an element moves the others, and setting one beyond the end appends it.
bool is_repeatable_update(const expressions::Update& update) {
  const auto is_index = [](const expressions::PathElement& element) { return std::holds_alternative<uint32_t>(element); };
  return std::ranges::none_of(update.actions(), [&](const expressions::UpdateAction& action) {
    return std::ranges::any_of(action.target.path.elements(), is_index) || reads_any_attribute(action.value, update.attributes());
  });
}

// The attributes of a WHERE, by whether an item that lacks one matches for that reason: `a <> b` is true if there is no `b`.
struct ComparedAttributes {
  std::set<std::string> excluding;
  std::set<std::string> others;

  void add(const expressions::ConditionNode& node, bool negated) {
    using Kind = expressions::ConditionNode::Kind;
    for (const expressions::ConditionNode& child : node.children) add(child, negated != (node.kind == Kind::kNot));
    const bool excludes = negated != (node.kind == Kind::kCompare && node.comparator == expressions::Comparator::kNotEqual);
    const auto& terms = node.kind == Kind::kFunction ? node.operands.front().function()->arguments : node.operands;
    bool follows_subject = false;
    for (const expressions::Operand& term : terms) {
      if (const auto* place = term.path()) {
        const bool may_be_text = excludes && follows_subject && place->path.elements().empty();
        (may_be_text ? excluding : others).insert(place->path.attribute());
      }
      follows_subject = follows_subject || term.value() == nullptr;
    }
  }
};

// `DELETE FROM Music WHERE Genre <> "rock"` would delete every item.
BulkResult<> refuse_text_in_double_quotes(const partiql::Statement& statement, const std::string& text) {
  ComparedAttributes compared;
  if (statement.where) compared.add(*statement.where, false);
  if (statement.update) compared.others.insert_range(statement.update->mentioned_attributes());
  for (const std::string& name : compared.excluding) {
    const std::string quoted = '"' + name + '"';
    if (compared.others.contains(name) || !text.contains(quoted)) continue;
    return model::Failure("the comparison with " + quoted + " is true of every item that has no such attribute; write '" + name +
                          "' for text, or say whether " + quoted + " IS MISSING or IS NOT MISSING");
  }
  return {};
}

// The server would refuse only the Query for this key, after the items of the earlier ones have been written.
BulkResult<> check_bulk_partition_key(const model::AttributeValue& value, const imports::KeyColumn& key) {
  model::Item item;
  item.set(key.name, value);
  if (model::item_key({key, std::nullopt}, item)) return {};
  return model::Failure("a value for the key " + key.name + " has the wrong type, is empty or is too long");
}

// Returns nothing if the whole table has to be scanned. No two of them have the same partition key.
std::vector<partiql::KeyedRead> bulk_queries(const expressions::ConditionNode& where, const std::vector<std::string>& names) {
  expressions::KeyAttributes keys{{{names.front(), {}}}, {}};
  const auto partitions = partiql::keyed_reads(where, keys);
  if (!partitions || partitions->size() > partiql::kReadsMax) return {};
  if (names.size() > 1) keys.sort_key.push_back({names.back(), {}});
  if (auto narrow = partiql::keyed_reads(where, keys); narrow && narrow->size() == 1) return std::move(*narrow);
  std::vector<partiql::KeyedRead> distinct;
  for (const partiql::KeyedRead& read : *partitions) {
    if (!std::ranges::contains(distinct, read.partition_key, &partiql::KeyedRead::partition_key)) distinct.push_back(read);
  }
  return distinct;
}

// The command applies the WHERE itself, because the filter of a Query cannot name a key.
std::string bulk_read_request(const BulkPlan& plan, const partiql::KeyedRead& read) {
  constexpr int kPageItems = 1000;  // bounds the state file, and the items that a power cut leaves in doubt
  std::set<std::string> attributes(plan.keys.begin(), plan.keys.end());
  if (plan.where) attributes.insert(plan.where->attributes().begin(), plan.where->attributes().end());
  ExpressionPrinter printer;
  std::string request;
  api::json::Writer out(request);
  out.raw(client::consistent_read_of(plan.table)).key("Limit").integer(kPageItems);
  out.key("ProjectionExpression").string(model::joined(attributes, ", ", [&](const auto& one) { return printer.name(one); }));
  if (read.partition_key) {
    std::string condition = printer.key_condition(*read.partition_key);
    if (read.sort_key) condition += " AND " + printer.key_condition(*read.sort_key);
    out.key("KeyConditionExpression").string(condition);
  }
  printer.write_placeholders(out);
  return request;
}

std::string bulk_write_request(const partiql::Statement& statement, const std::string& partition_key) {
  ExpressionPrinter printer;
  std::string condition = "attribute_exists(" + printer.name(partition_key) + ")";
  if (statement.where) condition += " AND (" + printer.condition(*statement.where) + ")";
  std::string request;
  api::json::Writer out(request);
  out.key("TableName").string(statement.table).key("ConditionExpression").string(condition);
  if (statement.update) out.key("UpdateExpression").string(printer.update(*statement.update));
  printer.write_placeholders(out);
  return request;
}

}  // namespace

std::optional<std::string> BulkPlan::key_if_matching(const model::Item& item) const {
  if (where && !where->matches(item)) return std::nullopt;
  std::string key;
  api::json::Writer out(key);
  out.begin_object();
  for (const std::string& name : keys) {
    if (const model::AttributeValue* value = item.find(name)) out.key(name).value(*value);
  }
  out.end_object();
  return key;
}

BulkResult<partiql::Statement> parse_bulk_statement(const std::string& text) {
  auto statement = partiql::parse_statement(text, {});
  if (!statement) return statement;
  if (statement->kind != partiql::StatementKind::kUpdate && statement->kind != partiql::StatementKind::kDelete)
    return model::Failure(std::string("--all is only for UPDATE and DELETE"));
  if (statement->returning != partiql::Returning::kNothing)
    return model::Failure(std::string("--all prints only counts; leave out RETURNING, and use SELECT to see the items"));
  if (auto checked = refuse_text_in_double_quotes(*statement, text); !checked) return model::Failure(checked.error());
  return statement;
}

BulkResult<BulkPlan> plan_bulk_statement(const partiql::Statement& statement, const std::vector<imports::KeyColumn>& keys) {
  BulkPlan plan;
  plan.table = statement.table;
  for (const imports::KeyColumn& key : keys) {
    if (statement.update && std::ranges::contains(statement.update->attributes(), key.name))
      return model::Failure(key.name + " is part of the table's key, which UPDATE cannot change");
    plan.keys.push_back(key.name);
  }
  std::vector<partiql::KeyedRead> reads;
  if (statement.where) {
    plan.where = partiql::condition(statement.where);
    reads = bulk_queries(*statement.where, plan.keys);
  }
  for (const partiql::KeyedRead& read : reads | std::views::drop(1)) {
    if (auto checked = check_bulk_partition_key(read.partition_key->operand, keys.front()); !checked)
      return model::Failure(checked.error());
  }
  plan.scans = reads.empty();
  if (reads.empty()) reads.emplace_back();
  for (const partiql::KeyedRead& read : reads) plan.reads.push_back(bulk_read_request(plan, read));
  plan.deletes = !statement.update;
  plan.write = bulk_write_request(statement, plan.keys.front());
  plan.is_repeatable = !statement.update || is_repeatable_update(*statement.update);
  return plan;
}

}  // namespace stator::cli
