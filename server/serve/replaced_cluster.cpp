// The mark names the folder's incarnation, so it ends with the data that it is about.
#include "server/serve/replaced_cluster.h"

#include <spdlog/spdlog.h>

#include <cstdlib>

#include "monitoring/standard_error.h"
#include "storage/files/durable_file.h"

namespace stator::server {
namespace {

constexpr const char* kReplacedText =
    "this data folder is from before its cluster was recovered, and cannot be served again: move it elsewhere, and start the "
    "node with an empty one";

std::string folder_file_text(storage::FileSystem& disk, const std::string& path) {
  std::string text;
  (void)leveldb::ReadFileToString(&disk, path, &text);
  return text;
}

}  // namespace

void end_as_replaced(storage::FileSystem& disk, const std::string& folder, const std::string& peer) {
  const auto marked = storage::write_durably(disk, folder + "/REPLACED", folder_file_text(disk, folder + "/INCARNATION"));
  if (!marked) spdlog::error("{}", marked.error().text());
  spdlog::critical("{} told_by={}", kReplacedText, peer);
  monitoring::flush_standard_error();
  std::_Exit(1);
}

std::optional<std::string> why_replaced(storage::FileSystem& disk, const std::string& folder) {
  const std::string marked = folder_file_text(disk, folder + "/REPLACED");
  const bool holds =
      !marked.empty() && disk.FileExists(folder + "/stores") && marked == folder_file_text(disk, folder + "/INCARNATION");
  return holds ? std::optional(std::string(kReplacedText) + " (" + folder + ")") : std::nullopt;
}

}  // namespace stator::server
