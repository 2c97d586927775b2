// Scrubber: reads everything that a store holds on disk again and again, slowly, so that damage is found while there are
// other copies, and not when the row is needed. A thread of its own with the lowest priority for processor and disk.
//
// It saves its position in DIR/stores/SCRUB, and goes on from there after a restart. Files are read from the newest to the oldest,
// so those that are written meanwhile do not prolong a pass.
//
// Tables are compared with their seals. Write-ahead logs are looked at too: what is damaged there is still in memory, and is
// written again at once. A Raft log in segments checks and repairs its own files (LogStore::scrub),
// and the change logs check theirs.
// Whether a row makes sense is not looked at: each has a checksum of its own, which every read compares.
#pragma once

#include <array>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "storage/files/file_check.h"
#include "storage/files/observer.h"
#include "storage/store.h"

namespace stator::storage {

// From the end of one pass to the begin of the next: a small store is not read all day.
inline constexpr std::chrono::seconds kScrubPause{60};

// Thread-safe.
class Scrubber {
 public:
  // Requires that `store` and `observer` outlive this. `bytes_per_second` 0: no thread; pass() works all the same.
  Scrubber(Store& store, uint64_t bytes_per_second, StorageObserver& observer);
  // stop()s.
  ~Scrubber();

  // Holds the thread where it is, or lets it go on.
  void pause(bool paused);
  // Damage was met: one pass begins now, and does not wait between its pieces, so that the file is named soon. Once.
  void hurry();
  void stop();
  // All of it once, at full speed, on the caller's thread. How many damaged files there are.
  size_t pass();

 private:
  // The parts of the store are numbered in the order of a pass. Within a part, files come in descending order.
  struct Position {
    uint64_t part = 0;
    std::array<uint64_t, 3> file{};
  };
  // Is asked before each file; false skips it.
  using IsDue = std::function<bool(const Position&)>;

  void run();
  std::string position_path() const;
  std::optional<Position> load_position() const;
  void save_position(const std::optional<Position>& position) const;
  bool wait_for_turn(size_t bytes);
  size_t look_at_all(const Pace& pace, const IsDue& is_due);
  size_t look_at(Engine& database, const std::string& name, const Pace& pace);
  size_t look_at_records(Engine& database, const std::string& path, const Pace& pace);
  size_t look_for_missing(Engine& database);
  void report_or_repair(Engine& database, const Error& damage);
  bool wait(std::chrono::steady_clock::duration time);

  Store& store_;
  const uint64_t bytes_per_second_;
  StorageObserver& observer_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::chrono::steady_clock::time_point turn_{};  // the thread's: when the next piece is read
  bool paused_ = false;                           // by mutex_
  bool hurry_ = false;                            // by mutex_: until a whole pass was made so
  bool hurried_ = false;                          // by mutex_: that was asked for
  bool stopping_ = false;                         // by mutex_
  std::thread thread_;
};

}  // namespace stator::storage
