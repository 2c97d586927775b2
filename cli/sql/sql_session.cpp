// ExecuteStatement, page by page.
#include "cli/sql/sql_session.h"

#include <algorithm>
#include <chrono>
#include <cinttypes>

#include "api/item_reader.h"
#include "api/json.h"
#include "api/partiql/hints.h"
#include "api/partiql/key_reads.h"
#include "api/partiql/lexer.h"
#include "api/partiql/parser.h"
#include "cli/client/sql_output.h"
#include "cli/client/table_summary.h"
#include "cli/data/plain_json.h"
#include "cli/sql/shell_statements.h"
#include "client/pager.h"
#include "client/table_description.h"
#include "model/size_text.h"
#include "model/text.h"
#include "server/init/table_calls.h"

namespace stator::cli {
namespace {

namespace json = api::json;

constexpr size_t kCsvItemsMax = 1'000'000;
constexpr size_t kPageItemsMax = 1'000'000;  // more than fit into a response
constexpr size_t kGatheredRowsMax = 100;     // of the small pages of a LIMIT, which are printed as one table
constexpr size_t kGreetingTablesMax = 10;
constexpr double kBytesAUnit = 8192;  // of an eventually consistent read

constexpr std::string_view kHelp =
    "statement;   runs it: SELECT, INSERT, UPDATE, DELETE in PartiQL\n"
    "\\d           lists the tables (so does SHOW TABLES;)\n"
    "\\d TABLE     shows a table's keys, indexes and size (so does DESCRIBE TABLE;)\n"
    "\\m           shows more rows of the last SELECT\n"
    "\\x           shows each attribute on its own line, or stops that\n"
    "\\timing      shows how long each statement takes, or stops that\n"
    "\\q           quits (so does Ctrl-D)\n";

std::string text_member(const json::Value& object, std::string_view name) {
  const auto value = json::member(object, name);
  if (!value) return {};
  return value->is_string() ? std::string(json::text_of(*value)) : std::string(simdjson::minify(*value));
}

bool is_json_output(SqlOutput output) { return output == SqlOutput::kJson || output == SqlOutput::kPlainJson; }

void write(const std::string& text) { std::fwrite(text.data(), 1, text.size(), stdout); }

// JSON and CSV hold texts as they are; a terminal would obey what some of them say.
std::string for_terminal(const std::string& lines) {
  std::string out;
  for (size_t from = 0; from < lines.size();) {
    const size_t end = std::min(lines.find('\n', from), lines.size());
    std::string line = lines.substr(from, end - from);
    if (line.ends_with('\r')) line.pop_back();
    out += printable(line) + "\n";
    from = end + 1;
  }
  return out;
}

expressions::KeyAttributes read_keys(const json::Value& description, const json::Value& definitions) {
  expressions::KeyAttributes keys;
  for (const auto element : json::array_of(*json::member(description, "KeySchema"))) {
    model::KeyAttribute key{text_member(element, "AttributeName"), model::AttributeType::kS};
    for (const auto definition : json::array_of(definitions)) {
      if (text_member(definition, "AttributeName") == key.name)
        (void)model::parse_type_name(text_member(definition, "AttributeType"), key.type);
    }
    (text_member(element, "KeyType") == "HASH" ? keys.partition_key : keys.sort_key).push_back(std::move(key));
  }
  return keys;
}

std::string names_of(const expressions::KeyAttributes& keys) {
  std::string out;
  for (const auto* part : {&keys.partition_key, &keys.sort_key}) {
    for (const model::KeyAttribute& key : *part)
      out += (out.empty() ? "" : ", ") + printable(key.name) + " " + std::string(model::type_name(key.type)) +
             (part == &keys.partition_key ? " (partition key)" : " (sort key)");
  }
  return out;
}

}  // namespace

std::vector<std::string> take_statements(std::string& text) {
  std::vector<std::string> statements;
  size_t from = 0;
  for (size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    const std::string_view here = std::string_view(text).substr(at, 2);
    size_t end = at;
    if (c == '\'' || c == '"' || c == '`') {
      end = text.find(c, at + 1);
    } else if (here == "--") {
      end = text.find('\n', at);
    } else if (here == "/*") {
      end = text.find("*/", at + 2);
      if (end != std::string::npos) ++end;
    } else if (c == ';') {
      statements.push_back(text.substr(from, at + 1 - from));
      from = at + 1;
    }
    if (end == std::string::npos) break;
    at = end;
  }
  text.erase(0, from);
  return statements;
}

bool says_something(std::string_view text) {
  std::vector<partiql::Token> tokens;
  if (!partiql::read_tokens(text, tokens)) return true;  // the server says what is wrong with it
  return std::ranges::any_of(tokens, [](const partiql::Token& token) {
    return token.kind != partiql::TokenKind::kEnd && token.kind != partiql::TokenKind::kSemicolon;
  });
}

bool SqlSession::fail(const api::ServiceError& error) const {
  std::string text = error.type.empty() ? error.message : error.type + (error.message.empty() ? "" : ": " + error.message);
  if (!place_.empty()) text += " (" + place_ + ")";
  std::fprintf(stderr, "stator: sql: %s\n", printable(text).c_str());
  return false;
}

bool SqlSession::run(const std::string& statement) {
  if (const std::string line = command_for_statement(statement); !line.empty()) return command(line);
  running_ = {};
  static_cast<ShellClauses&>(running_) = split_shell_clauses(statement);
  if (auto parsed = partiql::parse_statement(running_.statement, {})) running_.parsed = std::move(parsed).value();
  if (running_.parsed) {
    for (const partiql::SelectedPath& path : running_.parsed->paths) running_.first.push_back(path.name);
    running_.unseen = {running_.first.begin(), running_.first.end()};
    if (running_.first.empty() && !is_json_output(options_.output)) running_.first = key_names(running_.parsed->table);
  }
  const auto started = std::chrono::steady_clock::now();
  const bool succeeded = options_.output == SqlOutput::kCsv ? print_all_as_csv() : print_pages();
  const std::chrono::duration<double, std::milli> duration = std::chrono::steady_clock::now() - started;
  if (succeeded && options_.reports_writes) report_write();
  const bool is_empty = succeeded && running_.parsed && !running_.parsed->writes() && running_.rows == 0;
  if (is_empty && !options_.interactive && (options_.output == SqlOutput::kTable || options_.reports_writes))
    std::fputs("(0 rows)\n", stderr);
  if (timing_) std::fprintf(stderr, "Time: %.1f ms\n", duration.count());
  if (const std::string text = hint(); !text.empty()) std::fprintf(stderr, "hint: %s\n", printable(text).c_str());
  return succeeded;
}

bool SqlSession::print_pages() {
  do {
    if (!go_on()) return false;
  } while (!running_.next_token.empty() && !options_.interactive);
  return true;
}

std::vector<std::string> SqlSession::key_names(const std::string& name) {
  std::vector<std::string> names;
  if (const Table* table = describe(name)) {
    for (const auto* part : {&table->keys.partition_key, &table->keys.sort_key}) {
      for (const model::KeyAttribute& key : *part) names.push_back(key.name);
    }
  }
  return names;
}

void SqlSession::report_write() const {
  if (!running_.parsed || !running_.parsed->writes()) return;
  const partiql::StatementKind kind = running_.parsed->kind;
  const char* report = kind == partiql::StatementKind::kInsert ? "1 item inserted" : "1 item updated";
  // DELETE succeeds whether or not the item exists, and only RETURNING tells which it was.
  if (kind == partiql::StatementKind::kDelete) {
    const bool returns = running_.parsed->returning != partiql::Returning::kNothing;
    report = !returns ? "item deleted, if it existed" : running_.rows == 0 ? "no item had this key" : "1 item deleted";
  }
  std::fprintf(stderr, "(%s)\n", report);
}

// Of the last statement, if it was refused or has found nothing.
std::string SqlSession::hint() {
  const api::ServiceError error = running_.error.value_or(api::ServiceError{});
  const bool has_read_all = !running_.error && running_.parsed && !running_.parsed->writes() && running_.next_token.empty();
  if (has_read_all && running_.rows != 0 && !running_.unseen.empty())
    return "none of these rows has " + model::joined(running_.unseen, " or ") + "; names are case-sensitive";
  if (error.type.empty() && !(has_read_all && running_.rows == 0)) return {};
  const auto keys = [this](const std::string& table) {
    // A script's SELECT that finds nothing must not cost another request.
    return running_.error || options_.interactive || known_.contains(table) ? key_names(table) : std::vector<std::string>();
  };
  return partiql::statement_hint(running_.statement, error.type, error.message, {keys, [this] { return table_names(); }});
}

std::optional<std::vector<std::string>> SqlSession::table_names() {
  const auto names = fetch_tables();
  if (!names) return std::nullopt;
  return std::vector<std::string>(names->begin(), names->end());
}

void SqlSession::greet(const std::string& server) {
  const auto names = fetch_tables();
  if (!names && names.error().type.empty()) return void(fail(names.error()));
  std::string text = "Connected to " + server + ".";
  if (names) {
    text += names->empty() ? " It has no tables." : " Tables:";
    size_t shown = 0;
    for (const std::string& name : *names) {
      if (shown == kGreetingTablesMax) break;
      text += (shown++ == 0 ? " " : ", ") + name;
    }
    if (shown < names->size()) text += " and " + std::to_string(names->size() - shown) + " more";
  }
  std::fprintf(stderr, "%s\nStatements end with a semicolon. \\? lists the commands.\n", printable(text).c_str());
}

// The next page.
bool SqlSession::go_on() {
  auto page = next_page();
  if (!page) return false;
  running_.next_token = std::move(page->next_token);
  running_.rows += page->items.size();
  if (!print(page->items)) return false;
  if (options_.interactive) print_notes();
  return true;
}

std::optional<SqlSession::Page> SqlSession::next_page() {
  const size_t wanted = running_.limit.value_or(SIZE_MAX) - running_.rows;
  const size_t gathered = running_.limit ? std::min(wanted, kGatheredRowsMax) : 0;
  Page result;
  size_t count = 0;
  do {
    auto page = ask(running_);
    if (!page && count != 0) running_.next_token.clear();  // \m would miss the rows that were read
    if (!page) return page;
    count += page->items.size();
    if (!running_.counts) std::ranges::move(page->items, std::back_inserter(result.items));
    result.next_token = running_.next_token = page->next_token;
  } while (!result.next_token.empty() && (running_.counts || count < gathered));
  if (running_.counts)
    result.items.emplace_back().entries().emplace_back("count",
                                                       model::AttributeValue::n(*model::Number::parse(std::to_string(count))));
  if (result.items.size() >= wanted) {
    result.items.resize(wanted);
    result.next_token.clear();
  }
  return result;
}

std::optional<SqlSession::Page> SqlSession::ask(Running& running) {
  std::string body;
  json::Writer writer(body);
  writer.begin_object().key("Statement").string(running.statement);
  if (!running.next_token.empty()) writer.key("NextToken").string(running.next_token);
  // Limit counts the items that are read. If a filter passes too few of them, the next requests read whole pages.
  if (running.limit && !running.counts && running.requests == 0)
    writer.key("Limit").integer(std::clamp<size_t>(*running.limit, 1, kPageItemsMax));
  writer.key("ReturnConsumedCapacity").string("TOTAL").end_object();
  const auto answer = client_.call("ExecuteStatement", body);
  if (!answer) return fail(running.error.emplace(answer.error())), std::nullopt;
  json::Parser parser;
  const auto read = parser.parse(*answer);
  const auto items = read ? json::member(*read, "Items") : std::nullopt;
  if (!items || !items->is_array()) return fail({"", "the answer to ExecuteStatement cannot be read"}), std::nullopt;
  ++running.requests;
  Page page;
  for (const auto element : json::array_of(*items)) {
    auto item = api::read_item(element);
    if (!item) return fail({"", "an item of the answer cannot be read: " + item.error().message}), std::nullopt;
    for (const auto& [name, value] : *item) attributes_.insert(name);
    std::erase_if(running.unseen, [&](const std::string& name) { return item->find(name) != nullptr; });
    page.items.push_back(std::move(item).value());
  }
  page.next_token = text_member(*read, "NextToken");
  if (const auto capacity = json::member(*read, "ConsumedCapacity")) {
    if (const auto units = json::member(*capacity, "CapacityUnits")) running.units += units->get_double().value_unsafe();
  }
  return page;
}

bool SqlSession::print(const std::vector<model::Item>& items) {
  if (options_.output == SqlOutput::kTable) {
    write(draw_items(items, running_.first, options_.width(), expanded_));
  } else {
    std::string out;
    for (const model::Item& item : items) {
      json::Writer writer(out);
      if (options_.output == SqlOutput::kPlainJson) {
        write_plain_json(item, writer);
      } else {
        writer.item(item);
      }
      out.push_back('\n');
    }
    write(options_.width() != 0 ? for_terminal(out) : out);
  }
  std::fflush(stdout);
  return std::ferror(stdout) == 0;  // nobody reads any more
}

// With SELECT's list the columns are known, and lines go out as they come; else all items are needed first.
bool SqlSession::print_all_as_csv() {
  const bool listed = running_.parsed && !running_.parsed->paths.empty();
  std::vector<model::Item> items;
  bool headed = false;
  const auto flush = [&] {
    const std::vector<std::string> columns = listed ? running_.first : columns_of(items, running_.first);
    std::string out;
    std::vector<std::string> cells;
    for (const std::string& column : columns) cells.push_back(csv_cell(model::AttributeValue::s(column)));
    if (!headed && !cells.empty()) out += csv_line(cells);
    headed = true;
    for (const model::Item& item : items) {
      cells.clear();
      for (const std::string& column : columns) {
        const model::AttributeValue* value = item.find(column);
        cells.push_back(value == nullptr ? std::string() : csv_cell(*value));
      }
      out += csv_line(cells);
    }
    items.clear();
    write(options_.width() != 0 ? for_terminal(out) : out);
  };
  do {
    auto page = next_page();
    if (!page) return false;
    running_.next_token = std::move(page->next_token);
    running_.rows += page->items.size();
    std::ranges::move(page->items, std::back_inserter(items));
    if (listed) flush();
    if (items.size() > kCsvItemsMax)
      return fail({"", "more than a million items: name the attributes (SELECT a, b FROM ...), or take --output json"});
  } while (!running_.next_token.empty() && std::ferror(stdout) == 0);
  if (!listed) flush();
  std::fflush(stdout);
  return std::ferror(stdout) == 0;
}

void SqlSession::print_notes() {
  if (running_.parsed && running_.parsed->writes()) return;
  std::string notes = "(" + std::to_string(running_.rows) + (running_.rows == 1 ? " row" : " rows");
  notes += running_.next_token.empty() ? ")" : " so far; \\m shows more)";
  std::fprintf(stderr, "%s\n", notes.c_str());
  if (!reads_all(running_)) return;
  std::fprintf(
      stderr,
      "This is a scan: the WHERE gives no value for the partition key, so that all items are read. So far about %s in %zu "
      "%s, %g read units.\n",
      model::size_with_unit(running_.units * kBytesAUnit).c_str(), running_.requests,
      running_.requests == 1 ? "request" : "requests", running_.units);
}

bool SqlSession::reads_all(const Running& running) {
  if (!running.parsed || running.parsed->kind != partiql::StatementKind::kSelect) return false;
  const Table* table = describe(running.parsed->table);
  if (table == nullptr) return false;
  const expressions::KeyAttributes* keys = &table->keys;
  if (running.parsed->index) {
    const auto index = table->indexes.find(*running.parsed->index);
    if (index == table->indexes.end()) return false;
    keys = &index->second;
  }
  return !running.parsed->where || !partiql::keyed_reads(*running.parsed->where, *keys);
}

const SqlSession::Table* SqlSession::describe(const std::string& name) {
  if (const auto known = known_.find(name); known != known_.end()) return &known->second;
  const auto answer = client::describe_table(client_, name);
  describe_error_ = answer ? std::nullopt : std::optional(answer.error());
  if (!answer) return nullptr;  // the statement itself says what is wrong
  json::Parser parser;
  const auto read = parser.parse(answer->json);
  const auto description = read ? json::member(*read, "Table") : std::nullopt;
  if (!description || !json::member(*description, "KeySchema") || !json::member(*description, "AttributeDefinitions"))
    return nullptr;
  const json::Value definitions = *json::member(*description, "AttributeDefinitions");
  Table table{read_keys(*description, definitions), {}, std::string(simdjson::minify(*description))};
  for (const char* kind : {"LocalSecondaryIndexes", "GlobalSecondaryIndexes"}) {
    const auto indexes = json::member(*description, kind);
    if (!indexes) continue;
    for (const auto index : json::array_of(*indexes))
      table.indexes.emplace(text_member(index, "IndexName"), read_keys(index, definitions));
  }
  for (const auto definition : json::array_of(definitions)) attributes_.insert(text_member(definition, "AttributeName"));
  return &known_.emplace(name, std::move(table)).first->second;
}

const std::set<std::string>& SqlSession::tables() {
  if (tables_) return *tables_;
  if (const auto names = fetch_tables(); !names) fail(names.error());
  return tables_ ? *tables_ : tables_.emplace();
}

model::Result<std::set<std::string>, api::ServiceError> SqlSession::fetch_tables() {
  std::set<std::string> found;
  for (Pager pager(client_, "ListTables"); !pager.done();) {
    const auto page = pager.next({});
    if (!page) return model::Failure(page.error());
    for (const auto name : json::array_of(*json::member(*page, "TableNames"))) found.emplace(json::text_of(name));
  }
  tables_ = found;
  return found;
}

bool SqlSession::command(std::string_view line) {
  const size_t end = std::min(line.find_first_of(" \t"), line.size());
  const std::string_view verb = line.substr(0, end);
  const std::string argument(model::trimmed(model::trimmed_end(line.substr(end), " \t\r;\""), " \t\""));
  if (verb == "\\d" || verb == "\\dt") return argument.empty() ? list_tables() : show_table(argument);
  if (verb == "\\?" || verb == "\\h") return write(std::string(kHelp)), true;
  if (verb == "\\x") return switch_setting("Expanded display", expanded_, argument);
  if (verb == "\\timing") return switch_setting("Timing", timing_, argument);
  if (verb == "\\m") {
    if (running_.next_token.empty()) return fail({"", "the last statement has no more rows"});
    return go_on();
  }
  return fail({"", "there is no command " + std::string(verb) + "; \\? lists them"});
}

bool SqlSession::switch_setting(const char* name, bool& setting, const std::string& argument) const {
  if (!argument.empty() && argument != "on" && argument != "off") return fail({"", "'" + argument + "' is neither on nor off"});
  setting = argument.empty() ? !setting : argument == "on";
  if (options_.interactive) std::fprintf(stderr, "%s is %s.\n", name, setting ? "on" : "off");
  return true;
}

bool SqlSession::list_tables() {
  const auto names = fetch_tables();
  if (!names) return fail(names.error());
  std::vector<std::vector<std::string>> rows;
  for (const std::string& name : *names) rows.push_back({printable(name)});
  if (options_.output == SqlOutput::kTable) {
    write(draw_table({"table"}, rows, options_.width()));
  } else {
    for (const auto& row : rows) write(options_.output == SqlOutput::kCsv ? csv_line(row) : "\"" + row[0] + "\"\n");
  }
  return true;
}

bool SqlSession::show_table(const std::string& name) {
  known_.erase(name);
  const Table* table = describe(name);
  if (describe_error_ && describe_error_->type != "ResourceNotFoundException") return fail(*describe_error_);
  if (table == nullptr) return fail({"", partiql::missing_table_hint(name, table_names())});
  if (options_.output == SqlOutput::kTable) {
    const auto state = read_table_state(client_, name);
    if (state) write(live_table_summary(*state));
    return state || fail(state.error());
  }
  json::Parser parser;
  const auto read = parser.parse(table->description);
  if (!read) return fail({"", "the description cannot be read"});
  if (is_json_output(options_.output)) return write(printable_json(table->description) + "\n"), true;
  std::vector<std::vector<std::string>> rows = {{"keys", names_of(table->keys)}};
  for (const auto& [index, keys] : table->indexes) rows.push_back({"index " + printable(index), names_of(keys)});
  const auto billing = json::member(*read, "BillingModeSummary");
  rows.push_back({"status", text_member(*read, "TableStatus")});
  rows.push_back({"items", text_member(*read, "ItemCount")});
  rows.push_back({"size", model::size_with_unit(std::strtod(text_member(*read, "TableSizeBytes").c_str(), nullptr))});
  rows.push_back({"billing", billing ? text_member(*billing, "BillingMode") : "PROVISIONED"});
  for (const auto& row : rows) write(csv_line(row));
  return true;
}

}  // namespace stator::cli
