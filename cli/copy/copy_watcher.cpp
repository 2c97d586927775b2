// The wait for a signal is also the pause between two drawings.
#include "cli/copy/copy_watcher.h"

#include <pthread.h>

#include <csignal>
#include <utility>

namespace stator::cli {
namespace {

// SIGUSR1 only wakes the thread that waits for them.
sigset_t copy_signals() {
  sigset_t signals;
  sigemptyset(&signals);
  for (const int one : {SIGINT, SIGTERM, SIGUSR1}) sigaddset(&signals, one);
  return signals;
}

}  // namespace

void CopyWatcher::block_signals() {
  const sigset_t signals = copy_signals();
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
}

CopyWatcher::CopyWatcher(CopyCancellation& cancellation, CopyDisplay& display, std::function<void()> each_second)
    : cancellation_(cancellation),
      display_(display),
      each_second_(std::move(each_second)),
      thread_([this](const std::stop_token& finished) { watch(finished); }) {}

CopyWatcher::~CopyWatcher() {
  thread_.request_stop();
  pthread_kill(thread_.native_handle(), SIGUSR1);
}

void CopyWatcher::watch(const std::stop_token& finished) {
  constexpr int kTicksPerSecond = 4;
  constexpr timespec kTick{0, 1'000'000'000 / kTicksPerSecond};
  sigset_t signals = copy_signals();
  for (uint64_t tick = 1; !finished.stop_requested(); ++tick) {
    if (const int received = sigtimedwait(&signals, nullptr, &kTick); received == SIGINT || received == SIGTERM) {
      cancellation_.cancel("");
      // A second one ends the process at once.
      sigdelset(&signals, received);
      pthread_sigmask(SIG_SETMASK, &signals, nullptr);
    }
    display_.draw_bar();
    if (tick % kTicksPerSecond == 0 && each_second_) each_second_();
  }
}

}  // namespace stator::cli
