// A line that is indented further than the setting before it continues that setting; any other indentation means nothing.
#include "server/settings/profile_file.h"

#include <algorithm>
#include <optional>

#include "api/imports/encoding.h"
#include "model/text.h"

namespace stator::server {
namespace {

using model::trimmed;

std::string setting_name(std::string_view text) { return model::lower_case(trimmed(text)); }

size_t section_index(ProfileFile& file, std::string_view header) {
  const auto found = std::ranges::find(file, header, &ProfileFile::value_type::first);
  if (found != file.end()) return static_cast<size_t>(found - file.begin());
  file.emplace_back(header, ProfileSection());
  return file.size() - 1;
}

}  // namespace

ProfileFile read_profile_file(std::string_view text) {
  const auto unicode = imports::unicode_text(text);  // a comment in a legacy encoding does no harm
  if (unicode) text = *unicode;
  ProfileFile file;
  const size_t defaults = section_index(file, "DEFAULT");
  std::optional<size_t> section;
  std::string parent;  // the last setting
  size_t parent_indentation = 0;
  while (!text.empty()) {
    const std::string_view line = text.substr(0, text.find_first_of("\r\n"));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    const std::string_view words = trimmed(line);
    if (words.empty() || words.front() == '#' || words.front() == ';') continue;
    const size_t indentation = line.find_first_not_of(" \t");
    if (!parent.empty() && indentation > parent_indentation) {
      if (const size_t equals = words.find('='); equals != words.npos)
        file[*section].second[parent + "." + setting_name(words.substr(0, equals))] = trimmed(words.substr(equals + 1));
    } else if (words.front() == '[') {
      section = section_index(file, trimmed(words.substr(1, words.rfind(']') - 1)));
      parent.clear();
    } else if (const size_t delimiter = words.find_first_of("=:"); section && delimiter != words.npos) {
      parent = setting_name(words.substr(0, delimiter));
      parent_indentation = indentation;
      file[*section].second[parent] = trimmed(words.substr(delimiter + 1));
    }
  }
  // Every section inherits from [DEFAULT], which is not the profile [default].
  const ProfileSection inherited = std::move(file[defaults].second);
  file.erase(file.begin());
  for (auto& [header, settings] : file) settings.insert(inherited.begin(), inherited.end());
  return file;
}

const ProfileSection* find_profile_section(const ProfileFile& file, std::string_view kind, std::string_view name) {
  const ProfileSection* found = nullptr;
  for (const auto& [header, settings] : file) {
    std::string_view rest = header;
    if (!kind.empty()) {
      const size_t space = rest.find_first_of(" \t");
      // [default] and [profile default] are one profile, and the later one counts.
      if (kind == "profile" && rest == "default" && name == rest) found = &settings;
      if (space == rest.npos || rest.substr(0, space) != kind) continue;
      rest = trimmed(rest.substr(space));
      if (rest.size() >= 2 && (rest.front() == '"' || rest.front() == '\'') && rest.back() == rest.front())
        rest = rest.substr(1, rest.size() - 2);
    }
    if (rest == name) found = &settings;
  }
  return found;
}

}  // namespace stator::server
