// The signals stay blocked, and sigtimedwait() takes them.
#include "server/serve/stop_signals.h"

#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <termios.h>
#include <time.h>
#include <unistd.h>

#include <cerrno>
#include <thread>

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

// Only waits if `descriptor` is negative or an ordinary file.
bool other_end_closes(int descriptor, int timeout_ms) {
  pollfd watched{descriptor, 0, 0};
  return ::poll(&watched, 1, timeout_ms) > 0;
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

// PR_SET_PDEATHSIG would end the server with the thread that started it. The pipe is for owners that are not processes, such as
// the worker threads of Node.js.
void stop_when_parent_ends() {
  constexpr int kParentPollMs = 200;
  block_stop_signals();
  const pid_t parent = ::getppid();
  // CI jobs inherit an input that is already closed. If nobody reads the output either, the parent has ended before this call.
  const bool ignores_input = other_end_closes(STDIN_FILENO, 0) && !other_end_closes(STDOUT_FILENO, 0);
  std::thread([parent, input = ignores_input ? -1 : STDIN_FILENO] {
    while (::getppid() == parent && !other_end_closes(input, kParentPollMs)) {
    }
    ::kill(::getpid(), SIGTERM);
  }).detach();
}

}  // namespace stator::server
