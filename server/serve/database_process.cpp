// The child reads the same flags, variables and file as this process. Flags at the end override what has to differ.
#include "server/serve/database_process.h"

#include <signal.h>
#include <spawn.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>

#include "api/json_fields.h"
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
  posix_spawn_file_actions_adddup2(&files, socket, STDIN_FILENO);
  posix_spawn_file_actions_adddup2(&files, socket, STDOUT_FILENO);
  posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
  const int error = posix_spawn(&pid, binary.c_str(), &files, nullptr, arguments.data(), variables.data());
  posix_spawn_file_actions_destroy(&files);
  return error;
}

}  // namespace

model::Result<std::unique_ptr<DatabaseProcess>, std::string> DatabaseProcess::start(std::vector<std::string> arguments) {
  arguments.insert(arguments.end(), {"--database-per-key=false", "--host=127.0.0.1", "--port=0", "--admin-port=0",
                                     "--drain-delay=0", "--output=json", "--exit-with-parent"});
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return model::Failure(std::string(std::strerror(errno)));
  std::unique_ptr<DatabaseProcess> process(new DatabaseProcess());
  process->socket_.reset(ends[0]);
  const os::Descriptor of_child(ends[1]);
  if (const int error = spawn_database(std::move(arguments), of_child.get(), process->pid_))
    return model::Failure(std::string(std::strerror(error)));
  return process;
}

DatabaseProcess::~DatabaseProcess() {
  if (has_ended()) return;
  ::kill(pid_, SIGKILL);
  ::waitpid(pid_, nullptr, 0);
}

std::optional<DatabaseAddresses> DatabaseProcess::await_addresses() {
  std::string line;
  for (char next = 0; ::read(socket_.get(), &next, 1) == 1 && next != '\n';) line += next;
  api::json::Parser parser;
  const auto banner = parser.parse(line);
  if (!banner) return std::nullopt;
  const auto endpoint = net::parse_endpoint(api::json::text_field(*banner, "endpoint").value_or(""));
  const auto admin = net::parse_endpoint(api::json::text_field(*banner, "admin_url").value_or(""));
  if (!endpoint || !admin) return std::nullopt;
  return DatabaseAddresses{*endpoint, *admin};
}

void DatabaseProcess::request_stop() { ::shutdown(socket_.get(), SHUT_RDWR); }

bool DatabaseProcess::has_ended() {
  if (pid_ != 0 && ::waitpid(pid_, nullptr, WNOHANG) != 0) pid_ = 0;
  return pid_ == 0;
}

}  // namespace stator::server
