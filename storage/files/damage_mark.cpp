// The mark of a damaged store (damage_mark.h).
#include "storage/files/damage_mark.h"

#include "model/text.h"
#include "storage/files/durable_file.h"
#include "storage/files/status.h"

namespace stator::storage {

namespace {

std::string mark_path(const std::string& folder) { return folder + "/stores/DAMAGED"; }

constexpr std::string_view kMarkedReplicasLine = "\nreplicas ";

}  // namespace

Result<void> mark_damaged(FileSystem& files, const std::string& folder, const std::string& why,
                          const std::vector<model::ReplicaId>& replicas) {
  const std::string ids = model::joined(replicas, " ", [](model::ReplicaId id) { return std::to_string(id.value); });
  return write_durably(files, mark_path(folder), why + (ids.empty() ? "" : std::string(kMarkedReplicasLine) + ids) + "\n");
}

std::vector<model::ReplicaId> marked_replicas(FileSystem& files, const std::string& folder) {
  std::string text;
  if (!files.FileExists(mark_path(folder)) || !leveldb::ReadFileToString(&files, mark_path(folder), &text).ok()) return {};
  const size_t line = text.find(kMarkedReplicasLine);
  if (line == std::string::npos || !text.ends_with('\n')) return {};
  text.pop_back();
  std::vector<model::ReplicaId> replicas;
  for (const std::string_view word : model::split(std::string_view(text).substr(line + kMarkedReplicasLine.size() - 1), ' ')) {
    if (word.empty()) continue;
    const auto id = model::to_number<uint64_t>(word);
    if (!id) return {};
    replicas.emplace_back(*id);
  }
  return replicas;
}

Result<void> remove_damage_mark(FileSystem& files, const std::string& folder) {
  leveldb::Status status = files.RemoveFile(mark_path(folder));
  if (status.ok()) status = files.sync_directory(directory_of(mark_path(folder)));
  if (!status.ok()) return Failure(to_error(status, "Cannot remove a file of the data folder", mark_path(folder)));
  return {};
}

std::optional<std::string> damage_mark(FileSystem& files, const std::string& folder) {
  if (!files.FileExists(mark_path(folder))) return std::nullopt;
  std::string why;
  // What cannot be read is a mark all the same.
  if (!leveldb::ReadFileToString(&files, mark_path(folder), &why).ok()) why = "the file that says why cannot be read";
  return why.substr(0, why.find('\n'));
}

}  // namespace stator::storage
