// LoadedSeeds: a copy of what --init has loaded, from which a reset restores single items. The calls block. Several threads may
// load at once, but no other call may overlap with a load.
#pragma once

#include <atomic>
#include <map>
#include <set>
#include <string>
#include <unordered_map>

#include "os/mutex.h"
#include "server/init/table_loader.h"

namespace stator::server {

// The tables that do not fit are loaded again after each write.
inline constexpr size_t kSeedCopyBytesMax = 256 * 1024 * 1024;

class LoadedSeeds {
 public:
  // For InitTarget::before_load.
  SeedTaker begin_load(const InitTable& planned);
  // Whether the table was loaded from this definition and these files, and none has changed since.
  bool is_current(const InitTable& planned) const;
  // Restores the items with these keys, and those that have expired. Returns false if the table has to be created again instead.
  // REQUIRES: is_current(planned) has been true.
  bool restore(client::ClusterApi& api, const InitTable& planned, std::set<std::string> keys) const;
  void keep_only(const std::set<std::string>& tables);

 private:
  struct Seed {
    std::string source;  // the definition and the names of the files
    FileVersions files;
    std::unordered_map<std::string, std::string> items;  // as in BatchWriter::Entry
    std::multimap<uint32_t, std::string> keys_by_expiry;
    uint32_t first_expiry = UINT32_MAX;
    size_t bytes = 0;
    bool has_all_items = true;
  };

  mutable os::Mutex mutex_;
  std::map<std::string, Seed> seeds_ GUARDED_BY(mutex_);
  std::atomic<size_t> bytes_{0};
};

}  // namespace stator::server
