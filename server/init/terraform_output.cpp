// A plan holds the whole earlier state and configuration, even with -target, so nearly all of a large file is never parsed into
// values. Source: Terraform's "JSON Output Format" and "Machine-readable UI", and OpenTofu's "State and Plan Encryption".
#include "server/init/terraform_output.h"

#include <algorithm>
#include <functional>
#include <set>

#include "api/imports/node.h"
#include "model/text.h"
#include "server/init/terraform_tables.h"

namespace stator::server {
namespace {

// Each step returns false at the first error of syntax.
class TerraformCondenser {
 public:
  explicit TerraformCondenser(std::string_view text) : text_(text), reader_(text, imports::Syntax::kJson) {}

  bool read_document() {
    const bool is_read = each_field([&](const std::string& name) {
      fields_.insert(name);
      if (name == "planned_values" || name == "values") return only_field("root_module", [&] { return read_module(0); });
      if (name == "resources" || name == "resource_changes") return read_resources();
      if (name == "configuration") return only_field("provider_config", [&] { return keep(); });
      return name == "terraform_version" || name == "errored" ? keep() : drop();
    });
    reader_.skip_space();
    has_second_document_ = is_read && reader_.peek() == '{';
    return is_read && reader_.at_end() && !reader_.bad_word();
  }

  bool has_second_document() const { return has_second_document_; }
  bool has(const std::string& field) const { return fields_.contains(field); }
  size_t field_count() const { return fields_.size(); }
  uint64_t line() const { return reader_.line(); }
  std::string take() { return std::move(condensed_.append(text_.substr(copied_))); }

 private:
  bool keep() { return reader_.skip().ok(); }

  bool drop() {
    const size_t begin = reader_.position();
    return keep() && cut_from(begin);
  }

  bool cut_from(size_t begin) {
    const std::string_view cut = text_.substr(begin, reader_.position() - begin);
    condensed_.append(text_.substr(copied_, begin - copied_)).append("null");
    condensed_.append(static_cast<size_t>(std::ranges::count(cut, '\n')), '\n');
    copied_ = reader_.position();
    return true;
  }

  // A value of another type is kept.
  bool each_part(std::string_view open, std::string_view close, const std::function<bool()>& read_part) {
    reader_.skip_space();
    if (!reader_.take(open)) return keep();
    reader_.skip_space();
    for (bool first = true; !reader_.take(close); first = false) {
      if (!first && !reader_.take(",")) return false;
      reader_.skip_space();
      if (!read_part()) return false;
      reader_.skip_space();
    }
    return true;
  }

  bool each_field(const std::function<bool(const std::string&)>& read_value) {
    return each_part("{", "}", [&] {
      const auto name = reader_.take_name();
      reader_.skip_space();
      return name.ok() && read_value(*name);
    });
  }

  bool only_field(std::string_view wanted, const std::function<bool()>& read_value) {
    return each_field([&](const std::string& name) { return name == wanted ? read_value() : drop(); });
  }

  bool read_module(int depth) {
    return depth <= kTemplateDepthMax && each_field([&](const std::string& name) {
             if (name == "child_modules") return each_part("[", "]", [&] { return read_module(depth + 1); });
             return name == "resources" ? read_resources() : drop();
           });
  }

  bool read_resources() {
    return each_part("[", "]", [&] {
      const size_t begin = reader_.position();
      bool is_wanted = false;
      const bool is_read = each_field([&](const std::string& name) {
        const auto value = reader_.skip();
        if (value && name == "type") is_wanted = value->text.starts_with("aws_dynamodb_");
        return value.ok();
      });
      return is_read && (is_wanted || cut_from(begin));
    });
  }

  const std::string_view text_;
  imports::NodeReader reader_;
  std::set<std::string> fields_;  // of the document
  bool has_second_document_ = false;
  std::string condensed_;
  size_t copied_ = 0;  // the text before this position has been dealt with
};

}  // namespace

bool looks_like_terraform_output(std::string sample) {
  if (is_binary_terraform_plan(sample)) return true;
  std::erase(sample, '\0');  // PowerShell redirects output as UTF-16
  const auto has = [&](const std::string& word) { return sample.find('"' + word + '"') != sample.npos; };
  constexpr size_t kEmptyStateBytesMax = 40;
  return has("terraform_version") || has("terraform.ui") || has("tofu.ui") || has("encryption_version") ||
         (has("format_version") && sample.size() <= kEmptyStateBytesMax);
}

bool is_binary_terraform_plan(std::string_view bytes) {
  constexpr size_t kFirstNameAt = 30;  // in a ZIP file
  return bytes.starts_with("PK\3\4") && bytes.size() > kFirstNameAt && bytes.substr(kFirstNameAt).starts_with("tfplan");
}

imports::Result<std::optional<std::string>> condense_terraform_json(std::string_view text) {
  const auto unusable = [](const std::string& why, uint64_t line = 0) {
    return imports::problem(line, why + ". Make the JSON with `terraform plan -out=tfplan && terraform show -json tfplan`");
  };
  if (model::trimmed(text, " \t\r\n").empty()) return unusable("it is empty, as a state is that has moved to a backend");
  TerraformCondenser condenser(text);
  const bool is_json = condenser.read_document();
  if (condenser.has("@module")) return unusable("it is a log, such as that of `plan -json`, which lacks the tables' settings");
  if (!is_json) {
    const uint64_t line = mentions_terraform_json(text) ? condenser.line() : 0;
    if (condenser.has_second_document()) return imports::problem(line, kSeveralTerraformPlans);
    return unusable("it is not valid JSON; it may be cut off, or have other output in it", line);
  }
  if (condenser.has("encrypted_data") && condenser.has("encryption_version"))
    return imports::problem(0, "it is encrypted. Decrypt it with `tofu show -json`");
  if (condenser.has("modules") && condenser.has("serial"))
    return unusable("it is a state of format 3 or older, from before Terraform 0.12, and only format 4 is read");
  if (condenser.has("format_version") && condenser.field_count() == 1)
    return unusable("it shows an empty state, as `show -json` does without the name of a plan");
  return condenser.has("terraform_version") ? std::optional(condenser.take()) : std::nullopt;
}

}  // namespace stator::server
