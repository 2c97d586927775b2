// AuditLog: who did what, as JSON Lines in a file of its own (docs/operate/security.md). Callers only append to a bounded buffer,
// which a thread writes out, so a slow disk never holds up a request. Each event that is lost is counted, in the file and in
// dropped(). Any thread.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <thread>

#include "model/result.h"
#include "monitoring/rotated_file.h"
#include "os/mutex.h"

namespace stator::monitoring {

// Never an item, a policy's text or a secret. Empty members are left out.
struct AuditEvent {
  std::string_view user = {};    // an ARN, or "operator"; empty: not known
  std::string_view key = {};     // the id of the access key that the request names
  std::string_view source = {};  // the client's address
  std::string_view action = {};
  std::string_view resource = {};
  std::string_view outcome = {};  // empty: "allowed", "refused" or "done", by the method that gets it
  std::string_view error = {};
  std::string_view policy = {};   // that decided
  size_t statement = 0;           // of that policy, from 1
  std::string_view options = {};  // of a change: "force=true"
};

struct AuditOptions {
  enum class Level : uint8_t { kOff, kRefused, kChanges, kAll };
  Level level = Level::kOff;
  std::string path = {};  // empty: standard error
  uint64_t file_bytes_max = uint64_t{64} << 20U;
  unsigned older_files_max = 7;
  size_t buffer_bytes_max = size_t{4} << 20U;  // commands may take twice as much, so that requests do not crowd them out
  uint32_t refusals_per_second_max = 100;      // of each Refused
  // The lines of each Refused may take this much at once, and then as much as the next two allow. So strangers need days to
  // rotate older events away.
  uint64_t refusal_burst_bytes = uint64_t{4} << 20U;
  uint64_t stranger_bytes_per_second = 1024;
  uint64_t user_bytes_per_second = 32768;
};

class AuditLog {
 public:
  // Each has a limit of its own, so that a flood of one kind hides no other, and rotates no older events away.
  enum class Refused : uint8_t { kStranger, kUser, kAdminCaller };

  explicit AuditLog(AuditOptions options = {});
  ~AuditLog() { stop(); }
  AuditLog(const AuditLog&) = delete;
  AuditLog& operator=(const AuditLog&) = delete;

  // Events wait in the buffer until this is called. With `required`, it fails unless the file can be opened, and marks the start
  // and the stop in it: a start that follows no stop shows that the last events may be missing. Otherwise the first event
  // creates the file.
  model::Result<void, std::string> start(bool required);
  // Writes what waits.
  void stop();

  bool is_on() const { return options_.level != AuditOptions::Level::kOff; }
  bool wants_allowed() const { return options_.level == AuditOptions::Level::kAll; }
  bool wants_changes() const { return options_.level >= AuditOptions::Level::kChanges; }

  void allowed(const AuditEvent& event);
  // An allowed request that changes a table, as opposed to its items. Other requests cannot crowd it out.
  void allowed_change(const AuditEvent& event);
  // Also a warning in the server's log.
  void refused(Refused who, const AuditEvent& event);
  // An operator's. The file is synced behind it.
  void command(const AuditEvent& event);
  // The same, unless the one before had the same action, resource and outcome and came within the last seconds.
  void polled_command(const AuditEvent& event);

  enum class Drop : uint8_t { kRateLimit, kBufferFull, kWriteFailed };
  static constexpr std::array<std::string_view, 3> kDropNames{"rate_limit", "buffer_full", "write_failed"};
  uint64_t dropped(Drop why) const { return dropped_.at(static_cast<size_t>(why)); }

 private:
  using DropCounts = std::array<uint64_t, kDropNames.size()>;
  struct Allowance {
    int64_t second = 0;
    uint32_t used = 0;   // refusals in that second
    uint64_t bytes = 0;  // taken of the burst, and not yet regained
  };

  void append(std::string_view line, bool is_command);
  bool take_allowance(Refused who, size_t line_bytes);
  void run(const std::stop_token& stop);
  void write_out(std::string& lines, bool sync);

  const AuditOptions options_;
  std::array<std::atomic<uint64_t>, kDropNames.size()> dropped_{};

  os::Mutex mutex_;
  std::string buffer_ GUARDED_BY(mutex_);
  bool has_command_ GUARDED_BY(mutex_) = false;
  std::array<Allowance, 3> allowances_ GUARDED_BY(mutex_);
  std::string last_polled_ GUARDED_BY(mutex_);
  std::chrono::steady_clock::time_point last_polled_at_ GUARDED_BY(mutex_);
  std::condition_variable_any filled_;

  // Of the thread.
  RotatedFile file_;
  DropCounts in_file_{};  // the drops that the file has told of
  uint64_t left_out_logged_ = 0;
  bool failing_ = false;

  bool marks_stop_ = false;
  std::jthread thread_;
};

}  // namespace stator::monitoring
