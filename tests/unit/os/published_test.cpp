// Goal: a snapshot never changes, no update is lost, and a value that is set once reaches the thread that waits for it.
#include "os/published.h"

#include <gtest/gtest.h>

#include <string>
#include <thread>

#include "os/once_value.h"

namespace stator::os {
namespace {

TEST(Published, ASnapshotOutlivesItsReplacement) {
  Published<std::string> text("first");
  const auto first = text.get();
  text.set("second");
  text.update([](std::string& value) { value += "!"; });
  EXPECT_EQ(*first, "first");
  EXPECT_EQ(*text.get(), "second!");
}

TEST(Published, AnUpdateThatIsOvertakenRunsAgain) {
  Published<int> number(1);
  number.update([&number](int& value) {
    if (value == 1) number.set(10);
    value += 5;
  });
  EXPECT_EQ(*number.get(), 15);
}

TEST(OnceValue, TheFirstValueStaysAndEndsTheWait) {
  OnceValue<std::string> answer;
  EXPECT_EQ(answer.get(), nullptr);
  EXPECT_EQ(answer.wait_for({}), nullptr);
  const std::jthread other([&answer] { EXPECT_TRUE(answer.set("first")); });
  EXPECT_EQ(answer.wait(), "first");
  EXPECT_FALSE(answer.set("second"));
  EXPECT_EQ(*answer.wait_for(std::chrono::hours(1)), "first");
}

}  // namespace
}  // namespace stator::os
