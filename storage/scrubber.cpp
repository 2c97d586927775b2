// The scrubber's thread (scrubber.h).
#include "storage/scrubber.h"

#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "storage/files/manifest.h"
#include "storage/files/table_seal.h"
#include "storage/files/thread_name.h"
#include "storage/files/wal_format.h"
#include "storage/vectors/graph_files.h"

namespace stator::storage {

namespace {

using Clock = std::chrono::steady_clock;

// The end of a record that is being written comes within moments: what is still missing then is missing.
constexpr std::chrono::milliseconds kSecondLook{1'000};

// Of this thread alone, as Linux has it. Where it is not allowed the pace has to do.
void step_back() {
  constexpr int kLowest = 19;
  constexpr int kOneThread = 1, kIdleClass = 3 << 13;  // ioprio_set(2)
  const long thread = ::syscall(SYS_gettid);
  (void)::setpriority(PRIO_PROCESS, static_cast<id_t>(thread), kLowest);
  (void)::syscall(SYS_ioprio_set, kOneThread, 0, kIdleClass);
}

// The first file that the MANIFEST needs and the folder lacks.
std::optional<Error> missing_file(Engine& database) {
  const auto manifest = read_manifest(database.env(), database.path());
  if (!manifest) return manifest.error().code == ErrorCode::kCorruption ? std::optional(manifest.error()) : std::nullopt;
  std::vector<std::string> names;
  for (const auto& [number, table] : manifest->tables) names.push_back(numbered_file(number, ".ldb"));
  if (manifest->log_number != 0) names.push_back(numbered_file(manifest->log_number, ".log"));
  for (const std::string& name : names) {
    const std::string path = database.path() + "/" + name;
    if (!database.env().FileExists(path)) return Error{ErrorCode::kCorruption, "A file of the database is missing", path};
  }
  return std::nullopt;
}

}  // namespace

Scrubber::Scrubber(Store& store, uint64_t bytes_per_second, StorageObserver& observer)
    : store_(store), bytes_per_second_(bytes_per_second), observer_(observer) {
  if (bytes_per_second_ == 0) return;
  thread_ = std::thread([this] {
    name_this_thread("scrubber");
    step_back();
    run();
  });
}

Scrubber::~Scrubber() { stop(); }

void Scrubber::pause(bool paused) {
  std::lock_guard lock(mutex_);
  paused_ = paused;
  changed_.notify_all();
}

void Scrubber::hurry() {
  std::lock_guard lock(mutex_);
  if (std::exchange(hurried_, true)) return;
  hurry_ = true;
  changed_.notify_all();
}

void Scrubber::stop() {
  {
    std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_all();
  if (thread_.joinable()) thread_.join();
}

size_t Scrubber::pass() {
  return look_at_all([this](size_t bytes) {
    observer_.scrubbed(bytes);
    return true;
  });
}

void Scrubber::run() {
  std::unique_lock lock(mutex_);
  while (!stopping_) {
    const bool hurried = hurry_;
    lock.unlock();
    look_at_all([this](size_t bytes) { return wait_for_turn(bytes); });
    lock.lock();
    if (stopping_) return;
    observer_.scrub_done();
    if (hurried) hurry_ = false;
    changed_.wait_for(lock, kScrubPause, [this] { return stopping_ || hurry_; });
  }
}

// False: it is to end.
bool Scrubber::wait_for_turn(size_t bytes) {
  observer_.scrubbed(bytes);
  const auto takes = std::chrono::microseconds(bytes * 1'000'000 / bytes_per_second_);
  turn_ = std::max(turn_, Clock::now()) + takes;
  std::unique_lock lock(mutex_);
  changed_.wait_until(lock, turn_, [this] { return stopping_ || hurry_; });
  if (hurry_) turn_ = {};
  changed_.wait(lock, [this] { return stopping_ || !paused_; });
  return !stopping_;
}

bool Scrubber::wait(Clock::duration time) {
  std::unique_lock lock(mutex_);
  return !changed_.wait_for(lock, time, [this] { return stopping_; });
}

size_t Scrubber::look_at_all(const Pace& pace) {
  size_t damaged = store_.log().scrub(pace) + store_.lost_rows().report();
  std::vector<Engine*> databases;
  if (Engine* log = store_.log().database()) databases.push_back(log);
  StripedEngine& items = store_.items().engine();
  for (size_t i = 0; i < items.stripes(); ++i) databases.push_back(&items.stripe(i));
  for (Engine* database : databases) {
    std::vector<std::string> names;
    if (!database->env().GetChildren(database->path(), &names).ok()) continue;
    std::sort(names.begin(), names.end());
    for (const std::string& name : names) {
      if (!wait({})) return damaged;
      damaged += look_at(*database, name, pace);
    }
    damaged += look_for_missing(*database);
  }
  return damaged + store_.changes().scrub(pace) + GraphFiles(store_.folder(), observer_).scrub(pace);
}

// A compaction may delete a file after the MANIFEST was read, so it has to be missed twice.
size_t Scrubber::look_for_missing(Engine& database) {
  const auto damage = missing_file(database);
  if (!damage) return 0;
  const auto again = missing_file(database);
  if (!again || again->path != damage->path) return 0;
  report_or_repair(database, *damage);
  return 1;
}

size_t Scrubber::look_at(Engine& database, const std::string& name, const Pace& pace) {
  const std::string path = database.path() + "/" + name;
  if (has_records(name)) return look_at_records(database, path, pace);
  if (!is_table(name) || database.env().is_being_written(path)) return 0;
  // Not through the Env of the database, which would correct a flipped bit.
  const auto damage = check_table(*database.env().target(), path, pace);
  if (!damage) return 0;
  &database == store_.log().database() ? observer_.damage_found(*damage) : observer_.table_damaged(*damage, path);
  return 1;
}

size_t Scrubber::look_at_records(Engine& database, const std::string& path, const Pace& pace) {
  auto damage = check_records(database.env(), path, pace);
  if (!damage || !wait(kSecondLook)) return 0;
  const auto again = check_records(database.env(), path, pace);
  if (!again || again->what != damage->what) return 0;
  report_or_repair(database, *damage);
  return 1;
}

void Scrubber::report_or_repair(Engine& database, const Error& damage) {
  // What a write-ahead log holds is in memory too: with that in a table, the log is needed no more.
  const bool is_of_items = damage.path.starts_with(store_.folder().items_path());
  if (is_log(damage.path) && (is_of_items ? store_.items().engine().flush() : database.flush())) {
    observer_.damage_mended(damage);
  } else {
    observer_.damage_found(damage);
  }
}

}  // namespace stator::storage
