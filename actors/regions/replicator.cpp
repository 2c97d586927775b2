// Batches to and from other regions.
#include "actors/regions/replicator.h"

#include "api/internal/region_writes.h"
#include "api/regions/definition.h"
#include "cluster/regions/batch.h"

namespace stator::actors {
namespace {

// Covers an election in the receiving region, and a wait at a transaction's lock.
constexpr std::chrono::milliseconds kLaneBatchTimeout{10'000};
// Larger batches are decoded on a reader's thread, so that the transport's is not held up.
constexpr size_t kInlineBatchBytes = 16 * 1024;

model::Result<std::string, std::string> batch_reply(const api::Result<api::Answer>& result) {
  const auto conflicts =
      result.ok() ? api::acknowledged_conflicts(std::get<api::BatchAnswer>(*result)) : api::Failure(result.error());
  if (!conflicts.ok()) return model::Failure(conflicts.error().message);
  return cluster::encode_batch_done(*conflicts);
}

bool is_damaged_member(const cluster::ClusterState* state, model::TableId id, const std::string& region) {
  const model::Table* table = state != nullptr ? state->find(id) : nullptr;
  const auto definition = table != nullptr ? api::definition_of(*table) : std::nullopt;
  const api::Replica* member = definition ? definition->find(region) : nullptr;
  return member != nullptr && member->damaged;
}

}  // namespace

Replicator::Replicator(Services services)
    : services_(std::move(services)),
      rows_sent_(monitoring::counters(services_.registry, "stator_region_sent_writes_total",
                                      "Items and tombstones that this node sent and another region acknowledged.",
                                      {"peer_region"})),
      conflicts_(monitoring::counters(services_.registry, "stator_region_conflicts_total",
                                      "Writes that this node sent and that lost against a later write of another region.",
                                      {"peer_region"})),
      tables_(std::make_shared<const std::vector<GlobalTable>>()) {}

void Replicator::send(const model::Table& table, const std::string& region, EncodedBatch batch, Sent done) {
  if (services_.transport == nullptr) return done(model::Failure(std::string("this node was started without --region-addr")));
  if (services_.is_locked(table.name)) return done(model::Failure(std::string("the table's encryption key cannot be used")));
  // A damaged member may never acknowledge a write again, and never becomes sound. So a removal does not wait for it.
  if (table.replication->leaving() && is_damaged_member(services_.node.state().get(), table.id, region)) return done(0U);
  auto answered = [&sent = rows_sent_.with({region}), &lost = conflicts_.with({region}), rows = batch.rows,
                   done = std::move(done)](model::Result<net::LinkBody, net::CallError> answer) {
    if (!answer.ok()) return done(model::Failure(std::move(answer.error().text)));
    const std::optional<uint32_t> conflicts = cluster::decode_batch_done(**answer);
    if (!conflicts) return done(model::Failure(std::string("its answer is damaged")));
    sent.Increment(static_cast<double>(rows));
    lost.Increment(*conflicts);
    done(*conflicts);
  };
  const auto priority = batch.is_copy ? net::RegionPriority::kCopy : net::RegionPriority::kReplication;
  net::RegionRequest request{net::RegionMessage::kWrites, std::move(batch.bytes), kLaneBatchTimeout, priority,
                             batch.partition.value};
  services_.transport->send(region, std::move(request), std::move(answered));
}

void Replicator::receive(const std::string& from, net::RegionMessage kind, net::LinkBody body, std::chrono::milliseconds timeout,
                         net::Reply reply) {
  if (kind == net::RegionMessage::kReport) return reply(report_for(from));
  const size_t bytes = body->size();
  os::MemoryCharge charge(services_.memory);
  if (!charge.try_grow_or_alone(2 * bytes))  // the message and its rows
    return reply(model::Failure(std::string("too many replicated writes wait in the receiving node")));
  auto counted = std::make_shared<net::Reply>([self = shared_from_this(), charge = std::move(charge),
                                               reply = std::move(reply)](model::Result<std::string, std::string> result) mutable {
    charge.release();
    reply(std::move(result));
  });
  const NodeContext::Deadline deadline = JobClock::now() + std::min(timeout, kLaneBatchTimeout);
  auto route = [this, from, body = std::move(body), deadline, counted] {
    route_batch(from, body, deadline, std::move(*counted));
  };
  if (bytes <= kInlineBatchBytes) return route();
  if (!services_.readers.try_submit(std::move(route))) (*counted)(model::Failure(std::string("the receiving node is busy")));
}

void Replicator::route_batch(const std::string& from, const net::LinkBody& body, NodeContext::Deadline deadline,
                             net::Reply reply) {
  auto request = api::wire::decode_region_writes(*body);
  if (!request.ok()) return reply(model::Failure(request.error().message));
  // Pairing lets a region write only to the tables that it is a member of.
  const auto state = services_.node.state();
  const model::Table* table = state ? state->find((*request)->table_name) : nullptr;
  const model::RegionMember* member = table && table->replication ? table->replication->find(from) : nullptr;
  const auto& first = static_cast<const api::RegionWriteRequest&>(*api::kRegionWrites.parts(**request).front());
  if (member == nullptr || member->number != first.sender)
    return reply(model::Failure("the receiving region has no table of that name with a replica in " + from));
  services_.node.execute(
      std::move(*request), {}, deadline,
      [reply = std::move(reply)](const api::Result<api::Answer>& result) mutable { reply(batch_reply(result)); });
}

}  // namespace stator::actors
