// Each write is conditional, so one that is repeated after a lost response or an interruption changes nothing.
#include "cli/undo/undo_writer.h"

#include <cstdio>
#include <utility>

#include "api/imports/problem.h"
#include "api/item_reader.h"
#include "cli/data/progress_bar.h"

namespace stator::cli {
namespace {

constexpr size_t kUndoConnections = 16;
constexpr size_t kUndoRoundWritesMax = 1024;
constexpr size_t kUndoRoundBytesMax = size_t{8} << 20U;
constexpr int kUndoAttemptsMax = 5;  // at an item whose condition fails although each read has the expected values
constexpr std::string_view kUndoConditionFailed = "ConditionalCheckFailedException";

class ItemReverter {
 public:
  ItemReverter(const UndoScope& scope, CopyClient& client, UndoProgress& progress)
      : scope_(scope), client_(client), progress_(progress) {}

  CopyResult<> revert(Reversal write) {
    for (int attempt = 0; attempt < kUndoAttemptsMax; ++attempt) {
      // The condition of a deletion does not notice attributes that were added since the plan was made.
      if (attempt != 0 || !write.earlier) {
        auto verdict = judge_again(write);
        if (!verdict) return model::Failure(verdict.error());
        if (!verdict->conflict.empty()) report(verdict->conflict);
        std::optional<Reversal>& remaining = verdict->write;
        if (!remaining) return {};
        write = std::move(*remaining);
      }
      const UndoRequest request = reversal_request(scope_.table, write);
      const auto response = client_.call(request.operation, request.body);
      if (response && !write.earlier) return check_deleted(write, *response);
      if (response) {
        ++progress_.written;
        return {};
      }
      if (response.error().type == kUndoConditionFailed) continue;
      if (!refuses_item(response.error())) return client_.failure(response.error());
      report(conflict_line(scope_.table.key, write, "the table refuses its earlier values: " + response.error().message));
      return {};
    }
    report(conflict_line(scope_.table.key, write, "it keeps changing"));
    return {};
  }

 private:
  void report(const std::string& conflict) {
    ++progress_.conflicts;
    ProgressBar(0).end();
    std::fputs(conflict.c_str(), stdout);
  }

  CopyResult<UndoVerdict> judge_again(const Reversal& write) {
    std::string key;
    api::json::Writer(key).item(reversal_key(scope_.table.key, write));
    auto items = read_current_items(client_, scope_.table, {key});
    if (!items) return model::Failure(items.error());
    return judge_reversal(scope_, write, items->empty() ? ItemVersion() : items->begin()->second);
  }

  // Puts the item back if it gained an attribute between the read and the deletion.
  CopyResult<> check_deleted(const Reversal& write, const std::string& response) {
    api::json::Parser parser;
    const auto body = parser.parse(response);
    const auto attributes = body ? api::json::member(*body, "Attributes") : std::nullopt;
    const auto deleted = attributes ? api::read_item(*attributes) : api::Result<model::Item>(model::Item());
    if (!deleted || deleted->empty() || *deleted == write.left) {
      ++progress_.written;
      return {};
    }
    const UndoRequest request = reversal_request(scope_.table, {std::nullopt, *deleted});
    const auto put = client_.call(request.operation, request.body);
    const std::string lost = "it changed while it was deleted, and could not be put back as " + item_literal(*deleted);
    report(put ? judge_reversal(scope_, write, *deleted).conflict : conflict_line(scope_.table.key, write, lost));
    return put || put.error().type == kUndoConditionFailed ? CopyResult<>() : client_.failure(put.error());
  }

  const UndoScope& scope_;
  CopyClient& client_;
  UndoProgress& progress_;
};

}  // namespace

CopyResult<> write_undo_plan(const UndoScope& scope, const UndoPlan& plan, CopySide& server, UndoProgress& progress) {
  CopyWorkers workers(kUndoConnections, server, server, {});
  ProgressBar bar(plan.counts().writes());
  std::vector<std::string> round;
  size_t bytes = 0;
  uint64_t sent = 0;
  const auto send_round = [&] {
    auto done = workers.for_each(round.size(), [&](size_t index, CopyClients& clients) -> CopyResult<> {
      auto write = decode_reversal(scope.table, round[index]);
      if (!write) return model::Failure(write.error());
      return ItemReverter(scope, clients.target, progress).revert(std::move(*write));
    });
    sent += round.size();
    bar.show("undoing", sent, [&] { return imports::counted(sent, "item", "items"); });
    round.clear();
    bytes = 0;
    return done;
  };
  auto done = plan.for_each_write([&](std::string_view stored) {
    bytes += round.emplace_back(stored).size();
    return round.size() == kUndoRoundWritesMax || bytes >= kUndoRoundBytesMax ? send_round() : CopyResult<>();
  });
  if (done) done = send_round();
  bar.end();
  return done;
}

}  // namespace stator::cli
