// exec() of this very binary.
#include "server/serve/restart.h"

#include <fcntl.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <vector>

#include "monitoring/standard_error.h"

namespace stator::server {
namespace {

constexpr int kFirstOwnDescriptor = 3;  // behind stdin, stdout and stderr

// Ports, connections and files do not go along, or the new process would find its own port taken.
void close_all_at_exec() {
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd", error)) {
    const int descriptor = std::atoi(entry.path().filename().c_str());
    if (descriptor >= kFirstOwnDescriptor) ::fcntl(descriptor, F_SETFD, FD_CLOEXEC);
  }
}

}  // namespace

void restart_process(int exit_code) {
  std::ifstream file("/proc/self/cmdline", std::ios::binary);
  std::string words{std::istreambuf_iterator<char>(file), {}};  // each ends with a zero byte
  std::vector<char*> arguments;
  for (size_t at = 0; at < words.size(); at = words.find('\0', at) + 1) arguments.push_back(words.data() + at);
  arguments.push_back(nullptr);
  monitoring::flush_standard_error();
  close_all_at_exec();
  ::execv("/proc/self/exe", arguments.data());
  std::_Exit(exit_code);
}

}  // namespace stator::server
