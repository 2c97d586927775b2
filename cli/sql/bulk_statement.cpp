// The main thread reads a page, saves its keys and has them written, in turns.
#include "cli/sql/bulk_statement.h"

#include <atomic>
#include <chrono>
#include <cstdio>

#include "api/imports/problem.h"
#include "api/partiql/hints.h"
#include "cli/client/sql_output.h"
#include "cli/copy/copy_watcher.h"
#include "cli/data/page_items.h"
#include "cli/data/progress_bar.h"
#include "cli/data/table_command.h"
#include "cli/sql/bulk_writer.h"
#include "client/pager.h"
#include "client/table_description.h"
#include "model/text.h"

namespace stator::cli {
namespace {

// As a WHERE has it.
std::string bulk_key_text(const std::string& key) {
  api::json::Parser parser;
  const std::string page = R"({"Items":[)" + key + "]}";
  const auto parsed = parser.parse(page);
  if (!parsed) return key;
  const auto items = read_page_items(*parsed);
  if (!items || items->empty()) return key;
  return model::joined(items->front(), " AND ", [](const auto& entry) { return entry.first + " = " + literal_of(entry.second); });
}

void print_bulk_hint(const std::string& statement, const char* error_type, const std::vector<std::string>& keys) {
  const std::string hint =
      partiql::statement_hint(statement, error_type, "", {[&](const std::string&) { return keys; }, nullptr});
  if (!hint.empty()) std::fprintf(stderr, "hint: %s\n", printable(hint).c_str());
}

class BulkRun {
 public:
  BulkRun(const SqlCommand& command, const Server& server, const BulkPlan& plan)
      : command_(command),
        plan_(plan),
        state_(command.state_file),
        reader_(server, Retries::kBulk, cancellation_.token()),
        writer_(server, plan, command.rate, cancellation_, [](const std::string& key, const api::ServiceError& error) {
          ProgressBar(0).end();
          print_error("sql: refused: " + bulk_key_text(key) + ": " + error.message);
        }) {}

  int run(const TableDescription& table) {
    if (!command_.dry_run) {
      if (const auto opened = state_.open(*command_.statement, table.identity + plan_.write); !opened)
        return print_error("sql: " + opened.error());
      progress_.settle(plan_.is_repeatable);
    }
    if (progress_.finished) {
      print_counts();
      return print_error("sql: this statement has already been applied, and nothing was written now; to apply it again, delete " +
                         state_.path());
    }
    if (progress_.read != 0) print_error("sql: resuming from " + state_.path());
    work_and_watch(plan_.scans ? table.item_count : 0);
    return command_.dry_run ? end_dry_run() : end();
  }

 private:
  void work_and_watch(uint64_t total) {
    CopyDisplay display;
    const auto changes = [this, before = progress_.changed] {
      return command_.dry_run ? " read" : " read, " + imports::counted(before + writer_.changed(), verb(), verb());
    };
    std::atomic<uint64_t>& read = display.begin_bar(plan_.table, progress_.read, total, changes);
    const CopyWatcher watcher(cancellation_, display);
    if (const auto done = work(read); !done) cancellation_.cancel(done.error());
    display.end_bar();
  }

  BulkResult<> work(std::atomic<uint64_t>& shown_reads) {
    using Clock = std::chrono::steady_clock;
    Clock::time_point next_save;  // of pages in which nothing matches
    while (!cancellation_.token().stop_requested()) {
      if (!command_.dry_run && (!progress_.keys.empty() || Clock::now() >= next_save)) {
        if (auto saved = state_.save(false); !saved) return saved;
        next_save = Clock::now() + std::chrono::seconds(1);
        writer_.write_page(state_);
        progress_.settle(plan_.is_repeatable);
        if (!progress_.keys.empty()) break;
      }
      progress_.finished = progress_.reads_done >= plan_.reads.size();
      if (progress_.finished) break;
      if (auto read = read_page(); !read) return read;
      shown_reads = progress_.read;
    }
    return {};
  }

  BulkResult<> read_page() {
    Pager pager(reader_, plan_.scans ? "Scan" : "Query", progress_.after);
    const auto page = pager.next(plan_.reads[progress_.reads_done]);
    if (!page) return model::Failure(table_error_text(plan_.table, page.error()));
    const auto items = read_page_items(*page);
    if (!items) return model::Failure(items.error());
    for (const model::Item& item : *items) {
      auto key = plan_.key_if_matching(item);
      if (key) ++progress_.matched;
      if (key && !command_.dry_run) progress_.keys.push_back(std::move(*key));
    }
    progress_.outcomes.assign(progress_.keys.size(), std::to_underlying(BulkOutcome::kWaiting));
    progress_.read += items->size();
    progress_.after = pager.position();
    if (pager.done()) ++progress_.reads_done;
    return {};
  }

  int end_dry_run() const {
    if (!progress_.finished) return print_error("sql: " + cause_of_stop());
    print_counts();
    return 0;
  }

  // The file of a finished statement stays if a second run would do harm: its user may not have seen that the first one ended.
  int end() {
    if (!progress_.finished && progress_.read == 0) {
      state_.remove();
      return print_error("sql: " + cause_of_stop());
    }
    const bool is_needed = !progress_.finished || (!plan_.is_repeatable && progress_.may_have_written());
    const auto saved = is_needed ? state_.save(true) : BulkResult<>();
    if (!is_needed) state_.remove();
    print_counts();
    if (!saved && saved.error() != cancellation_.error()) print_error("sql: " + saved.error());
    if (!progress_.finished) return print_error("sql: " + cause_of_stop() + "; to resume, run the same command in this folder");
    if (!progress_.unknown.empty())
      return print_error("sql: the items listed as unknown were updated once or not at all; check them, and update them singly");
    return saved && progress_.refused == 0 ? 0 : 1;
  }

  void print_counts() const {
    if (command_.output != SqlOutput::kTable) return print_counts_as_json();
    std::string line = imports::counted(command_.dry_run ? progress_.matched : progress_.changed, "item", "items");
    line += (command_.dry_run ? " would be " : " ") + verb() + ", of " + imports::counted(progress_.read, "read", "read");
    const auto add = [&](uint64_t count, const char* what) {
      line += count == 0 ? "" : "; " + imports::counted(count, what, what);
    };
    add(progress_.skipped, "no longer matched");
    add(progress_.refused, "refused");
    add(progress_.unknown.size(), "unknown");
    for (const std::string& key : progress_.unknown) std::puts(printable("unknown: " + bulk_key_text(key)).c_str());
    std::puts(line.c_str());
    std::fflush(stdout);
    if (progress_.finished && progress_.matched == 0) print_bulk_hint(*command_.statement, "", plan_.keys);
  }

  void print_counts_as_json() const {
    std::string json;
    api::json::Writer out(json);
    out.begin_object().key("table").string(plan_.table).key("finished").boolean(progress_.finished);
    const auto count = [&](const char* name, uint64_t value) { out.key(name).integer(static_cast<int64_t>(value)); };
    count("read", progress_.read);
    count("matched", progress_.matched);
    count("changed", progress_.changed);
    count("skipped", progress_.skipped);
    count("refused", progress_.refused);
    out.key("unknown").begin_array();
    for (const std::string& key : progress_.unknown) out.raw(key);
    out.end_array().end_object();
    print_json(json);
  }

  std::string verb() const { return plan_.deletes ? "deleted" : "updated"; }
  std::string cause_of_stop() const { return cancellation_.error().empty() ? "interrupted" : cancellation_.error(); }

  const SqlCommand& command_;
  const BulkPlan& plan_;
  BulkState state_;
  BulkProgress& progress_ = state_.progress();
  CopyCancellation cancellation_;
  ServiceClient reader_;
  BulkWriter writer_;
};

}  // namespace

int run_bulk_statement(const SqlCommand& command, const Server& server) {
  const auto statement = parse_bulk_statement(*command.statement);
  if (!statement) {
    print_error("sql: " + statement.error());
    print_bulk_hint(*command.statement, "ValidationException", {});
    return 1;
  }
  ServiceClient client(server);
  const auto table = describe_table(client, statement->table);
  if (!table) return print_error("sql: " + table_error_text(statement->table, table.error()));
  if (table->keys.empty()) return print_error("sql: the server's description of the table cannot be read");
  const auto plan = plan_bulk_statement(*statement, table->keys);
  if (!plan) return print_error("sql: " + plan.error());
  CopyWatcher::block_signals();
  return BulkRun(command, server, *plan).run(*table);
}

}  // namespace stator::cli
