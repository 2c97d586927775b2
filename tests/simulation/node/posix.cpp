// What the C library says of threads, locks, time and chance, said by the simulation instead (scheduler.h). The dynamic linker
// takes these definitions for all libraries of the process, LevelDB and CAF among them.
//
// Locks and condition variables keep what they know in the memory that they have anyway, so that those that are initialised
// statically need nothing more.
#include <cxxabi.h>
#include <pthread.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/single_threaded.h>
#include <sys/time.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <new>
#include <random>
#include <vector>

#include "tests/simulation/node/scale/meter.h"
#include "tests/simulation/node/scheduler.h"

namespace {

using stator::simulated::Nanos;
using stator::simulated::Thread;

constexpr Nanos kWallClockStart = 1'767'225'600 * stator::simulated::kSecond;  // 2026-01-01, as a run begins

Nanos nanos_of(const timespec& time) { return time.tv_sec * stator::simulated::kSecond + time.tv_nsec; }
timespec timespec_of(Nanos time) { return {time / stator::simulated::kSecond, time % stator::simulated::kSecond}; }

Nanos read(clockid_t clock) {
  if (clock == CLOCK_THREAD_CPUTIME_ID) return 0;  // running costs no time
  const Nanos time = stator::simulated::read_clock();
  const bool wall = clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE;
  return wall ? time + kWallClockStart + stator::simulated::wall_clock_ahead() : time;
}

Thread* thread_of(pthread_t id) { return reinterpret_cast<Thread*>(id); }

// --- locks

struct Blocked {
  const pthread_mutex_t* mutex;
  Thread* thread;
};
std::vector<Blocked>& blocked() {
  static std::vector<Blocked> all;
  return all;
}

bool is_recursive(const pthread_mutex_t& mutex) { return (mutex.__data.__kind & 3) == PTHREAD_MUTEX_RECURSIVE_NP; }
int owner_number(Thread* thread) { return static_cast<int>(reinterpret_cast<uintptr_t>(thread) >> 4); }

bool try_lock(pthread_mutex_t& mutex) {
  auto& data = mutex.__data;
  const int self = owner_number(stator::simulated::running());
  if (data.__lock != 0) {
    if (!is_recursive(mutex) || data.__owner != self) return false;
    ++data.__count;
    return true;
  }
  data.__lock = 1;
  data.__owner = self;
  data.__count = 1;
  return true;
}

// --- condition variables

struct Waiter {
  Thread* thread;
  Waiter* next = nullptr;
};
struct Condition {  // in the place of a pthread_cond_t
  Waiter* first;
};
static_assert(sizeof(Condition) <= sizeof(pthread_cond_t));
Condition& condition_of(pthread_cond_t* condition) { return *reinterpret_cast<Condition*>(condition); }

int wait(pthread_cond_t* where, pthread_mutex_t* mutex, Nanos until) {
  Condition& condition = condition_of(where);
  Waiter self{stator::simulated::running()};
  Waiter** end = &condition.first;
  while (*end) end = &(*end)->next;
  *end = &self;
  pthread_mutex_unlock(mutex);
  const bool woken = stator::simulated::wait_until(until);
  if (!woken) {
    Waiter** at = &condition.first;
    while (*at && *at != &self) at = &(*at)->next;
    if (*at) *at = self.next;
  }
  pthread_mutex_lock(mutex);
  return woken ? 0 : ETIMEDOUT;
}

void sleep_until(Nanos at) {
  while (stator::simulated::now() < at) stator::simulated::wait_until(at);
}

}  // namespace

extern "C" {

int pthread_create(pthread_t* id, const pthread_attr_t*, void* (*function)(void*), void* argument) noexcept {
  __libc_single_threaded = 0;  // or std::stop_source does not tell other threads that their callbacks have run
  *id = reinterpret_cast<pthread_t>(stator::simulated::start_thread(function, argument));
  return 0;
}
int pthread_join(pthread_t id, void** result) {
  void* returned = stator::simulated::join_thread(thread_of(id));
  if (result) *result = returned;
  return 0;
}
int pthread_detach(pthread_t id) noexcept {
  stator::simulated::detach_thread(thread_of(id));
  return 0;
}
pthread_t pthread_self() noexcept { return reinterpret_cast<pthread_t>(stator::simulated::running()); }
int pthread_setname_np(pthread_t id, const char* name) noexcept {
  stator::simulated::name_thread(thread_of(id), name);
  return 0;
}
int sched_yield() noexcept {
  stator::simulated::wait_until(stator::simulated::now() + stator::simulated::kMicrosecond);
  return 0;
}

int pthread_mutex_init(pthread_mutex_t* mutex, const pthread_mutexattr_t* attributes) noexcept {
  std::memset(mutex, 0, sizeof *mutex);
  int kind = PTHREAD_MUTEX_DEFAULT;
  if (attributes) pthread_mutexattr_gettype(attributes, &kind);
  mutex->__data.__kind = kind;
  return 0;
}
int pthread_mutex_destroy(pthread_mutex_t*) noexcept { return 0; }
int pthread_mutex_trylock(pthread_mutex_t* mutex) noexcept { return try_lock(*mutex) ? 0 : EBUSY; }
int pthread_mutex_lock(pthread_mutex_t* mutex) noexcept {
  while (!try_lock(*mutex)) {
    ++mutex->__data.__nusers;
    blocked().push_back({mutex, stator::simulated::running()});
    stator::simulated::wait_until(stator::simulated::kNever);
  }
  return 0;
}
int pthread_mutex_unlock(pthread_mutex_t* mutex) noexcept {
  auto& data = mutex->__data;
  if (--data.__count != 0) return 0;
  data.__lock = 0;
  data.__owner = 0;
  if (data.__nusers == 0) return 0;
  data.__nusers = 0;
  std::erase_if(blocked(), [&](const Blocked& one) {
    if (one.mutex != mutex) return false;
    stator::simulated::wake(one.thread);
    return true;
  });
  return 0;
}

int pthread_cond_init(pthread_cond_t* condition, const pthread_condattr_t*) noexcept {
  std::memset(condition, 0, sizeof *condition);
  return 0;
}
int pthread_cond_destroy(pthread_cond_t*) noexcept { return 0; }
int pthread_cond_wait(pthread_cond_t* condition, pthread_mutex_t* mutex) {
  return wait(condition, mutex, stator::simulated::kNever);
}
int pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex, clockid_t clock, const timespec* until) {
  const Nanos left = nanos_of(*until) - read(clock);
  return wait(condition, mutex, stator::simulated::now() + std::max<Nanos>(left, 0));
}
int pthread_cond_timedwait(pthread_cond_t* condition, pthread_mutex_t* mutex, const timespec* until) {
  return pthread_cond_clockwait(condition, mutex, CLOCK_REALTIME, until);
}
int pthread_cond_signal(pthread_cond_t* where) noexcept {
  Condition& condition = condition_of(where);
  Waiter* const first = condition.first;
  if (!first) return 0;
  condition.first = first->next;
  stator::simulated::wake(first->thread);
  return 0;
}
int pthread_cond_broadcast(pthread_cond_t* condition) noexcept {
  while (condition_of(condition).first) pthread_cond_signal(condition);
  return 0;
}

int clock_gettime(clockid_t clock, timespec* time) noexcept {
  *time = timespec_of(read(clock));
  return 0;
}
int gettimeofday(timeval* time, void*) noexcept {
  const timespec precise = timespec_of(read(CLOCK_REALTIME));
  *time = {precise.tv_sec, precise.tv_nsec / 1000};
  return 0;
}
time_t time(time_t* into) noexcept {
  const time_t seconds = timespec_of(read(CLOCK_REALTIME)).tv_sec;
  if (into) *into = seconds;
  return seconds;
}
int nanosleep(const timespec* duration, timespec*) {
  sleep_until(stator::simulated::now() + nanos_of(*duration));
  return 0;
}
int clock_nanosleep(clockid_t clock, int flags, const timespec* duration, timespec*) {
  const Nanos left = flags == TIMER_ABSTIME ? nanos_of(*duration) - read(clock) : nanos_of(*duration);
  sleep_until(stator::simulated::now() + left);
  return 0;
}
int usleep(useconds_t micros) {
  sleep_until(stator::simulated::now() + micros * stator::simulated::kMicrosecond);
  return 0;
}

// A thread that lowers its priority would lower that of the whole simulation.
int setpriority(__priority_which_t, id_t, int) noexcept { return 0; }

// Members of consumer groups name themselves by these.
pid_t getpid() noexcept { return 1; }
int gethostname(char* name, size_t size) noexcept {
  std::snprintf(name, size, "%s", stator::simulated::here().name.c_str());
  return 0;
}

ssize_t getrandom(void* buffer, size_t size, unsigned int) {
  char* out = static_cast<char*>(buffer);
  for (size_t i = 0; i < size; ++i) out[i] = static_cast<char>(stator::simulated::draw(256));
  return static_cast<ssize_t>(size);
}

}  // extern "C"

int abi::__cxa_thread_atexit(void (*destroy)(void*), void* object, void* library) noexcept {
  return stator::simulated::at_thread_exit(destroy, object, library);
}

std::random_device::result_type std::random_device::_M_getval() {
  return static_cast<result_type>(stator::simulated::draw(uint64_t{1} << 32));
}

// --- allocations: a count of work that the seed decides, unlike processor time

static constinit uint64_t calls_of_new = 0;

uint64_t stator::simulated::allocations_made() { return calls_of_new; }

// Not inlined: the compiler would take malloc() here and delete elsewhere for a mismatch.
[[gnu::noinline]] void* operator new(size_t bytes) {
  ++calls_of_new;
  if (void* memory = std::malloc(bytes == 0 ? 1 : bytes)) return memory;
  throw std::bad_alloc();
}
[[gnu::noinline]] void operator delete(void* memory) noexcept { std::free(memory); }
[[gnu::noinline]] void operator delete(void* memory, size_t) noexcept { std::free(memory); }
