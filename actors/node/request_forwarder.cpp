// The sending side of a forwarded request.
#include "actors/node/request_forwarder.h"

#include <numeric>
#include <utility>

#include "actors/node/large_answers.h"
#include "actors/replica/admission.h"
#include "api/internal/index_writes.h"
#include "api/internal/load_rows.h"
#include "api/internal/transaction_step.h"
#include "cluster/log/log_entry.h"
#include "cluster/regions/batch.h"
#include "cluster/wire/bulk_window_wire.h"
#include "cluster/wire/forwarded_write.h"
#include "cluster/wire/index_writes_wire.h"

namespace stator::actors {
namespace {

// For a body that has only these parts.
cluster::BatchParts renumbered(cluster::BatchParts batch) {
  std::iota(batch.parts.begin(), batch.parts.end(), 0);
  return batch;
}

// The form that every version reads: the client's JSON, or the body of an internal operation. `features`: the receiver's.
std::string encode_with_body(cluster::Forward out, const PartitionCall& call, uint64_t features) {
  out.operation = (call.request->planned_from ? call.request->planned_from->operation : &call.operation())->name();
  out.step = call.request->step;
  out.body = *call.body;
  std::string entries;  // the body of a request that no client sent
  if (&call.operation() == &api::kIndexWrites) {
    const auto& request = static_cast<const api::IndexWritesRequest&>(*call.request);
    if ((features & cluster::kReadsIndexWrites) != 0) {
      entries = cluster::encode_index_writes(request, call.batch().parts);
      out.part = renumbered(call.batch());
    } else {
      entries = api::IndexWrites::body(request);
    }
    out.body = entries;
  }
  if (&call.operation() == &api::kRegionWrites) {
    entries = cluster::encode_region_writes(static_cast<const api::RegionWritesRequest&>(*call.request), call.batch().parts);
    out.part = renumbered(call.batch());
    out.body = entries;
  }
  if (&call.operation() == &api::kLoadRows) {
    entries = api::encode_forwarded_load(static_cast<const api::LoadRowsRequest&>(*call.request));
    out.body = entries;
  }
  if (&call.operation() == &api::kBulkWindow) {
    entries = cluster::encode_bulk_window(static_cast<const api::BulkWindowRequest&>(*call.request));
    out.body = entries;
  }
  if (call.is_step()) {
    entries = api::TransactionStep::body(call.step());
    out.body = entries;
  }
  out.region = call.request->region;
  return cluster::encode_forward(out);
}

}  // namespace

// The cluster's format is raised only when every node reads it, and is never lowered. Remembered, since state() takes a lock.
bool RequestForwarder::peers_read_typed_writes() {
  if (typed_writes_.load(std::memory_order_relaxed)) return true;
  const ClusterView::StatePtr state = view_.state();
  const bool typed = state && state->bootstrapped() && state->active_version >= cluster::kTypedWriteFormatVersion;
  if (typed) typed_writes_.store(true, std::memory_order_relaxed);
  return typed;
}

void RequestForwarder::forward(model::NodeId to, const PartitionCall& call, Forwarded done) {
  const auto now = std::chrono::steady_clock::now();
  const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(call.deadline - now);
  if (left.count() <= 0 || !call.body)
    return done(cluster::ForwardAnswer{api::not_leading("The deadline passed before the leader was asked"), 0});
  if (call.trace) {
    if (call.trace->is_abandoned(now) && call.is_droppable())
      return done({api::Failure(shed_work(storage_.readers->shed(), call.ticket(), model::ShedReason::kAbandoned))});
    call.trace->enter(model::RequestPhase::kForwarding, now);
  }
  const bool planned = call.request->planned_from != nullptr;
  if (planned && (view_.connections.features(to) & cluster::kReadsStatements) == 0)
    return done(cluster::ForwardAnswer{
        api::service_unavailable("The node that leads the item's partition knows no PartiQL yet: it has to be upgraded", 1000),
        0});
  cluster::Forward out;
  out.partition = call.partition;
  out.part = call.part;
  out.request_id = call.id;
  out.repeated = call.repeated;
  if (call.trace && call.properties().work != model::WorkClass::kItem) reads_.sending(to, call.trace, out);
  std::optional<std::string> typed;
  if (peers_read_typed_writes()) typed = cluster::encode_forwarded_write(out, *call.request);
  const cluster::FrameKind frame = typed ? cluster::FrameKind::kForwardWrite : cluster::FrameKind::kForward;
  std::string body = typed ? std::move(*typed) : encode_with_body(std::move(out), call, view_.connections.features(to));
  // A read of a stream may wait for records, which says nothing about the peer.
  auto* const durations = call.operation().of_streams() ? nullptr : &view_.monitor.request_durations(to);
  view_.link.load()->call(
      to, static_cast<uint16_t>(frame), std::move(body), left,
      [this, done = std::move(done), writes = call.writes(), durations,
       sent = std::chrono::steady_clock::now()](model::Result<net::LinkBody, net::CallError> answer) mutable {
        if (durations) durations->Observe(std::chrono::duration<double>(std::chrono::steady_clock::now() - sent).count());
        if (!answer.ok()) {
          const net::CallError::Kind kind = answer.error().kind;
          const bool too_large = kind == net::CallError::Kind::kTooLarge;
          const bool lost = kind == net::CallError::Kind::kLost || kind == net::CallError::Kind::kTimeout;
          return done(cluster::ForwardAnswer{
              too_large ? api::internal_error(answer.error().text) : api::not_leading(answer.error().text), 0, lost});
        }
        const bool compressed = is_compressed_answer(**answer);
        if (!compressed && (*answer)->size() <= kForwardInlineBytes) return done(cluster::decode_answer(**answer));
        auto held = std::make_shared<Forwarded>(std::move(done));
        const auto decode = [held, compressed, body = *answer] {
          (*held)(compressed ? cluster::decode_answer(uncompress_answer(*body)) : cluster::decode_answer(*body));
        };
        if (storage_.readers->try_submit(decode)) return;
        (*held)(cluster::ForwardAnswer{writes ? api::internal_error("The node's readers are busy; the outcome is unknown")
                                              : api::service_unavailable("The node's readers are busy", 50),
                                       0});
      });
}

void RequestForwarder::change_tables(const PartitionCall& call, net::Done done) {
  if (!view_.metadata.started) return done(api::not_leading("This node is starting"));
  tables_.change_here(call.request, call.remembered_id(0), call.deadline, std::move(done));
}

void RequestForwarder::refresh(std::chrono::steady_clock::time_point deadline, size_t bytes, MetadataBarrier::Then then) {
  view_.barrier.wait(deadline, bytes, std::move(then));
}

bool RequestForwarder::has_confirmed_routes() const { return view_.metadata.confirmed.load(std::memory_order_acquire); }

}  // namespace stator::actors
