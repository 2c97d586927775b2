// DiskBudget: the room that all jobs of a node share on the file system of its data folder. It is measured rather than counted,
// so it includes what other processes write and needs no record of deletions. Other file systems have no clients to protect, and
// jobs may use all of their space. Any thread; calls block.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "archive/object_store.h"
#include "os/mutex.h"
#include "storage/files/env.h"

namespace stator::archive {

class DiskBudget {
 public:
  // Keeps other jobs from the room until it is destroyed, by when the file system counts the bytes itself.
  using Claim = std::shared_ptr<void>;

  // `room` measures how many more bytes jobs may write beside `data_folder`.
  DiskBudget(std::string data_folder, std::function<uint64_t()> room)
      : data_folder_(std::move(data_folder)), room_(std::move(room)) {}

  // For a file in `folder`, which exists. Fails with kNoSpace. The budget outlives the claim.
  Result<Claim> claim(const std::string& folder, uint64_t bytes);
  uint64_t room() const { return room_(); }

 private:
  const std::string data_folder_;
  const std::function<uint64_t()> room_;
  os::Mutex mutex_;
  uint64_t claimed_ GUARDED_BY(mutex_) = 0;
};

// For a temporary LevelDB: new files fail as on a full disk when the budget is used up. `files` outlives the result.
std::shared_ptr<storage::FileSystem> files_within_budget(storage::FileSystem& files, std::shared_ptr<DiskBudget> budget);

}  // namespace stator::archive
