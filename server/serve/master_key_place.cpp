// Finds the key files in a folder, and words the commands that move them.
#include "server/serve/master_key_place.h"

#include <algorithm>
#include <filesystem>
#include <set>

#include "model/text.h"
#include "server/output/terminal.h"
#include "server/settings/master_key_source.h"

namespace stator::server {
namespace {

namespace fs = std::filesystem;

fs::path without_links(const fs::path& path) {
  std::error_code error;
  const fs::path absolute = fs::absolute(path, error);
  const fs::path resolved = fs::weakly_canonical(absolute, error);
  if (error) return absolute;  // as for a pipe
  return resolved.has_filename() ? resolved : resolved.parent_path();
}

bool path_exists(const fs::path& path) {
  std::error_code ignored;
  return fs::exists(path, ignored);
}

bool is_launched_node(const fs::path& folder) { return folder.filename().string().starts_with("node-"); }

// The folders of the launcher are in cli/cluster/local/.
struct KeyedFolder {
  explicit KeyedFolder(const std::string& folder) : data(without_links(folder)) {
    if (is_launched_node(data) && path_exists(data.parent_path() / "cluster.json")) data = data.parent_path();
    top = path_exists(data.parent_path() / "regions.json") ? data.parent_path() : data;
  }

  bool contains(const fs::path& path) const { return std::ranges::mismatch(top, path).in1 == top.end(); }

  fs::path data;  // of the server, or of its local cluster
  fs::path top;   // the same, or the folder of all regions
};

// The files that the server or the launcher has made, and that hold a key in use.
std::set<std::string> default_key_files(const KeyedFolder& folder, const KeySource& source, const model::MasterKeys* keys) {
  std::set<std::string> files{folder.data / kMasterKeyFile};
  std::error_code error;
  for (fs::directory_iterator entry(folder.data, error), end; !error && entry != end; entry.increment(error)) {
    if (is_launched_node(entry->path())) files.insert(entry->path() / kMasterKeyFile);
  }
  std::erase_if(files, [&](const std::string& file) {
    if (source.kind == KeySource::Kind::kNone) return !path_exists(file);
    const auto held = read_master_keys({KeySource::Kind::kFile, file}, {});
    return !held || keys == nullptr || std::ranges::none_of(held->ids(), [&](const std::string& id) { return keys->has(id); });
  });
  return files;
}

// A link in the folder counts too, because many tools copy what a link leads to.
std::optional<std::string> named_file_inside(const KeyedFolder& folder, const KeySource& source) {
  if (source.kind != KeySource::Kind::kFile) return std::nullopt;
  std::error_code ignored;
  const fs::path named = fs::absolute(source.text, ignored);
  for (const fs::path& path : {without_links(named), without_links(named.parent_path()) / named.filename()}) {
    if (folder.contains(path)) return path.string();
  }
  return std::nullopt;
}

// Only then are `files` mere copies. A command or a variable may take its key from one of them.
bool has_all_keys_outside(const KeySource& source, const model::MasterKeys* keys, const std::set<std::string>& files) {
  return source.kind == KeySource::Kind::kFile && keys != nullptr && std::ranges::all_of(files, [&](const std::string& file) {
           const auto held = read_master_keys({KeySource::Kind::kFile, file}, {});
           return held && std::ranges::all_of(held->ids(), [&](const std::string& id) { return keys->has(id); });
         });
}

// With a pattern for those of the launcher's nodes, since nodes may be added before the command is run.
std::string shell_words_for(const KeyedFolder& folder, const std::set<std::string>& files) {
  std::set<std::string> words;
  for (const std::string& file : files) {
    const fs::path node = fs::path(file).parent_path();
    const bool is_of_node =
        node.parent_path() == folder.data && is_launched_node(node) && fs::path(file).filename() == kMasterKeyFile;
    words.insert(is_of_node ? shell_quoted(folder.data) + "/node-*/" + std::string(kMasterKeyFile) : shell_quoted(file));
  }
  return model::joined(words, " ");
}

}  // namespace

std::optional<std::string> steps_to_move_master_key(const std::string& folder, const KeySource& source,
                                                    const model::MasterKeys* keys) {
  const KeyedFolder place(folder);
  std::set<std::string> files = default_key_files(place, source, keys);
  const auto named = named_file_inside(place, source);
  if (named) files.insert(*named);
  if (files.empty()) return std::nullopt;
  if (!named && has_all_keys_outside(source, keys, files))
    return "Make sure that the key has a backup, delete its copy in the folder with `rm " +
           model::joined(files, " ", shell_quoted) + "`, and start again";
  const std::string owner =
      path_exists(place.data / "cluster.json") ? "the local cluster of " + place.data.string() : std::string("the server");
  // No file is deleted unless the new one has the same bytes.
  return "Stop " + owner + ", set KEY to a new path outside " + place.top.string() + ", run `cp -np " +
         shell_quoted(named.value_or(*files.begin())) + " \"$KEY\" && sync \"$KEY\" && for file in " +
         shell_words_for(place, files) +
         "; do cmp \"$file\" \"$KEY\" && rm \"$file\"; done`, and start it with --master-key \"file:$KEY\". Back that file up: "
         "copies of the folder cannot be read without it";
}

model::Result<void, std::string> check_master_key_is_outside(const std::string& folder, const KeySource& source,
                                                             const model::MasterKeys* keys) {
  const std::string rule = "encrypt-data needs a master key outside the data folder, or a copy of the folder could be read. ";
  if (const auto steps = steps_to_move_master_key(folder, source, keys)) return model::Failure(rule + *steps);
  if (source.kind != KeySource::Kind::kNone) return {};
  return model::Failure(rule +
                        "Set KEY to a new path outside it, run `(umask 077; set -C; openssl rand -hex 32 > \"$KEY\")`, and give "
                        "all nodes --master-key \"file:$KEY\". Back that file up: the data cannot be read without it");
}

}  // namespace stator::server
