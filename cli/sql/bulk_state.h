// BulkState: the progress of `stator sql --all`, and the file from which it resumes.
//
// The keys of a page are saved durably before any of them is written, each with one byte for its outcome. That byte is changed
// in place before a request is sent and after its response, without a sync. The kernel keeps such changes through SIGKILL, but
// not through a power cut. So after a reboot, every key of the page that has no final outcome counts as sent.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "cli/sql/bulk_plan.h"
#include "os/descriptor.h"

namespace stator::cli {

// The file has these values.
enum class BulkOutcome : char {
  kWaiting = '.',
  kSent = '?',  // and perhaps carried out
  kChanged = 'c',
  kSkipped = 's',  // the item no longer matched
  kRefused = 'r',
};

struct BulkProgress {
  std::string statement;  // as typed, for messages
  std::string job;        // identifies the table and the write
  uint64_t reads_done = 0;
  std::string after;  // the position in the next read, after the page of `keys`
  bool finished = false;
  uint64_t read = 0;
  uint64_t matched = 0;
  uint64_t changed = 0;  // these four lack the outcomes of `keys`
  uint64_t skipped = 0;
  uint64_t refused = 0;
  std::vector<std::string> unknown;  // keys, as JSON
  std::vector<std::string> keys;
  std::string outcomes;  // a BulkOutcome for each of `keys`
  std::string applied;   // digests of the earlier jobs that must not run again, the oldest first

  // Counts the outcomes, and leaves only the keys that are still to be written.
  void settle(bool is_repeatable);
  bool may_have_written() const;
};

class BulkState {
 public:
  explicit BulkState(std::string path) : path_(std::move(path)) {}

  // Locks the file against other processes, and reads it. Refuses it if it holds another job that is half done,
  // or if this job was applied before that one.
  BulkResult<> open(const std::string& statement, const std::string& job);
  // Replaces the file durably. `is_last` promises that nothing is sent afterwards.
  BulkResult<> save(bool is_last);
  // REQUIRES: the keys have not changed since save(). Threads may mark different keys at once.
  BulkResult<> mark(size_t index, BulkOutcome outcome);
  // Forgets the job. The file goes too, unless it records earlier ones.
  void remove();

  BulkProgress& progress() { return progress_; }
  const std::string& path() const { return path_; }

 private:
  const std::string path_;
  std::string real_path_;  // without symbolic links, which a rename would replace
  os::Descriptor file_;
  BulkProgress progress_;
};

}  // namespace stator::cli
