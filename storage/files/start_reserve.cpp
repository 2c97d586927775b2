// fallocate() beyond the end of a file takes the blocks, and truncate() frees them.
#include "storage/files/start_reserve.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>

#include "storage/files/env.h"

namespace stator::storage {
namespace {

constexpr uint64_t kDiscardReserveBytes = uint64_t{4} << 20U;

// Earlier releases and the recovery commands ignore what is in scratch/.
std::string start_reserve_path(const std::string& data_folder) { return data_folder + "/scratch/reserve"; }
std::string discard_reserve_path(const std::string& data_folder) { return start_reserve_path(data_folder) + "-discard"; }

uint64_t allocated_bytes_of(const std::string& path) {
  struct stat status{};
  return ::stat(path.c_str(), &status) == 0 ? static_cast<uint64_t>(status.st_blocks) * S_BLKSIZE : 0;
}

uint64_t write_ahead_log_bytes(const std::string& data_folder) {
  uint64_t bytes = 0;
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator file(data_folder + "/stores", error), end; file != end;
       file.increment(error)) {
    const std::filesystem::path& path = file->path();
    if (path.extension() == ".log" && path.parent_path().filename().native().starts_with("items"))
      bytes += allocated_bytes_of(path);
  }
  return bytes;
}

Result<void> keep_reserve_file(const std::string& path, uint64_t bytes, uint64_t growth_max) {
  const uint64_t held = allocated_bytes_of(path);
  const bool shrinks = held / 2 > bytes;
  if (bytes > held) bytes = held + std::min(bytes - held, growth_max);
  if (bytes <= held && !shrinks) return {};
  ::mkdir(directory_of(path).c_str(), S_IRWXU);
  const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW | (shrinks ? O_TRUNC : 0), S_IRUSR | S_IWUSR);
  const bool kept = file >= 0 && (bytes == 0 || ::fallocate(file, FALLOC_FL_KEEP_SIZE, 0, static_cast<off_t>(bytes)) == 0);
  const int error = errno;
  if (file >= 0) ::close(file);
  if (kept || error == EOPNOTSUPP) return {};
  return Failure(Error{ErrorCode::kIo, std::string("Cannot set space aside for the next start: ") + std::strerror(error), path});
}

bool empty_reserve_file(const std::string& path) {
  const int file = ::open(path.c_str(), O_WRONLY | O_TRUNC | O_CLOEXEC | O_NOFOLLOW);
  if (file < 0) return false;
  ::fsync(file);  // ext4 reuses freed blocks only after its journal has been committed
  ::close(file);
  return true;
}

}  // namespace

uint64_t bytes_rewritten_at_start(const std::string& data_folder, uint64_t write_ahead_bytes) {
  constexpr uint64_t kSmallFilesBytes = uint64_t{1} << 20U;
  std::filesystem::path newest;
  std::error_code error;
  for (std::filesystem::directory_iterator file(data_folder + "/stores/0/log", error), end; file != end; file.increment(error)) {
    if (file->path().extension() == ".log") newest = std::max(newest, file->path());
  }
  return allocated_bytes_of(newest) + (2 * write_ahead_bytes) + kSmallFilesBytes;
}

Result<void> keep_start_reserve(const std::string& data_folder, uint64_t bytes, uint64_t growth_max) {
  return keep_reserve_file(start_reserve_path(data_folder), bytes, growth_max);
}

Result<void> keep_discard_reserve(const std::string& data_folder, uint64_t growth_max) {
  return keep_reserve_file(discard_reserve_path(data_folder), kDiscardReserveBytes, growth_max);
}

void release_discard_reserve(const std::string& data_folder) {
  if (disk_file_system()->free_bytes(data_folder) < kDiscardReserveBytes) empty_reserve_file(discard_reserve_path(data_folder));
}

bool lacks_start_reserve_support(const std::string& data_folder) {
  constexpr uint64_t kProbeBytes = uint64_t{64} << 10U;
  const std::string path = start_reserve_path(data_folder) + "-probe";
  ::mkdir(directory_of(path).c_str(), S_IRWXU);
  const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, S_IRUSR | S_IWUSR);
  if (file < 0) return false;
  const bool succeeded = ::fallocate(file, FALLOC_FL_KEEP_SIZE, 0, kProbeBytes) == 0;
  const bool lacks = succeeded ? allocated_bytes_of(path) < kProbeBytes : errno == EOPNOTSUPP;
  ::close(file);
  ::unlink(path.c_str());
  return lacks;
}

uint64_t release_start_reserve(const std::string& data_folder) {
  const std::string path = start_reserve_path(data_folder);
  const uint64_t held = allocated_bytes_of(path);
  // The reserve is smaller than what a start needs if the logs have just grown, or if the disk had no room for it.
  const uint64_t rewritten = bytes_rewritten_at_start(data_folder, write_ahead_log_bytes(data_folder));
  if (held + rewritten <= disk_file_system()->free_bytes(data_folder)) return 0;
  return empty_reserve_file(path) ? held : 0;
}

}  // namespace stator::storage
