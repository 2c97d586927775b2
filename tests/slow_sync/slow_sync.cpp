// Preloaded into a server, this delays each sync by as many milliseconds as the file $SLOW_SYNC_FILE says. The file is read again
// while a sync waits, so a test can end a hang.
#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cstdlib>

namespace {

constexpr long kPollMillis = 10;

long wanted_delay_millis() {
  const char* path = std::getenv("SLOW_SYNC_FILE");
  const int file = path == nullptr ? -1 : open(path, O_RDONLY | O_CLOEXEC);
  if (file < 0) return 0;
  std::array<char, 32> text{};
  const bool has_text = read(file, text.data(), text.size() - 1) > 0;
  close(file);
  return has_text ? std::atol(text.data()) : 0;
}

int delayed_sync(long call, int file) {
  long waited = 0;
  while (waited < wanted_delay_millis()) {
    usleep(kPollMillis * 1'000);
    waited += kPollMillis;
  }
  return static_cast<int>(syscall(call, file));
}

}  // namespace

extern "C" int fsync(int file) { return delayed_sync(SYS_fsync, file); }
extern "C" int fdatasync(int file) { return delayed_sync(SYS_fdatasync, file); }
