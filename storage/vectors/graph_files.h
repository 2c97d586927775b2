// The files of saved graphs, DIR/stores/0/vectors/PARTITION.graph. Each ends with the seal of a table file (table_seal.h). They
// hold nothing that the rows cannot give again, so a damaged one is reported and deleted. Blocks; any thread.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "model/ids.h"
#include "storage/files/file_check.h"
#include "storage/files/layout.h"
#include "storage/files/observer.h"
#include "storage/vectors/saved_graph.h"

namespace stator::storage {

class GraphFiles {
 public:
  GraphFiles(DataFolder& folder, StorageObserver& observer)
      : files_(folder.files()), path_(folder.vectors_path()), observer_(observer) {}

  // One thread at a time calls these for a partition. load() returns no graphs if they cannot be read.
  SavedGraphs load(model::PartitionId partition) const;
  Result<void> save(model::PartitionId partition, std::string encoded) const;
  void remove(model::PartitionId partition) const;
  bool exists(model::PartitionId partition) const { return files_.FileExists(path_of(partition)); }

  // Those that have a file, also an unfinished one.
  std::vector<model::PartitionId> partitions() const;
  // Returns the number of damaged files.
  size_t scrub(const Pace& pace) const;

 private:
  std::string path_of(model::PartitionId partition) const { return path_ + "/" + std::to_string(partition.value) + ".graph"; }
  void discard_damaged(const std::string& path) const;

  FileSystem& files_;
  const std::string path_;
  StorageObserver& observer_;
};

}  // namespace stator::storage
