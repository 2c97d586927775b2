// The data folder (layout.h).
#include "storage/files/layout.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "model/digest.h"
#include "os/random.h"
#include "storage/files/cluster_file.h"
#include "storage/files/durable_file.h"
#include "storage/files/folder_access.h"
#include "storage/files/needed_build.h"
#include "storage/files/status.h"

namespace stator::storage {

namespace {

constexpr size_t kIncarnationBytes = 16;
// What a launcher writes before the folder is opened.
constexpr std::string_view kLogName = "stator.log";
constexpr std::string_view kMasterKeyName = "master.key";

// Makes the folder and its parents, each durable in its parent.
Result<void> make_folder(FileSystem& files, const std::string& path) {
  if (path.empty() || path == "/" || path == "." || files.FileExists(path)) return {};
  const std::string parent = directory_of(path);
  if (auto made = make_folder(files, parent); !made) return made;
  leveldb::Status status = files.CreateDir(path);
  if (!status.ok() && files.FileExists(path)) status = leveldb::Status::OK();  // somebody else was faster
  if (status.ok()) status = files.sync_directory(parent);
  if (!status.ok()) {
    return Failure(
        to_error(status, "Cannot create the data folder; choose another or change its owner", path));
  }
  return {};
}

// A trailing slash would make the folder its own parent.
std::string without_trailing_slashes(std::string path) {
  while (path.size() > 1 && path.back() == '/') path.pop_back();
  return path;
}

// Removes everything below `path`, and itself. Depth: our own layout's three levels.
leveldb::Status remove_folder(FileSystem& files, const std::string& path, int depth_left) {
  std::vector<std::string> names;
  leveldb::Status status = files.GetChildren(path, &names);
  if (!status.ok()) return files.FileExists(path) ? status : leveldb::Status::OK();
  for (const std::string& name : names) {
    if (name == "." || name == "..") continue;
    const std::string child = path + "/" + name;
    if (files.RemoveFile(child).ok()) continue;
    std::vector<std::string> grandchildren;
    if (depth_left == 0 || !files.GetChildren(child, &grandchildren).ok()) {
      return leveldb::Status::IOError(child, "cannot be removed");
    }
    status = remove_folder(files, child, depth_left - 1);
    if (!status.ok()) return status;
  }
  status = files.sync_directory(path);
  if (status.ok()) status = files.RemoveDir(path);
  return status;
}

}  // namespace

Result<void> make_data_folder(const std::string& path) {
  return make_folder(*disk_file_system(), without_trailing_slashes(path));
}

bool is_incarnation(std::string_view text) {
  return text.size() == 2 * kIncarnationBytes && std::all_of(text.begin(), text.end(), [](char c) {
           return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f');
         });
}

Result<std::unique_ptr<DataFolder>> DataFolder::open(FileSystem& files, const std::string& path) {
  std::unique_ptr<DataFolder> folder(new DataFolder(files, without_trailing_slashes(path)));
  if (auto done = folder->prepare(); !done) return Failure(std::move(done.error()));
  return folder;
}

DataFolder::~DataFolder() {
  if (lock_) files_.UnlockFile(lock_);
}

std::string DataFolder::log_path(uint32_t store) const {
  return path_ + "/stores/" + std::to_string(store) + "/log";
}
std::string DataFolder::items_path(uint32_t store) const {
  return path_ + "/stores/" + std::to_string(store) + "/items";
}
std::string DataFolder::changes_path(uint32_t store) const {
  return path_ + "/stores/" + std::to_string(store) + "/changes";
}

Result<void> DataFolder::prepare() {
  if (auto done = make_folder(files_, path_); !done) return done;
  if (auto done = lock(); !done) return done;
  if (auto done = check_format(); !done) return done;
  if (files_.FileExists(path_ + "/WIPING")) {
    if (auto done = finish_wipe(); !done) return done;
  }
  if (auto done = read_incarnation(); !done) return done;
  for (const std::string& folder : {log_path(), items_path(), changes_path()}) {
    if (auto done = make_folder(files_, folder); !done) return done;
  }
  return {};
}

Result<void> DataFolder::lock() {
  const leveldb::Status status = files_.LockFile(path_ + "/LOCK", &lock_);
  if (status.ok()) return {};
  lock_ = nullptr;
  Error error = to_error(status, "Cannot lock the data folder", path_);
  if (error.code == ErrorCode::kLocked) {
    error.what = "The data folder is in use by another process; stop that one, or choose another folder";
  } else if (error.code == ErrorCode::kPermission) {
    error.what = "The data folder cannot be written; change its owner or its mode, or choose another: " +
                 status.ToString();
  }
  return Failure(std::move(error));
}

Result<void> DataFolder::check_format() {
  const std::string file = path_ + "/FORMAT";
  if (!files_.FileExists(file)) {
    if (files_.FileExists(log_path()))
      return Failure(Error{ErrorCode::kFormat, "The data folder has a store, and its file FORMAT is missing", file});
    std::vector<std::string> names;
    if (const leveldb::Status listed = files_.GetChildren(path_, &names); !listed.ok() && !listed.IsNotFound())
      return Failure(to_error(listed, "The data folder cannot be listed", path_));
    for (const std::string& name : names) {
      const bool ours = name == "." || name == ".." || name == "LOCK" || name == "FORMAT.new" || name == kLogName ||
                        name == kMasterKeyName || name == kGitIgnoreName || name.starts_with(kAuditLogName);
      // The data folder is the home of the packaged service, so its AWS credentials may be there before the first start.
      if (ours || name == "lost+found" || name == ".aws") continue;
      return Failure(Error{
          ErrorCode::kFormat,
          "The folder is not empty and not a data folder of Stator (it holds " + name + "); choose another" +
              (name.ends_with(".db") ? ". To copy the tables of DynamoDB Local, see docs/develop/migrating.md" : ""),
          path_});
    }
    return write_durably(files_, file, data_format_text(kDataFormat));
  }
  std::string contents;
  const leveldb::Status status = leveldb::ReadFileToString(&files_, file, &contents);
  if (!status.ok()) return Failure(to_error(status, "Cannot read the data folder's format", file));
  if (const auto format = parse_data_format(contents)) {
    format_ = *format;
    lost_rows_ = contents != data_format_text(format_);
    return {};
  }
  const auto needed = read_needed_build(files_, path_);
  return Failure(Error{ErrorCode::kFormat,
                       "The data folder has a format that this version does not know (\"" +
                           contents.substr(0, contents.find('\n')) +
                           "\"); run the version that wrote it" + (needed ? " (" + needed->build + ")" : "") +
                           (is_later_data_format(contents) ? "" : ", or `stator repair` if the file is damaged"),
                       file});
}

Result<void> DataFolder::mark_lost_rows(bool lost) {
  if (lost_rows_ == lost) return {};
  auto written = write_durably(files_, path_ + "/FORMAT", data_format_text(format_, lost));
  if (written) lost_rows_ = lost;
  return written;
}

Result<void> DataFolder::prepare_for_format(uint32_t format) {
  if (format <= format_ && !lost_rows_) return {};
  format = std::max(format, format_);
  for (const std::string& folder : {log_path(), items_path()}) {
    std::vector<std::string> names;
    if (const leveldb::Status listed = files_.GetChildren(folder, &names); !listed.ok())
      return Failure(to_error(listed, "Cannot read the data folder", folder));
    if (std::ranges::any_of(names, [](const std::string& name) { return name != "." && name != ".."; })) return {};
  }
  if (auto written = write_durably(files_, path_ + "/FORMAT", data_format_text(format)); !written) return written;
  format_ = format;
  lost_rows_ = false;
  return {};
}

Result<void> DataFolder::read_incarnation() {
  const std::string file = path_ + "/INCARNATION";
  if (!files_.FileExists(file)) {
    if (!files_.FileExists(items_path() + "/CURRENT")) return renew_incarnation();
    return Failure(Error{ErrorCode::kCorruption, "The data folder has a store, and its incarnation is missing", file});
  }
  std::string contents;
  const leveldb::Status status = leveldb::ReadFileToString(&files_, file, &contents);
  if (!status.ok()) return Failure(to_error(status, "Cannot read the data folder's incarnation", file));
  if (!contents.empty() && contents.back() == '\n') contents.pop_back();
  if (!is_incarnation(contents)) {
    return Failure(Error{ErrorCode::kCorruption,
                         "The data folder's incarnation is damaged", file});
  }
  incarnation_ = contents;
  return {};
}

Result<void> DataFolder::renew_incarnation() {
  const std::string incarnation = model::hex_of(os::random_bytes(kIncarnationBytes));
  if (auto written = write_durably(files_, path_ + "/INCARNATION", incarnation + "\n"); !written)
    return written;
  incarnation_ = incarnation;
  return {};
}

// WIPING is there before the first file goes and until the new incarnation is: otherwise a crash between
// could leave an empty folder under the old name, which would vote again (protocol 5).
Result<void> DataFolder::finish_wipe() {
  leveldb::Status status = remove_folder(files_, path_ + "/stores", 3);
  if (!status.ok()) return Failure(to_error(status, "Cannot wipe the data folder", path_));
  if (auto removed = remove_cluster_file(files_, path_); !removed) return removed;
  status = files_.sync_directory(path_);
  if (!status.ok()) return Failure(to_error(status, "Cannot wipe the data folder", path_));
  if (auto renewed = renew_incarnation(); !renewed) return renewed;
  if (std::exchange(lost_rows_, false)) {
    if (auto written = write_durably(files_, path_ + "/FORMAT", data_format_text(format_)); !written) return written;
  }
  status = files_.RemoveFile(path_ + "/WIPING");
  if (status.ok()) status = files_.sync_directory(path_);
  if (!status.ok()) return Failure(to_error(status, "Cannot wipe the data folder", path_));
  return {};
}

Result<void> DataFolder::wipe() {
  if (auto marked = write_durably(files_, path_ + "/WIPING", "\n"); !marked) return marked;
  return finish_wipe();
}

uint32_t format_of_files(FileSystem& files, const std::string& folder) {
  if (files.FileExists(folder + "/stores/0/items-1") || files.FileExists(folder + "/stores/0/log/CHECKPOINT"))
    return kDataFormatStriped;
  return files.FileExists(folder + "/KEYS") ? kDataFormatEncrypted : kDataFormat;
}

Result<void> wipe_data_folder(FileSystem& files, const std::string& path) {
  auto folder = DataFolder::open(files, path);
  if (!folder) return Failure(std::move(folder.error()));
  return (*folder)->wipe();
}

}  // namespace stator::storage
