// The file has its name from the start, because a repair that is killed has already replaced items.
#include "cli/copy/replaced_items.h"

#include <fcntl.h>

#include <cerrno>
#include <filesystem>

#include "os/durable_file.h"
#include "server/output/terminal.h"

namespace stator::cli {
namespace {

model::Failure<std::string> replaced_items_failure(const std::string& path, std::error_code error) {
  return model::Failure("the items that --repair would replace cannot be kept in " + path + ": " + error.message() +
                        "; make room, or move the state file and name it with --state-file");
}

}  // namespace

CopyResult<> ReplacedItems::create() {
  constexpr size_t kNameBytesMax = 200;  // a table's name alone can be as long as a file's
  std::error_code error;
  const std::filesystem::path folder = std::filesystem::canonical(state_file_, error).parent_path();
  if (error) return replaced_items_failure("the folder of " + state_file_, error);
  for (uint64_t number = 1; path_.empty(); ++number) {
    const std::string path =
        folder / ("stator-repair-" + table_.substr(0, kNameBytesMax) + "-" + std::to_string(number) + ".jsonl");
    const os::Descriptor file(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, os::kOwnerOnlyMode));
    if (file.get() < 0 && errno != EEXIST) return replaced_items_failure(path, {errno, std::generic_category()});
    if (file.get() >= 0) path_ = path;
  }
  print_error(table_ + ": the items that are overwritten or deleted are kept in " + path_ + ", which `stator import` reads");
  return {};
}

CopyResult<> ReplacedItems::keep(const ItemPage& page) {
  std::string lines;
  for (const BatchWriter::Entry& entry : page) {
    if (!entry.item.empty())
      lines.append(lines.empty() ? "" : "\n").append(R"({"Item":)").append(printable_json(entry.item)).append("}");
  }
  if (lines.empty()) return {};
  const os::MutexLock lock(mutex_);
  if (path_.empty()) {
    if (auto created = create(); !created) return created;
  }
  std::error_code error;
  const uintmax_t size = std::filesystem::file_size(path_, error);
  if (error) return replaced_items_failure(path_, error);
  error = os::append_line_durably(path_, lines);
  if (!error) return {};
  std::error_code ignored;
  std::filesystem::resize_file(path_, size, ignored);  // an import would stop at a part of a line
  return replaced_items_failure(path_, error);
}

}  // namespace stator::cli
