// A partition without lines is asked too, because another runner may have sent it some, or may still do so.
#include "actors/backup/bulk_exchange.h"

#include <algorithm>
#include <map>
#include <utility>

#include "actors/backup/job_errors.h"
#include "actors/runtime/gather.h"
#include "model/backoff.h"

namespace stator::actors {
namespace {

constexpr std::chrono::seconds kWindowCallTimeout{5}, kWindowRetryTime{30};
constexpr std::chrono::milliseconds kWindowPause{50};
constexpr model::Backoff<> kWindowBackoff(kWindowPause, std::chrono::seconds(1));

using WindowAnswers = std::vector<std::optional<api::Result<api::Answer>>>;
using WindowReceipts = std::vector<api::BulkReceipt>;

// One for each partition, by this node's map. A deleted table still has its receipts, under another name.
std::vector<api::RequestPtr> window_requests(const cluster::ClusterState& state, const api::BulkRecord& record,
                                             const std::string& source, std::span<const api::BulkLinePtr> lines) {
  const model::Table* table = ArchiveClient::find(state, record.table, record.uuid);
  if (table == nullptr) table = state.find(model::deleted_table_name(record.table, record.table_id));
  if (table == nullptr) return {};
  std::vector<api::RequestPtr> requests;
  std::map<std::string_view, api::BulkWindowRequest*> by_first_key;
  for (const cluster::Partition* partition : state.partitions_of(table->id)) {
    auto request = std::make_shared<api::BulkWindowRequest>();
    request->operation = &api::kBulkWindow;
    request->table_name = request->table_given = table->name;
    request->table = table->id;
    request->window = {record.started, record.progress.step};
    request->range = partition->range;
    request->source = source;
    request->reports_errors = record.reports_errors;
    request->reports_conditions = record.reports_conditions;
    by_first_key[request->range.from] = request.get();
    requests.push_back(std::move(request));
  }
  STATOR_ASSERT(by_first_key.contains(""), "the partitions of a table cover all keys");
  // A line that has no key goes to the first partition, so that all outcomes are in receipts.
  for (const api::BulkLinePtr& line : lines) std::prev(by_first_key.upper_bound(line->key))->second->lines.push_back(line);
  return requests;
}

ArchiveResult<WindowReceipts> receipts_in(const WindowAnswers& answers) {
  WindowReceipts receipts;
  for (const auto& answer : answers) {
    if (!answer->ok()) {
      const api::Error& error = answer->error();
      return ArchiveFailure(ArchiveError{.text = error.message,
                                         .lasting = error.code == api::ErrorCode::kResourceInUse,
                                         .full = error.code == api::ErrorCode::kLimitExceeded});
    }
    const auto* text = std::get_if<api::StaticAnswer>(&**answer);
    auto receipt = text != nullptr ? api::decode_bulk_receipt(text->json) : std::nullopt;
    if (!receipt) return ArchiveFailure(ArchiveError{"A partition's receipt cannot be read"});
    if (!receipt->lines.empty()) receipts.push_back(std::move(*receipt));
  }
  // Both halves of a split have the receipt of the whole.
  const auto first_line = [](const api::BulkReceipt& receipt) { return receipt.lines.front(); };
  std::ranges::sort(receipts, {}, first_line);
  receipts.erase(std::ranges::unique(receipts, {}, first_line).begin(), receipts.end());
  return receipts;
}

ArchiveResult<WindowReceipts> send_window(ArchiveClient& client, model::TableId table,
                                          const std::vector<api::RequestPtr>& requests) {
  if (requests.empty()) return WindowReceipts();
  // The calls may end after this thread has stopped waiting.
  const auto answers = std::make_shared<os::OnceValue<WindowAnswers>>();
  const auto gather = std::make_shared<Gather<WindowAnswers::value_type>>(
      requests.size(), [answers](WindowAnswers all) { answers->set(std::move(all)); });
  for (size_t i = 0; i < requests.size(); ++i) {
    // It needs no body: RequestForwarder encodes it.
    client.node().execute(requests[i], {}, JobClock::now() + kWindowCallTimeout,
                          [gather, i](api::Result<api::Answer> result) { gather->set(i, std::move(result)); });
  }
  while (answers->wait_for(kWindowPause) == nullptr) {
    if (client.stopping()) return ArchiveFailure(ArchiveError{"The job is stopping"});
    // No partition holds the old range any more, so its call would wait until the deadline.
    if (client.node().state()->partitions_of(table).size() != requests.size())
      return ArchiveFailure(ArchiveError{"The table has split"});
  }
  return receipts_in(*answers->get());
}

}  // namespace

ArchiveResult<WindowReceipts> exchange_bulk_window(ArchiveClient& client, const api::BulkRecord& record,
                                                   const std::string& source, std::span<const api::BulkLinePtr> lines,
                                                   const std::function<bool()>& may_write) {
  const JobTime began = JobClock::now();
  for (uint64_t retries = 0;; ++retries) {
    const std::vector<api::RequestPtr> requests = window_requests(*client.node().state(), record, source, lines);
    auto receipts = send_window(client, record.table_id, requests);
    const JobTime deadline = began + (!receipts.ok() && receipts.error().full ? kNoRoomConfirmationTime : kWindowRetryTime);
    if (receipts.ok() || receipts.error().lasting || JobClock::now() >= deadline || !client.wait(kWindowBackoff.after(retries)))
      return receipts;
    // A leader may lack the memory for all the items that the lines replace.
    lines = lines.first(may_write() ? (lines.size() + 1) / 2 : 0);
  }
}

}  // namespace stator::actors
