// Manifests: the JSON objects of an archive, which name its other objects (catalog.h has the layout). Pure.
//
// "Format" is the oldest format whose readers understand a manifest, and "Revision" the format that wrote it. Format 1 has no
// revision. Revision 2 adds "Kind", the item count of each object, the names of a recovery's objects, and a last member
// "Checksum" over all bytes before it. Readers of format 1 ignore these, so nodes of both versions can share an archive.
// Only a manifest whose table has vector indexes is of format 3.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "archive/lines.h"
#include "archive/repeated_times.h"
#include "model/table.h"

namespace stator::archive {

using Places = std::map<uint64_t, uint64_t>;  // by partition: the index of a log entry

// The items of a table, read while writes went on.
struct Base {
  model::Table table;
  model::Stamp time;                // changes up to here make one moment of what was read
  uint64_t items = 0;               // that were read
  Places from;                      // the first entry whose changes count; of others, all do
  std::vector<ObjectInfo> objects;  // of items
  std::vector<ObjectInfo> changes;  // of a backup
  bool first_format = false;        // set by the reader
};

// A finished backup: what a cluster that did not make it needs to list it.
struct BackupEntry {
  std::string name;
  model::Stamp created;
  model::Stamp expires;
  model::TableCounts counts;
  uint64_t owner = 0;  // of the cluster that may delete it; 0: unknown
  ObjectInfo base;
};

struct BaseEntry {
  ObjectInfo manifest;
  model::Stamp time;
  uint64_t first_list = 0;  // earlier lists have no changes that count for it
};

// One timeline of a table with point-in-time recovery.
struct Progress {
  model::Stamp time;           // all that was written up to here is there
  model::Stamp earliest;       // of the first base; 0: there is none yet
  Places next;                 // the entry that is read next
  Places stored;               // the last entry of the last object
  uint64_t base_bytes = 0;     // of the newest base
  uint64_t changed_bytes = 0;  // since then
  model::Stamp expired;        // when old objects were looked for last

  uint64_t owner = 0;
  uint64_t token = 0;                 // that the owner's group 0 approved for this version; 0: none
  uint64_t serial = 0;                // of this version (latest_manifest.h); 0: none
  model::Stamp branch;                // timelines that follow each other across gaps share this; 0: its own start
  std::optional<model::Table> table;  // the latest definition
  uint32_t days = 35;                 // of the recovery period
  std::vector<BaseEntry> bases;       // the oldest first
  Places unnamed;                     // format 1 stored the changes up to these entries: they are found by listing
  uint64_t first_list = 0;            // the number of lists.front()
  std::vector<ObjectInfo> lists;      // ChangeLists, the oldest first
  std::vector<ObjectInfo> changes;    // that came after those
  RepeatedTimes repeated;             // earlier versions neither read nor keep this
  bool idle = false;                  // an IdleMark may extend this version
  bool first_format = false;          // set by the reader

  // The moment that has all archived changes. It is after `time` while stamps are ahead of the clock, and later writes may then
  // still be stamped before it.
  model::Stamp last_moment() const {
    const model::Stamp last = std::max(time, repeated.ahead);
    return repeated.around(last).value_or(model::TimeSpan{last, last}).to;
  }
};

// Objects of changes that Progress no longer names itself, so that it stays small.
struct ChangeList {
  std::vector<ObjectInfo> changes;
};

// Marks a place as an archive.
struct Label {
  bool encrypted = false;         // new objects are
  model::Stamp initialized = {};  // when an operator last ran `stator backup init` here; 0: never, or with an earlier version
};

// The latest token of an owner.
struct Claim {
  uint64_t token = 0;
  uint64_t period_seconds = 0;  // after which its writer looks at it again; 0: unknown
  uint64_t serial = 0;          // of this version (latest_manifest.h); 0: none
  bool tentative = false;       // its writer has started recently, and still waits for another copy to object
};

// A key that encrypts objects.
struct SealedKey {
  std::string origin;  // id of the master key that was current when it was made
  std::string sealed;  // with a master key
};

// Says that a table has not changed since a version of its timeline's progress. A reader that does not know or find it only sees
// a timeline that ends earlier.
struct IdleMark {
  uint64_t token = 0;  // of that version
  model::Stamp time;
};

using Manifest = std::variant<Base, BackupEntry, Progress, ChangeList, Label, Claim, SealedKey, IdleMark>;

std::string encode_manifest(const Manifest& manifest);
// Takes any bytes. The checksum is tested last, so nothing relies on it. kCorruption, or kFormat for a later version's.
Result<Manifest> decode_manifest(std::string_view bytes);

}  // namespace stator::archive
