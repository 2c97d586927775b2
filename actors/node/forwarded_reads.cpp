// The ids of forwarded reads, and the sweep that finds abandoned ones.
#include "actors/node/forwarded_reads.h"

#include <array>
#include <bit>

namespace stator::actors {

void ForwardedReads::sending(model::NodeId to, const std::shared_ptr<os::RequestTrace>& trace, cluster::Forward& message) {
  const auto halves = std::bit_cast<std::array<uint64_t, 2>>(message.request_id);
  const os::MutexLock lock(mutex_);
  // The request id is not enough: a client's retry has the same one as the attempt that it abandoned.
  message.read_id = halves[0] ^ halves[1] ^ (++sent_count_ * uint64_t{0x9E3779B97F4A7C15}) ^
                    static_cast<uint64_t>(trace->start().time_since_epoch().count());
  Reads& reads = sent_[to];
  message.abandoned_reads = reads.sweep();
  reads.traces[message.read_id] = trace;
}

void ForwardedReads::received(const cluster::Forward& message, const std::shared_ptr<os::RequestTrace>& trace) {
  if (message.read_id == 0) return;
  const os::MutexLock lock(mutex_);
  for (const uint64_t id : message.abandoned_reads) {
    const auto read = received_.traces.extract(id);
    if (const auto abandoned = read ? read.mapped().lock() : nullptr) abandoned->set_client_closed();
  }
  received_.sweep();
  received_.traces[message.read_id] = trace;
}

std::vector<uint64_t> ForwardedReads::Reads::sweep() {
  const auto now = os::WorkClock::now();
  if (now < next_sweep) return {};
  next_sweep = now + std::chrono::milliseconds(10);
  std::vector<uint64_t> abandoned;
  std::erase_if(traces, [&](const auto& read) {
    const auto trace = read.second.lock();
    const bool has_left = trace && trace->is_abandoned(now);
    if (has_left) abandoned.push_back(read.first);
    return has_left || !trace;
  });
  return abandoned;
}

}  // namespace stator::actors
