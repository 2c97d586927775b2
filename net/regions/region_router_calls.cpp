// The way of a call once it has been accepted:
//
//   held ──connected, and after the rehearsed delay──▶ waiting ──its turn, and room in the window──▶ in pieces ──▶ sent
//     └──────────────────────────────────── urgent, and small enough for one frame ───────────────────────────────▶
#include <algorithm>
#include <set>

#include "net/regions/region_router.h"

namespace stator::net {
namespace {

constexpr auto kUrgentIndex = static_cast<size_t>(RegionPriority::kUrgent);
constexpr auto kReplicationIndex = static_cast<size_t>(RegionPriority::kReplication);
constexpr auto kCopyIndex = static_cast<size_t>(RegionPriority::kCopy);

// Urgent requests have short deadlines, so up to this much of them does not wait for the window to grow.
constexpr size_t kUrgentWindowBytes = 1024 * 1024;
// One in so many pieces goes to a copy, if one waits. Otherwise a link that replication fills would never complete a replica.
constexpr uint64_t kCopyShare = 8;
// A copy may make up for a tick that was this late.
constexpr std::chrono::milliseconds kCopyBurst{10};
// Senders repeat a failed call sooner than this. So a flow that has been quiet for so long has ended.
constexpr std::chrono::seconds kFailingFlowLifetime{4};

// Whether a request of this kind succeeds only if the receiving node reaches the rest of its region.
bool shows_progress(RegionMessage kind) {
  return kind == RegionMessage::kWrites || kind == RegionMessage::kRaft || kind == RegionMessage::kPrepare ||
         kind == RegionMessage::kDefinition;
}

}  // namespace

// --- Sending

void RegionRouter::pump(Route& route, LinkTime now) {
  if (route.retired) fill_window(route, *route.retired, now);
  if (!route.current) return;
  for (; !route.held.empty(); route.held.pop_front()) {
    const uint64_t correlation = route.held.front();
    Call* call = route.calls.find(correlation);
    if (call == nullptr) continue;
    if (now < call->send_at) {
      tick_by(call->send_at);
      break;
    }
    if (call->request.priority == RegionPriority::kUrgent && call->request.body.size() <= kFragmentBytes) {
      Transfer whole = begin_transfer(correlation, *call, *route.current, now);
      transmit(route, *route.current, whole, kFragmentBytes);
    } else {
      route.waiting[static_cast<size_t>(call->request.priority)].push_back(correlation);
    }
  }
  fill_window(route, *route.current, now);
}

void RegionRouter::fill_window(Route& route, Connection& connection, LinkTime now) {
  for (;;) {
    const bool copy_first = connection.pieces % kCopyShare == 0;
    const std::array order{kUrgentIndex, copy_first ? kCopyIndex : kReplicationIndex,
                           copy_first ? kReplicationIndex : kCopyIndex};
    const auto* const next = std::ranges::find_if(order, [&](size_t one) { return has_piece(route, connection, one, now); });
    if (next == order.end()) return;
    std::optional<Transfer>& transfer = connection.transfers[*next];
    if (!transfer) {
      const uint64_t correlation = route.waiting[*next].front();
      route.waiting[*next].pop_front();
      transfer = begin_transfer(correlation, *route.calls.find(correlation), connection, now);
    }
    const size_t bytes = transmit(route, connection, *transfer, connection.window.piece_bytes());
    if (transfer->offset == transfer->body.size()) transfer.reset();
    if (*next != kUrgentIndex) ++connection.pieces;
    if (*next == kCopyIndex && limits_.copy_bytes_per_second != 0) {
      const std::chrono::microseconds takes(bytes * 1'000'000 / limits_.copy_bytes_per_second);
      route.next_copy_at = std::max(route.next_copy_at, now - kCopyBurst) + takes;
    }
    connection.window.sent(bytes);
    if (connection.window.needs_ping()) ping(connection, {}, now);
  }
}

// Whether a piece of that priority may be sent now. A retired connection only completes what it has begun.
bool RegionRouter::has_piece(Route& route, Connection& connection, size_t priority, LinkTime now) {
  std::deque<uint64_t>& waiting = route.waiting[priority];
  while (!waiting.empty() && route.calls.find(waiting.front()) == nullptr) waiting.pop_front();
  const bool is_current = route.current && route.current->id == connection.id;
  if (!connection.transfers[priority] && (!is_current || waiting.empty())) return false;
  if (priority == kUrgentIndex && connection.window.unacknowledged_bytes() < kUrgentWindowBytes) return true;
  if (!connection.window.has_room(now)) return false;
  if (priority != kCopyIndex || now >= route.next_copy_at) return true;
  tick_by(route.next_copy_at);
  return false;
}

RegionRouter::Transfer RegionRouter::begin_transfer(uint64_t correlation, Call& call, const Connection& connection,
                                                    LinkTime now) {
  call.connection = connection.id;
  call.send_at = now;
  // The receiver counts from the first piece, and cannot know how long the others will take.
  const bool urgent = call.request.priority == RegionPriority::kUrgent;
  const LinkTime deadline = urgent ? call.deadline : now + kRegionTransferTimeMax;
  return {correlation, call.request.kind, deadline, std::exchange(call.request.body, {})};
}

size_t RegionRouter::transmit(Route& route, const Connection& connection, Transfer& transfer, size_t bytes_max) {
  auto frame = std::make_unique<OutMessage>();
  frame->kind = static_cast<uint16_t>(transfer.kind);
  frame->correlation = transfer.correlation;
  frame->deadline = transfer.deadline;
  frame->fragment = transfer.fragment++;
  frame->body = transfer.body.substr(transfer.offset, bytes_max);
  const size_t bytes = frame->body.size();
  transfer.offset += bytes;
  if (transfer.offset < transfer.body.size()) {
    frame->flags = kFrameMoreFragments;
  } else if (Call* call = route.calls.find(transfer.correlation)) {
    call->transmitted = true;
  }
  sockets_.transmit(connection.id, std::move(frame));
  return bytes;
}

// --- Ending

void RegionRouter::end_call(Route& route, Call call, model::Result<LinkBody, CallError> result, LinkTime now) {
  const auto priority = static_cast<size_t>(call.request.priority);
  --route.call_count[priority];
  route.call_bytes[priority] -= call.cost;
  if (call.connection != 0 && shows_progress(call.request.kind)) {
    const FlowId id{call.request.kind, call.request.flow};
    if (result.ok()) {
      if (route.failing.erase(id) != 0) tick_by(now);
    } else {
      FailingFlow& flow = route.failing.try_emplace(id, FailingFlow{call.send_at, now, {}}).first->second;
      flow.last = now;
      flow.error = result.error().text;
    }
  }
  if (route.paired.delay_ms == 0 || call.connection == 0) return call.done(std::move(result));
  const LinkTime due = now + std::chrono::milliseconds(route.paired.delay_ms);
  delayed_.emplace(due, [done = std::move(call.done), result = std::move(result)]() mutable { done(std::move(result)); });
  tick_by(due);
}

void RegionRouter::fail_calls(Route& route, std::vector<Call> calls, CallError::Kind if_sent, const std::string& why,
                              LinkTime now) {
  const auto if_unsent = route.refused ? CallError::Kind::kRefused : CallError::Kind::kNotConnected;
  for (Call& call : calls) {
    CallError error{call.connection != 0 ? if_sent : if_unsent, why};
    end_call(route, std::move(call), model::Failure(std::move(error)), now);
  }
}

void RegionRouter::check_calls(Route& route, LinkTime now) {
  std::set<FlowId> active;
  for (auto& [correlation, call] : route.calls) {
    if (!route.failing.empty()) active.emplace(call.request.kind, call.request.flow);
    // Giving way is no failure. If nothing moves at all, the connection is closed for its silence.
    const bool has_connection = route.current || call.connection != 0;
    if (call.request.priority != RegionPriority::kUrgent && !call.transmitted && has_connection)
      call.deadline = now + call.request.timeout;
  }
  std::erase_if(route.failing,
                [&](const auto& flow) { return !active.contains(flow.first) && now >= flow.second.last + kFailingFlowLifetime; });
  fail_calls(route, route.calls.take_late(now), CallError::Kind::kTimeout, "it did not answer in time", now);
  std::erase_if(route.held, [&](uint64_t correlation) { return route.calls.find(correlation) == nullptr; });
}

void RegionRouter::deliver_delayed(LinkTime until) {
  while (!delayed_.empty() && delayed_.begin()->first <= until) delayed_.extract(delayed_.begin()).mapped()();
  if (!delayed_.empty()) tick_by(delayed_.begin()->first);
}

}  // namespace stator::net
