// The sending side of a forwarded request.
#include "actors/node/request_forwarder.h"

#include <utility>

#include "actors/node/large_answers.h"
#include "actors/partition/result_charges.h"
#include "actors/replica/admission.h"
#include "actors/replica/turn_pass.h"
#include "cluster/wire/forwarded_request.h"

namespace stator::actors {

void RequestForwarder::forward(model::NodeId to, const PartitionCall& call, Forwarded done) {
  const auto now = std::chrono::steady_clock::now();
  const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(call.deadline - now);
  if (left.count() <= 0 || !call.body)
    return done(cluster::ForwardAnswer{api::not_leading("The deadline passed before the leader was asked"), 0});
  if (call.trace) {
    if (call.trace->is_abandoned(now) && call.properties().droppable)
      return done({api::Failure(shed_work(*storage_.readers, call.ticket(), model::ShedReason::kAbandoned))});
    call.trace->enter(model::RequestPhase::kForwarding, now);
  }
  cluster::Forward out;
  out.partition = call.partition;
  out.part = call.part;
  out.request_id = call.id;
  out.repeated = call.repeated;
  out.attempt = call.attempt;
  out.applied_min = call.applied_min;
  out.voucher = call.voucher;
  if (call.trace && call.properties().work != model::WorkClass::kItem) reads_.sending(to, call.trace, out);
  out.body = *call.body;
  cluster::EncodedRequest encoded = cluster::encode_request(std::move(out), *call.request);
  // A read of a stream may wait for records, which says nothing about the peer.
  auto* const durations = call.operation().of_streams() ? nullptr : &view_.monitor.request_durations(to);
  view_.link()->call(
      to, static_cast<uint16_t>(encoded.frame), std::move(encoded.body), left,
      [this, done = std::move(done), writes = call.writes(), durations, codec = encoded.response, trace = call.trace,
       required = is_result_required(call),
       sent = std::chrono::steady_clock::now()](model::Result<net::LinkBody, net::CallError> answer) mutable {
        if (durations) durations->Observe(std::chrono::duration<double>(std::chrono::steady_clock::now() - sent).count());
        if (!answer.ok()) {
          const net::CallError::Kind kind = answer.error().kind;
          const bool too_large = kind == net::CallError::Kind::kTooLarge;
          const bool lost = kind == net::CallError::Kind::kLost || kind == net::CallError::Kind::kTimeout;
          return done(cluster::ForwardAnswer{
              too_large ? api::internal_error(answer.error().text) : api::not_leading(answer.error().text), 0, lost});
        }
        if (trace && !trace->results().hold(storage_.memory->requests, (*answer)->size(), required))
          return done(cluster::ForwardAnswer{no_request_memory(), 0});
        const bool compressed = is_compressed_answer(**answer);
        if (!compressed && (*answer)->size() <= kForwardInlineBytes) {
          TurnPass pass;  // the link's thread runs the next step of a request that has one
          return done(cluster::decode_answer(**answer, codec));
        }
        auto held = std::make_shared<Forwarded>(std::move(done));
        const auto decode = [held, compressed, codec, body = *answer] {
          (*held)(compressed ? cluster::decode_answer(uncompress_answer(*body), codec) : cluster::decode_answer(*body, codec));
        };
        if (storage_.readers->try_submit(decode)) return;
        (*held)(cluster::ForwardAnswer{writes ? api::internal_error("The node's readers are busy; the outcome is unknown")
                                              : api::service_unavailable("The node's readers are busy", 50),
                                       0});
      });
}

bool RequestForwarder::serves_follower_reads(model::NodeId node) {
  return cluster::abilities_of({view_.connected(node), view_.peers.of(node)->health.verdict}).leads;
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
