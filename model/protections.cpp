// Levels are kept as their positions in the table, and written as words.
#include "model/protections.h"

#include <algorithm>

namespace stator::model {
namespace {

// Earlier releases would read the audit level "changes" as off. It is therefore written as "refused" followed by this pair,
// which they skip.
constexpr std::string_view kAuditChangesPair = "audit-changes=on";

const ProtectionKind& protection_kind(Protection which) { return kProtectionKinds.at(static_cast<size_t>(which)); }

std::string_view take_until_comma(std::string_view& text) {
  const std::string_view first = text.substr(0, text.find(','));
  text.remove_prefix(std::min(first.size() + 1, text.size()));
  return first;
}

}  // namespace

const ProtectionKind* find_protection(std::string_view name) {
  const auto* found = std::ranges::find(kProtectionKinds, name, &ProtectionKind::name);
  return found == kProtectionKinds.end() ? nullptr : found;
}

Protections Protections::parse(std::string_view text) {
  Protections protections;
  while (!text.empty()) {
    const std::string_view pair = take_until_comma(text);
    const size_t equals = pair.find('=');
    const ProtectionKind* kind = find_protection(pair.substr(0, equals));
    if (kind != nullptr && equals != std::string_view::npos) protections.set(kind->id, pair.substr(equals + 1));
    if (pair == kAuditChangesPair) protections.set(Protection::kAudit, "changes");
  }
  return protections;
}

std::string Protections::text() const {
  std::string out;
  for (const ProtectionKind& kind : kProtectionKinds) {
    out.append(out.empty() ? "" : ",").append(kind.name).append("=");
    out.append(level(kind.id) == "changes" ? "refused," + std::string(kAuditChangesPair) : std::string(level(kind.id)));
  }
  return out;
}

std::string_view Protections::level(Protection which) const {
  const uint8_t position = levels_.at(static_cast<size_t>(which));
  return position == kUnused ? kUnusedLevel : protection_kind(which).levels.at(position);
}

void Protections::set(Protection which, std::string_view level) {
  const auto& levels = protection_kind(which).levels;
  const auto* found = level.empty() ? levels.end() : std::ranges::find(levels, level);
  const auto position = static_cast<uint8_t>(found == levels.end() ? 0 : found - levels.begin());
  levels_.at(static_cast<size_t>(which)) = level == kUnusedLevel ? kUnused : position;
}

bool Protections::is_strongest(Protection which) const {
  const auto& levels = protection_kind(which).levels;
  const size_t next = size_t{levels_.at(static_cast<size_t>(which))} + 1;
  return next >= levels.size() || levels.at(next).empty();
}

std::vector<Protection> Protections::below(const Protections& required) const {
  std::vector<Protection> weaker;
  for (size_t i = 0; i < levels_.size(); ++i) {
    if (required.levels_.at(i) != kUnused && levels_.at(i) < required.levels_.at(i)) weaker.push_back(kProtectionKinds.at(i).id);
  }
  return weaker;
}

std::string Protections::describe(const std::vector<Protection>& which) const {
  std::string out;
  for (const Protection one : which)
    out.append(out.empty() ? "" : ", ").append(protection_kind(one).name).append(" ").append(level(one));
  return out;
}

void Protections::raise_to(const Protections& other) {
  for (size_t i = 0; i < levels_.size(); ++i) {
    uint8_t& own = levels_.at(i);
    const uint8_t theirs = other.levels_.at(i);
    if (theirs != kUnused) own = own == kUnused ? theirs : std::max(own, theirs);
  }
}

void Protections::lower_to(const Protections& other) {
  for (size_t i = 0; i < levels_.size(); ++i) levels_.at(i) = std::min(levels_.at(i), other.levels_.at(i));
}

std::optional<WeakenedProtections> WeakenedProtections::parse(std::string_view names) {
  WeakenedProtections weakened;
  while (!names.empty()) {
    const ProtectionKind* kind = find_protection(take_until_comma(names));
    if (kind == nullptr) return std::nullopt;
    weakened.add(kind->id);
  }
  return weakened;
}

std::string WeakenedProtections::text() const {
  std::string out;
  for (const ProtectionKind& kind : kProtectionKinds) {
    if (has(kind.id)) out.append(out.empty() ? "" : ",").append(kind.name);
  }
  return out;
}

}  // namespace stator::model
