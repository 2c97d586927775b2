// The kernel's view of the threads comes from /proc, which is read only while some job takes long.
#include "server/serve/watchdog.h"

#include <dirent.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <string_view>
#include <utility>

#include "monitoring/log.h"
#include "monitoring/standard_error.h"
#include "os/descriptor.h"
#include "os/executor.h"
#include "os/retry.h"

namespace stator::server {
namespace {

constexpr int kStuckExitCode = 4;
constexpr std::chrono::milliseconds kWatchdogInterval{1'000 / os::kStallSamplesPerSecond};

// The line is "id (name) state", ten other fields, and the CPU time in user and in kernel mode. Returns false if the thread has
// ended.
bool read_thread_state(int id, os::ThreadActivity& thread) {
  const os::Descriptor file(::open(("/proc/self/task/" + std::to_string(id) + "/stat").c_str(), O_RDONLY | O_CLOEXEC));
  std::array<char, 512> buffer{};
  if (file.get() < 0 || ::read(file.get(), buffer.data(), buffer.size() - 1) <= 0) return false;
  const std::string_view line(buffer.data());
  const size_t name_end = line.rfind(')');
  char state = 0;
  unsigned long long user_ticks = 0, kernel_ticks = 0;
  if (name_end == std::string_view::npos ||
      std::sscanf(&buffer[name_end], ") %c %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %llu %llu", &state, &user_ticks,
                  &kernel_ticks) != 3)
    return false;
  using enum os::ThreadState;
  thread.state = state == 'R' ? kRunnable : state == 'D' ? kUninterruptible : kAsleep;
  thread.cpu_ms = (user_ticks + kernel_ticks) * 1'000 / static_cast<uint64_t>(::sysconf(_SC_CLK_TCK));
  const std::string_view name = line.substr(0, name_end);
  // No job waits for the log, so a hung disk behind it must not pass for the explanation of a deadlock.
  if (name.ends_with(monitoring::kLogThreadName)) thread = {.state = kAsleep};
  thread.is_bystander = name.ends_with("(scrubber") || name.ends_with("(key-filter");
  return true;
}

void add_thread_states(os::Activity& activity) {
  const std::unique_ptr<DIR, int (*)(DIR*)> folder(::opendir("/proc/self/task"), ::closedir);
  if (!folder) return;
  const int self = ::gettid();
  while (const dirent* entry = ::readdir(folder.get())) {
    const int id = std::atoi(entry->d_name);
    if (id != 0 && id != self && !read_thread_state(id, activity.threads[id]))
      activity.threads[id].state = os::ThreadState::kUnknown;
  }
}

bool is_stop_signal_pending() {
  sigset_t pending;
  return ::sigpending(&pending) == 0 && (sigismember(&pending, SIGTERM) == 1 || sigismember(&pending, SIGINT) == 1);
}

const char* stall_cause_name(os::StallCause cause) {
  switch (cause) {
    case os::StallCause::kCpu:
      return "cpu";
    case os::StallCause::kDisk:
    case os::StallCause::kRoom:
      return "disk";
    case os::StallCause::kUnexplained:
      break;
  }
  return "unknown";
}

// This is as safe as a crash: whatever was acknowledged has been synced.
[[noreturn]] void exit_for(const os::StallVerdict& verdict) {
  const std::string why =
      verdict.exit == os::StallExit::kStuck
          ? "this node exits because it is stuck; start it again, and report this as a bug"
          : std::string("this node exits because it has not stopped in time waits_for=") + stall_cause_name(verdict.cause);
  const std::string& executors = verdict.stalls.stuck.empty() ? verdict.stalls.background : verdict.stalls.stuck;
  spdlog::critical("{}{}", why, executors.empty() ? "" : " executors=" + executors);
  monitoring::flush_standard_error();
  std::_Exit(kStuckExitCode);
}

}  // namespace

Watchdog::Watchdog(bool has_peers, unsigned drain_seconds) : drain_seconds_(drain_seconds), judge_(has_peers) {
  os::start_recording_activity();
  thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
}

void Watchdog::set_listener(Listener listener) {
  const os::MutexLock lock(mutex_);
  listener_ = std::move(listener);
}

void Watchdog::run(const std::stop_token& stop) {
  pthread_setname_np(pthread_self(), "watchdog");
  using Clock = std::chrono::steady_clock;
  // Samples that were missed are not made up for.
  for (auto next = Clock::now() + kWatchdogInterval; os::sleep_for(next - Clock::now(), stop);) {
    next = std::max(next + kWatchdogInterval, Clock::now() + kWatchdogInterval / 2);
    check();
  }
}

void Watchdog::check() {
  if (stopping_ || is_stop_signal_pending()) judge_.begin_stop(drain_seconds_);
  os::Activity activity = os::recorded_activity();
  if (judge_.wants_thread_states()) add_thread_states(activity);
  const os::StallVerdict verdict = judge_.judge(std::move(activity));
  if (verdict.exit != os::StallExit::kNone) exit_for(verdict);
  const os::Stalls& stalls = verdict.stalls;
  const char* cause = stall_cause_name(verdict.cause);
  stuck_ = !stalls.stuck.empty();
  if (stalls.stuck != logged_.stuck) {
    if (stuck_) {
      spdlog::error("this node is stuck: work waits, and none finishes executors={} waits_for={}", stalls.stuck, cause);
    } else {
      spdlog::info("this node is no longer stuck");
    }
  }
  if (stalls.background != logged_.background) {
    if (stalls.background.empty()) {
      spdlog::info("background work is no longer stalled");
    } else {
      spdlog::error("background work is stalled executors={} waits_for={}", stalls.background, cause);
    }
  }
  logged_ = stalls;
  const os::MutexLock lock(mutex_);
  if (listener_) listener_(stalls);
}

}  // namespace stator::server
