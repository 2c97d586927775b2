// ArchiveServices from NodeOptions.
#include "actors/node/archive_services.h"

#include <algorithm>
#include <utility>

#include "api/internal/requirements.h"
#include "archive/folder_store.h"
#include "cluster/metadata/state_view.h"
#include "storage/files/start_reserve.h"

namespace stator::actors {
namespace {

// Between two successive leaders: a node that is more than a second off leads nothing.
constexpr uint64_t kLeaderClockMarginMicros = 3'000'000;

// A start may flush and compact all stripes, whereas the engine's estimate is for those that work at once. The log begins a new
// segment too.
storage::Result<void> adjust_start_reserve(const NodeStorage& node, uint64_t bytes_max) {
  constexpr uint64_t kNewLogBytes = uint64_t{8} << 20U;
  const std::string& path = node.store->folder().path();
  if (auto kept = storage::keep_discard_reserve(path, node.disk->room_for_jobs()); !kept) return kept;
  const auto& engine = node.store->items().engine();
  const uint64_t spare = engine.spare_bytes(), free = node.files->free_bytes(path);
  if (spare == 0) return {};  // the estimate is unknown, and the reserve must not shrink now
  const uint64_t wanted = kNewLogBytes + engine.stripes() * (free - std::min(free, spare));
  // A start copies the write-ahead logs and writes them into tables before it deletes any, so that part has no limit.
  uint64_t buffered = 0;
  for (size_t i = 0; i < engine.stripes(); ++i) buffered += engine.stripe(i).room_for_compaction(/*dead_bytes=*/UINT64_MAX);
  const uint64_t bytes =
      std::max(std::min(wanted + buffered, bytes_max + 2 * buffered), storage::bytes_rewritten_at_start(path, buffered));
  return storage::keep_start_reserve(path, bytes, node.disk->room_for_jobs());
}

// Only once all nodes encrypt is it certain that they share a master key. An upgrade that can still be taken back changes
// nothing.
bool encrypts_existing_archive(const cluster::ClusterState* state) {
  constexpr uint32_t kEncryptedArchiveFormatVersion = 14;
  return state != nullptr && state->active_version >= kEncryptedArchiveFormatVersion &&
         api::find_requirements(cluster::StateView(*state)).required.is_strongest(model::Protection::kEncryptData);
}

}  // namespace

ArchiveServices archive_services(const NodeOptions& options, const NodeStorage& storage, NodeContext& context,
                                 monitoring::Metrics& metrics) {
  ArchiveServices services;
  const storage::DataFolder& folder = storage.store->folder();
  const std::shared_ptr<storage::FileSystem> files(std::shared_ptr<void>(), storage.files);  // not owned
  services.disk = std::make_shared<archive::DiskBudget>(folder.path(), [&storage] { return storage.disk->room_for_jobs(); });
  if (options.keeps_start_reserve)
    services.keep_start_reserve = [&storage, most = options.disk_reserve_bytes] { return adjust_start_reserve(storage, most); };
  if (options.archive) {
    options.archive->use_budget(services.disk);
    services.store = std::make_shared<archive::ArchiveStore>(options.archive, options.archive_address, options.master_keys);
  } else if (!options.cluster) {
    // Its address stays the same when the data folder moves.
    auto objects = std::make_shared<archive::FolderStore>(files, folder.path() + "/archive");
    objects->use_budget(services.disk);
    services.store = std::make_shared<archive::ArchiveStore>(std::move(objects), "DATA-DIR/archive", options.master_keys);
  }
  if (services.store && options.encrypted) {
    services.store->encrypt_when(
        [&context, alone = !options.cluster] { return alone || encrypts_existing_archive(context.state().get()); });
  }
  services.encrypted = options.encrypted;
  services.buckets_in_data_folder = !options.buckets;
  services.buckets = options.buckets;
  if (!services.buckets) services.buckets = std::make_shared<archive::FolderBuckets>(files, folder.path() + "/s3");
  services.bucket_rules = options.bucket_rules;
  services.bucket_rules.disk = services.disk;
  services.memory = storage.memory->background;
  services.scratch = {archive::files_within_budget(*files, services.disk), folder.path() + "/scratch", options.encrypted};
  services.node = &context;
  if (options.region) services.regions = options.region->transport;
  services.background = storage.background;
  services.metrics = &metrics;
  services.clock_margin_micros = options.cluster ? kLeaderClockMarginMicros : 0;
  services.interval = options.archive_interval;
  return services;
}

}  // namespace stator::actors
