// What the storage tests share: a store in a faulty file system, short ways to write updates, temporary
// folders.
#pragma once

#include <gtest/gtest.h>
#include <stdlib.h>

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "storage/files/env_memory.h"
#include "storage/store.h"
#include "tests/faulty_files/env_faulty.h"

namespace stator::storage {

inline const std::string kFolder = "/data";

// A folder on the real disk, removed at the end.
class TemporaryFolder {
 public:
  TemporaryFolder() {
    std::string pattern = (std::filesystem::temp_directory_path() / "stator-XXXXXX").string();
    path_ = ::mkdtemp(pattern.data());
  }
  ~TemporaryFolder() { std::filesystem::remove_all(path_); }
  const std::string& path() const { return path_; }

 private:
  std::string path_;
};

inline ReplicaAddress address(uint64_t partition, uint64_t replica) {
  return {PartitionId(partition), ReplicaId(replica)};
}

inline Entry entry(Index index, Term term, std::string data,
                   raft::EntryKind kind = raft::EntryKind::kNormal) {
  return {index, term, kind, std::make_shared<const std::string>(std::move(data))};
}

// A new replica with one voter, itself.
inline LogUpdate birth(ReplicaAddress replica) {
  LogUpdate update;
  update.replica = replica;
  update.reset = LogBase{0, 0, {{replica.replica}, {}}};
  update.hard_state = HardState{1, replica.replica};
  return update;
}

inline LogUpdate append(ReplicaAddress replica, std::vector<Entry> entries) {
  LogUpdate update;
  update.replica = replica;
  update.entries = std::move(entries);
  return update;
}

inline std::vector<Entry> numbered(Index from, Index to, Term term) {
  std::vector<Entry> entries;
  for (Index index = from; index <= to; ++index)
    entries.push_back(entry(index, term, "entry " + std::to_string(index)));
  return entries;
}

inline PartitionState state_of(ReplicaAddress replica, SpaceId space, Index applied) {
  PartitionState state;
  state.partition = replica.partition;
  state.replica = replica.replica;
  state.space = space;
  state.applied = {applied, 1};
  return state;
}

enum class LogKind : uint8_t { kSegments, kLevelDb };
inline void PrintTo(LogKind kind, std::ostream* out) { *out << (kind == LogKind::kSegments ? "Segments" : "LevelDb"); }

// A log by itself, in the existing folder /log. Segments are so small that a few entries fill one.
inline Result<std::unique_ptr<LogStore>> open_log(FileSystem& files, LogKind kind, size_t segment_bytes = 4096,
                                                  StorageObserver& observer = no_observer()) {
  EngineOptions options = log_engine_options();
  if (kind == LogKind::kSegments) {
    options.write_buffer_bytes = segment_bytes;
    WalReport report;
    return LogStore::open_segments(files, "/log", options, observer, report);
  }
  if (auto checked = check_write_ahead_logs(files, "/log", WalPolicy::kTornTailOnly); !checked) return Failure(checked.error());
  auto engine = Engine::open(files, "/log", options, observer);
  if (!engine) return Failure(engine.error());
  return LogStore::open(std::move(*engine));
}

// Waits for the compactions of a log in a LevelDB. Segments have no background work.
inline void run_log_background(Store& store) {
  if (Engine* database = store.log().database()) database->env().run_background();
}

inline std::string_view error_code_name(ErrorCode code) {
  switch (code) {
    case ErrorCode::kIo:
      return "io";
    case ErrorCode::kNoSpace:
      return "no_space";
    case ErrorCode::kPermission:
      return "permission";
    case ErrorCode::kLocked:
      return "locked";
    case ErrorCode::kFormat:
      return "format";
    case ErrorCode::kCorruption:
      return "corruption";
    case ErrorCode::kLogDamaged:
      return "log_damaged";
    case ErrorCode::kHandleFailed:
      return "handle_failed";
    case ErrorCode::kCompacted:
      return "compacted";
    case ErrorCode::kNotFound:
      return "not_found";
    case ErrorCode::kClosed:
      return "closed";
    case ErrorCode::kRemoved:
      return "removed";
    case ErrorCode::kRejected:
      return "rejected";
  }
  return "unknown";
}

template <class T>
std::string why(const Result<T>& result) {
  return result ? "ok" : std::string(error_code_name(result.error().code)) + ": " + result.error().text();
}

// For a Result: ok, or the error's text as the failure.
#define ASSERT_OK(expression)                  \
  do {                                         \
    const auto& result_ = (expression);        \
    ASSERT_TRUE(result_.ok()) << why(result_); \
  } while (false)

template <class T>
void expect_code(ErrorCode expected, const Result<T>& result, int line) {
  EXPECT_FALSE(result.ok()) << "line " << line;
  if (result.ok()) return;
  EXPECT_EQ(error_code_name(expected), error_code_name(result.error().code))
      << "line " << line << ": " << why(result);
}
#define EXPECT_CODE(expected, expression) expect_code(expected, expression, __LINE__)

}  // namespace stator::storage
