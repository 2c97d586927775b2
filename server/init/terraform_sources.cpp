// A plan belongs to the configuration in its folder, and to the local modules that this calls.
#include "server/init/terraform_sources.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "model/text.h"
#include "server/init/file_kinds.h"
#include "server/init/project_files.h"
#include "server/init/terraform_tables.h"
#include "server/output/terminal.h"

namespace stator::server {
namespace {

constexpr size_t kModuleEntriesMax = 10'000;
constexpr size_t kCalledModulesMax = 1'000;

// Also in the JSON syntax, as in main.tf.json.
bool has_terraform_extension(std::filesystem::path file, std::initializer_list<std::string_view> extensions) {
  if (has_extension(file, {".json"})) file.replace_extension();
  return has_extension(file, extensions);
}

bool is_named_like_binary_plan(const std::filesystem::path& file) {
  return file.filename() == "tfplan" || has_extension(file, {".tfplan"});
}

// Finds lines such as: source = "../modules/table"
std::vector<std::filesystem::path> called_module_folders(const std::filesystem::path& folder, std::string_view text) {
  std::vector<std::filesystem::path> folders;
  for (const std::string_view line : model::split(text, '\n')) {
    const std::vector<std::string_view> parts = model::split(line, '"');
    if (parts.size() < 3 || model::trimmed(parts[0], " \t=") != "source") continue;
    if (!parts[1].starts_with("./") && !parts[1].starts_with("../")) continue;
    // This is the form that the parent of a listed file has.
    folders.push_back((folder / parts[1] / "file").lexically_normal().parent_path());
  }
  return folders;
}

std::string plan_commands(const std::filesystem::path& source, const std::filesystem::path& folder, const std::string& output) {
  return fmt::format("`cd {0} && {1} init && {1} plan -out=tfplan && {1} show -json tfplan > {2}`",
                     shell_quoted(folder.empty() ? "." : folder.string()),
                     has_terraform_extension(source, {".tofu"}) ? "tofu" : "terraform", shell_quoted(output));
}

}  // namespace

bool is_terraform_source(const std::filesystem::path& file) {
  return has_terraform_extension(file, {".tf", ".tofu"}) || is_named_like_binary_plan(file);
}

std::string terraform_advice(const std::filesystem::path& file) {
  return file.string() + " is skipped, since only the JSON of a plan or a state is read. Make it with " +
         plan_commands(file, file.parent_path(), "plan.json");
}

std::string terragrunt_advice(const std::filesystem::path& file) {
  return file.string() + " is skipped, since only the JSON of a plan or a state is read. Make it with " +
         "`terragrunt plan -out=tfplan && terragrunt show -json tfplan > plan.json`";
}

bool is_supplementary(const std::filesystem::path& file) {
  std::error_code error;
  return !has_definition_extension(file) || (std::filesystem::file_size(file, error) > kTemplateBytesMax && !error);
}

const TerraformSources::Module& TerraformSources::module_in(const std::filesystem::path& folder) {
  const auto [entry, is_new] = modules_.try_emplace(folder);
  Module& found = entry->second;
  if (!is_new) return found;
  inputs_.add(folder / ".");
  const auto listed = list_project_folder(folder / ".", kModuleEntriesMax);
  if (!listed) return found;
  for (const std::filesystem::path& file : listed->files) {
    if (found.lead.empty() && is_named_like_binary_plan(file)) found.lead = file;
    if (!has_terraform_extension(file, {".tf", ".tofu", ".tfvars"})) continue;
    inputs_.add(file);
    found.files.push_back(file);
    const auto read = read_project_text(file.string());
    const std::string text = read ? read->value_or("") : "";
    if (found.lead.empty() && (!read || may_declare_terraform_table(text))) found.lead = file;
    found.has_table = found.has_table || declares_terraform_table(text);
    std::ranges::move(called_module_folders(folder, text), std::back_inserter(found.called));
  }
  return found;
}

std::set<std::filesystem::path> TerraformSources::with_called(std::vector<std::filesystem::path> folders) {
  std::set<std::filesystem::path> all(folders.begin(), folders.end());
  const size_t folders_max = folders.size() + kCalledModulesMax;  // links can form circles
  for (size_t i = 0; i < folders.size() && folders.size() < folders_max; ++i) {
    for (const std::filesystem::path& called : module_in(folders[i]).called) {
      if (all.insert(called).second) folders.push_back(called);
    }
  }
  return all;
}

// Empty if the output is up to date.
std::string TerraformSources::outdated_warning(const std::filesystem::path& output,
                                               const std::set<std::filesystem::path>& folders) {
  // A checkout writes the files one after the other, in no useful order.
  constexpr std::chrono::seconds kCheckoutTime{1};
  std::error_code error;
  const auto made = std::filesystem::last_write_time(output, error);
  if (error) return {};
  for (const std::filesystem::path& folder : folders) {
    for (const std::filesystem::path& file : module_in(folder).files) {
      if (const auto changed = std::filesystem::last_write_time(file, error); error || changed - kCheckoutTime <= made) continue;
      const bool is_beside = !module_in(output.parent_path()).files.empty();
      const std::string name = has_extension(output, {".json"}) ? output.filename().string() : "plan.json";
      return fmt::format("{} is older than {}, so its tables may be out of date. Plan again{}", output.string(), file.string(),
                         is_beside ? " with " + plan_commands(file, output.parent_path(), name) : "");
    }
  }
  return {};
}

std::vector<std::string> TerraformSources::warnings(const std::vector<std::filesystem::path>& readable) {
  const std::vector<std::filesystem::path> searched(searched_.begin(), searched_.end());
  std::vector<std::string> texts;
  std::set<std::filesystem::path> covered;
  for (const std::filesystem::path& output : outputs_) {
    // An output that is kept apart may be that of any configuration.
    const bool is_apart = module_in(output.parent_path()).files.empty();
    std::set<std::filesystem::path> folders = with_called(is_apart ? searched : std::vector{output.parent_path()});
    if (std::string text = outdated_warning(output, folders); !text.empty()) texts.push_back(std::move(text));
    covered.merge(folders);
  }
  // A module cannot be planned by itself, so its caller is named instead.
  for (const std::filesystem::path& folder : searched) {
    for (const std::filesystem::path& called : module_in(folder).called) {
      if (called != folder) covered.insert(called);
    }
  }
  const auto has_table = [&](const std::filesystem::path& folder) { return module_in(folder).has_table; };
  for (const std::filesystem::path& folder : searched) {
    const std::filesystem::path& lead = module_in(folder).lead;
    if (lead.empty() || covered.contains(folder)) continue;
    // A module from a registry may have tables too. One such guess is enough, and none is needed beside a plan.
    if ((outputs_.empty() && texts.empty()) || std::ranges::any_of(with_called({folder}), has_table))
      texts.push_back(terraform_advice(lead));
  }
  // The usual commands leave a binary plan beside its JSON, where it needs no warning.
  std::set<std::filesystem::path> planned;
  for (const std::filesystem::path& file : readable) {
    if (!has_extension(file, {".tfstate"})) planned.insert(file.parent_path());
  }
  for (const auto& [file, why] : unusable_plans_) {
    if (!planned.contains(file.parent_path()) && std::ranges::count(texts, terraform_advice(file)) == 0)
      texts.push_back(fmt::format("{} is skipped: {}", file.string(), why));
  }
  return texts;
}

}  // namespace stator::server
