// LoopDelay estimates how long a request lies in its socket before an event loop reads it. A read does not tell when its bytes
// arrived, but a timer waits for the same things: the loop's other work, and a free core. Belongs to the loop's thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <utility>

namespace stator::net {

class LoopDelay {
 public:
  using Clock = std::chrono::steady_clock;

  // The loop must end before this does.
  explicit LoopDelay(boost::asio::io_context& io) : timer_(io) {}

  // Returns the delay of the last timer, and starts another unless one is running. So an idle loop is not woken.
  Clock::duration sample(Clock::time_point now) {
    if (!std::exchange(is_running_, true)) {
      timer_.expires_at(now + kInterval);
      timer_.async_wait([this](const boost::system::error_code& /*error*/) {
        is_running_ = false;
        delay_ = Clock::now() - timer_.expiry();
      });
    }
    return delay_;
  }
  void cancel() { timer_.cancel(); }

 private:
  // The request that starts a timer has long been parsed by then, so it does not measure itself.
  static constexpr std::chrono::milliseconds kInterval{10};

  boost::asio::steady_timer timer_;
  bool is_running_ = false;
  Clock::duration delay_{};
};

}  // namespace stator::net
