// Faults of one machine's files: calls that fail, and damage to what is stored. No file is named here. Files are grouped into
// kinds by the shape of their names, so a new kind of file gets every fault without an edit.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "tests/simulation/node/host.h"

namespace stator::simulated::disks {

inline constexpr char kDataFolder[] = "/node";  // as Host sets it

// The path below the data folder, with N for each number: "stores/N/log/segment-N.log". A temporary file has the kind of the file
// that it will replace. A folder is a kind too, and the data folder itself is ".".
std::string kind_of(std::string_view path);

// The files beside stores/ hold no data, and say who the node is.
inline bool is_in_store(std::string_view kind) { return kind.starts_with("stores/"); }

struct SystemError {
  const char* name;
  const char* text;
};
inline constexpr SystemError kNoSpace{"ENOSPC", "No space left on device"};
inline constexpr SystemError kIoError{"EIO", "Input/output error"};
inline constexpr SystemError kNoDescriptor{"EMFILE", "Too many open files"};

bool changes_files(storage::FileCall call);

// Calls that are to fail.
struct FailingCalls {
  std::string kind;  // empty: all kinds, and every call that can have this error
  storage::FileCall call = storage::FileCall::kAppend;
  const SystemError* error = &kIoError;
  uint64_t skip = 0;  // so many of them succeed first
  bool once = true;
  bool made_while_serving = true;  // otherwise only a start or a stop makes such a call

  std::string describe() const;
};

// Watches the calls that a host's process makes, and makes some of them fail.
class CallFaults {
 public:
  // Called for each call that fails, under the file system's lock.
  using Failed = std::function<void(storage::FileCall, const SystemError&, const std::string& path)>;
  CallFaults(Host& host, Failed failed);
  ~CallFaults();
  CallFaults(const CallFaults&) = delete;
  CallFaults& operator=(const CallFaults&) = delete;

  // Draws from the calls that the process has made so far.
  FailingCalls choose() const;
  void begin(const FailingCalls& calls);
  void end() { failing_.reset(); }
  // Whether the process has ever synced a file of this kind. One that it never syncs holds nothing that it relies on.
  bool is_synced(const std::string& kind) const;
  // Since begin().
  uint64_t failures() const { return failures_; }

 private:
  struct Seen {
    uint64_t count = 0;
    bool while_serving = false;
  };
  const char* filter(storage::FileCall call, const std::string& path);

  Host& host_;
  const Failed failed_;
  std::map<std::string, std::map<storage::FileCall, Seen>> seen_;  // by kind
  std::optional<FailingCalls> failing_;
  uint64_t failures_ = 0;
};

struct Damage {
  const char* name;
  std::string path;
};
inline constexpr const char* kDamageNames[] = {"flipped bit", "truncation", "deletion"};

// Draws a kind from what is on the disk, then a file of it, and damages that file in one of the three ways.
Damage damage_a_file(Disk& disk);

}  // namespace stator::simulated::disks
