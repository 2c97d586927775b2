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

bool has_only(std::string_view text, std::string_view punctuation) {
  return std::ranges::all_of(
      text, [&](char c) { return model::to_lower(c) != model::to_upper(c) || model::is_digit(c) || punctuation.contains(c); });
}

// As in /etc/stator/production-certs or db-1.example.com:8200, but not a passphrase, a UUID or a generated key.
bool is_path_or_address(std::string_view value) {
  constexpr std::string_view kSeparators = "/.:,-_";
  constexpr size_t kLastGroupOfUuid = 12;
  if (!has_only(value, kSeparators) || value != model::lower_case(value)) return false;
  const size_t before_port = value.find_last_not_of("0123456789");
  const bool has_port = before_port != std::string_view::npos && value[before_port] == ':';
  if (!value.contains('/') && !has_port) return false;
  while (!value.empty()) {
    const std::string_view word = value.substr(0, value.find_first_of(kSeparators));
    const bool is_hex = word.find_first_not_of("0123456789abcdef") == std::string_view::npos;
    if (word.size() >= (is_hex ? kLastGroupOfUuid : kSecretBytesMin)) return false;
    value.remove_prefix(std::min(word.size() + 1, value.size()));
  }
  return true;
}

bool has_extension(std::string_view name) {
  const size_t dot = name.rfind('.');
  if (dot == std::string_view::npos || dot + 1 == name.size() || model::is_digit(name[dot + 1])) return false;
  return has_only(name, "._-/") && name.size() - dot <= kExtensionBytesMax;
}

bool names_variable(std::string_view value) {
  if (!value.starts_with("env:")) return false;
  const std::string_view name = value.substr(value.find(':') + 1);
  return has_only(name, "_") && name.contains('_') && name == model::upper_case(name);
}

// Empty if the value names no file. An unusual name of a variable is treated like that of a file.
std::string_view file_named_by(SettingPath kind, std::string_view value) {
  if (kind == SettingPath::kNoPath || value.starts_with("command:") || names_variable(value)) return {};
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
  if (is_path_or_address(value)) return std::string(message);
  const std::string lower_value = model::lower_case(value);  // some settings quote their value in lower case
  std::string out;
  while (message.size() >= kSecretBytesMin) {
    size_t shared = kSecretBytesMin - 1;
    while (shared < message.size() && lower_value.contains(model::lower_case(message.substr(0, shared + 1)))) ++shared;
    const bool is_repeated = shared >= kSecretBytesMin;
    out.append(is_repeated ? model::kRedacted : message.substr(0, 1));
    message.remove_prefix(is_repeated ? shared : 1);
  }
  return out.append(message);
}

std::string without_missing_name(std::string_view message, std::string_view path) {
  const std::string_view missing = missing_part_of(path);
  // The folders that exist count only as evidence that this is a path.
  const bool is_name = has_extension(missing) || is_path_or_address((missing == path ? "" : "/") + std::string(missing));
  return is_name ? std::string(message) : without_value(message, missing);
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
