// The protections that a cluster can require of its nodes, with their levels in order of strength. The node, the launcher,
// `stator cluster status`, pairing and new replicas all compare by this one table. Plain values; pure.
#pragma once

#include <array>
#include <bitset>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace stator::model {

// An index into kProtectionKinds.
enum class Protection : uint8_t { kAuth, kAudit, kEncryptData, kTls, kClusterTls };

struct ProtectionKind {
  Protection id;
  std::string_view name;                   // stored, and sent to other regions; never rename one
  std::string_view setting;                // of `stator serve`
  std::array<std::string_view, 4> levels;  // weakest first; unused places are empty
};

inline constexpr std::array kProtectionKinds{
    ProtectionKind{Protection::kAuth, "auth", "auth", {"off", "on"}},
    ProtectionKind{Protection::kAudit, "audit", "audit", {"off", "refused", "changes", "all"}},
    ProtectionKind{Protection::kEncryptData, "encrypt-data", "encrypt-data", {"off", "on"}},
    ProtectionKind{Protection::kTls, "tls", "tls-cert", {"off", "on"}},
    ProtectionKind{Protection::kClusterTls, "cluster-tls", "cluster-tls", {"off", "optional", "required"}},
};

// Null if no protection has that name.
const ProtectionKind* find_protection(std::string_view name);

// The level of a protection that has nothing to protect, as TLS between the nodes of a single process. It meets every
// requirement, and requires nothing.
inline constexpr std::string_view kUnusedLevel = "unused";

// A level of each protection: what a node runs with, or what a cluster requires. By default all are off.
class Protections {
 public:
  // Reads text(). What is missing or unknown is off, so a release that names no protections counts as having none.
  static Protections parse(std::string_view text);
  // "auth=on,audit=refused,..."
  std::string text() const;

  std::string_view level(Protection which) const;
  // An unknown level is off.
  void set(Protection which, std::string_view level);
  bool is_strongest(Protection which) const;

  // The protections of which this has less than `required`.
  std::vector<Protection> below(const Protections& required) const;
  // "auth off, tls off"
  std::string describe(const std::vector<Protection>& which) const;

  // Each protection becomes the stronger, or the weaker, of the two. A level that is unused yields to the other one.
  void raise_to(const Protections& other);
  void lower_to(const Protections& other);

  bool operator==(const Protections&) const = default;

 private:
  static constexpr uint8_t kUnused = UINT8_MAX;
  std::array<uint8_t, kProtectionKinds.size()> levels_{};
};

// The protections that an operator has decided to weaken.
class WeakenedProtections {
 public:
  // Reads names that are separated by commas. Nothing if one is unknown.
  static std::optional<WeakenedProtections> parse(std::string_view names);
  std::string text() const;

  void add(Protection which) { which_.set(static_cast<size_t>(which)); }
  void remove(Protection which) { which_.reset(static_cast<size_t>(which)); }
  bool has(Protection which) const { return which_.test(static_cast<size_t>(which)); }
  bool empty() const { return which_.none(); }

  bool operator==(const WeakenedProtections&) const = default;

 private:
  std::bitset<kProtectionKinds.size()> which_;
};

}  // namespace stator::model
