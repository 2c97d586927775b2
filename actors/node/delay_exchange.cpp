// A node without clients sends nothing. Nodes of earlier releases drop these messages.
#include "actors/node/delay_exchange.h"

#include "cluster/wire/health_report.h"

namespace stator::actors {

void DelayExchange::add(model::LateRequests requests) {
  const os::MutexLock lock(mutex_);
  in_period_.late += requests.late;
  in_period_.all += requests.all;
}

void DelayExchange::tick(std::chrono::steady_clock::time_point now) {
  if (now < period_end_) return;
  period_end_ = now + os::BackgroundRate::kPeriod;
  const model::LateRequests own = own_->take();
  if (auto* link = view_.link.load(); link != nullptr && own.all != 0) {
    const std::string body = cluster::encode_late_requests(own);
    for (const model::NodeId node : view_.connections.reached())
      (void)link->send(node, net::LinkClass::kControl, static_cast<uint16_t>(cluster::FrameKind::kLateRequests), body);
  }
  add(own);
  const os::MutexLock lock(mutex_);
  budget_.update(std::exchange(in_period_, {}));
}

}  // namespace stator::actors
