// Each thread takes the next key of the page, and has one request under way.
#include "cli/sql/bulk_writer.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "client/batch_writer.h"
#include "client/pager.h"

namespace stator::cli {
namespace {

constexpr size_t kBulkConnections = 16;    // and so the most items that SIGKILL leaves in doubt
constexpr uint64_t kBulkUnknownMax = 100;  // in one run

// Stricter than classify_error(): only Stator promises that a 503 had no effect. A proxy may send one after passing a request on.
ErrorKind classify_bulk_error(const api::ServiceError& error, net::HttpFault fault, const Server& server) {
  if (error.status == 0) return fault == net::HttpFault::kNoReply ? ErrorKind::kUnknownOutcome : ErrorKind::kRejected;
  const bool is_foreign_503 = error.status == 503 && (server.is_aws || error.type != "ServiceUnavailable");
  if (is_foreign_503 || error.type == "TransactionInProgressException") return ErrorKind::kUnknownOutcome;
  return classify_error("UpdateItem", error);
}

}  // namespace

BulkWriter::BulkWriter(const Server& server, const BulkPlan& plan, uint64_t rate, CopyCancellation& cancellation,
                       OnRefusal on_refusal)
    : server_(server),
      plan_(plan),
      cancellation_(cancellation),
      on_refusal_(std::move(on_refusal)),
      pacer_(rate, kBulkConnections) {
  for (size_t i = 0; i < kBulkConnections; ++i) {
    // A request that cannot be repeated is never cancelled, so that Ctrl-C leaves no item in doubt.
    clients_.push_back(plan.is_repeatable ? std::make_unique<ServiceClient>(server, Retries::kBulk, cancellation.token())
                                          : std::make_unique<ServiceClient>(server, Retries::kNone));
  }
}

void BulkWriter::write_page(BulkState& state) {
  const size_t count = state.progress().keys.size();
  const std::stop_token stop = cancellation_.token();
  std::atomic<size_t> next = 0;
  std::vector<std::jthread> threads;
  threads.reserve(clients_.size());
  for (size_t i = 0; i < std::min(count, clients_.size()); ++i) {
    threads.emplace_back([&, i] {
      for (size_t index = next++; index < count; index = next++) {
        pacer_.pay(1, ReadPacer::Clock::now(), stop);
        if (stop.stop_requested()) return;
        if (const auto written = write_item(*clients_[i], state, index); !written) cancellation_.cancel(written.error());
      }
    });
  }
}

BulkResult<> BulkWriter::write_item(ServiceClient& client, BulkState& state, size_t index) {
  const std::string& key = state.progress().keys[index];
  const std::string request = "{" + plan_.write + R"(,"Key":)" + key + "}";
  RetryPolicy retries(Retries::kBulk, cancellation_.token());
  for (uint64_t changed_before = changed_;;) {
    if (auto marked = state.mark(index, BulkOutcome::kSent); !marked) return marked;
    const auto response = client.call(plan_.deletes ? "DeleteItem" : "UpdateItem", request);
    if (response) {
      ++changed_;
      return state.mark(index, BulkOutcome::kChanged);
    }
    const api::ServiceError& error = response.error();
    if (error.type == "ConditionalCheckFailedException") return state.mark(index, BulkOutcome::kSkipped);
    if (refuses_item(error)) {
      on_refusal_(key, error);
      return state.mark(index, BulkOutcome::kRefused);
    }
    if (plan_.is_repeatable) return model::Failure(error_text(error));  // the client has retried it
    const ErrorKind kind = classify_bulk_error(error, client.last_fault(), server_);
    if (kind == ErrorKind::kUnknownOutcome) return pause_after_unknown_outcome(key, error);
    if (auto marked = state.mark(index, BulkOutcome::kWaiting); !marked) return marked;
    if (const uint64_t now = changed_; std::exchange(changed_before, now) != now) retries.extend();
    if (!retries.wait(kind, error.message)) return model::Failure(error_text(error));
  }
}

// Waits until the item can be read, because an outage would otherwise leave one item after the other in doubt.
BulkResult<> BulkWriter::pause_after_unknown_outcome(const std::string& key, const api::ServiceError& error) {
  if (++unknown_ >= kBulkUnknownMax) return model::Failure("too many writes have an unknown outcome: " + error_text(error));
  ServiceClient reader(server_, Retries::kBulk, cancellation_.token());
  const auto read = reader.call("GetItem", "{" + consistent_read_of(plan_.table) + R"(,"Key":)" + key + "}");
  if (read || classify_error("GetItem", read.error()) == ErrorKind::kPermanent) return {};
  return model::Failure(error_text(read.error()));
}

}  // namespace stator::cli
