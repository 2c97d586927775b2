// The scrubber's thread (scrubber.h).
#include "storage/scrubber.h"

#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "model/text.h"
#include "storage/files/durable_file.h"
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

constexpr std::chrono::seconds kPositionSaveInterval{5};
constexpr uint64_t kPositionRoomBytes = 1024 * 1024;  // on a fuller disk the write might wait for room

// Of this thread alone, as Linux has it. Where it is not allowed the pace has to do. The disk's priority follows from it. The
// disk's idle class is not used: it may starve, and a repair holds locks that writers need.
void step_back() {
  constexpr int kLowest = 19;
  (void)::setpriority(PRIO_PROCESS, static_cast<id_t>(::syscall(SYS_gettid)), kLowest);
}

// The files of a database with their numbers, the newest first. Those without a number have 0.
std::vector<std::pair<uint64_t, std::string>> files_by_age(Engine& database) {
  std::vector<std::string> names;
  (void)database.env().GetChildren(database.path(), &names);
  std::vector<std::pair<uint64_t, std::string>> files;
  for (const std::string& name : names) files.emplace_back(number_in_name(name), name);
  std::sort(files.rbegin(), files.rend());
  return files;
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
  const auto at_once = [this](size_t bytes) {
    observer_.scrubbed(bytes);
    return true;
  };
  return look_at_all(at_once, [](const Position&) { return true; });
}

void Scrubber::run() {
  std::optional<Position> resume_at = load_position();
  std::optional<Position> current;
  bool is_saved = resume_at.has_value();
  Clock::time_point saved_at = Clock::now();
  const IsDue is_due = [&](const Position& next) {
    if (resume_at && (next.part == resume_at->part ? next.file > resume_at->file : next.part < resume_at->part)) return false;
    if (!wait({})) return false;
    current = next;
    if (Clock::now() - saved_at < kPositionSaveInterval) return true;
    save_position(current);
    is_saved = true;
    saved_at = Clock::now();
    return true;
  };
  std::unique_lock lock(mutex_);
  while (!stopping_) {
    const bool hurried = hurry_;
    lock.unlock();
    look_at_all([this](size_t bytes) { return wait_for_turn(bytes); }, is_due);
    if (!wait({})) {
      if (current) save_position(current);
      return;
    }
    current.reset();
    if (std::exchange(is_saved, false)) save_position(std::nullopt);
    lock.lock();
    // That was only the rest of a pass. A whole one follows at once.
    if (std::exchange(resume_at, std::nullopt)) continue;
    observer_.scrub_done();
    if (hurried) hurry_ = false;
    changed_.wait_for(lock, kScrubPause, [this] { return stopping_ || hurry_; });
    saved_at = Clock::now();
  }
}

std::string Scrubber::position_path() const { return store_.folder().path() + "/stores/SCRUB"; }

// The file is one line of four numbers. If it cannot be read, the scrub begins at the start.
std::optional<Scrubber::Position> Scrubber::load_position() const {
  FileSystem& files = store_.folder().files();
  std::string text;
  if (!files.FileExists(position_path()) || !leveldb::ReadFileToString(&files, position_path(), &text).ok()) return std::nullopt;
  std::vector<uint64_t> numbers;
  for (const std::string_view word : model::split(model::trimmed(text, "\n"), ' ')) {
    if (const auto number = model::to_number<uint64_t>(word)) numbers.push_back(*number);
  }
  if (numbers.size() != 4) return std::nullopt;
  return Position{numbers[0], {numbers[1], numbers[2], numbers[3]}};
}

// It is not synced, which would delay the syncs of writers. Losing it only repeats some reading.
void Scrubber::save_position(const std::optional<Position>& position) const {
  FileSystem& files = store_.folder().files();
  if (!position) return (void)files.RemoveFile(position_path());
  if (files.free_bytes(store_.folder().path()) < kPositionRoomBytes) return;
  std::string text = std::to_string(position->part);
  for (const uint64_t number : position->file) text += " " + std::to_string(number);
  const std::string temporary = position_path() + std::string(kTemporarySuffix);
  if (leveldb::WriteStringToFile(&files, text + "\n", temporary).ok()) (void)files.RenameFile(temporary, position_path());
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

size_t Scrubber::look_at_all(const Pace& pace, const IsDue& is_due) {
  uint64_t part = 0;
  size_t damaged = store_.lost_rows().report();
  if (is_due({part})) damaged += store_.log().scrub(pace);
  std::vector<Engine*> databases;
  if (Engine* log = store_.log().database()) databases.push_back(log);
  StripedEngine& items = store_.items().engine();
  for (size_t i = 0; i < items.stripes(); ++i) databases.push_back(&items.stripe(i));
  for (Engine* database : databases) {
    ++part;
    for (const auto& [number, name] : files_by_age(*database)) {
      if (is_due({part, {number}})) damaged += look_at(*database, name, pace);
    }
    if (is_due({part})) damaged += look_for_missing(*database);
  }
  ++part;
  damaged += store_.changes().scrub(
      pace, [&](ChangesId id, raft::Index first) { return is_due({part, {id.partition.value, id.number, first}}); });
  if (is_due({++part})) damaged += GraphFiles(store_.folder(), observer_).scrub(pace);
  return damaged;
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
