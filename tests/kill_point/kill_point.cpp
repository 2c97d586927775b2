// Preloaded into a server, this kills it with SIGKILL as soon as it has logged a line that contains the text in the file
// $KILL_POINT_FILE. The thread that logs the line does nothing more, so a test can stop a process between two steps that follow
// each other within microseconds. The file is read for each line: a test arms and disarms running processes by writing it.
#include <dlfcn.h>
#include <fcntl.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <string_view>

namespace {

bool is_kill_point(std::string_view line) {
  const char* path = std::getenv("KILL_POINT_FILE");
  const int file = path == nullptr ? -1 : ::open(path, O_RDONLY | O_CLOEXEC);
  if (file < 0) return false;
  char text[256];
  const ssize_t size = ::read(file, text, sizeof text);
  ::close(file);
  return size > 0 && line.find(std::string_view(text, static_cast<size_t>(size))) != std::string_view::npos;
}

}  // namespace

// spdlog writes each line of the log with one call. The last line bypasses the server's queue, which the kill would leave behind.
extern "C" size_t fwrite(const void* data, size_t size, size_t count, FILE* stream) {
  static const auto original = reinterpret_cast<decltype(&fwrite)>(::dlsym(RTLD_NEXT, "fwrite"));
  if (stream == stderr && is_kill_point({static_cast<const char*>(data), size * count})) {
    [[maybe_unused]] const ssize_t written = ::write(STDERR_FILENO, data, size * count);
    std::raise(SIGKILL);
  }
  return original(data, size, count, stream);
}
