// Opening what is left of a damaged store (store.h). Each attempt works on staged files of its own, so none sees what an earlier
// one did.
#include "storage/files/durable_file.h"
#include "storage/files/env_memory.h"
#include "storage/files/manifest.h"
#include "storage/store.h"

namespace stator::storage {
namespace {

// The incarnation is compared with the log's later, so any will do here.
Result<void> replace_identity_files(FileSystem& files, const std::string& path, StorageObserver& observer) {
  std::string text;
  (void)leveldb::ReadFileToString(&files, path + "/FORMAT", &text);
  const uint32_t format = format_of_files(files, path);
  const auto stated = parse_data_format(text);
  const bool fits = stated && (*stated == kDataFormatStriped) == (format == kDataFormatStriped);
  if (!fits && !is_later_data_format(text)) {
    observer.damage_found({ErrorCode::kCorruption, "The data folder's format is missing or damaged", path + "/FORMAT"});
    if (auto written = write_durably(files, path + "/FORMAT", data_format_text(format)); !written) return written;
  }
  (void)leveldb::ReadFileToString(&files, path + "/INCARNATION", &text);
  if (text.ends_with('\n')) text.pop_back();
  return is_incarnation(text) ? Result<void>() : write_durably(files, path + "/INCARNATION", std::string(32, '0'));
}

}  // namespace

Result<std::unique_ptr<Store>> Store::salvage(FileSystem& files, const std::string& path, StorageObserver& observer,
                                              StoreOptions options) {
  options.defer_changes = true;
  options.items.background = options.log.background = DatabaseEnv::Background::kManual;  // compactions would fill the memory
  for (const Salvage level : {Salvage::kTablesAndLog, Salvage::kManifests, Salvage::kStripesAsTheyAre}) {
    std::unique_ptr<Store> store(new Store(files, level));
    auto opened = replace_identity_files(store->files_, path, observer);
    if (opened) opened = store->open_parts(path, options, observer);
    if (opened) return store;
    if (opened.error().code != ErrorCode::kCorruption || level == Salvage::kStripesAsTheyAre) return Failure(opened.error());
    observer.damage_found(opened.error());
  }
  return Failure(Error{});  // the last level has returned
}

Result<void> Store::rebuild_manifests(size_t stripes, StorageObserver& observer) {
  const auto report = [&](const Error& damage) { observer.damage_found(damage); };
  const auto unknown_loss = [this](const std::string& file) { lost_rows_->accept({{file, {}, {}}}); };
  for (size_t i = 0; i < stripes; ++i) {
    const std::string path = stripe_path(folder_->items_path(), i);
    (void)files_.CreateDir(path);
    if (auto rebuilt = rebuild_manifest(files_, path, report, unknown_loss); !rebuilt) return rebuilt;
  }
  return {};
}

Result<std::unique_ptr<LogStore>> Store::empty_log(const EngineOptions& options) {
  empty_files_ = memory_file_system();
  return LogStore::open_segments(*empty_files_, "/log", options, no_observer(), log_report_);
}

}  // namespace stator::storage
