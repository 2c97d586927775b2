// An unnamed file comes from O_TMPFILE, and gets its name through its link in /proc.
#include "os/durable_file.h"

#include <fcntl.h>
#include <linux/limits.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <tuple>
#include <utility>

namespace stator::os {
namespace {

std::error_code last_error() { return {errno, std::generic_category()}; }

std::string link_in_proc(const Descriptor& file) { return "/proc/self/fd/" + std::to_string(file.get()); }

bool give_name(const Descriptor& file, const std::string& path) {
  return ::linkat(AT_FDCWD, link_in_proc(file).c_str(), AT_FDCWD, path.c_str(), AT_SYMLINK_FOLLOW) == 0;
}

// Whether a crash or a full disk has left a part of a line at the end of the file, which has `size` bytes.
bool ends_within_line(const std::string& path, off_t size) {
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  char last = '\n';
  return size > 0 && ::pread(file.get(), &last, 1, size - 1) == 1 && last != '\n';
}

// Makes the name of an existing file durable.
std::error_code sync_folder_of(const std::string& path) {
  std::error_code error;
  const std::filesystem::path real = std::filesystem::canonical(path, error);
  if (error) return error;
  const Descriptor folder(::open(real.parent_path().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (folder.get() < 0 && errno == EACCES) return {};  // a folder that may only be written to cannot be synced
  // Some network file systems cannot sync a folder, and report EINVAL.
  if (folder.get() < 0 || (::fsync(folder.get()) != 0 && errno != EINVAL)) return last_error();
  return {};
}

// The system's text, "Device or resource busy", names neither the cause nor a remedy.
std::error_code mounted_file_error() {
  struct Category final : std::error_category {
    const char* name() const noexcept override { return "mounted file"; }
    std::string message(int) const override {
      return "a file that is mounted by itself cannot be replaced, so mount its folder instead";
    }
  };
  static const Category category;
  return {EBUSY, category};
}

// In a folder such as /tmp, another account may have created the file in order to receive its next contents.
bool may_be_planted(const struct statx& file, const std::filesystem::path& folder) {
  struct stat status{};
  if (file.stx_uid == ::geteuid()) return false;
  return ::stat(folder.c_str(), &status) != 0 || ((status.st_mode & S_IWOTH) != 0 && status.st_uid != file.stx_uid);
}

// Gives a private `file` the owner, group and ACL of `old`, as far as this process may, and then `mode`.
void inherit_access(int file, const std::string& old_path, const struct statx& old, mode_t mode) {
  constexpr char kAclName[] = "system.posix_acl_access";
  // Another group gets no more than everybody had.
  if (::fchown(file, static_cast<uid_t>(-1), old.stx_gid) != 0)
    mode &= ~mode_t{S_IRWXG} | ((old.stx_mode & mode_t{S_IRWXO}) << 3U);
  // With an ACL, the group's bits are only a mask, and would grant too much without it.
  if ((mode & S_IRWXG) != 0) {
    std::string acl(XATTR_SIZE_MAX, '\0');
    const ssize_t size = ::lgetxattr(old_path.c_str(), kAclName, acl.data(), acl.size());
    if (size > 0 && ::fsetxattr(file, kAclName, acl.data(), static_cast<size_t>(size), 0) != 0) mode &= ~mode_t{S_IRWXG};
  }
  ::fchmod(file, mode);
  std::ignore = ::fchown(file, old.stx_uid, static_cast<gid_t>(-1));  // only root can give a file away
}

}  // namespace

std::error_code write_all(int descriptor, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t written = ::write(descriptor, bytes.data(), bytes.size());
    if (written < 0 && errno != EINTR) return last_error();
    if (written > 0) bytes.remove_prefix(static_cast<size_t>(written));
  }
  return {};
}

FileReplacement::FileReplacement(std::string path) : path_(std::move(path)) {}

FileReplacement::~FileReplacement() {
  if (is_at_unfinished_path()) ::unlink(unfinished_path().c_str());
}

std::error_code FileReplacement::open(mode_t mode) {
  ::unlink(unfinished_path().c_str());  // a leftover would keep its mode, and may be a link
  const std::filesystem::path folder = std::filesystem::path(path_).parent_path() / ".";
  struct statx old{};
  const bool replaces =
      ::statx(AT_FDCWD, path_.c_str(), AT_SYMLINK_NOFOLLOW, STATX_BASIC_STATS, &old) == 0 && S_ISREG(old.stx_mode);
  if (replaces && (old.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0) return mounted_file_error();
  if (replaces) mode &= old.stx_mode;
  const bool inherits = replaces && !may_be_planted(old, folder);
  const mode_t first_mode = inherits ? mode & kOwnerOnlyMode : mode;
  file_.reset(::open(folder.c_str(), O_WRONLY | O_TMPFILE | O_CLOEXEC, first_mode));
  unnamed_ = file_.get() >= 0 && ::access(link_in_proc(file_).c_str(), F_OK) == 0;
  if (!unnamed_) file_.reset(::open(unfinished_path().c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, first_mode));
  if (file_.get() < 0) return last_error();
  if (inherits) inherit_access(file_.get(), path_, old, mode);
  return {};
}

std::error_code FileReplacement::commit() {
  if (::fsync(file_.get()) != 0) return last_error();
  // A link cannot replace an existing file.
  if (!unnamed_ || !give_name(file_, path_)) {
    if (const std::error_code error = rename_into_place()) return error;
  }
  // The number of links belongs to the file, so syncing the folder need not cover it.
  if (unnamed_ && ::fsync(file_.get()) != 0) return last_error();
  return sync_folder_of(path_);
}

std::error_code FileReplacement::rename_into_place() const {
  if (unnamed_ && !give_name(file_, unfinished_path())) return last_error();
  // Another process that writes the same path has taken the name for its own incomplete file.
  if (!is_at_unfinished_path()) return std::make_error_code(std::errc::device_or_resource_busy);
  if (std::rename(unfinished_path().c_str(), path_.c_str()) == 0) return {};
  return errno == EBUSY ? mounted_file_error() : last_error();  // before Linux 5.8, open() cannot tell
}

bool FileReplacement::is_at_unfinished_path() const {
  struct stat own{}, named{};
  return file_.get() >= 0 && ::fstat(file_.get(), &own) == 0 && ::lstat(unfinished_path().c_str(), &named) == 0 &&
         own.st_ino == named.st_ino;
}

std::error_code replace_file(const std::string& path, std::string_view contents, mode_t mode) {
  FileReplacement file(path);
  std::error_code error = file.open(mode);
  if (!error) error = write_all(file.descriptor(), contents);
  return error ? error : file.commit();
}

std::error_code append_line_durably(const std::string& path, std::string_view line) {
  const Descriptor file(::open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, kUsualFileMode));
  struct stat status{};
  if (file.get() < 0 || ::flock(file.get(), LOCK_EX) != 0 || ::fstat(file.get(), &status) != 0) return last_error();
  const bool regular = S_ISREG(status.st_mode);
  std::string text = regular && ends_within_line(path, status.st_size) ? "\n" : "";
  text.append(line).push_back('\n');
  if (const std::error_code error = write_all(file.get(), text); error || !regular) return error;
  return ::fdatasync(file.get()) == 0 ? sync_folder_of(path) : last_error();
}

}  // namespace stator::os
