// Splits that leaders want, operators ask for, and group 0 records.
#include "actors/metadata/splits.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "actors/metadata/membership.h"
#include "actors/partition/split_finder.h"
#include "actors/runtime/clock.h"
#include "cluster/metadata/planner/plan_rules.h"
#include "cluster/metadata/planner/vector_placement.h"
#include "cluster/metadata/sight.h"
#include "cluster/metadata/whole_collections.h"

namespace stator::actors {
namespace {

using cluster::AdministerState;

constexpr std::chrono::milliseconds kSplitPointTimeout{10'000};

std::string partition_count_text(const std::string& table, size_t partitions) {
  return "'" + table + "' has " + std::to_string(partitions) + (partitions == 1 ? " partition" : " partitions");
}

// A stream or a tag may have changed since the split point was searched for.
void forget_outdated_split_point(const cluster::ClusterState& state, PartitionPort& port) {
  const cluster::Partition* partition = state.partitions.get(port.partition());
  if (partition == nullptr) return;
  const std::string whole = port.split_wish().whole_collection();
  const bool is_released = !whole.empty() && cluster::may_split_at(state, *partition, whole);
  if (is_released || !cluster::may_split_at(state, *partition, port.split_wish().at())) port.split_wish().forget();
}

}  // namespace

void SplitCoordinator::check_partitions(const JobStep& step) const {
  const std::vector<std::shared_ptr<PartitionPort>> led = view_.led.serving();
  const ClusterView::StatePtr state = view_.state();
  for (const auto& port : led) {
    if (state) forget_outdated_split_point(*state, *port);
    const auto bytes_max = [state, id = port->partition(), bytes = view_.config.split_policy.bytes,
                            memory = view_.config.vector_memory_bytes](uint64_t items) {
      // Then it is too large already, unless splits by size are off.
      return state && cluster::outgrows_vector_memory(*state, id, items, memory) ? std::min<uint64_t>(bytes, 1) : bytes;
    };
    if (!port->split_wish().look(steady_micros(), bytes_max(port->items()), port->bytes())) continue;
    const bool accepted = readers_.try_submit([port, state, bytes_max, &items = items_] {
      // While a split is being applied, the port still has the size of both halves.
      const auto stored = items.partition_state(port->partition());
      if (stored.ok() && stored->applied.bytes < bytes_max(stored->applied.items)) return port->split_wish().forget();
      auto [point, whole_collection] = find_split_point(items, state.get(), port->partition());
      if (point.at.empty()) spdlog::warn("{}", point.text);
      port->split_wish().found(std::move(point.at), std::move(whole_collection));
    });
    if (!accepted) step.fail("The readers are busy: partition " + std::to_string(port->partition().value) + " is checked later");
  }
  step.set_progress(led.size(), led.size());
}

// The membership job would find these too, but until then nobody can reach the items of the new half.
void SplitCoordinator::record(const cluster::Report& report) const {
  const ClusterView::StatePtr state = view_.state();
  if (!state) return;
  for (const cluster::Report::Leadership& leadership : report.partitions) {
    const auto it = state->partitions.find(leadership.partition);
    if (it == state->partitions.end() || !it->second.split || !leadership.serving) continue;
    if (leadership.range_epoch <= it->second.range_epoch) continue;
    view_.metadata.submit(cluster::FinishSplit{it->first, leadership.range_epoch}, [](const api::Result<api::Answer>& result) {
      if (!result.ok()) spdlog::debug("a split is recorded later: {}", result.error().message);
    });
  }
}

void SplitCoordinator::ask_split_point(model::PartitionId partition, std::function<void(cluster::SplitPoint)> found) const {
  const auto leader = view_.leaders.details(partition);
  if (!leader) return found({{}, {}, "partition " + std::to_string(partition.value) + " has no leader"});
  if (leader->node == view_.self()) {
    const bool accepted = readers_.try_submit([&items = items_, state = view_.state(), partition, found] {
      found(find_split_point(items, state.get(), partition).point);
    });
    if (!accepted) found({{}, {}, "the node's readers are busy"});
    return;
  }
  view_.link()->call(leader->node, static_cast<uint16_t>(cluster::FrameKind::kSplitPoint),
                     cluster::encode_split_point({partition, {}, {}}), kSplitPointTimeout,
                     [found](model::Result<net::LinkBody, net::CallError> answer) {
                       if (!answer.ok()) return found({{}, {}, answer.error().text});
                       auto point = cluster::decode_split_point(**answer);
                       found(point.ok() ? std::move(*point) : cluster::SplitPoint{{}, {}, "the answer could not be read"});
                     });
}

void SplitCoordinator::answer_split_point(const net::LinkBody& body, net::Reply reply) const {
  const auto asked = cluster::decode_split_point(*body);
  if (!asked.ok()) return reply(model::Failure(std::string("the request could not be read")));
  auto held = std::make_shared<net::Reply>(std::move(reply));
  const bool accepted = readers_.try_submit([&items = items_, state = view_.state(), partition = asked->partition, held] {
    (*held)(cluster::encode_split_point(find_split_point(items, state.get(), partition).point));
  });
  if (!accepted) (*held)(model::Failure(std::string("the node's readers are busy")));
}

void SplitCoordinator::answer_operator(const cluster::AdministerRequest& request, net::Reply reply) const {
  const ClusterView::StatePtr state = view_.state();
  const model::Table* table = state ? state->find(request.table) : nullptr;
  if (table == nullptr) {
    return reply(
        cluster::encode(cluster::AdministerReply{AdministerState::kRefused, "there is no table '" + request.table + "'", 0}));
  }
  const std::vector<const cluster::Partition*> partitions = state->partitions_of(table->id);
  const size_t count = partitions.size();
  size_t splitting = 0;
  model::PartitionId largest;
  std::pair<uint64_t, uint64_t> largest_size;
  for (const cluster::Partition* partition : partitions) {
    splitting += partition->split ? 1 : 0;
    const auto leader = view_.leaders.details(partition->id);
    if (partition->split || !leader || leader->range_epoch != partition->range_epoch) continue;
    const std::pair size(leader->totals.items.bytes + 1, leader->totals.items.items);
    if (size <= largest_size) continue;
    largest_size = size;
    largest = partition->id;
  }
  cluster::AdministerReply status{count >= request.partitions ? AdministerState::kDone : AdministerState::kUnderWay,
                                  partition_count_text(request.table, count), static_cast<uint32_t>(count)};
  // A partition is not split while one of its replicas is being copied.
  if (status.state == AdministerState::kUnderWay) status.text += cluster::copy_progress_text(copied_bytes(view_, *state));
  const bool enough = count + splitting >= request.partitions || splitting >= cluster::kSplitsMax;
  if (enough || !largest) return reply(cluster::encode(status));
  auto held = std::make_shared<net::Reply>(std::move(reply));
  ask_split_point(largest, [&metadata = view_.metadata, largest, status, held](cluster::SplitPoint point) {
    if (point.at.empty()) {
      const AdministerState outcome = point.partition ? AdministerState::kRefused : AdministerState::kAgain;
      return (*held)(cluster::encode(cluster::AdministerReply{outcome, std::move(point.text), status.left}));
    }
    metadata.submit(
        cluster::SplitPartition{largest, std::move(point.at)}, [status, held](const api::Result<api::Answer>& result) {
          if (result.ok()) return (*held)(cluster::encode(status));
          const AdministerState outcome = api::is_retriable(result.error()) ? AdministerState::kAgain : AdministerState::kRefused;
          (*held)(cluster::encode(cluster::AdministerReply{outcome, result.error().message, status.left}));
        });
  });
}

}  // namespace stator::actors
