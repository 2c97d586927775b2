// Lines of the archive: JSON, one item or change each, in objects of some megabytes that are packed with zstd: `zstdcat` reads
// them. An object has checksums of its own, and whoever names it has another one.
//
//   {"Item":{"pk":{"S":"a"}}}                                    an item, as it was when the table was read
//   {"Stamp":1700000000000000,"Index":17,"Item":{...}}           a change: put at that time (microseconds), by that log entry
//   {"Stamp":1700000000000000,"Index":18,"Key":{...}}            a change: deleted
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "archive/object_store.h"
#include "model/ids.h"

namespace stator::archive {

// What a manifest says of an object. What is 0 is not known.
struct ObjectInfo {
  std::string name;
  uint64_t bytes = 0;  // as stored, before encryption
  uint64_t checksum = 0;
  uint64_t count = 0;        // of its lines
  model::Stamp oldest = {};  // of its changes
  bool operator==(const ObjectInfo&) const = default;
};

inline constexpr std::string_view kLinesSuffix = ".jsonl.zst";
inline constexpr size_t kObjectBytes = size_t{8} << 20U;  // of lines; an object ends with the page that crosses this
// For writers and readers alike. A page has whole log entries, and their JSON can take forty times their size.
inline constexpr size_t kObjectBytesMax = size_t{1} << 30U;

// Numbers in names, where they sort as text.
inline constexpr size_t kNumberDigits = 20;
std::string padded_digits(uint64_t value);
bool parse_digits(std::string_view digits, uint64_t& value);

Failure damaged_object(const std::string& name, const std::string& why);

// A store may answer "not found" for a moment, so whoever acts on a missing object asks this first. kIo if a listing shows it.
Result<void> confirm_absent(const ObjectStore& store, const std::string& name);

// The bytes of an object, checked against what is known of it.
Result<std::string> get_object(const ObjectStore& store, const ObjectInfo& object);
// Whole lines into one object, and back.
Result<ObjectInfo> put_lines(ObjectStore& store, std::string name, std::string_view lines);
Result<std::string> get_lines(const ObjectStore& store, const ObjectInfo& object);

// Lines into objects PREFIX00000001.jsonl.zst and so on.
class LineWriter {
 public:
  // `stored`: the objects that it continues.
  LineWriter(ObjectStore& store, std::string prefix, std::vector<ObjectInfo> stored = {})
      : store_(store), prefix_(std::move(prefix)), objects_(std::move(stored)) {}
  Result<void> add(std::string_view lines);
  // Stores the lines that wait for more, if there are any.
  Result<void> flush();
  bool has_stored_all() const { return lines_.empty(); }
  const std::vector<ObjectInfo>& objects() const { return objects_; }
  // Flushes, and returns all that was written.
  Result<std::vector<ObjectInfo>> finish();

 private:
  ObjectStore& store_;
  const std::string prefix_;
  std::string lines_;
  std::vector<ObjectInfo> objects_;
};

// A line taken apart; its JSON is not looked at.
struct Line {
  std::string_view text;  // the whole
  model::Stamp stamp;     // 0: an item, no change
  uint64_t index = 0;
  bool deleted = false;
  std::string_view item;  // as JSON; of a deleted one, its key
};
// Nothing where the line is none of ours.
std::optional<Line> parse_line(std::string_view text);

}  // namespace stator::archive
