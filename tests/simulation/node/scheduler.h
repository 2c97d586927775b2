// Simulated threads and time. A process that links this folder has one real thread: what the code in it takes for threads,
// locks, condition variables, sleep and clocks is defined in posix.cpp, in place of the C library's, and decided here. So the
// shipped node runs as it is, with all its threads, and a seed decides who runs when: the same seed gives the same run.
//
//   A thread runs until it waits: for a condition, a lock that another holds, a time. Running costs no time. Who is woken runs
//   a few microseconds later; of equal times chance decides. Where all wait for a time, it is that time at once.
//
// Tests are written as ordinary code with threads: std::thread, std::mutex, std::this_thread::sleep_for, thread_local.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>


namespace stator::simulated {

using Nanos = int64_t;
inline constexpr Nanos kMicrosecond = 1'000;
inline constexpr Nanos kMillisecond = 1'000'000;
inline constexpr Nanos kSecond = 1'000'000'000;
inline constexpr Nanos kNever = INT64_MAX;

// What a process of its own has: a wall clock, and threads that can be stopped together. Outlives its threads.
class Machine {
 public:
  explicit Machine(std::string name);
  const std::string name;
  Nanos wall_clock_ahead = 0;  // of the true time
  Nanos stands_until = 0;      // none of its threads runs before (SIGSTOP)
  // The process-wide variable of actors/runtime/clock.h, while another machine's threads run.
  int64_t wall_from_steady_micros = 0;
};

// What begins in this scope belongs to the machine, and so does this thread meanwhile.
class On {
 public:
  explicit On(Machine& machine);
  ~On();
  On(const On&) = delete;
  On& operator=(const On&) = delete;

 private:
  Machine& before_;
};

// Whose thread this is.
Machine& here();

// A run begins: time and chance start anew. Requires that all threads but the calling one have ended.
void begin_run(uint64_t seed);
// Since the run began.
Nanos now();
// Uniform in [0, bound), from the run's seed.
uint64_t draw(uint64_t bound);
inline bool chance(uint64_t of_1000) { return draw(1000) < of_1000; }
// Uniform in [from, to].
inline Nanos draw_between(Nanos from, Nanos to) { return from + static_cast<Nanos>(draw(static_cast<uint64_t>(to - from) + 1)); }

// A digest of the run so far: who ran when, and all that was noted. Equal for equal runs.
uint64_t trace();
void note(uint64_t value);
void note(const void* bytes, size_t count);
uint64_t thread_switches();
// That this process took of the real world's processors: for measurements.
double processor_seconds();

// --- for posix.cpp, and for what waits without a condition variable

// now(), of a clock that never shows the same twice.
Nanos read_clock();
// Machine::wall_clock_ahead, of the one whose thread this is.
Nanos wall_clock_ahead();

struct Thread;

Thread* running();
Thread* start_thread(void* (*function)(void*), void* argument);
void* join_thread(Thread* thread);
void detach_thread(Thread* thread);
void name_thread(Thread* thread, const char* name);
// The calling thread waits until it is woken, or until that time. Whether it was woken.
bool wait_until(Nanos at);
// The thread, which waits, goes on: soon, or at that time where it would not earlier.
void wake(Thread* thread);
void wake_by(Thread* thread, Nanos at);
// Registers the destructor of a thread_local variable.
int at_thread_exit(void (*destroy)(void*), void* object, void* library);
[[noreturn]] void run_thread();

}  // namespace stator::simulated
