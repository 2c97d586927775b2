// ArchiveServices from NodeOptions.
#include "actors/node/archive_services.h"

#include <utility>

#include "archive/folder_store.h"

namespace stator::actors {
namespace {

// Between two successive leaders: a node that is more than a second off leads nothing.
constexpr uint64_t kLeaderClockMarginMicros = 3'000'000;

}  // namespace

ArchiveServices archive_services(const NodeOptions& options, const NodeStorage& storage, NodeContext& context,
                                 std::shared_ptr<BuildPace> pace, monitoring::Metrics& metrics) {
  ArchiveServices services;
  const storage::DataFolder& folder = storage.store->folder();
  const std::shared_ptr<storage::FileSystem> files(std::shared_ptr<void>(), storage.files);  // not owned
  if (options.archive) {
    services.store = std::make_shared<archive::ArchiveStore>(options.archive, options.archive_address, options.master_keys);
  } else if (!options.cluster) {
    // Its address stays the same when the data folder moves.
    auto objects = std::make_shared<archive::FolderStore>(files, folder.path() + "/archive");
    services.store = std::make_shared<archive::ArchiveStore>(std::move(objects), "DATA-DIR/archive", options.master_keys);
  }
  services.encrypted = options.encrypted;
  services.buckets_in_data_folder = !options.buckets;
  services.buckets = options.buckets;
  if (!services.buckets) services.buckets = std::make_shared<archive::FolderBuckets>(files, folder.path() + "/s3");
  services.bucket_rules = options.bucket_rules;
  services.scratch = {files, folder.path() + "/scratch", options.encrypted};
  services.node = &context;
  if (options.region) services.regions = options.region->transport;
  services.pace = std::move(pace);
  services.metrics = &metrics;
  services.clock_margin_micros = options.cluster ? kLeaderClockMarginMicros : 0;
  services.interval = options.archive_interval;
  return services;
}

}  // namespace stator::actors
