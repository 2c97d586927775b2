// The child reads the same variables and file as this process, and gets its flags except for those that have to differ.
#include "server/serve/database_process.h"

#include <signal.h>
#include <spawn.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <functional>
#include <map>
#include <utility>

#include "api/json_fields.h"
#include "model/outside_text.h"
#include "model/text.h"
#include "server/serve/banner.h"
#include "server/serve/server_record.h"

namespace stator::server {
namespace {

// Returns an error number.
int spawn_database(std::vector<std::string> words, int socket, pid_t& pid) {
  // Its own name makes `ps` readable, but a file that has been replaced is only found through /proc.
  std::error_code ignored;
  std::string binary = std::filesystem::read_symlink("/proc/self/exe", ignored);
  if (::access(binary.c_str(), X_OK) != 0) binary = "/proc/self/exe";
  std::vector<char*> arguments{binary.data()};
  for (std::string& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  // Commands in this folder must find the shared port, and not one of its databases.
  std::string no_folder = std::string(kStartFolderVariable) + "=database";
  std::vector<char*> variables{no_folder.data()};
  for (char** variable = environ; *variable != nullptr; ++variable) variables.push_back(*variable);
  variables.push_back(nullptr);

  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) posix_spawn_file_actions_adddup2(&files, socket, stream);
  posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
  const int error = posix_spawn(&pid, binary.c_str(), &files, nullptr, arguments.data(), variables.data());
  posix_spawn_file_actions_destroy(&files);
  return error;
}

DatabaseProcess::StartResult addresses_in_banner(const std::string& line) {
  api::json::Parser parser;
  const auto banner = parser.parse(line);
  if (!banner) return model::Failure("it printed an invalid banner: " + line);
  const auto endpoint = net::parse_endpoint(api::json::text_field(*banner, "endpoint").value_or(""));
  const auto admin = net::parse_endpoint(api::json::text_field(*banner, "admin_url").value_or(""));
  if (!endpoint || !admin) return model::Failure("it printed an invalid banner: " + line);
  return DatabaseAddresses{*endpoint, *admin};
}

// Calls `take` with each line and its newline, until the socket ends. A very long line comes in parts.
void read_socket_lines(int socket, const std::function<void(const std::string&)>& take) {
  constexpr size_t kLineBytesMax = 64 * 1024;
  std::array<char, 4096> buffer{};
  std::string line;
  for (ssize_t size = 0; (size = ::read(socket, buffer.data(), buffer.size())) != 0;) {
    if (size < 0 && errno == EINTR) continue;
    if (size < 0) break;
    for (const char next : std::string_view(buffer.data(), static_cast<size_t>(size))) {
      line += next;
      if (next == '\n' || line.size() >= kLineBytesMax) take(std::exchange(line, {}));
    }
  }
  if (!line.empty()) take(line + '\n');
}

}  // namespace

std::vector<std::string> database_arguments(const ServeConfig& config) {
  std::map<std::string, std::string> flags{{"database-per-key", "false"},
                                           {"separate-regions", "false"},
                                           {"database-idle-timeout", "0"},
                                           {"host", "127.0.0.1"},
                                           {"port", "0"},
                                           {"admin-port", "0"},
                                           {"drain-delay", "0"}};
  // The databases share the machine and the log.
  if (config.resources.cores == 0) flags["cores"] = "1";
  if (config.log_level == "info" && config.log_requests != "all") flags["log-level"] = "warn";
  if (!config.config_file.empty()) flags["config"] = config.config_file;
  flags.insert(config.flags.begin(), config.flags.end());  // keeps the values above
  std::vector<std::string> arguments{"serve", "--output=json", "--exit-with-parent"};
  for (const auto& [name, value] : flags) {
    if (value.empty()) {
      arguments.insert(arguments.end(), {"--" + name, value});  // "--name=" would take the next word
    } else {
      arguments.push_back("--" + name + "=" + value);
    }
  }
  return arguments;
}

model::Result<std::unique_ptr<DatabaseProcess>, std::string> DatabaseProcess::start(std::vector<std::string> arguments) {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return model::Failure(std::string(std::strerror(errno)));
  std::unique_ptr<DatabaseProcess> process(new DatabaseProcess());
  process->socket_.reset(ends[0]);
  const os::Descriptor of_child(ends[1]);
  if (const int error = spawn_database(std::move(arguments), of_child.get(), process->pid_))
    return model::Failure(std::string(std::strerror(error)));
  process->reader_ = std::jthread(&DatabaseProcess::read_output, process.get());
  return process;
}

DatabaseProcess::~DatabaseProcess() {
  kill();
  if (pid_ != 0) ::waitpid(pid_, nullptr, 0);
  ::shutdown(socket_.get(), SHUT_RDWR);  // ends the reader even if a trigger's command still has the other end
}

void DatabaseProcess::read_output() {
  constexpr std::string_view kErrorStart = "stator: ";  // see print_error()
  std::string error = "it was dropped or killed; see the server's log";
  read_socket_lines(socket_.get(), [&](const std::string& line) {
    if (line.starts_with(kJsonBannerStart) && is_starting()) return started_.set_value(addresses_in_banner(line));
    if (line.starts_with(kErrorStart))
      error = model::unmarked(model::trimmed_end(std::string_view(line).substr(kErrorStart.size()), "\n"));
    std::fwrite(line.data(), 1, line.size(), stderr);
  });
  if (is_starting()) started_.set_value(model::Failure(std::move(error)));
}

void DatabaseProcess::request_stop() {
  if (!has_ended()) ::kill(pid_, SIGTERM);
}

void DatabaseProcess::kill() {
  if (!has_ended()) ::kill(pid_, SIGKILL);
}

uint64_t DatabaseProcess::private_bytes() const {
  std::ifstream status("/proc/" + std::to_string(pid_) + "/status");
  uint64_t kibibytes = 0;
  for (std::string word; status >> word;) {
    if (word == "RssAnon:") status >> kibibytes;
  }
  return kibibytes * 1024;
}

bool DatabaseProcess::has_ended() {
  if (pid_ != 0 && ::waitpid(pid_, nullptr, WNOHANG) != 0) pid_ = 0;
  return pid_ == 0;
}

}  // namespace stator::server
