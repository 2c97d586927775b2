// Cuts rows into pieces by size, and by this node's map. If that is out of date, a partition takes only its piece's first rows.
#include "actors/runtime/row_sender.h"

#include <algorithm>
#include <mutex>
#include <optional>
#include <utility>

namespace stator::actors {
namespace {

// Shared by the pieces of a batch. The last one to end answers.
struct RowSending {
  RowSending(NodeContext& context, NodeContext::Deadline until, net::Done then, size_t pieces)
      : node(context), deadline(until), done(std::move(then)), missing(pieces) {}

  void end_piece(const api::Error* failure) {
    {
      const std::lock_guard lock(mutex);
      if (failure != nullptr && !error) error = *failure;
      if (--missing != 0) return;
    }
    if (error) return done(api::Failure(std::move(*error)));
    done(api::Answer(api::StaticAnswer{}));
  }

  NodeContext& node;
  const NodeContext::Deadline deadline;
  net::Done done;
  std::mutex mutex;  // protects the next two until no piece is missing
  size_t missing;
  std::optional<api::Error> error;
};

void send_piece(const std::shared_ptr<RowSending>& sending, const api::LoadRowsRequest& whole,
                std::span<const api::LoadRow> rows) {
  const auto piece = std::make_shared<api::LoadRowsRequest>(whole);
  piece->rows = rows;
  // It needs no body: RequestForwarder encodes it.
  sending->node.execute(piece, {}, sending->deadline, [sending, piece](const api::Result<api::Answer>& result) {
    if (!result.ok()) return sending->end_piece(&result.error());
    const auto* answer = std::get_if<api::StaticAnswer>(&*result);
    const auto loaded = answer != nullptr ? api::rows_loaded(answer->json, piece->rows.size()) : std::nullopt;
    if (!loaded) {
      const api::Error error = api::internal_error("A partition's answer to loaded rows cannot be read").error;
      return sending->end_piece(&error);
    }
    if (*loaded == piece->rows.size()) return sending->end_piece(nullptr);
    send_piece(sending, *piece, piece->rows.subspan(*loaded));
  });
}

}  // namespace

void send_rows(NodeContext& node, const api::LoadRowsRequest& request, NodeContext::Deadline deadline, net::Done done) {
  std::vector<size_t> cuts{0, request.rows.size()};
  if (const auto state = node.state()) {
    for (const cluster::Partition* partition : state->partitions_of(request.table)) {
      const auto first = std::ranges::lower_bound(request.rows, partition->range.from, {}, &api::LoadRow::key);
      cuts.push_back(static_cast<size_t>(first - request.rows.begin()));
    }
  }
  for (size_t i = 0, begin = 0, bytes = 0; i < request.rows.size(); ++i) {
    if (i - begin == api::kLoadRowsMax || bytes >= api::kLoadBatchBytes) {
      cuts.push_back(begin = i);
      bytes = 0;
    }
    bytes += api::logged_bytes(request.rows[i]);
  }
  std::ranges::sort(cuts);
  cuts.erase(std::ranges::unique(cuts).begin(), cuts.end());
  const auto sending = std::make_shared<RowSending>(node, deadline, std::move(done), cuts.size() - 1);
  for (size_t i = 0; i + 1 < cuts.size(); ++i) send_piece(sending, request, request.rows.subspan(cuts[i], cuts[i + 1] - cuts[i]));
}

}  // namespace stator::actors
