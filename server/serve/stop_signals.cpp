// The signals stay blocked, and sigtimedwait() takes them.
#include "server/serve/stop_signals.h"

#include <pthread.h>
#include <signal.h>
#include <termios.h>
#include <time.h>
#include <unistd.h>

#include <cerrno>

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

// Closing a terminal also sends SIGHUP. A server that logs there would otherwise stay behind unseen, and keep its ports.
bool lost_its_terminal() {
  struct sigaction action{};
  const bool ignores_hangup = sigaction(SIGHUP, nullptr, &action) == 0 && action.sa_handler == SIG_IGN;
  termios settings{};
  return !ignores_hangup && tcgetattr(STDERR_FILENO, &settings) != 0 && errno == EIO;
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
  while (sigwait(&signals, &number) == 0 && number == SIGHUP && !lost_its_terminal()) reload();
  return number;
}

}  // namespace stator::server
