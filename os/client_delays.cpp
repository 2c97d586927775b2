// An estimate falls quickly and rises slowly. So background work is slowed down long before its delays could pass for usual.
#include "os/client_delays.h"

#include <algorithm>
#include <bit>

namespace stator::os {
namespace {

constexpr std::chrono::milliseconds kEstimatePeriod{100};
constexpr int64_t kToleratedDelayMicros = 4'000;
constexpr uint64_t kParsedBytesPerMicro = 32;  // parsing and writing JSON count as time in a queue
constexpr uint64_t kSmallRequestBytes = 4096;

int64_t next_estimate(int64_t usual, int64_t sample) {
  if (usual == 0) return sample;
  return usual + std::min((sample - usual) / 8, usual / 64 + 1);
}

}  // namespace

void ClientDelays::add(const TimedRequest& request, std::chrono::steady_clock::time_point now) {
  constexpr auto kRelaxed = std::memory_order_relaxed;
  constexpr uint64_t kGoldenRatio = 0x9E3779B97F4A7C15;
  const auto size_class = static_cast<uint64_t>(std::bit_width(request.bytes / kSmallRequestBytes));
  Estimate& estimate = usual_[((request.kind * 32 + size_class) * kGoldenRatio) >> (64 - kSlotBits)];
  int64_t usual = estimate.micros.load(kRelaxed);
  const auto period = static_cast<uint32_t>(now.time_since_epoch() / kEstimatePeriod);
  if (estimate.period.load(kRelaxed) != period) {
    usual = next_estimate(usual, request.served.count());
    estimate.period.store(period, kRelaxed);
    estimate.micros.store(static_cast<uint32_t>(usual), kRelaxed);
  }
  const int64_t limit = 2 * usual + kToleratedDelayMicros + static_cast<int64_t>(request.bytes / kParsedBytesPerMicro);
  count((request.queued + request.served).count() > limit);
}

model::LateRequests ClientDelays::take() {
  const uint64_t counts = counts_.exchange(0, std::memory_order_relaxed);
  return {.late = counts >> 32U, .all = counts & UINT32_MAX};
}

}  // namespace stator::os
