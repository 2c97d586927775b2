// Cuts rows into pieces by size, and by this node's map. If that is out of date, a partition takes only its piece's first rows.
#include "actors/runtime/row_sender.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "actors/runtime/gather.h"

namespace stator::actors {
namespace {

using PieceErrors = Gather<std::optional<api::Error>>;

struct RowSending {
  NodeContext& node;
  NodeContext::Deadline deadline;
  std::shared_ptr<PieceErrors> errors;
  size_t slot = 0;
};

void send_piece(const RowSending& sending, const api::LoadRowsRequest& whole, std::span<const api::LoadRow> rows) {
  const auto piece = std::make_shared<api::LoadRowsRequest>(whole);
  piece->rows = rows;
  // It needs no body: RequestForwarder encodes it.
  sending.node.execute(piece, {}, sending.deadline, [sending, piece](const api::Result<api::Answer>& result) {
    const auto end = [&sending](std::optional<api::Error> error) { sending.errors->set(sending.slot, std::move(error)); };
    if (!result.ok()) return end(result.error());
    const auto* answer = std::get_if<api::StaticAnswer>(&*result);
    const auto loaded = answer != nullptr ? api::rows_loaded(answer->json, piece->rows.size()) : std::nullopt;
    if (!loaded) return end(api::internal_error("A partition's answer to loaded rows cannot be read").error);
    if (*loaded == piece->rows.size()) return end(std::nullopt);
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
  const auto errors = std::make_shared<PieceErrors>(cuts.size() - 1, [done = std::move(done)](auto all) mutable {
    for (std::optional<api::Error>& error : all) {
      if (error) return done(api::Failure(std::move(*error)));
    }
    done(api::Answer(api::StaticAnswer{}));
  });
  for (size_t i = 0; i + 1 < cuts.size(); ++i)
    send_piece({node, deadline, errors, i}, request, request.rows.subspan(cuts[i], cuts[i + 1] - cuts[i]));
}

}  // namespace stator::actors
