// The folders that DynamoDB's tools write:
//
//   dynamodump           dump/TABLE/schema.json, dump/TABLE/data/0001.json
//   a full export        AWSDynamoDB/ID/manifest-files.json, AWSDynamoDB/ID/data/NAME.json.gz
//   an incremental one   AWSDynamoDB/ID/manifest-files.json, AWSDynamoDB/data/NAME.json.gz
#include "server/init/import_files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>

#include "api/imports/item_source.h"
#include "server/init/project_files.h"

namespace stator::server {
namespace {

using Path = std::filesystem::path;
using FileNames = model::Result<std::vector<std::string>, std::string>;
using SharedFile = std::shared_ptr<std::FILE>;

constexpr char kExportManifest[] = "manifest-files.json";

std::string with_errno(const std::string& what) { return what + ": " + std::strerror(errno); }

SharedFile share_file(std::FILE* file) {
  return file == nullptr ? nullptr : SharedFile(file, [](std::FILE* one) { std::fclose(one); });
}

class FileInput final : public imports::Input {
 public:
  // `file`: null: `path` is opened by the first read.
  FileInput(std::string path, SharedFile file) : path_(std::move(path)), file_(std::move(file)) {}

  imports::Result<std::string_view> read() override {
    if (!file_) file_ = share_file(std::fopen(path_.c_str(), "rbe"));
    if (!file_) return imports::problem(0, with_errno("cannot be opened"));
    piece_.resize(imports::kInputPieceBytes);
    const ssize_t length = ::pread(fileno(file_.get()), piece_.data(), piece_.size(), offset_);
    if (length < 0) return imports::problem(0, with_errno("cannot be read"));
    offset_ += length;
    return std::string_view(piece_.data(), static_cast<size_t>(length));
  }

 private:
  const std::string path_;
  SharedFile file_;
  off_t offset_ = 0;
  std::string piece_;
};

model::Result<SharedFile, std::string> spool(std::FILE* pipe, const std::string& folder) {
  const auto no_room = [&] {
    return model::Failure(with_errno("cannot be copied to a temporary file in " + folder + " (TMPDIR)"));
  };
  std::string name = folder + "/stator-import-XXXXXX";
  const int descriptor = ::mkostemp(name.data(), O_CLOEXEC);
  if (descriptor < 0) return no_room();
  ::unlink(name.c_str());
  const SharedFile copy = share_file(::fdopen(descriptor, "w+b"));
  if (!copy) return no_room();
  std::string piece(imports::kInputPieceBytes, '\0');
  while (const size_t length = std::fread(piece.data(), 1, piece.size(), pipe)) {
    if (std::fwrite(piece.data(), 1, length, copy.get()) != length) return no_room();
  }
  if (std::ferror(pipe) != 0) return model::Failure(with_errno("cannot be read"));
  if (std::fflush(copy.get()) != 0) return no_room();
  return copy;
}

bool is_present(const Path& path) {
  std::error_code ignored;
  return std::filesystem::exists(path, ignored);
}

bool is_folder_path(const Path& path) {
  std::error_code ignored;
  return std::filesystem::is_directory(path, ignored);
}

bool holds_one_table(const Path& folder) {
  return is_present(folder / kExportManifest) || is_present(folder / "schema.json") || is_folder_path(folder / "data");
}

// Without hidden files, and the markers that jobs leave beside their output.
FileNames folder_entries(const Path& folder) {
  std::vector<std::string> entries;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(folder, error), end; !error && entry != end; entry.increment(error)) {
    const std::string name = entry->path().filename();
    if (!name.starts_with('.') && name != "_SUCCESS" && name != "_started") entries.push_back(entry->path());
  }
  if (error) return model::Failure("cannot be read: " + folder.string() + ": " + error.message());
  // The export of a table whose name begins with a dot only looks hidden.
  if (const auto listed = list_project_folder(folder, SIZE_MAX)) {
    for (const Path& file : listed->files) {
      if (file.filename().string().starts_with('.')) entries.push_back(folder / file.filename());
    }
  }
  std::ranges::sort(entries);
  return entries;
}

FileNames files_of_export(const Path& folder) {
  const std::string manifest = folder / kExportManifest;
  imports::ReadOptions options;
  options.keys = {{"dataFileS3Key", model::AttributeType::kS}};
  const auto lines =
      imports::open_items([&] { return std::make_unique<FileInput>(manifest, nullptr); }, imports::Format::kJson, options);
  std::vector<std::string> files;
  for (imports::Record record;;) {
    const auto more = (*lines)->next(record);
    if (!more)
      return model::Failure("has a " + std::string(kExportManifest) + " that cannot be read: " + more.error().to_string());
    if (!*more) return files;
    const Path name = Path(*record.item.find(options.keys[0].name)->as_s()).filename();
    const Path own = folder / "data" / name, shared = folder / ".." / "data" / name;
    if (!is_present(own) && !is_present(shared))
      return model::Failure("lacks " + name.string() + ", which its manifest names: it belongs into data/ or ../data/");
    files.push_back(is_present(own) ? own : shared);
  }
}

// The refusal of a folder that has more than `taken` and the parts of an export: the rest would be left out unnoticed.
model::Result<void, std::string> check_nothing_beside(const Path& folder, const Path& taken) {
  const auto entries = folder_entries(folder);
  if (!entries) return model::Failure(entries.error());
  for (const std::string& entry : *entries) {
    const std::string name = Path(entry).filename();
    const bool of_export = name.starts_with("manifest-") || is_present(Path(entry) / kExportManifest) ||
                           (name == "data" && is_present(taken / kExportManifest));
    if (name != taken.filename().string() && !of_export)
      return model::Failure("has " + name + " beside the folder " + taken.filename().string() + ": name the one to import");
  }
  return {};
}

FileNames files_of_folder(const Path& folder) {
  if (is_present(folder / kExportManifest)) return files_of_export(folder);
  const Path data = is_folder_path(folder / "data") ? folder / "data" : folder;
  if (data == folder && is_present(folder / "schema.json"))
    return model::Failure(std::string("has a table's schema, and no data"));
  // The files of several incremental exports are mixed there, and their names do not tell which is the newer.
  if (const auto siblings = folder_entries(data / ".."); siblings && (data / ".").parent_path().filename() == "data") {
    if (std::ranges::count_if(*siblings, [](const Path& one) { return is_present(one / kExportManifest); }) > 1)
      return model::Failure(std::string("holds several exports: import their folders one by one, the oldest first"));
  }
  if (data != folder && !is_present(folder / "schema.json")) {
    if (auto alone = check_nothing_beside(folder, data); !alone) return model::Failure(std::move(alone).error());
  }
  auto files = folder_entries(data);
  if (files && std::ranges::any_of(*files, [](const Path& one) { return is_folder_path(one); }))
    return model::Failure(std::string("has folders in it: name the one with the data files"));
  if (files && files->empty()) return model::Failure(std::string("is a folder without files"));
  return files;
}

}  // namespace

FileNames find_import_files(const std::string& path, const std::string& table, bool table_required) {
  if (path == "-" || !is_folder_path(path)) return std::vector{path};
  auto tables = folder_entries(path);
  if (!tables) return tables;
  std::erase_if(*tables, [](const Path& one) { return !holds_one_table(one); });
  const bool is_dump = !tables->empty() && !is_present(Path(path) / "schema.json") && !is_present(Path(path) / kExportManifest);
  if (!is_dump) return files_of_folder(path);
  std::string names;
  for (const std::string& one : *tables) {
    if (Path(one).filename() == table) return files_of_folder(one);
    names += (names.empty() ? "" : ", ") + Path(one).filename().string();
  }
  if (tables->size() == 1 && !table_required) {
    if (auto alone = check_nothing_beside(path, tables->front()); !alone) return model::Failure(std::move(alone).error());
    return files_of_folder(tables->front());
  }
  return model::Failure("holds " + names + ", and not '" + table + "': name one of these folders");
}

std::string find_dump_schema(const std::string& path) {
  const Path data = Path(path).parent_path(), schema = data.parent_path() / "schema.json";
  return data.filename() == "data" && is_present(schema) ? schema.string() : std::string();
}

model::Result<imports::OpenInput, std::string> open_import_bytes(const std::string& path, const std::string& temporary_folder) {
  const SharedFile file = path == "-" ? SharedFile(stdin, [](std::FILE*) {}) : share_file(std::fopen(path.c_str(), "rbe"));
  struct stat status{};
  if (!file || ::fstat(fileno(file.get()), &status) != 0) return model::Failure(with_errno("cannot be opened"));
  SharedFile copy;
  if (path == "-" || !S_ISREG(status.st_mode)) {
    auto spooled = spool(file.get(), temporary_folder);
    if (!spooled) return model::Failure(std::move(spooled).error());
    copy = std::move(*spooled);
  }
  return imports::OpenInput([path, copy] { return std::make_unique<FileInput>(path, copy); });
}

}  // namespace stator::server
