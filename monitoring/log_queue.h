// LogQueue: a bounded queue of lines, and the thread that writes them to a descriptor. Only that thread blocks if the reader or
// the disk behind the descriptor does. Thread-safe.
//
// While the output keeps up, append() returns when its lines are written, so even SIGKILL loses none, and a line precedes the
// response that follows it. Nothing tells beforehand whether a write to a file will block, so that wait has a small allowance.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <thread>

#include "os/mutex.h"

namespace stator::monitoring {

inline constexpr char kLogThreadName[] = "log-writer";

struct LogQueueOptions {
  // Lines are dropped while this much waits. The batch that is being written is not counted.
  size_t waiting_bytes_max = size_t{4} << 20U;
  // How long all callers of append() together may wait in each second.
  std::chrono::milliseconds wait_allowance{50};
  // flush() gives up when the output has taken nothing for the first of these, or after the second in total.
  std::chrono::milliseconds flush_idle_timeout{1'000};
  std::chrono::milliseconds flush_timeout{5'000};
};

class LogQueue {
 public:
  // Returns the line that stands in the output for `lines` missing ones. It is called on the queue's thread, and must not log.
  using DropNotice = std::function<std::string(uint64_t lines)>;

  // `descriptor` stays open, and belongs to the caller. The destructor writes what waits, and blocks if the output does.
  LogQueue(int descriptor, DropNotice notice, LogQueueOptions options = {});
  ~LogQueue();
  LogQueue(const LogQueue&) = delete;
  LogQueue& operator=(const LogQueue&) = delete;

  // Text after the last line break is kept until its line is complete, so that lines are written or dropped whole. Returns
  // ENOBUFS if the lines were dropped, and otherwise the error number of the latest write, which is 0 if that succeeded.
  int append(std::string_view text);
  // Waits for the lines that were appended before, and returns false if it gives up. It takes no lock, so a signal handler may
  // call it.
  bool flush() const;
  // Includes the lines whose write has failed.
  uint64_t dropped_lines() const { return dropped_lines_; }

 private:
  using Clock = std::chrono::steady_clock;

  void wait_within_allowance(os::MutexLock& lock) REQUIRES(mutex_);
  void run();
  void write_lines(std::string_view lines);
  void report_drops();

  const int descriptor_;
  const DropNotice notice_;
  const LogQueueOptions options_;

  std::atomic<uint64_t> accepted_bytes_{0};
  std::atomic<uint64_t> finished_bytes_{0};  // advances after each batch
  std::atomic<uint64_t> writes_{0};
  std::atomic<uint64_t> dropped_lines_{0};
  std::atomic<int> write_error_{0};

  os::Mutex mutex_;
  std::string unfinished_line_ GUARDED_BY(mutex_);
  std::string waiting_ GUARDED_BY(mutex_);
  uint64_t dropped_after_waiting_ GUARDED_BY(mutex_) = 0;
  Clock::duration allowance_left_ GUARDED_BY(mutex_){};
  Clock::time_point allowance_renewal_ GUARDED_BY(mutex_);
  bool stopping_ GUARDED_BY(mutex_) = false;
  std::condition_variable filled_;
  std::condition_variable finished_;

  uint64_t unreported_lines_ = 0;  // belongs to the thread
  std::thread thread_;
};

}  // namespace stator::monitoring
