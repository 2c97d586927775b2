// Goal: a blocked output holds up no caller, each line is either written in order or counted and reported, and a process that
// ends writes its last lines unless the output is blocked.
#include "monitoring/log_queue.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <future>
#include <optional>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

#include "model/assert.h"
#include "monitoring/standard_error.h"
#include "os/descriptor.h"

namespace stator::monitoring {
namespace {

// A test that waits for this long has hung.
constexpr std::chrono::hours kEndlessLogWait{1};
constexpr std::chrono::milliseconds kNoLogWait{0};

std::string test_drop_notice(uint64_t lines) { return "dropped " + std::to_string(lines) + "\n"; }

void fill_log_pipe(int pipe) {
  const int flags = ::fcntl(pipe, F_GETFL);
  ::fcntl(pipe, F_SETFL, flags | O_NONBLOCK);
  const std::string zeros(4096, '\0');
  while (::write(pipe, zeros.data(), zeros.size()) > 0) {
  }
  ::fcntl(pipe, F_SETFL, flags);
}

class LogQueueTest : public testing::Test {
 protected:
  void SetUp() override {
    std::array<int, 2> ends{};
    ASSERT_EQ(::pipe(ends.data()), 0);
    reader_.reset(ends[0]);
    writer_.reset(ends[1]);
  }

  LogQueue& start(LogQueueOptions options = {}) { return queue_.emplace(writer_.get(), test_drop_notice, options); }

  // Leaves out what fill_log_pipe() wrote.
  std::string read_once() {
    std::string text(size_t{1} << 16U, '\0');
    text.resize(static_cast<size_t>(std::max<ssize_t>(::read(reader_.get(), text.data(), text.size()), 0)));
    at_end_ = text.empty();
    std::erase(text, '\0');
    return text;
  }

  std::string stop_and_read() {
    auto output = std::async(std::launch::async, [this] {
      std::string text;
      while (!at_end_) text += read_once();
      return text;
    });
    queue_.reset();
    writer_.reset();
    return output.get();
  }

  os::Descriptor reader_, writer_;
  std::optional<LogQueue> queue_;
  bool at_end_ = false;
};

TEST_F(LogQueueTest, ALineIsWrittenWhenAppendReturnsIfTheOutputKeepsUp) {
  ::fcntl(reader_.get(), F_SETFL, O_NONBLOCK);
  LogQueue& queue = start({.wait_allowance = kEndlessLogWait});
  for (int i = 0; i < 100; ++i) {
    const std::string line = std::to_string(i) + "\n";
    ASSERT_EQ(queue.append(line), 0);
    ASSERT_EQ(read_once(), line);
  }
}

TEST_F(LogQueueTest, EachLineOfABlockedOutputIsWrittenInOrderOrReportedInItsPlace) {
  constexpr int kLines = 10'000;
  fill_log_pipe(writer_.get());
  LogQueue& queue = start({.waiting_bytes_max = 1000, .flush_idle_timeout = kNoLogWait});
  uint64_t refused = 0;
  for (int i = 0; i < kLines; ++i) {
    queue.append("line ");  // fprintf() may pass a line on in parts.
    refused += queue.append(std::to_string(i) + "\n") == ENOBUFS ? 1 : 0;
  }
  EXPECT_GT(refused, kLines - 300);
  EXPECT_EQ(queue.dropped_lines(), refused);
  EXPECT_FALSE(queue.flush());

  std::istringstream output(stop_and_read());
  int next = 0;
  std::string word;
  for (int number = 0; output >> word >> number; next += word == "dropped" ? number : 1) {
    if (word != "dropped") ASSERT_EQ(word + std::to_string(number), "line" + std::to_string(next));
  }
  EXPECT_EQ(next, kLines);
}

TEST_F(LogQueueTest, ANonBlockingOutputLosesNoLineOfSeveralThreads) {
  fill_log_pipe(writer_.get());
  ::fcntl(writer_.get(), F_SETFL, O_NONBLOCK);
  LogQueue& queue = start();
  const std::string line = std::string(5000, 'x') + "\n";  // longer than an atomic write
  {
    std::vector<std::jthread> threads(4);
    for (std::jthread& thread : threads) {
      thread = std::jthread([&] {
        for (int i = 0; i < 50; ++i) EXPECT_EQ(queue.append(line), 0);
      });
    }
  }
  std::string expected;
  for (int i = 0; i < 200; ++i) expected += line;
  EXPECT_TRUE(stop_and_read() == expected);
}

TEST_F(LogQueueTest, ABatchAboveTheBoundIsAcceptedAndAnEndlessLineIsBroken) {
  const std::string text(100'000, 'x');
  EXPECT_EQ(start({.waiting_bytes_max = 10}).append(text), 0);
  EXPECT_TRUE(stop_and_read() == text + "\n");
}

TEST_F(LogQueueTest, FailedWritesAreCountedAndReportedOnceTheOutputWorks) {
  const os::Descriptor output(::open("/dev/full", O_WRONLY));
  LogQueue queue(output.get(), test_drop_notice, {.wait_allowance = kEndlessLogWait});
  EXPECT_EQ(queue.append("one\ntwo\n"), ENOSPC);
  EXPECT_EQ(queue.append("three\n"), ENOSPC);
  ::dup2(writer_.get(), output.get());
  EXPECT_EQ(queue.append("four\n"), 0);
  EXPECT_EQ(read_once(), "dropped 3\nfour\n");
  EXPECT_EQ(queue.dropped_lines(), 3U);
}

// The backlog takes the queue's thread much longer than the process needs to end.
void log_a_backlog() {
  queue_standard_error(test_drop_notice,
                       {.wait_allowance = kNoLogWait, .flush_idle_timeout = kEndlessLogWait, .flush_timeout = kEndlessLogWait});
  std::fputs(std::string(size_t{3} << 20U, '\n').c_str(), stderr);
  std::fprintf(stderr, "the %s line\n", "last");
}

void block_standard_error() {
  std::array<int, 2> ends{};
  if (::pipe(ends.data()) != 0) std::_Exit(1);
  fill_log_pipe(ends[1]);
  ::dup2(ends[1], STDOUT_FILENO);
  ::dup2(ends[1], STDERR_FILENO);
  queue_standard_error(test_drop_notice, {.flush_idle_timeout = std::chrono::milliseconds(10)});
  std::puts("a banner");
  std::fflush(stdout);
}

void fail_an_assertion() { STATOR_ASSERT(::getpid() == 0, "on purpose"); }

TEST(StandardErrorDeathTest, TheLastLinesPrecedeTheEndOfTheProcess) {
  using testing::EndsWith;
  EXPECT_EXIT((log_a_backlog(), std::exit(7)), testing::ExitedWithCode(7), testing::HasSubstr("the last line\n"));
  EXPECT_EXIT((log_a_backlog(), flush_standard_error(), std::_Exit(7)), testing::ExitedWithCode(7), EndsWith("the last line\n"));
  EXPECT_EXIT((log_a_backlog(), fail_an_assertion()), testing::KilledBySignal(SIGABRT), EndsWith("(on purpose)\n"));
  EXPECT_EXIT((log_a_backlog(), ::raise(SIGILL)), testing::KilledBySignal(SIGILL), EndsWith("the last line\n"));
}

TEST(StandardErrorDeathTest, ABlockedLogDoesNotKeepTheProcessFromEnding) {
  EXPECT_EXIT((block_standard_error(), std::exit(7)), testing::ExitedWithCode(7), "");
  EXPECT_EXIT((block_standard_error(), fail_an_assertion()), testing::KilledBySignal(SIGABRT), "");
}

// The audit log counts its own losses by this result.
TEST(StandardErrorDeathTest, TheStreamReportsThatItsLinesWereLost) {
  const auto write_to_full_disk = [] {
    ::dup2(::open("/dev/full", O_WRONLY), STDERR_FILENO);
    queue_standard_error(test_drop_notice, {.wait_allowance = kEndlessLogWait});
    const bool failed = std::fwrite("a\nb\n", 1, 4, stderr) != 4 && errno == ENOSPC;
    std::_Exit(failed && dropped_log_lines() == 2 ? 0 : 1);
  };
  EXPECT_EXIT(write_to_full_disk(), testing::ExitedWithCode(0), "");
}

}  // namespace
}  // namespace stator::monitoring
