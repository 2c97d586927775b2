// ServerRecord: a file by which commands find a server from the folder that it was started in. It lies in a private temporary
// folder, so nothing is left in the project. The server locks it, so the record of a killed process does not count.
#pragma once

#include <string>
#include <vector>

namespace stator::server {

// The launcher sets this to the folder_identity() that a node records itself for, in place of its working directory.
inline constexpr char kStartFolderVariable[] = "STATOR_START_FOLDER";

struct RecordedServer {
  std::string data_dir;  // absolute; empty for a server in memory
  // These are empty while the server starts.
  std::string api_url;
  std::string admin_url;
  std::string instance;           // see net/http/admin_hint.h
  int pid = 0;                    // 0 for an earlier release, and for a process in another PID namespace
  std::string token_prefix = {};  // as ServerRecord::token_prefix()
};

class ServerRecord {
 public:
  // Records this process for its working directory. `data_dir` is empty for a server in memory.
  explicit ServerRecord(const std::string& data_dir);
  ~ServerRecord();
  ServerRecord(const ServerRecord&) = delete;
  ServerRecord& operator=(const ServerRecord&) = delete;

  // A failure is only logged, because a container may have no folder that can be written.
  void add_addresses(const std::string& api_url, const std::string& admin_url, const std::string& instance);
  // The start of the paths of the generated tokens: the data folder and a slash, or for a server in memory a name beside the
  // record. Empty if that could not be made.
  std::string token_prefix() const;

 private:
  const std::string data_dir_;
  std::string path_;
  int file_ = -1;
};

// The folders that may hold this user's records.
std::vector<std::string> server_record_folders();

// Returns this user's live servers that were started in `folder`.
std::vector<RecordedServer> servers_started_in(const std::string& folder);
// Returns all live servers of this user.
std::vector<RecordedServer> all_recorded_servers();

}  // namespace stator::server
