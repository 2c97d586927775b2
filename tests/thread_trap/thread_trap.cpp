// Preloaded into a server, this holds up the threads with a given name when they next lock a mutex, as a deadlock or a long
// computation would. harness/thread_trap.py controls it through the file $THREAD_TRAP_FILE.
#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <string_view>

namespace {

enum Mode : int64_t { kOpen, kSleep, kSpin };

struct Shared {
  std::atomic<int64_t> mode;
  std::array<char, 16> name;
};

Shared* shared = nullptr;

[[gnu::constructor]] void map_shared_file() {
  const char* path = std::getenv("THREAD_TRAP_FILE");
  const int file = path == nullptr ? -1 : open(path, O_RDWR | O_CLOEXEC);
  void* memory = mmap(nullptr, sizeof(Shared), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (memory == MAP_FAILED) std::abort();
  close(file);
  shared = static_cast<Shared*>(memory);
}

void wait_if_named() {
  constexpr useconds_t kPollMicros = 50'000;
  std::array<char, 16> name{};
  if (prctl(PR_GET_NAME, name.data()) != 0 || std::string_view(name.data()) != shared->name.data()) return;
  while (shared->mode != kOpen) {
    if (shared->mode == kSleep) usleep(kPollMicros);
  }
}

}  // namespace

extern "C" int pthread_mutex_lock(pthread_mutex_t* mutex) {
  static const auto original = reinterpret_cast<int (*)(pthread_mutex_t*)>(dlsym(RTLD_NEXT, "pthread_mutex_lock"));
  if (shared != nullptr && shared->mode != kOpen) wait_if_named();
  return original(mutex);
}
