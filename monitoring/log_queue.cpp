// The thread takes all that waits as one batch. A full queue stays full until then, so its drops form one gap after that batch.
#include "monitoring/log_queue.h"

#include <poll.h>
#include <pthread.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <utility>

namespace stator::monitoring {
namespace {

constexpr size_t kUnfinishedLineBytesMax = size_t{64} << 10U;
constexpr std::chrono::milliseconds kLogFlushPoll{1};

uint64_t count_log_lines(std::string_view text) { return static_cast<uint64_t>(std::ranges::count(text, '\n')); }

// A pipe does not mix a write of up to PIPE_BUF bytes with those of other processes. A longer line is written by itself.
std::string_view lines_of_one_write(std::string_view lines) {
  const size_t end = lines.rfind('\n', PIPE_BUF - 1);
  return lines.substr(0, (end != std::string_view::npos ? end : lines.find('\n')) + 1);
}

// Returns an error number. The parent process may have made the descriptor non-blocking, as Node.js does with its own pipes.
int write_log_text(int descriptor, std::string_view text) {
  while (!text.empty()) {
    const ssize_t written = ::write(descriptor, text.data(), text.size());
    if (written >= 0) {
      text.remove_prefix(static_cast<size_t>(written));
    } else if (errno == EAGAIN) {
      pollfd output{descriptor, POLLOUT, 0};
      ::poll(&output, 1, -1);
    } else if (errno != EINTR) {
      return errno;
    }
  }
  return 0;
}

}  // namespace

LogQueue::LogQueue(int descriptor, DropNotice notice, LogQueueOptions options)
    : descriptor_(descriptor), notice_(std::move(notice)), options_(options), thread_([this] { run(); }) {}

LogQueue::~LogQueue() {
  {
    const os::MutexLock lock(mutex_);
    stopping_ = true;
  }
  filled_.notify_one();
  thread_.join();
}

int LogQueue::append(std::string_view text) {
  os::MutexLock lock(mutex_);
  const size_t end = text.rfind('\n') + 1;  // 0 without a line break
  if (end == 0 && unfinished_line_.size() + text.size() < kUnfinishedLineBytesMax) {
    unfinished_line_ += text;
    return 0;
  }
  std::string lines = std::exchange(unfinished_line_, std::string(end == 0 ? "" : text.substr(end)));
  lines += end == 0 ? text : text.substr(0, end);
  if (end == 0) lines += '\n';

  if (waiting_.size() >= options_.waiting_bytes_max) {
    const uint64_t count = count_log_lines(lines);
    dropped_after_waiting_ += count;
    dropped_lines_ += count;
    return ENOBUFS;
  }
  const bool keeps_up = finished_bytes_ == accepted_bytes_;
  waiting_ += lines;
  accepted_bytes_ += lines.size();
  filled_.notify_one();
  if (keeps_up) wait_within_allowance(lock);
  return write_error_;
}

// The allowance also keeps a slow reader, or a flood of lines, from setting the pace of the callers.
void LogQueue::wait_within_allowance(os::MutexLock& lock) {
  const Clock::time_point begin = Clock::now();
  if (begin >= allowance_renewal_) {
    allowance_renewal_ = begin + std::chrono::seconds(1);
    allowance_left_ = options_.wait_allowance;
  }
  if (allowance_left_ <= Clock::duration::zero()) return;
  const uint64_t target = accepted_bytes_;
  finished_.wait_until(lock, begin + allowance_left_, [&] { return finished_bytes_ >= target; });
  allowance_left_ -= Clock::now() - begin;
}

bool LogQueue::flush() const {
  const uint64_t target = accepted_bytes_;
  const Clock::time_point begin = Clock::now();
  Clock::time_point last_progress = begin;
  for (uint64_t seen = writes_; finished_bytes_ < target; std::this_thread::sleep_for(kLogFlushPoll)) {
    const Clock::time_point now = Clock::now();
    if (const uint64_t writes = writes_; std::exchange(seen, writes) != writes) last_progress = now;
    if (now - last_progress >= options_.flush_idle_timeout || now - begin >= options_.flush_timeout) return false;
  }
  return true;
}

void LogQueue::run() {
  pthread_setname_np(pthread_self(), kLogThreadName);
  os::MutexLock lock(mutex_);
  while (true) {
    filled_.wait(lock, [this]() REQUIRES(mutex_) { return stopping_ || !waiting_.empty(); });
    if (waiting_.empty()) return;
    const std::string batch = std::exchange(waiting_, {});
    const uint64_t gap = std::exchange(dropped_after_waiting_, 0);
    lock.unlock();
    write_lines(batch);
    unreported_lines_ += gap;
    report_drops();
    lock.lock();
    finished_bytes_ += batch.size();
    finished_.notify_all();
  }
}

void LogQueue::write_lines(std::string_view lines) {
  while (!lines.empty()) {
    report_drops();
    const std::string_view part = lines_of_one_write(lines);
    lines.remove_prefix(part.size());
    write_error_ = write_log_text(descriptor_, part);
    ++writes_;
    if (write_error_ == 0) continue;
    const uint64_t count = count_log_lines(part);
    unreported_lines_ += count;
    dropped_lines_ += count;
  }
}

void LogQueue::report_drops() {
  if (unreported_lines_ != 0 && write_log_text(descriptor_, notice_(unreported_lines_)) == 0) unreported_lines_ = 0;
}

}  // namespace stator::monitoring
