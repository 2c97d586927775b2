// pread behind LevelDB's interface (read_file.h).
#include "storage/files/read_file.h"

#include <fcntl.h>
#include <sys/resource.h>
#include <sys/uio.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <memory>

#include "os/executor.h"
#include "storage/files/read_scope.h"

namespace stator::storage {

namespace {

// No read of a usual block from the page cache takes this long.
constexpr std::chrono::microseconds kDiskReadTimeMin{100};

std::atomic<uint64_t> descriptors_kept{0};

uint64_t descriptors_max() {
  struct rlimit limit;
  return ::getrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_cur / 2 : 0;
}

leveldb::Status failure(const std::string& name) {
  const int error = errno;
  return error == ENOENT ? leveldb::Status::NotFound(name, std::strerror(error))
                         : leveldb::Status::IOError("read " + name, std::strerror(error));
}

class ReadFile final : public leveldb::RandomAccessFile {
 public:
  // Takes the descriptor.
  ReadFile(std::string name, int descriptor) : name_(std::move(name)), descriptor_(descriptor) {
    if (descriptors_kept.fetch_add(1) < descriptors_max()) return;
    --descriptors_kept;
    ::close(descriptor_);
    descriptor_ = -1;
  }
  ~ReadFile() override {
    if (descriptor_ < 0) return;
    ::close(descriptor_);
    --descriptors_kept;
  }

  leveldb::Status Read(uint64_t offset, size_t size, leveldb::Slice* result, char* scratch) const override {
    const os::DiskCall call(os::DiskUse::kRead);
    *result = leveldb::Slice();
    const bool is_probe = ReadScope::take_probe();
    if (descriptor_ >= 0) return read(descriptor_, is_probe, offset, size, result, scratch);
    if (is_probe && !may_guess()) return ReadScope::fail_probe();  // open() may wait too
    const int descriptor = ::open(name_.c_str(), O_RDONLY | O_CLOEXEC);
    if (descriptor < 0) return failure(name_);
    const leveldb::Status status = read(descriptor, is_probe, offset, size, result, scratch);
    ::close(descriptor);
    return status;
  }

 private:
  // Only a reader may risk a wait. Other threads that probe serve many requests, or drive Raft.
  static bool may_guess() { return DiskWaiter::current() != nullptr; }

  leveldb::Status read(int descriptor, bool is_probe, uint64_t offset, size_t size, leveldb::Slice* result, char* scratch) const {
    if (has_nowait_.load(std::memory_order_relaxed)) {
      if (!is_probe) return read_all(descriptor, offset, size, result, scratch);
      const iovec buffer{scratch, size};
      const ssize_t got = ::preadv2(descriptor, &buffer, 1, static_cast<off_t>(offset), RWF_NOWAIT);
      if (got == static_cast<ssize_t>(size)) {
        *result = leveldb::Slice(scratch, size);
        return leveldb::Status::OK();
      }
      if (got >= 0 || errno == EAGAIN || errno == EINTR) return ReadScope::fail_probe();
      has_nowait_.store(false, std::memory_order_relaxed);
    }
    // Some file systems, such as overlayfs, do not tell whether a read would wait. There, the file's last read predicts it.
    if (is_probe && (!may_guess() || was_slow_.load(std::memory_order_relaxed))) return ReadScope::fail_probe();
    const auto begin = std::chrono::steady_clock::now();
    leveldb::Status status = read_all(descriptor, offset, size, result, scratch);
    was_slow_.store(std::chrono::steady_clock::now() - begin >= kDiskReadTimeMin, std::memory_order_relaxed);
    return status;
  }

  // Less than `size` only at the file's end: LevelDB takes it for a truncated block.
  leveldb::Status read_all(int descriptor, uint64_t offset, size_t size, leveldb::Slice* result, char* scratch) const {
    size_t done = 0;
    while (done < size) {
      const ssize_t got = ::pread(descriptor, scratch + done, size - done, static_cast<off_t>(offset + done));
      if (got < 0 && errno == EINTR) continue;
      if (got < 0) return failure(name_);
      if (got == 0) break;
      done += static_cast<size_t>(got);
    }
    *result = leveldb::Slice(scratch, done);
    return leveldb::Status::OK();
  }

  const std::string name_;
  int descriptor_;  // -1: none is kept
  mutable std::atomic<bool> has_nowait_{true};
  mutable std::atomic<bool> was_slow_{false};
};

}  // namespace

leveldb::Status open_for_reads(const std::string& name, leveldb::RandomAccessFile** file) {
  const os::DiskCall call(os::DiskUse::kRead);
  *file = nullptr;
  const int descriptor = ::open(name.c_str(), O_RDONLY | O_CLOEXEC);
  if (descriptor < 0) return failure(name);
  *file = new ReadFile(name, descriptor);
  return leveldb::Status::OK();
}

}  // namespace stator::storage
