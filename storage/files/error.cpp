// Names of the error codes, and the translation of LevelDB's statuses, which carry the system's reason only
// as text.
#include "storage/files/error.h"

#include <cerrno>
#include <cstring>

#include "storage/files/status.h"

namespace stator::storage {

ErrorCode code_of(const leveldb::Status& status) {
  const std::string text = status.ToString();
  const auto mentions = [&text](const char* words) { return text.find(words) != std::string::npos; };
  if (status.IsCorruption()) return ErrorCode::kCorruption;
  if (mentions("No space left on device") || mentions("Disk quota exceeded")) return ErrorCode::kNoSpace;
  if (mentions("Permission denied") || mentions("Read-only file system") ||
      mentions("Operation not permitted")) {
    return ErrorCode::kPermission;
  }
  if (mentions("already held by process") || mentions("Resource temporarily unavailable"))
    return ErrorCode::kLocked;
  return ErrorCode::kIo;
}

bool is_damage(const leveldb::Status& status) {
  return status.IsCorruption() || status.ToString().find("Input/output error") != std::string::npos;
}

std::string table_named_by(const leveldb::Status& status, const std::string& database) {
  constexpr std::string_view kSuffix = ".ldb";
  const std::string text = status.ToString();
  const size_t begin = text.find(database + "/");
  if (begin == std::string::npos) return {};
  const size_t suffix = text.find_first_not_of("0123456789", begin + database.size() + 1);
  if (suffix == std::string::npos || text.compare(suffix, kSuffix.size(), kSuffix) != 0) return {};
  return text.substr(begin, suffix + kSuffix.size() - begin);
}

bool is_missing_file(const leveldb::Status& status) {
  return status.IsNotFound() || status.ToString().find("File not found") != std::string::npos;
}

bool is_no_folder(const leveldb::Status& status) {
  const auto is = [text = status.ToString()](int error) { return text.ends_with(std::strerror(error)); };
  return status.IsNotFound() || is(ENOTDIR) || is(ENAMETOOLONG) || is(ELOOP);
}

Error to_error(const leveldb::Status& status, const std::string& what, const std::string& path) {
  return Error{code_of(status), what + ": " + status.ToString(), path};
}

}  // namespace stator::storage
