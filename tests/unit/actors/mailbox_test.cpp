// Goal: a mailbox that was closed stays closed, also for an actor that is yet to come.
#include "actors/runtime/mailbox.h"

#include <gtest/gtest.h>

#include <string>

namespace stator::actors {
namespace {

struct RecordingWaker final : Waker {
  explicit RecordingWaker(std::string& calls) : calls_(calls) {}
  void wake() override { calls_ += "wake "; }
  void end() override { calls_ += "end "; }
  std::string& calls_;
};

// The regression: a replica whose table was dropped between its opening and its actor's start was never told to end, and its node
// could not stop.
TEST(Mailbox, AnActorThatStartsAfterTheEndEndsAtOnce) {
  Mailbox<int> mailbox([](int&&) {});
  mailbox.close();
  std::string calls;
  mailbox.attach(std::make_unique<RecordingWaker>(calls));
  EXPECT_EQ(calls, "end ");
}

}  // namespace
}  // namespace stator::actors
