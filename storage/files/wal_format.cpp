// Reading and writing LevelDB's log format without LevelDB (wal_format.h). Pure.
#include "storage/files/wal_format.h"

#include <algorithm>
#include <cstring>
#include <vector>

#include "storage/files/crc32c.h"

namespace stator::storage {

namespace {

enum Type : uint8_t { kFull = 1, kFirst = 2, kMiddle = 3, kLast = 4 };

template <class T>
T read_le(const char* at) {
  T value;
  std::memcpy(&value, at, sizeof value);
  return value;
}

struct Physical {
  uint8_t type = 0;
  std::string_view payload;
  size_t end = 0;  // behind it
};

// The physical record at `at`; nullopt with a reason where there is none whose checksum holds.
std::optional<Physical> physical_at(std::string_view log, size_t at, std::string* problem) {
  const auto fail = [problem](const char* why) {
    if (problem) *problem = why;
    return std::nullopt;
  };
  const size_t block_end = std::min(log.size(), (at / kWalBlock + 1) * kWalBlock);
  if (block_end - at < kWalHeader) return fail("a record header is cut off");
  const size_t length = read_le<uint16_t>(log.data() + at + 4);
  const uint8_t type = static_cast<uint8_t>(log[at + 6]);
  if (type < kFull || type > kLast) return fail("an unknown record type, or zeroes");
  if (length > block_end - at - kWalHeader) return fail("a record is cut off");
  const uint32_t stored = read_le<uint32_t>(log.data() + at);
  if (masked_crc32c(crc32c(log.substr(at + 6, 1 + length))) != stored)
    return fail("a checksum does not match");
  return Physical{type, log.substr(at + kWalHeader, length), at + kWalHeader + length};
}

// Behind the padding at a block's end.
size_t skip_padding(size_t at) {
  const size_t left = kWalBlock - at % kWalBlock;
  return left < kWalHeader ? at + left : at;
}

constexpr const char* kEndsWithinRecord = "the file ends within a record";

// The logical record whose first fragment is at `at`. `scratch` holds it where it is in pieces.
struct Logical {
  std::string_view payload;
  size_t end = 0;
};
std::optional<Logical> logical_at(std::string_view log, size_t at, std::string& scratch,
                                  std::string* problem) {
  const auto first = physical_at(log, at, problem);
  if (!first) return std::nullopt;
  if (first->type == kFull) return Logical{first->payload, first->end};
  if (first->type != kFirst) {
    if (problem) *problem = "a fragment whose first part is missing";
    return std::nullopt;
  }
  scratch.assign(first->payload);
  size_t next = skip_padding(first->end);
  while (true) {
    if (next >= log.size()) {
      if (problem) *problem = kEndsWithinRecord;
      return std::nullopt;
    }
    const auto fragment = physical_at(log, next, problem);
    if (!fragment) return std::nullopt;
    if (fragment->type != kMiddle && fragment->type != kLast) {
      if (problem) *problem = "a record without its end";
      return std::nullopt;
    }
    scratch.append(fragment->payload);
    if (fragment->type == kLast) return Logical{scratch, fragment->end};
    next = skip_padding(fragment->end);
  }
}

bool take_bytes(std::string_view& in, std::string& bytes) {
  uint64_t size = 0;
  if (!take_varint(in, size) || size > in.size()) return false;
  bytes.assign(in.substr(0, size));
  in.remove_prefix(size);
  return true;
}

void append_varint(std::string& out, uint64_t value) {
  for (; value >= 0x80; value >>= 7) out.push_back(static_cast<char>(value | 0x80));
  out.push_back(static_cast<char>(value));
}

enum ManifestTag : uint64_t {
  kComparator = 1,
  kLogNumber = 2,
  kNextFile = 3,
  kLastSequence = 4,
  kCompactPointer = 5,
  kDeletedFile = 6,
  kNewFile = 7,
  kPreviousLog = 9,
};

}  // namespace

bool take_varint(std::string_view& in, uint64_t& value) {
  value = 0;
  for (int shift = 0; shift < 64 && !in.empty(); shift += 7) {
    const auto byte = static_cast<unsigned char>(in.front());
    in.remove_prefix(1);
    value |= static_cast<uint64_t>(byte & 0x7f) << shift;
    if (byte < 0x80) return true;
  }
  return false;
}

bool is_manifest(std::string_view name) {
  return name.starts_with("MANIFEST-") && !name.ends_with(kTemporaryFile);
}

WalScan scan_wal(std::string_view log, const std::function<std::string(std::string_view)>& accept, size_t from) {
  WalScan scan;
  scan.good_end = from;
  std::string scratch;
  while (true) {
    const size_t at = skip_padding(scan.good_end);
    if (at >= log.size()) {
      if (scan.good_end < log.size() && at > log.size()) scan.problem = "padding is cut off";
      return scan;
    }
    const auto record = logical_at(log, at, scratch, &scan.problem);
    if (!record) {
      if (log.find_first_not_of('\0', scan.good_end) == std::string_view::npos) scan.problem.clear();
      scan.unfinished = scan.problem == kEndsWithinRecord;
      return scan;
    }
    scan.problem = accept(record->payload);
    if (!scan.problem.empty()) return scan;
    scan.good_end = record->end;
    ++scan.records;
  }
}

bool whole_record_behind(std::string_view log, size_t from,
                         const std::function<bool(std::string_view)>& plausible) {
  std::string scratch;
  for (size_t at = from; at + kWalHeader <= log.size(); ++at) {
    const uint8_t type = static_cast<uint8_t>(log[at + 6]);
    if (type != kFull && type != kFirst) continue;
    const auto record = logical_at(log, at, scratch, nullptr);
    if (record && plausible(record->payload)) return true;
  }
  return false;
}

bool mend_flipped_bit(std::string& log, size_t from) {
  size_t at = skip_padding(from);
  for (std::optional<Physical> whole; at < log.size(); at = skip_padding(whole->end)) {
    if (!(whole = physical_at(log, at, nullptr))) break;
  }
  if (at + kWalHeader > log.size()) return false;
  const auto flip = [&log, at](size_t bit) {
    char& byte = log[at + bit / 8];
    byte = static_cast<char>(byte ^ (1 << bit % 8));
  };
  for (size_t bit = 0; bit < 8 * kWalHeader; ++bit) {
    flip(bit);
    if (physical_at(log, at, nullptr)) return true;
    flip(bit);
  }
  // The header is right, or more than a bit is wrong.
  const size_t length = read_le<uint16_t>(log.data() + at + 4);
  if (at + kWalHeader + length > log.size()) return false;
  const uint32_t checksum = unmasked_crc32c(read_le<uint32_t>(log.data() + at));
  const auto bit = flipped_bit(std::string_view(log).substr(at + 6, 1 + length), checksum);
  if (!bit) return false;
  flip(8 * 6 + *bit);
  if (physical_at(log, at, nullptr)) return true;
  flip(8 * 6 + *bit);
  return false;
}

void frame_wal_record(uint64_t log_bytes, std::string_view payload, std::string& out) {
  size_t at = skip_padding(log_bytes);
  out.reserve(out.size() + payload.size() + (payload.size() / (kWalBlock - kWalHeader) + 3) * kWalHeader);
  out.append(at - log_bytes, '\0');
  for (bool first = true; first || !payload.empty(); first = false) {
    const auto length = static_cast<uint16_t>(std::min(payload.size(), kWalBlock - at % kWalBlock - kWalHeader));
    const bool last = length == payload.size();
    const size_t header = out.size();
    out.append(kWalHeader - 1, '\0');
    out.push_back(static_cast<char>(first ? (last ? kFull : kFirst) : (last ? kLast : kMiddle)));
    out.append(payload.substr(0, length));
    const uint32_t checksum = masked_crc32c(crc32c(std::string_view(out).substr(header + kWalHeader - 1)));
    std::memcpy(out.data() + header, &checksum, sizeof checksum);
    std::memcpy(out.data() + header + sizeof checksum, &length, sizeof length);
    payload.remove_prefix(length);
    at += kWalHeader + length;
  }
}

uint64_t wal_payload_offset(uint64_t log_bytes, size_t at) {
  constexpr size_t kRoom = kWalBlock - kWalHeader;
  const uint64_t start = skip_padding(log_bytes);
  // As if the payload began with the block: every block then holds kRoom bytes of it.
  const uint64_t position = start % kWalBlock + at;
  return (start / kWalBlock + position / kRoom) * kWalBlock + kWalHeader + position % kRoom;
}

uint64_t wal_payload_end(uint64_t offset, size_t size) {
  return size == 0 ? offset : wal_payload_offset(offset - kWalHeader, size - 1) + 1;
}

void strip_wal_headers(uint64_t offset, std::string& bytes) {
  size_t kept = std::min(bytes.size(), kWalBlock - offset % kWalBlock);
  for (size_t at = kept + kWalHeader; at < bytes.size(); at += kWalBlock) {
    const size_t length = std::min(bytes.size() - at, kWalBlock - kWalHeader);
    std::memmove(bytes.data() + kept, bytes.data() + at, length);
    kept += length;
  }
  bytes.resize(kept);
}

size_t intact_wal_bytes(std::string_view blocks) {
  size_t at = 0;
  while (at < blocks.size()) {
    const auto fragment = physical_at(blocks, at, nullptr);
    if (!fragment) return at;
    at = skip_padding(fragment->end);
  }
  return blocks.size();
}

std::optional<WalBatch> parse_wal_batch(std::string_view payload) {
  if (payload.size() < kWalBatchHeader) return std::nullopt;
  return WalBatch{read_le<uint64_t>(payload.data()), read_le<uint32_t>(payload.data() + 8)};
}

bool take_manifest_edit(std::string_view edit, ManifestState& state) {
  ManifestState seen{state.log_number, state.last_sequence, {}, state.next_file, state.previous_log};
  std::vector<uint64_t> deleted;
  uint64_t tag = 0, level = 0, number = 0;
  while (!edit.empty()) {
    if (!take_varint(edit, tag)) return false;
    switch (tag) {
      case kComparator:
        if (!take_bytes(edit, seen.comparator)) return false;
        break;
      case kLogNumber:
        if (!take_varint(edit, seen.log_number)) return false;
        break;
      case kLastSequence:
        if (!take_varint(edit, seen.last_sequence)) return false;
        break;
      case kNextFile:
        if (!take_varint(edit, seen.next_file)) return false;
        break;
      case kPreviousLog:
        if (!take_varint(edit, seen.previous_log)) return false;
        break;
      case kCompactPointer:
        if (!take_varint(edit, level) || !take_bytes(edit, seen.compact_pointers[level])) return false;
        break;
      case kDeletedFile:
        if (!take_varint(edit, level) || !take_varint(edit, number)) return false;
        deleted.push_back(number);
        break;
      case kNewFile: {
        if (!take_varint(edit, level) || !take_varint(edit, number)) return false;
        ManifestTable& table = seen.tables[number];
        table.level = level;
        if (!take_varint(edit, table.bytes) || !take_bytes(edit, table.smallest) || !take_bytes(edit, table.largest)) return false;
        break;
      }
      default:
        return false;
    }
  }
  state.log_number = seen.log_number;
  state.last_sequence = seen.last_sequence;
  state.next_file = seen.next_file;
  state.previous_log = seen.previous_log;
  if (!seen.comparator.empty()) state.comparator = std::move(seen.comparator);
  for (auto& [of_level, key] : seen.compact_pointers) state.compact_pointers[of_level] = std::move(key);
  // In this order, because a table that moves to another level is both deleted and new.
  for (const uint64_t table : deleted) state.tables.erase(table);
  state.tables.merge(seen.tables);
  return true;
}

std::string encode_manifest_edit(const ManifestState& state) {
  std::string edit;
  const auto append = [&edit](std::initializer_list<uint64_t> numbers) {
    for (const uint64_t number : numbers) append_varint(edit, number);
  };
  if (!state.comparator.empty()) {
    append({kComparator, state.comparator.size()});
    edit += state.comparator;
  }
  append({kLogNumber, state.log_number, kPreviousLog, state.previous_log});
  append({kNextFile, state.next_file, kLastSequence, state.last_sequence});
  for (const auto& [level, key] : state.compact_pointers) {
    append({kCompactPointer, level, key.size()});
    edit += key;
  }
  for (const auto& [number, table] : state.tables) {
    append({kNewFile, table.level, number, table.bytes, table.smallest.size()});
    edit += table.smallest;
    append({table.largest.size()});
    edit += table.largest;
  }
  return edit;
}

}  // namespace stator::storage
