// The file is JSON. Each new version is locked before it gets the name, so the name is never without a lock.
#include "cli/copy/copy_state.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <optional>
#include <ranges>

#include "api/json_fields.h"
#include "model/text.h"
#include "os/durable_file.h"

namespace stator::cli {
namespace {

constexpr uint64_t kCopyStateFormat = 1;
using CopyProgressByTable = std::map<std::string, CopyProgress>;

std::string encode_copy_state(const CopyProgressByTable& tables) {
  std::string text;
  api::json::Writer out(text);
  out.begin_object().key("stator_copy").integer(kCopyStateFormat).key("tables").begin_array();
  for (const auto& [name, table] : tables) {
    out.begin_object().key("name").string(name).key("source").string(table.source).key("target").string(table.target);
    out.key("target_address").string(table.target_address).key("paused").boolean(table.paused);
    out.key("mark").string(table.mark).key("previous_mark").string(table.previous_mark);
    out.key("run").string(table.run).key("switched").boolean(table.switched);
    out.key("creates").boolean(table.creates).key("limit").integer(table.limit).key("items").integer(table.items);
    out.key("stream").string(table.stream).key("listed_at").integer(table.lineage.listed_at);
    out.key("current_at_ms").integer(table.current_at_ms).key("changes").integer(table.changes).key("segments").begin_array();
    for (const SegmentProgress& segment : table.segments)
      out.begin_object().key("after").string(segment.after).key("finished").boolean(segment.finished).end_object();
    out.end_array().key("recent_writes").begin_array();
    for (const RecentWrite& write : table.recent.writes)
      out.begin_object().key("key").string(write.key).key("digest").string(write.digest).end_object();
    out.end_array().key("shards").begin_array();
    for (const auto& [id, shard] : table.lineage.shards) {
      out.begin_object().key("id").string(id).key("parent").string(shard.parent).key("first").string(shard.first);
      out.key("needed_since").integer(shard.needed_since).key("finished").boolean(shard.finished);
      out.key("last").string(shard.last).key("iterator").string(shard.iterator).end_object();
    }
    out.end_array().end_object();
  }
  out.end_array().end_object();
  return text + "\n";
}

// Whether the copy of `other` created its target only after `table` had last been followed.
bool began_after_copy_of(const CopyProgress& other, const CopyProgress& table) {
  const double created_at = model::to_number<double>(other.target.substr(other.target.rfind('@') + 1)).value_or(0);
  return other.creates && created_at * 1000 > static_cast<double>(std::max(table.lineage.listed_at * 1000, table.current_at_ms));
}

// Earlier releases record only that a command left a table out. That counts as a switch if another table has been followed
// since, unless the file shows that the two were never followed together.
void infer_copy_switches(CopyProgressByTable& tables) {
  for (auto& entry : tables) {
    CopyProgress& table = entry.second;
    if (!table.run.empty()) continue;
    const auto went_on = [&](const auto& named) {
      const CopyProgress& other = named.second;
      const bool is_later = !other.paused || (other.mark != table.mark && other.current_at_ms > table.current_at_ms);
      return !other.stream.empty() && is_later && !began_after_copy_of(other, table);
    };
    table.switched = table.paused && std::ranges::any_of(tables, went_on);
    table.run = "latest";
    if (table.paused) table.run = table.mark.empty() ? "of " + entry.first : table.mark;
  }
}

std::optional<CopyProgressByTable> decode_copy_state(const std::string& json) {
  using api::json::Value;
  CopyProgressByTable tables;
  if (json.empty()) return tables;  // open() has created it
  api::json::Parser parser;
  const auto root = parser.parse(json);
  if (!root || api::json::number_field(*root, "stator_copy") != kCopyStateFormat) return std::nullopt;
  bool complete = true;
  const auto required = [&]<typename T>(const std::optional<T>& field) {
    complete = complete && field.has_value();
    return field.value_or(T());
  };
  const auto text = [&](const Value& object, const char* name) { return required(api::json::text_field(object, name)); };
  const auto number = [&](const Value& object, const char* name) { return required(api::json::number_field(object, name)); };
  const auto flag = [&](const Value& object, const char* name) { return required(api::json::truth_field(object, name)); };
  for (const Value& saved : api::json::objects_field(*root, "tables")) {
    CopyProgress& table = tables[text(saved, "name")];
    table.source = text(saved, "source");
    table.target = text(saved, "target");
    table.target_address = text(saved, "target_address");
    table.creates = flag(saved, "creates");
    table.paused = api::json::truth_field(saved, "paused").value_or(false);  // earlier releases omit these five
    table.mark = api::json::text_field(saved, "mark").value_or("");
    table.previous_mark = api::json::text_field(saved, "previous_mark").value_or("");
    table.run = api::json::text_field(saved, "run").value_or("");
    table.switched = api::json::truth_field(saved, "switched").value_or(false);
    table.limit = number(saved, "limit");
    table.items = number(saved, "items");
    table.stream = text(saved, "stream");
    table.lineage.listed_at = number(saved, "listed_at");
    table.current_at_ms = number(saved, "current_at_ms");
    table.changes = number(saved, "changes");
    for (const Value& segment : api::json::objects_field(saved, "segments"))
      table.segments.push_back({text(segment, "after"), flag(segment, "finished")});
    for (const Value& write : api::json::objects_field(saved, "recent_writes"))
      table.recent.writes.push_back({text(write, "key"), text(write, "digest")});
    for (const Value& shard : api::json::objects_field(saved, "shards")) {
      table.lineage.shards[text(shard, "id")] = {text(shard, "parent"),   text(shard, "first"), number(shard, "needed_since"),
                                                 flag(shard, "finished"), text(shard, "last"),  text(shard, "iterator")};
    }
  }
  if (!complete) return std::nullopt;
  infer_copy_switches(tables);
  return tables;
}

model::Failure<std::string> copy_state_failure(const std::string& path, const std::string& problem) {
  return model::Failure(path + " " + problem + "; name another file with --state-file");
}

CopyResult<CopyProgressByTable> lock_and_read_copy_state(int file, const std::string& path) {
  struct stat opened{};
  struct stat named{};
  if (::fstat(file, &opened) != 0 || !S_ISREG(opened.st_mode)) return copy_state_failure(path, "is not a regular file");
  if (::flock(file, LOCK_EX | LOCK_NB) != 0 || ::stat(path.c_str(), &named) != 0 || named.st_ino != opened.st_ino)
    return model::Failure(path +
                          " is in use by another `stator copy`. If that works on the same table, in either direction, stop it "
                          "first; otherwise name another file with --state-file");
  const auto text = read_text_file(path);
  auto tables = text ? decode_copy_state(*text) : std::nullopt;
  if (!tables) return copy_state_failure(path, "is not a state file that this release can read");
  return std::move(*tables);
}

}  // namespace

std::optional<CopyProgress> read_running_copy(const std::string& path, const std::string& table) {
  const os::Descriptor file(::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  if (file.get() < 0) return std::nullopt;
  // A version that has just been replaced has lost its lock, but its name too.
  struct stat opened{};
  if (::flock(file.get(), LOCK_SH | LOCK_NB) == 0 && ::fstat(file.get(), &opened) == 0 && opened.st_nlink != 0)
    return std::nullopt;
  const auto tables = decode_copy_state(read_text_file(path).value_or(""));
  if (!tables || !tables->contains(table) || tables->at(table).paused) return std::nullopt;
  return tables->at(table);
}

CopyState::~CopyState() {
  if (file_ < 0) return;
  if (tables_.empty()) ::unlink(real_path_.c_str());
  ::close(file_);
}

CopyResult<> CopyState::open() {
  const int file = ::open(path_.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (file < 0) return copy_state_failure(path_, std::string("cannot be opened: ") + std::strerror(errno));
  auto tables = lock_and_read_copy_state(file, path_);
  std::error_code error;
  const std::string real_path = std::filesystem::canonical(path_, error);
  if (tables && error) tables = copy_state_failure(path_, "cannot be opened: " + error.message());
  if (!tables) {
    ::close(file);
    return model::Failure(tables.error());
  }
  const os::MutexLock file_lock(file_mutex_);
  const os::MutexLock lock(mutex_);
  file_ = file;
  real_path_ = real_path;
  tables_ = std::move(*tables);
  return {};
}

CopyResult<> CopyState::save() {
  const os::MutexLock file_lock(file_mutex_);
  if (file_ < 0) return {};
  os::MutexLock lock(mutex_);
  const std::string text = encode_copy_state(tables_);
  lock.unlock();
  os::FileReplacement next(real_path_);
  std::error_code error = next.open(os::kOwnerOnlyMode);
  // The new file is locked before it gets its name, and file_ then keeps that lock.
  if (!error && ::flock(next.descriptor(), LOCK_EX | LOCK_NB) != 0) error = {errno, std::generic_category()};
  if (!error) error = os::write_all(next.descriptor(), text);
  if (!error) error = next.commit();
  if (error) return model::Failure(path_ + " cannot be written: " + error.message());
  ::dup3(next.descriptor(), file_, O_CLOEXEC);
  return {};
}

CopyProgress CopyState::get(const std::string& table) const {
  const os::MutexLock lock(mutex_);
  const auto found = tables_.find(table);
  return found == tables_.end() ? CopyProgress() : found->second;
}

void CopyState::update(const std::string& table, const std::function<void(CopyProgress&)>& change) {
  const os::MutexLock lock(mutex_);
  change(tables_[table]);
}

std::vector<std::string> CopyState::tables() const {
  const os::MutexLock lock(mutex_);
  const auto names = std::views::keys(tables_);
  return {names.begin(), names.end()};
}

void CopyState::forget(const std::string& table) {
  const os::MutexLock lock(mutex_);
  tables_.erase(table);
}

}  // namespace stator::cli
