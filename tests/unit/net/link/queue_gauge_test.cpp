// Goal: the queues of all peers stay within one budget, and a peer that reads nothing leaves room for the others.
#include <gtest/gtest.h>

#include <deque>

#include "net/link/link_session.h"

namespace stator::net {
namespace {

TEST(QueueGauge, EachStalledPeerTakesHalfOfWhatIsLeft) {
  constexpr size_t kMessage = size_t{1} << 20U;
  const auto shared = std::make_shared<os::MemoryBudget>(63 * kMessage);
  std::deque<QueueGauge> queues;
  for (const size_t messages : {32U, 16U, 8U}) {
    QueueGauge& queue = queues.emplace_back(64 * kMessage, shared, true);
    size_t taken = 0;
    while (queue.try_take(kMessage)) ++taken;
    EXPECT_EQ(taken, messages);
    EXPECT_TRUE(queue.try_take(300)) << "an acknowledgement still passes";
  }
  queues.front().give_back(32 * kMessage);
  EXPECT_EQ(shared->used(), 24 * kMessage);
  queues.clear();
  EXPECT_EQ(shared->used(), 0U);
}

}  // namespace
}  // namespace stator::net
