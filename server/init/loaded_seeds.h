// LoadedSeeds: a copy of what --init has loaded, from which a reset restores single items. The calls block. Several threads may
// load at once, but no other call may overlap with a load.
#pragma once

#include <atomic>
#include <map>
#include <set>
#include <string>
#include <unordered_map>

#include "os/mutex.h"
#include "server/init/stream_renewal.h"
#include "server/init/table_loader.h"

namespace stator::server {

// The tables that do not fit are loaded again after each write.
inline constexpr size_t kSeedCopyBytesMax = 256 * 1024 * 1024;

// What has happened to a table since the last reset.
struct SeedChanges {
  std::set<std::string> keys;  // that may have been written, as JSON
  uint64_t write_units = 0;
  bool has_consumers = false;  // they expect a new stream, even if nothing was written
};

class LoadedSeeds {
 public:
  // For InitTarget::before_load.
  SeedTaker begin_load(const InitTable& planned);
  // Notes the table's stream at the end of the load. Without this, a reset cannot replace that stream.
  void set_stream(const std::string& table, const StreamOutline& stream);
  // Whether the table was loaded from this definition and these files, and none has changed since.
  bool is_current(const InitTable& planned) const;
  // Restores the items that were written or have expired. Returns false if the table has to be created again instead. May leave
  // the table's stream off until renew_streams(). REQUIRES: is_current(planned) has been true.
  bool restore(client::ClusterApi& api, const InitTable& planned, SeedChanges changes, const std::stop_token& stop);
  // Replaces the streams that restore() has ended by ones that have only the records of the load.
  model::Result<void, std::string> renew_streams(client::ClusterApi& api, const std::stop_token& stop);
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
    std::optional<StreamOutline> stream;  // at the end of the load
    uint64_t replaced_streams = 0;
    uint64_t replaced_bytes = 0;  // an estimate of their records
    bool is_stream_off = false;
  };

  static bool end_stream_for_renewal(client::ClusterApi& api, const std::string& table, const SeedChanges& changes, Seed& seed,
                                     const std::stop_token& stop);

  mutable os::Mutex mutex_;
  std::map<std::string, Seed> seeds_ GUARDED_BY(mutex_);
  std::atomic<size_t> bytes_{0};
};

}  // namespace stator::server
