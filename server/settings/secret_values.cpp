// Messages are searched for the values, so the code that reports an error needs no care, and new settings are covered.
#include "server/settings/secret_values.h"

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "model/outside_text.h"
#include "model/text.h"

namespace stator::server {
namespace {

constexpr size_t kSecretBytesMin = 16;
constexpr size_t kExtensionBytesMax = 6;  // with its dot

std::string_view missing_part_of(std::string_view path) {
  size_t begin = 0;
  std::error_code ignored;
  while (begin < path.size()) {
    const size_t end = std::min(path.find('/', begin + 1), path.size());
    if (!std::filesystem::exists(path.substr(0, end), ignored)) return path.substr(begin + (path[begin] == '/' ? 1 : 0));
    begin = end;
  }
  return {};
}

// As in tls/server-key.pem, run/secrets/admin-token or STATOR_MASTER_KEY.
bool has_form_of_name(std::string_view name) {
  const auto is_allowed = [](char c) {
    return model::to_lower(c) != model::to_upper(c) || model::is_digit(c) || std::string_view("._-/").contains(c);
  };
  if (!std::ranges::all_of(name, is_allowed)) return false;
  const size_t dot = name.rfind('.');
  const bool has_extension = dot != std::string_view::npos && name.size() - dot <= kExtensionBytesMax;
  const bool is_variable = name.contains('_') && name == model::upper_case(name);
  const auto is_short = [](std::string_view part) { return part.size() < kSecretBytesMin; };
  return has_extension || is_variable ||
         (name == model::lower_case(name) && std::ranges::all_of(model::split(name, '/'), is_short));
}

// Empty if the value names no file. The name of a variable is treated like that of a file.
std::string_view file_named_by(SettingPath kind, std::string_view value) {
  if (kind == SettingPath::kNoPath || value.starts_with("command:")) return {};
  for (const std::string_view prefix : {"file://", "file:", "env:"}) {
    if (value.starts_with(prefix)) return value.substr(prefix.size());
  }
  const bool is_address = kind == SettingPath::kFileUrl || (kind == SettingPath::kPathOrUrl && value.contains("://"));
  return is_address ? std::string_view() : value;
}

}  // namespace

bool has_url_credentials(std::string_view value) {
  for (size_t at = value.find("://"); at != std::string_view::npos; at = value.find("://")) {
    value.remove_prefix(at + 3);
    if (value.substr(0, value.find('/')).contains('@')) return true;
  }
  return false;
}

std::string without_value(std::string_view message, std::string_view value) {
  std::string out;
  while (message.size() >= kSecretBytesMin) {
    size_t shared = kSecretBytesMin - 1;
    while (shared < message.size() && value.contains(message.substr(0, shared + 1))) ++shared;
    const bool is_repeated = shared >= kSecretBytesMin;
    out.append(is_repeated ? model::kRedacted : message.substr(0, 1));
    message.remove_prefix(is_repeated ? shared : 1);
  }
  return out.append(message);
}

std::string without_missing_name(std::string_view message, std::string_view path) {
  const std::string_view missing = missing_part_of(path);
  return has_form_of_name(missing) ? std::string(message) : without_value(message, missing);
}

std::string without_missing_names(std::string_view message, const SettingValues& settings) {
  std::string out(message);
  for (const auto& [name, value] : settings) {
    const SettingTraits traits = setting_traits(name);
    if (!traits.accumulates) {
      out = without_missing_name(out, file_named_by(traits.path, value));
      continue;
    }
    for (const std::string_view one : model::split(value, '\n')) out = without_missing_name(out, file_named_by(traits.path, one));
  }
  return out;
}

}  // namespace stator::server
