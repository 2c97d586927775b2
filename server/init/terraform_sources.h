// TerraformSources: the .tf files of a project. They are not evaluated, but tell which plans are missing or out of date. The
// calls block.
#pragma once

#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "server/init/file_versions.h"

namespace stator::server {

// Whether the name is that of a configuration or of a binary plan.
bool is_terraform_source(const std::filesystem::path& file);
// Says that `file` is not read, and which commands make the JSON for its folder.
std::string terraform_advice(const std::filesystem::path& file);
std::string terragrunt_advice(const std::filesystem::path& file);
// Whether a plan or a state is large, or has an unusual name. Earlier releases did not read those, so they must not break a
// project that works without them.
bool is_supplementary(const std::filesystem::path& file);

class TerraformSources {
 public:
  // `inputs` gets the files that are looked at, and must outlive this.
  explicit TerraformSources(FileVersions& inputs) : inputs_(inputs) {}

  // REQUIRES: is_terraform_source(file).
  void add_source(const std::filesystem::path& file) { searched_.insert(file.parent_path()); }
  // A plan or a state that has been read.
  void add_output(const std::filesystem::path& file) { outputs_.push_back(file); }
  void add_unusable_plan(const std::filesystem::path& file, const std::string& why) { unusable_plans_[file] = why; }
  // `readable`: the plans and states that were found, whether they were used or not.
  std::vector<std::string> warnings(const std::vector<std::filesystem::path>& readable);

 private:
  struct Module {
    std::vector<std::filesystem::path> files;   // with those of variables
    std::vector<std::filesystem::path> called;  // the folders of local modules
    std::filesystem::path lead;                 // the first file that may lead to a table
    bool has_table = false;
  };

  const Module& module_in(const std::filesystem::path& folder);
  // Returns the folders and those of the local modules that they call, at any depth.
  std::set<std::filesystem::path> with_called(std::vector<std::filesystem::path> folders);
  std::string outdated_warning(const std::filesystem::path& output, const std::set<std::filesystem::path>& folders);

  FileVersions& inputs_;
  std::set<std::filesystem::path> searched_;  // folders
  std::vector<std::filesystem::path> outputs_;
  std::map<std::filesystem::path, std::string> unusable_plans_;  // with the reasons
  std::map<std::filesystem::path, Module> modules_;
};

}  // namespace stator::server
