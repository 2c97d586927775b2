// The signals stay blocked, and sigtimedwait() takes them.
#include "server/serve/stop_signals.h"

#include <pthread.h>
#include <signal.h>
#include <time.h>

namespace stator::server {
namespace {

sigset_t stop_signal_set() {
  sigset_t signals;
  sigemptyset(&signals);
  for (const int number : {SIGINT, SIGTERM, SIGHUP}) sigaddset(&signals, number);
  return signals;
}

bool any_signal_came(const sigset_t& signals, std::chrono::milliseconds timeout) {
  timespec time{};
  time.tv_sec = timeout.count() / 1000;
  time.tv_nsec = timeout.count() % 1000 * 1'000'000;
  return sigtimedwait(&signals, nullptr, &time) > 0;
}

}  // namespace

void block_stop_signals() {
  const sigset_t signals = stop_signal_set();
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
}

bool stop_signal_came(std::chrono::milliseconds timeout) { return any_signal_came(stop_signal_set(), timeout); }

sigset_t server_stop_signals() {
  sigset_t signals = stop_signal_set();
  sigdelset(&signals, SIGHUP);
  return signals;
}

bool server_stop_signal_came(std::chrono::milliseconds timeout) { return any_signal_came(server_stop_signals(), timeout); }

int wait_for_server_stop(const std::function<void()>& reload) {
  const sigset_t signals = stop_signal_set();
  int number = 0;
  while (sigwait(&signals, &number) == 0 && number == SIGHUP) reload();
  return number;
}

}  // namespace stator::server
