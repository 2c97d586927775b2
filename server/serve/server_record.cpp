// A record is named after the folder_identity() of the working directory. It has the fields of RecordedServer, each ended by NUL.
#include "server/serve/server_record.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>

#include "model/text.h"
#include "monitoring/log.h"
#include "os/descriptor.h"
#include "os/durable_file.h"
#include "os/random.h"
#include "server/serve/address_files.h"
#include "server/settings/aws_settings.h"

namespace stator::server {
namespace {

// Whoever can write a record can direct commands, with their tokens, to any address.
bool is_private_record_folder(const std::string& folder) {
  struct stat status = {};
  return ::lstat(folder.c_str(), &status) == 0 && S_ISDIR(status.st_mode) && status.st_uid == ::geteuid() &&
         (status.st_mode & (S_IRWXG | S_IRWXO)) == 0;
}

std::string token_prefix_of(const std::filesystem::path& record, const std::string& data_dir) {
  return data_dir.empty() ? (record.parent_path() / ("." + record.filename().string() + ".")).string() : data_dir + "/";
}

void remove_server_record(const std::filesystem::path& record) {
  for (const char* name : {kAdminTokenFile, kMetricsTokenFile}) ::unlink((token_prefix_of(record, "") + name).c_str());
  ::unlink(record.c_str());
}

// Deletes the records with this prefix whose servers have ended, and returns the paths of the others.
std::vector<std::string> sweep_server_records(const std::string& folder, const std::string& prefix) {
  std::vector<std::string> live;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(folder, error), end; !error && entry != end; entry.increment(error)) {
    const std::string name = entry->path().filename();
    if (name.starts_with('.') || !name.starts_with(prefix)) continue;
    const int file = ::open(entry->path().c_str(), O_RDONLY | O_CLOEXEC);
    if (file < 0) continue;
    if (::flock(file, LOCK_SH | LOCK_NB) == 0) {
      remove_server_record(entry->path());
    } else {
      live.push_back(entry->path());
    }
    ::close(file);
  }
  return live;
}

bool append_to_server_record(int file, const std::string& fields) { return !os::write_all(file, fields + '\0'); }

// A number in the file could mean another process in this PID namespace. The kernel translates the owner of a POSIX lock.
int owner_of_server_record(const std::string& path) {
  const os::Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  struct flock lock = {};
  lock.l_type = F_WRLCK;
  return ::fcntl(file.get(), F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK && lock.l_pid > 0 ? lock.l_pid : 0;
}

std::vector<RecordedServer> read_server_records(const std::string& prefix) {
  std::vector<RecordedServer> servers;
  for (const std::string& records : server_record_folders()) {
    if (!is_private_record_folder(records)) continue;
    for (const std::string& path : sweep_server_records(records, prefix)) {
      const std::string text = read_text_file(path).value_or("");
      if (text.empty()) continue;  // the server has just ended
      const std::vector<std::string_view> fields = model::split(text, '\0');
      RecordedServer& server = servers.emplace_back();
      server.data_dir = fields[0];
      server.token_prefix = token_prefix_of(path, server.data_dir);
      if (fields.size() < 4 || text.back() != '\0') continue;
      server.api_url = fields[1];
      server.admin_url = fields[2];
      server.instance = fields[3];
      server.pid = owner_of_server_record(path);
    }
  }
  return servers;
}

}  // namespace

// A server uses the first that it can, and commands read both. The runtime folder is the second choice, because the user's last
// logout deletes it while servers in the background keep running (pam_systemd(8)).
std::vector<std::string> server_record_folders() {
  std::vector<std::string> folders{"/tmp/stator-servers-" + std::to_string(::geteuid())};
  if (const std::string runtime = environment_variable("XDG_RUNTIME_DIR").value_or(""); runtime.starts_with('/'))
    folders.push_back(runtime + "/stator-servers");
  return folders;
}

ServerRecord::ServerRecord(const std::string& data_dir) : data_dir_(data_dir) {
  std::error_code ignored;
  const std::string absolute = data_dir.empty() ? "" : std::filesystem::absolute(data_dir, ignored).string();
  const std::string start_folder = environment_variable(kStartFolderVariable).value_or(folder_identity("."));
  const std::string name = start_folder + "-" + std::to_string(os::random<uint64_t>());
  for (const std::string& folder : server_record_folders()) {
    ::mkdir(folder.c_str(), S_IRWXU);
    if (!is_private_record_folder(folder)) continue;
    sweep_server_records(folder, "");
    // The file is hidden until it is locked, or another process would sweep it away.
    const std::string hidden = folder + "/." + name;
    path_ = folder + "/" + name;
    // The sticky bit keeps systemd-tmpfiles from deleting the record of a server that has run for weeks.
    file_ = ::open(hidden.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR | S_ISVTX);
    if (file_ < 0) continue;
    if (::flock(file_, LOCK_EX) == 0 && append_to_server_record(file_, absolute) &&
        std::rename(hidden.c_str(), path_.c_str()) == 0)
      return;
    ::unlink(hidden.c_str());
    ::close(file_);
    file_ = -1;
  }
}

ServerRecord::~ServerRecord() {
  if (file_ < 0) return;
  remove_server_record(path_);
  ::close(file_);
}

std::string ServerRecord::token_prefix() const { return file_ < 0 && data_dir_.empty() ? "" : token_prefix_of(path_, data_dir_); }

void ServerRecord::add_addresses(const std::string& api_url, const std::string& admin_url, const std::string& instance) {
  if (file_ >= 0 && ::lockf(file_, F_TLOCK, 0) != 0)
    spdlog::info("`stator stop` will not find this server, since its record cannot be locked");
  if (file_ >= 0 && append_to_server_record(file_, api_url + '\0' + admin_url + '\0' + instance)) return;
  spdlog::info("this server's address cannot be recorded, so commands may need a flag to find it folder={}",
               server_record_folders().front());
}

std::vector<RecordedServer> servers_started_in(const std::string& folder) {
  return read_server_records(folder_identity(folder) + "-");
}

std::vector<RecordedServer> all_recorded_servers() { return read_server_records(""); }

}  // namespace stator::server
