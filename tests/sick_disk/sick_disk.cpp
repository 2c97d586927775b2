// Preloaded into a server, this makes the reads of its table files, its writes or its creations of files slow, or lets them hang
// or fail. The Raft log is spared, as if it had a disk of its own. harness/sick_disk.py controls it through the file
// $SICK_DISK_FILE.
#undef _FORTIFY_SOURCE  // it would define open and pread
#include <dlfcn.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <cstdarg>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

namespace {

constexpr int64_t kPollMillis = 10;

struct Fault {
  bool is_on() const { return delay_millis != 0 || error != 0; }
  // Returns false if the call has to fail. The delay is read again during a wait, so a test can end a hang.
  bool suffer() const {
    int64_t waited = 0;
    while (waited < delay_millis) {
      usleep(kPollMillis * 1'000);
      waited += kPollMillis;
    }
    const int64_t code = error;
    if (code != 0) errno = static_cast<int>(code);
    return code == 0;
  }

  std::atomic<int64_t> delay_millis;
  std::atomic<int64_t> error;
};

struct Faults {
  Fault reads;
  Fault writes;
  Fault creations;
};

const Faults& faults() {
  static const Faults* const mapped = [] {
    const char* path = std::getenv("SICK_DISK_FILE");
    const int file = path == nullptr ? -1 : static_cast<int>(syscall(SYS_openat, AT_FDCWD, path, O_RDONLY | O_CLOEXEC));
    void* memory = mmap(nullptr, sizeof(Faults), PROT_READ, MAP_SHARED, file, 0);
    if (memory == MAP_FAILED) std::abort();
    close(file);
    return static_cast<const Faults*>(memory);
  }();
  return *mapped;
}

std::string path_of(int file) {
  std::array<char, 1024> path{};
  const ssize_t size = readlink(("/proc/self/fd/" + std::to_string(file)).c_str(), path.data(), path.size());
  return {path.data(), static_cast<size_t>(size < 0 ? 0 : size)};
}

// The file SYNCED belongs to the log, and PROBE stands in for it while it is idle.
bool is_beside_log(std::string_view path) {
  const size_t stores = path.rfind("/stores/");
  if (stores == std::string_view::npos || path.ends_with("/SYNCED") || path.ends_with("/PROBE")) return false;
  return path.find("/log/", stores) == std::string_view::npos;
}

bool is_sick_table(int file) { return faults().reads.is_on() && path_of(file).ends_with(".ldb"); }

// Other preloaded libraries may define the function too.
template <class Function>
Function* next_definition(const char* name) {
  return reinterpret_cast<Function*>(dlsym(RTLD_NEXT, name));
}

}  // namespace

extern "C" ssize_t pread(int file, void* buffer, size_t size, off_t offset) {
  static auto* const next = next_definition<decltype(pread)>("pread");
  return is_sick_table(file) && !faults().reads.suffer() ? -1 : next(file, buffer, size, offset);
}

// The server calls this only with RWF_NOWAIT. A sick table is not in the page cache.
extern "C" ssize_t preadv2(int file, const iovec* buffers, int count, off_t offset, int flags) {
  static auto* const next = next_definition<decltype(preadv2)>("preadv2");
  if (!is_sick_table(file)) return next(file, buffers, count, offset, flags);
  errno = EAGAIN;
  return -1;
}

extern "C" ssize_t write(int file, const void* data, size_t size) {
  if (faults().writes.is_on() && is_beside_log(path_of(file)) && !faults().writes.suffer()) return -1;
  return syscall(SYS_write, file, data, size);
}

extern "C" ssize_t pwrite(int file, const void* data, size_t size, off_t offset) {
  if (faults().writes.is_on() && is_beside_log(path_of(file)) && !faults().writes.suffer()) return -1;
  return syscall(SYS_pwrite64, file, data, size, offset);
}

extern "C" int open(const char* path, int flags, ...) {
  mode_t mode = 0;
  if ((flags & O_CREAT) != 0 || (flags & O_TMPFILE) == O_TMPFILE) {
    va_list arguments;
    va_start(arguments, flags);
    mode = va_arg(arguments, mode_t);
    va_end(arguments);
  }
  if ((flags & O_CREAT) != 0 && is_beside_log(path) && !faults().creations.suffer()) return -1;
  return static_cast<int>(syscall(SYS_openat, AT_FDCWD, path, flags, mode));
}
