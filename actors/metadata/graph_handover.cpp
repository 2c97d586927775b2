// The leader's side blocks a thread of its own. The successor's side runs on the link's thread.
#include "actors/metadata/graph_handover.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <deque>
#include <thread>
#include <utility>

#include "cluster/metadata/planner/vector_placement.h"
#include "net/link/frame.h"
#include "os/once_value.h"
#include "storage/vectors/vector_caches.h"

namespace stator::actors {
namespace {

constexpr size_t kGraphSenders = 4;
constexpr size_t kGraphSendsWaitingMax = 64;
// The link keeps the order of messages that fit into one fragment.
constexpr size_t kGraphPieceBytes = net::kFragmentBytes / 2;
constexpr size_t kGraphWindowBytes = size_t{1} << 20;  // forwarded requests may wait behind this much
// Fewer vectors load in milliseconds, which is not worth a delay unless they have a graph.
constexpr size_t kPreparedVectorsMin = 1'000;
constexpr std::chrono::seconds kGraphCallTimeout{5};
constexpr std::chrono::minutes kGraphSendTimeout{5};
constexpr std::chrono::milliseconds kGraphPollInterval{20};
// For so long after its last request, a leader may count on the successor's cache.
constexpr std::chrono::seconds kGraphHandoverExpiry{10};

// Prepares one successor for one partition.
class GraphSend {
 public:
  using Progress = model::Result<cluster::GraphProgress, std::string>;

  GraphSend(const ClusterView& view, model::PartitionId partition, model::NodeId successor)
      : view_(view), partition_(partition), successor_(successor) {}

  Progress run(storage::VectorCaches& caches, model::SpaceId space) const {
    // A leader that took over after a crash is still building. The node that returns may have saved better graphs.
    if (const auto own = caches.status(partition_, space); own && 10 * own->backlog > own->vectors) {
      Progress theirs = wait_until_loaded();
      if (!theirs || theirs->backlog <= own->backlog) return theirs;
    }
    const std::string graphs = view_.is_stopping() ? std::string() : caches.export_graphs(partition_, space);
    std::deque<PendingCall> window;
    for (size_t offset = 0; offset < graphs.size() || !window.empty(); window.pop_front()) {
      for (; offset < graphs.size() && window.size() < kGraphWindowBytes / kGraphPieceBytes; offset += kGraphPieceBytes)
        window.push_back(call({partition_, offset, graphs.size(), graphs.substr(offset, kGraphPieceBytes)}));
      if (Progress sent = await(window.front()); !sent) return sent;
    }
    return wait_until_loaded();
  }

 private:
  using Response = model::Result<net::LinkBody, net::CallError>;
  using PendingCall = std::shared_ptr<os::OnceValue<Response>>;

  Progress wait_until_loaded() const {
    while (true) {
      Progress progress = await(call({partition_}));
      if (!progress || !progress->loading) return progress;
      std::this_thread::sleep_for(kGraphPollInterval);
    }
  }

  PendingCall call(const cluster::GraphPiece& piece) const {
    auto pending = std::make_shared<os::OnceValue<Response>>();
    view_.link()->call(successor_, static_cast<uint16_t>(cluster::FrameKind::kGraphs), cluster::encode_graph_piece(piece),
                       kGraphCallTimeout, [pending](Response response) { pending->set(std::move(response)); });
    return pending;
  }

  Progress await(const PendingCall& pending) const {
    if (std::chrono::steady_clock::now() > deadline_) return model::Failure<std::string>("loading takes too long");
    bool responded = false;
    while (!responded) {
      if (view_.is_stopping()) return model::Failure<std::string>("this node is stopping");
      responded = pending->wait_for(kGraphPollInterval) != nullptr;
    }
    const Response& response = pending->wait();
    if (!response) return model::Failure(response.error().text);
    const auto progress = cluster::decode_graph_progress(**response);
    if (!progress) return model::Failure<std::string>("the response could not be read");
    return *progress;
  }

  const ClusterView& view_;
  const model::PartitionId partition_;
  const model::NodeId successor_;
  const std::chrono::steady_clock::time_point deadline_ = std::chrono::steady_clock::now() + kGraphSendTimeout;
};

}  // namespace

GraphHandover::GraphHandover(const ClusterView& view, storage::VectorCaches& caches)
    : view_(view), caches_(caches), senders_("graph-handover", kGraphSenders, kGraphSendsWaitingMax) {}

bool GraphHandover::prepare(const PartitionPort& led, model::NodeId successor) {
  const model::PartitionId partition = led.partition();
  const auto cache = caches_.status(partition, led.space());
  if (!cache || cache->vectors < std::min(kPreparedVectorsMin, caches_.options().graph_min)) return true;
  const raft::Term term = led.lead_term();
  const os::MutexLock lock(mutex_);
  if (const auto known = outgoing_.find(partition); known != outgoing_.end()) {
    if (!known->second.finished_at) return false;
    if (known->second.successor == successor && known->second.term == term) return true;
  }
  const bool started = senders_.try_run([this, partition, successor, space = led.space()] {
    if (const auto sent = GraphSend(view_, partition, successor).run(caches_, space); sent) {
      spdlog::info("vector graphs were handed over partition={} node={} backlog={}", partition.value, successor.value,
                   sent->backlog);
    } else {
      spdlog::info("vector graphs were not handed over partition={} node={}: {}", partition.value, successor.value, sent.error());
    }
    const os::MutexLock finishing(mutex_);
    outgoing_.at(partition).finished_at = Clock::now();
  });
  if (started) outgoing_[partition] = {successor, term};
  return false;
}

model::NodeId GraphHandover::successor_of(model::PartitionId partition) const {
  const os::MutexLock lock(mutex_);
  const auto known = outgoing_.find(partition);
  return known == outgoing_.end() ? model::NodeId() : known->second.successor;
}

model::Result<std::string, std::string> GraphHandover::receive(model::NodeId from, std::string_view body) {
  const auto piece = cluster::decode_graph_piece(body);
  if (!piece) return model::Failure<std::string>("the request could not be read");
  if (view_.is_handing_over()) return model::Failure<std::string>("that node is stopping");
  const ClusterView::StatePtr state = view_.state();
  const model::Table* table = state ? cluster::vector_table_of(*state, piece->partition) : nullptr;
  const std::shared_ptr<PartitionPort> port = view_.replicas.find(piece->partition).port;
  if (table == nullptr || !port) return model::Failure<std::string>("that node has no replica of the vector index");

  const os::MutexLock lock(mutex_);
  Incoming& incoming = incoming_[piece->partition];
  incoming.heard_at = Clock::now();
  if (auto collected = collect(incoming, from, *piece); !collected) return model::Failure(collected.error());
  if (incoming.graphs.size() < piece->total_bytes) return cluster::encode_graph_progress({.loading = true});
  const model::SpaceId space = port->space();
  incoming.cache = caches_.keep(*table, piece->partition, space);
  if (!incoming.graphs.empty()) caches_.import_graphs(piece->partition, space, std::exchange(incoming.graphs, {}));
  const auto cache = caches_.status(piece->partition, space);
  if (!cache) return model::Failure<std::string>("that node keeps no vectors in memory");
  return cluster::encode_graph_progress({cache->loading, cache->backlog});
}

model::Result<void, std::string> GraphHandover::collect(Incoming& incoming, model::NodeId from,
                                                        const cluster::GraphPiece& piece) {
  if (piece.offset == 0) {
    incoming.sender = from;
    std::string().swap(incoming.graphs);
  }
  if (incoming.sender != from || incoming.graphs.size() != piece.offset) return model::Failure<std::string>("a piece is missing");
  uint64_t collected_bytes = piece.bytes.size();
  for (const auto& [partition, other] : incoming_) collected_bytes += other.graphs.size();
  if (collected_bytes > caches_.options().memory_bytes)
    return model::Failure<std::string>("they exceed the --vector-memory of that node");
  incoming.graphs += piece.bytes;
  return {};
}

void GraphHandover::expire() {
  const Clock::time_point oldest = Clock::now() - kGraphHandoverExpiry;
  const os::MutexLock lock(mutex_);
  std::erase_if(outgoing_, [&](const auto& one) { return one.second.finished_at.value_or(oldest) < oldest; });
  std::erase_if(incoming_, [&](const auto& one) { return one.second.heard_at < oldest; });
}

}  // namespace stator::actors
