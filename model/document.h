// A document: a small record that group 0 keeps for one feature of the cluster, such as a user or a backup. Group 0 stores its
// bytes under a kind and a name; only the feature knows what is in them. Plain values; pure.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace stator::model {

// Stored; never reuse a number. All documents of a kind are of one feature.
enum class DocumentKind : uint8_t {
  kTrigger = 1,  // streams: whom the cluster calls for a table's changes
  kUser = 2,     // access control, to kRole
  kAccessKey = 3,
  kPolicy = 4,
  kGroup = 5,
  kRole = 6,
  kResourcePolicy = 7,
  kEncryptionKey = 8,
  kBackup = 9,
  kRecovery = 10,  // a table's continuous backups
  kExport = 11,
  kImport = 12,
  kKinesis = 13,              // a table's destinations in Kinesis Data Streams
  kContributorInsights = 14,  // of a table: whether its most used keys are counted
  kScalableTarget = 15,       // a provisioned capacity that follows what is consumed of it
  kRegion = 16,               // this cluster's name as a region, and its pairings; from format 6 on, as is the next
  kGlobalTable = 17,          // the definition of a global table, and this region's promise
  kPastStreams = 18,          // of a table name: those that have expired; from format 7 on
  kRequirements = 19,         // the protections that the cluster requires of its nodes; from format 8 on
  kBulkPut = 20,              // from format 9 on, as is the next
  kBulkInput = 21,            // a part of the list of a running bulk put's input objects
  kStreamTags = 22,           // from format 12 on
};

struct DocumentId {
  DocumentKind kind = DocumentKind::kTrigger;
  std::string name;
  auto operator<=>(const DocumentId&) const = default;
};

struct DocumentChange {
  DocumentId id;
  std::optional<std::string> value;  // none: the document is deleted
  bool operator==(const DocumentChange&) const = default;
};

// All nodes have all documents in memory.
inline constexpr size_t kDocumentBytesMax = 256 * 1024;         // of one: its name and its value
inline constexpr size_t kDocumentsBytesMax = 64 * 1024 * 1024;  // of all together

inline size_t document_bytes(std::string_view name, std::string_view value) { return 1 + name.size() + value.size(); }

}  // namespace stator::model
