// Manifests in a store, and the names of objects.
#include "archive/catalog.h"

#include <algorithm>

#include "archive/latest_manifest.h"
#include "model/checksum.h"
#include "model/stream.h"

namespace stator::archive {
namespace {

constexpr std::string_view kBackupsFolder = "backups/";

// Those before `earliest` are from before a gap.
Result<void> list_first_format_bases(const ObjectStore& store, const std::string& recovery, Progress& progress) {
  if (progress.earliest == model::Stamp{}) return {};
  const std::string prefix = recovery + "bases/";
  const auto names = store.list(prefix);
  if (!names) return Failure(names.error());
  for (const std::string& name : *names) {
    model::Stamp time;
    if (!parse_digits(std::string_view(name).substr(prefix.size(), kNumberDigits), time.micros)) continue;
    if (time >= progress.earliest && name == base_folder(recovery, time) + std::string(kBaseName))
      progress.bases.push_back({{name}, time, 0});
  }
  return {};
}

}  // namespace

Result<ObjectInfo> put_manifest(ObjectStore& store, const std::string& name, const Manifest& manifest) {
  const std::string bytes = encode_manifest(manifest);
  if (auto done = store.put(name, bytes); !done) return Failure(done.error());
  return ObjectInfo{name, bytes.size(), model::checksum_of({bytes})};
}

Result<Manifest> get_manifest(const ObjectStore& store, const ObjectInfo& object) {
  const auto bytes = get_object(store, object);
  if (!bytes) return Failure(bytes.error());
  auto manifest = decode_manifest(*bytes);
  if (!manifest) manifest.error().path = object.name;
  return manifest;
}

Result<std::optional<Progress>> read_progress(const ObjectStore& store, const std::string& recovery) {
  auto found = find_latest<Progress>(store, recovery + std::string(kProgressName));
  if (!found) return found;
  std::optional<Progress>& progress = *found;
  if (progress && progress->first_format) {
    if (auto listed = list_first_format_bases(store, recovery, *progress); !listed) return Failure(listed.error());
  }
  if (!progress || !progress->idle) return found;
  const auto mark = read_manifest<IdleMark>(store, {recovery + std::string(kIdleMarkName)});
  if (!mark && mark.error().code != storage::ErrorCode::kNotFound && mark.error().code != storage::ErrorCode::kCorruption)
    return Failure(mark.error());
  if (mark && mark->token == progress->token) {
    progress->time = std::max(progress->time, mark->time);
    progress->repeated.visit.to = std::max(progress->repeated.visit.to, mark->time);
  }
  return found;
}

std::string claim_name(uint64_t owner) { return std::string(kOwnersFolder) + padded_digits(owner) + ".json"; }
std::string shared_claim_name(uint64_t owner) { return std::string(kOwnersFolder) + padded_digits(owner) + "-shared.json"; }
std::string backup_folder(const std::string& id) { return std::string(kBackupsFolder) + id + "/"; }
std::string recovery_folder(const std::string& uuid, model::Stamp since) {
  return "tables/" + uuid + "/" + padded_digits(since.micros) + "/";
}
std::string recovery_of(const std::string& name) {
  size_t end = 0;
  for (int parts = 0; parts < 3; ++parts) {
    end = name.find('/', end) + 1;
    if (end == 0) break;
  }
  return name.substr(0, end);
}
std::string base_folder(const std::string& recovery, model::Stamp time) {
  return recovery + "bases/" + padded_digits(time.micros) + "/";
}
std::string changes_folder(const std::string& recovery, uint64_t partition) {
  return recovery + "changes/" + padded_digits(partition) + "/";
}
std::string changes_name(const std::string& recovery, uint64_t partition, uint64_t first, uint64_t last) {
  return changes_folder(recovery, partition) + padded_digits(first) + "-" + padded_digits(last) + std::string(kLinesSuffix);
}

std::optional<ChangesName> parse_changes_name(std::string_view name) {
  constexpr size_t kTail = 3 * kNumberDigits + 2;
  if (!name.ends_with(kLinesSuffix)) return std::nullopt;
  name.remove_suffix(kLinesSuffix.size());
  if (name.size() < kTail) return std::nullopt;
  name.remove_prefix(name.size() - kTail);
  ChangesName parsed;
  const bool ok = parse_digits(name.substr(0, kNumberDigits), parsed.partition) &&
                  parse_digits(name.substr(kNumberDigits + 1, kNumberDigits), parsed.first) &&
                  parse_digits(name.substr(2 * (kNumberDigits + 1), kNumberDigits), parsed.last);
  return ok ? std::optional(parsed) : std::nullopt;
}

Result<std::vector<ListedBackup>> list_backups(const ObjectStore& store, const std::string& id) {
  const auto names = store.list(id.empty() ? std::string(kBackupsFolder) : backup_folder(id));
  if (!names) return Failure(names.error());
  std::vector<ListedBackup> backups;
  for (const std::string& name : *names) {
    const size_t end = name.find('/', kBackupsFolder.size());
    if (end == std::string::npos) continue;
    const std::string found = name.substr(kBackupsFolder.size(), end - kBackupsFolder.size());
    if (backups.empty() || backups.back().id != found) backups.push_back({found, false, {}});
    if (name.substr(end + 1) == kEntryName) backups.back().has_entry = true;
    if (name.ends_with("/" + std::string(kBaseName))) backups.back().bases.push_back(name);
  }
  return backups;
}

Result<std::vector<std::string>> list_recoveries(const ObjectStore& store) {
  const auto names = store.list("tables/");
  if (!names) return Failure(names.error());
  std::vector<std::string> folders;
  for (const std::string& name : *names) {
    std::string folder = recovery_of(name);
    // The copy of a progress may arrive after its timeline was deleted.
    if (name.starts_with(copies_folder(folder + std::string(kProgressName)))) continue;
    if (!folder.empty() && (folders.empty() || folders.back() != folder)) folders.push_back(std::move(folder));
  }
  return folders;
}

std::string text_of(model::Stamp stamp) { return model::Stream{stamp, model::StreamView::kKeysOnly, {}}.label(); }

}  // namespace stator::archive
