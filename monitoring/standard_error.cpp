// glibc documents that `stderr` and `stdout` are variables that a program may set. Descriptor 2 stays as it is, so the reports of
// sanitizers and of glibc itself, after which no thread would empty a queue, go out directly.
#include "monitoring/standard_error.h"

#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <system_error>
#include <utility>

namespace stator::monitoring {
namespace {

// It is never destroyed, because its thread may be blocked when the process exits.
std::atomic<LogQueue*> standard_error_queue{nullptr};

ssize_t append_to_log_queue(void* queue, const char* data, size_t size) {
  const int error = static_cast<LogQueue*>(queue)->append({data, size});
  if (error == 0) return static_cast<ssize_t>(size);
  errno = error;
  return 0;
}

bool stdout_is_the_log() {
  struct stat output{};
  struct stat errors{};
  return ::fstat(STDOUT_FILENO, &output) == 0 && ::fstat(STDERR_FILENO, &errors) == 0 && output.st_dev == errors.st_dev &&
         output.st_ino == errors.st_ino;
}

// The default action is back in place. A fault happens again after the return, so the core dump shows its instruction and
// address.
void flush_log_and_crash(int number, siginfo_t* info, void* /*context*/) {
  flush_standard_error();
  if (info->si_code <= 0) ::raise(number);
}

void flush_log_on_crash() {
  for (const int number : {SIGABRT, SIGSEGV, SIGBUS, SIGILL, SIGFPE}) {
    struct sigaction action{};
    if (::sigaction(number, nullptr, &action) != 0 || action.sa_handler != SIG_DFL) continue;  // A sanitizer keeps its handler.
    action.sa_sigaction = flush_log_and_crash;
    action.sa_flags = static_cast<int>(SA_SIGINFO | SA_RESETHAND);
    ::sigaction(number, &action, nullptr);
  }
}

}  // namespace

void queue_standard_error(LogQueue::DropNotice notice, LogQueueOptions options) {
  standard_error_queue = new LogQueue(STDERR_FILENO, std::move(notice), options);
  FILE* stream = ::fopencookie(standard_error_queue.load(), "w", {nullptr, append_to_log_queue, nullptr, nullptr});
  if (stream == nullptr) throw std::system_error(errno, std::generic_category(), "cannot open the log");
  std::setvbuf(stream, nullptr, _IONBF, 0);
  stderr = stream;
  if (stdout_is_the_log()) {
    std::fflush(stdout);
    stdout = stream;
  }
  std::atexit(flush_standard_error);
  flush_log_on_crash();
}

void flush_standard_error() {
  if (const LogQueue* queue = standard_error_queue) queue->flush();
}

uint64_t dropped_log_lines() {
  const LogQueue* queue = standard_error_queue;
  return queue != nullptr ? queue->dropped_lines() : 0;
}

}  // namespace stator::monitoring
