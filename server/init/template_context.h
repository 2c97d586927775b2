// TemplateContext: what the readers of one file of --init share: that file and those that it refers to, the values that the user
// gave, the warnings, and a limit on the work. Pure: files come from a function.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "api/internal/trigger.h"
#include "server/init/template_node.h"
#include "server/settings/init_settings.h"

namespace stator::server {

// "FILE:LINE: TEXT"
std::string located(const std::string& file, const imports::Problem& problem);

bool is_table_type(std::string_view resource_type);
bool is_nested_stack_type(std::string_view resource_type);
// Whether a member of a map is an Fn::ForEach.
bool is_loop_name(std::string_view name);
// Whether the text of a file mentions the type of a table's resource.
bool mentions_table_type(std::string_view text);
bool mentions_nested_stack_type(std::string_view text);
// Whether a value, resolved or not, has a table's resource somewhere in it.
bool holds_table(const TemplateNode& node);

// A function that a template binds to a table's stream.
struct StreamFunction {
  std::vector<std::string> names;  // by which --init-function may refer to it; the first is shown
  std::string origin;              // "FILE:LINE"
  api::Trigger trigger;            // without a name and a URL
  // If `names` are those of an alias or a mapping: the names of the function that it leads to.
  std::vector<std::string> target_names = {};
};

class TemplateContext {
 public:
  // The text of a file as UTF-8; nothing if there is no such file.
  using ReadText = std::function<imports::Result<std::optional<std::string>>(const std::string& path)>;

  // `config` must outlive the context.
  TemplateContext(const InitConfig& config, ReadText read) : config_(config), read_(std::move(read)) {}

  const InitConfig& config() const { return config_; }

  // The document in a file, valid as long as the context. Null if there is no such file, and unresolved if it cannot be read.
  const TemplateNode& load(const std::string& path);
  // The same for a path that is relative to the file of `from`.
  const TemplateNode& load_beside(TemplatePlace from, const std::string& path) { return load(path_beside(from, path)); }
  // Empty if the file is missing or cannot be read.
  std::string text_beside(TemplatePlace from, const std::string& path) const;
  std::string path_beside(TemplatePlace from, const std::string& path) const;
  // Makes a file known that is read by other means. Returns its place.
  TemplatePlace add_path(const std::string& path);
  // The files that have been asked for.
  const std::vector<std::string>& paths() const { return paths_; }

  // The value of --init-parameter NAME; null if there is none.
  const std::string* given(std::string_view name);
  const std::set<std::string>& used_parameters() const { return used_parameters_; }
  // The given value of `name`, or else an unresolved one that says how to give it. `what` describes it.
  TemplateNode require(const std::string& name, const std::string& what, TemplatePlace place);
  // The value of --init-stage, which thereby counts as used.
  const std::string& use_stage();
  bool used_stage() const { return used_stage_; }

  // "FILE:LINE"
  std::string where(TemplatePlace place) const;
  std::string message(TemplatePlace place, const std::string& text) const { return where(place) + ": " + text; }
  // The message of an unresolved value.
  std::string message(const TemplateNode& unresolved) const { return message(unresolved.place, unresolved.text); }
  void warn(TemplatePlace place, const std::string& text);
  const std::vector<std::string>& warnings() const { return warnings_; }

  // The functions whose tables may be defined in other files.
  std::vector<StreamFunction>& foreign_functions() { return foreign_functions_; }

  // Counts work, in bytes. False once the limit is exceeded: then all readers return at once, and overrun() is set.
  bool charge(size_t bytes, TemplatePlace place, int depth = 0);
  // An unresolved value that says where the limit was exceeded; null as long as it is not.
  const TemplateNode& overrun() const { return overrun_; }

 private:
  const InitConfig& config_;
  const ReadText read_;
  std::vector<std::string> paths_;
  std::map<std::string, TemplateNode> documents_;
  std::set<std::string> used_parameters_;
  bool used_stage_ = false;
  std::vector<std::string> warnings_;
  std::vector<StreamFunction> foreign_functions_;
  size_t cost_ = 0;
  TemplateNode overrun_;
};

}  // namespace stator::server
