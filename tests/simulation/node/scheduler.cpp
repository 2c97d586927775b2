// Who runs next (scheduler.h). Threads are stacks that one real thread switches between.
#include "tests/simulation/node/scheduler.h"

#include <cxxabi.h>
#include <link.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <functional>
#include <span>
#include <utility>
#include <vector>

#include "actors/runtime/clock.h"
#include "tests/simulation/node/scale/meter.h"

#if !defined(__x86_64__)
#include <ucontext.h>
#endif

extern "C" {
void stator_simulated_thread();
int __cxa_thread_atexit_impl(void (*destroy)(void*), void* object, void* library);  // NOLINT: the C library's
#if defined(__x86_64__)
// Keeps the registers that calls keep, and the stack, and goes on where the other one stood.
void stator_switch_stacks(void** from, void* to);
#endif
}

namespace stator::simulated {

namespace {
// The C++ runtime's, of a thread: the exceptions that it is handling.
struct Exceptions {
  void* caught = nullptr;
  unsigned int uncaught = 0;
};
}  // namespace

struct Thread {
#if defined(__x86_64__)
  void* stack_pointer = nullptr;
#else
  ucontext_t context{};
#endif
  char* stack = nullptr;
  void* (*function)(void*) = nullptr;
  void* argument = nullptr;
  void* result = nullptr;
  Machine* machine = nullptr;
  Exceptions exceptions;
  std::vector<char> locals;  // its thread_local variables, while another thread runs
  std::vector<std::pair<void (*)(void*), void*>> destructors;  // of those
  uint64_t number = 0;
  uint64_t turn = 0;        // of its events only the one with this number counts
  Nanos wakes_at = kNever;  // while it waits
  bool waits = false;
  bool woken = false;
  bool finished = false;
  bool detached = false;
  Thread* joiner = nullptr;
  char name[16] = "main";
};

namespace {

constexpr size_t kStackBytes = 512 * 1024;
constexpr Nanos kClockStart = 1'000 * kSecond;  // of a run: steady clocks never show 0

struct Event {
  Nanos at;
  uint64_t order;
  Thread* thread;
  uint64_t turn;
  bool operator>(const Event& other) const { return at != other.at ? at > other.at : order > other.order; }
};

// Used before main(), by the constructors of libraries.
// Never destroyed: destructors of other static objects may still switch threads.
union MainThread {
  constexpr MainThread() : thread() {}
  ~MainThread() {}
  Thread thread;
};
constinit MainThread main_storage;
constinit Thread& main_thread = main_storage.thread;
constinit Thread* current = &main_storage.thread;
constinit Nanos time_now = kClockStart;
constinit uint64_t random_state = 0;
constinit uint64_t digest = 0;
constinit uint64_t switches = 0;
constinit uint64_t threads_started = 0;
constinit std::vector<Event> events;  // a heap, the next one first
constinit std::vector<Thread*> unused;

Machine& world() {
  static Machine machine("world");
  return machine;
}

// The thread_local variables of the executable lie in one block, which the threads take turns to fill.
struct Locals {
  std::span<char> block;
  std::vector<char> initial;
};
const Locals& locals() {
  static const Locals& found = *[] {
    auto* all = new Locals;  // threads may outlive main()
    dl_iterate_phdr(
        [](dl_phdr_info* executable, size_t, void* into) {
          for (const auto& segment : std::span(executable->dlpi_phdr, executable->dlpi_phnum)) {
            if (segment.p_type != PT_TLS) continue;
            const char* image = reinterpret_cast<const char*>(executable->dlpi_addr + segment.p_vaddr);
            Locals& result = *static_cast<Locals*>(into);
            result.block = {static_cast<char*>(executable->dlpi_tls_data), segment.p_memsz};
            result.initial.assign(image, image + segment.p_filesz);
            result.initial.resize(segment.p_memsz);
          }
          return 1;  // the first object is the executable
        },
        all);
    return all;
  }();
  return found;
}

void switch_locals(Thread& from, const Thread& to) {
  const std::span<char> block = locals().block;
  if (block.empty()) return;
  from.locals.resize(block.size());
  std::memcpy(from.locals.data(), block.data(), block.size());
  std::memcpy(block.data(), to.locals.data(), block.size());
}

uint64_t random() {  // SplitMix64
  random_state += 0x9E3779B97F4A7C15ULL;
  uint64_t z = random_state;
  z = (z ^ (z >> 30)) * 0xBF58476D1CE4E5B9ULL;
  z = (z ^ (z >> 27)) * 0x94D049BB133111EBULL;
  return z ^ (z >> 31);
}

void add_event(Thread* thread, Nanos at) {
  thread->wakes_at = at;
  if (at == kNever) return;
  events.push_back({at, random(), thread, thread->turn});
  std::push_heap(events.begin(), events.end(), std::greater<>());
}

// From being woken to running: microseconds, and now and then as long as a busy machine takes.
Nanos until_it_runs() {
  const uint64_t dice = random();
  const Nanos usual = 1 * kMicrosecond + static_cast<Nanos>(dice & 0x3fff);
  return (dice >> 32) % 1000 != 0 ? usual : usual + static_cast<Nanos>((dice >> 42) % 2000) * kMicrosecond;
}

void set_machine(Machine& machine) {
  if (current->machine == &machine) return;
  Meter::ran(*current->machine);
  current->machine->wall_from_steady_micros = actors::detail::wall_from_steady_micros;
  actors::detail::wall_from_steady_micros = machine.wall_from_steady_micros;
}

#if defined(__x86_64__)
asm(R"(
.text
.globl stator_switch_stacks
.type stator_switch_stacks, @function
stator_switch_stacks:
  pushq %rbp
  pushq %rbx
  pushq %r12
  pushq %r13
  pushq %r14
  pushq %r15
  movq %rsp, (%rdi)
  movq %rsi, %rsp
  popq %r15
  popq %r14
  popq %r13
  popq %r12
  popq %rbx
  popq %rbp
  ret
.size stator_switch_stacks, .-stator_switch_stacks
)");

void prepare_stack(Thread& thread) {
  void** top = reinterpret_cast<void**>(thread.stack + kStackBytes);
  top[-1] = nullptr;  // where the function below would return to
  top[-2] = reinterpret_cast<void*>(&stator_simulated_thread);
  std::fill(top - 8, top - 2, nullptr);  // registers
  thread.stack_pointer = top - 8;
}
void switch_stacks(Thread& from, Thread& to) { stator_switch_stacks(&from.stack_pointer, to.stack_pointer); }
#else
void prepare_stack(Thread& thread) {
  getcontext(&thread.context);
  thread.context.uc_stack.ss_sp = thread.stack;
  thread.context.uc_stack.ss_size = kStackBytes;
  thread.context.uc_link = nullptr;
  makecontext(&thread.context, stator_simulated_thread, 0);
}
void switch_stacks(Thread& from, Thread& to) { swapcontext(&from.context, &to.context); }
#endif

void switch_to(Thread& next) {
  ++switches;
  digest = (digest ^ static_cast<uint64_t>(time_now) ^ next.number << 48) * 0x9E3779B97F4A7C15ULL;
  digest ^= digest >> 32;
  if (&next == current) return;
  Thread& before = *current;
  void* exceptions = abi::__cxa_get_globals();
  std::memcpy(&before.exceptions, exceptions, sizeof(Exceptions));
  std::memcpy(exceptions, &next.exceptions, sizeof(Exceptions));
  switch_locals(before, next);
  set_machine(*next.machine);
  current = &next;
  switch_stacks(before, next);
}

[[noreturn]] void nobody_can_run() {
  std::fprintf(stderr, "simulation: every thread waits for another\n");
  std::abort();
}

}  // namespace

Machine::Machine(std::string name_of_it) : name(std::move(name_of_it)) {}

On::On(Machine& machine) : before_(*current->machine) {
  set_machine(machine);
  current->machine = &machine;
}
On::~On() {
  set_machine(before_);
  current->machine = &before_;
}

Machine& here() { return current->machine ? *current->machine : world(); }

void begin_run(uint64_t seed) {
  main_thread.machine = &world();
  events.clear();
  time_now = kClockStart;
  random_state = seed * 0xD1342543DE82EF95ULL + 1;
  digest = switches = threads_started = 0;
}

Nanos now() { return time_now; }
Nanos read_clock() { return time_now += 50; }
Nanos wall_clock_ahead() { return current->machine ? current->machine->wall_clock_ahead : 0; }
uint64_t draw(uint64_t bound) { return random() % bound; }
uint64_t trace() { return digest; }
uint64_t thread_switches() { return switches; }

void note(uint64_t value) {
  digest = (digest ^ value) * 0x9E3779B97F4A7C15ULL;
  digest ^= digest >> 29;
}
void note(const void* bytes, size_t count) {
  const char* at = static_cast<const char*>(bytes);
  note(count);
  for (; count >= 8; at += 8, count -= 8) {
    uint64_t word;
    std::memcpy(&word, at, 8);
    note(word);
  }
  uint64_t rest = 0;
  std::memcpy(&rest, at, count);
  note(rest);
}

double processor_seconds() {
  timespec time;
  ::syscall(SYS_clock_gettime, CLOCK_PROCESS_CPUTIME_ID, &time);
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_nsec) / 1e9;
}

Thread* running() { return current; }

Thread* start_thread(void* (*function)(void*), void* argument) {
  if (!main_thread.machine) main_thread.machine = &world();
  Thread* thread = nullptr;
  if (unused.empty()) {
    thread = new Thread;
    void* stack = ::mmap(nullptr, kStackBytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (stack == MAP_FAILED) std::abort();
    ::mprotect(stack, 4096, PROT_NONE);  // who goes over the end is stopped there
    thread->stack = static_cast<char*>(stack);
  } else {
    thread = unused.back();
    unused.pop_back();
  }
  char* const stack = thread->stack;
  const uint64_t turn = thread->turn + 1;  // events of its life before count no more
  *thread = Thread{};
  thread->stack = stack;
  thread->turn = turn;
  thread->locals = locals().initial;
  thread->function = function;
  thread->argument = argument;
  thread->machine = current->machine;
  thread->number = ++threads_started;
  std::memcpy(thread->name, current->name, sizeof thread->name);
  prepare_stack(*thread);
  thread->waits = true;
  add_event(thread, time_now + until_it_runs());
  return thread;
}

void* join_thread(Thread* thread) {
  while (!thread->finished) {
    thread->joiner = current;
    wait_until(kNever);
  }
  void* result = thread->result;
  unused.push_back(thread);
  return result;
}

void detach_thread(Thread* thread) {
  thread->detached = true;
  if (thread->finished) unused.push_back(thread);
}

void name_thread(Thread* thread, const char* name) { std::snprintf(thread->name, sizeof thread->name, "%s", name); }

bool wait_until(Nanos at) {
  if (!main_thread.machine) main_thread.machine = &world();
  current->waits = true;
  current->woken = false;
  add_event(current, at);
  for (;;) {
    if (events.empty()) nobody_can_run();
    const Event next = events.front();
    std::pop_heap(events.begin(), events.end(), std::greater<>());
    events.pop_back();
    if (next.turn != next.thread->turn) continue;
    time_now = std::max(time_now, next.at);
    if (next.thread->machine->stands_until > time_now) {
      add_event(next.thread, next.thread->machine->stands_until);
      continue;
    }
    ++next.thread->turn;
    next.thread->waits = false;
    switch_to(*next.thread);
    return current->woken;
  }
}

void wake(Thread* thread) {
  if (!thread->waits || thread->woken) return;
  thread->woken = true;
  ++thread->turn;
  add_event(thread, time_now + until_it_runs());
}

void wake_by(Thread* thread, Nanos at) {
  if (!thread->waits || thread->wakes_at <= at) return;
  ++thread->turn;
  add_event(thread, at);
}

int at_thread_exit(void (*destroy)(void*), void* object, void* library) {
  const std::span<char> block = locals().block;
  const bool own = !std::less<void*>()(object, block.data()) && std::less<void*>()(object, block.data() + block.size());
  if (!own || current == &main_thread) return __cxa_thread_atexit_impl(destroy, object, library);
  current->destructors.emplace_back(destroy, object);
  return 0;
}

void run_thread() {
  current->result = current->function(current->argument);
  while (!current->destructors.empty()) {
    const auto [destroy, object] = current->destructors.back();
    current->destructors.pop_back();
    destroy(object);
  }
  current->finished = true;
  if (current->joiner) wake(current->joiner);
  // Its stack is used again only by a thread that another one starts.
  if (current->detached) unused.push_back(current);
  wait_until(kNever);
  std::abort();
}

}  // namespace stator::simulated

void stator_simulated_thread() { stator::simulated::run_thread(); }
