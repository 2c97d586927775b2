// Lines, packed.
#include "archive/lines.h"

#include <zstd.h>
#include <algorithm>
#include <format>
#include <memory>

#include "model/checksum.h"
#include "model/text.h"

namespace stator::archive {
namespace {

constexpr int kLevel = 1;  // a third of the time of the default, for a tenth more bytes

bool take(std::string_view& text, std::string_view expected) {
  if (!text.starts_with(expected)) return false;
  text.remove_prefix(expected.size());
  return true;
}

bool take(std::string_view& text, std::string_view name, uint64_t& value) {
  if (!take(text, name)) return false;
  const auto number = model::take_number<uint64_t>(text);
  if (number) value = *number;
  return number.has_value();
}

// The size in a frame's header is only a claim, so the buffer grows with what is really there.
Result<std::string> unpack_lines(const std::string& name, std::string_view packed) {
  const uint64_t size = ZSTD_getFrameContentSize(packed.data(), packed.size());
  if (size > kObjectBytesMax) return damaged_object(name, "it has no valid zstd header");  // as are the two special values
  const std::unique_ptr<ZSTD_DCtx, size_t (*)(ZSTD_DCtx*)> context(ZSTD_createDCtx(), ZSTD_freeDCtx);
  std::string lines;
  ZSTD_inBuffer in{packed.data(), packed.size(), 0};
  while (true) {
    const size_t had = lines.size();
    lines.resize(std::min<uint64_t>(size + 1, had + 2 * kObjectBytes));
    ZSTD_outBuffer out{lines.data(), lines.size(), had};
    const size_t left = ZSTD_decompressStream(context.get(), &out, &in);
    if (ZSTD_isError(left) != 0) return damaged_object(name, ZSTD_getErrorName(left));
    lines.resize(out.pos);
    if (left == 0 && in.pos == in.size) return lines;
    if (left == 0 || out.pos == had) return damaged_object(name, "it does not end where it should");
  }
}

void count_lines(std::string_view lines, ObjectInfo& object) {
  for (size_t end = lines.find('\n'); end != std::string_view::npos; end = lines.find('\n')) {
    const auto line = parse_line(lines.substr(0, end));
    const model::Stamp stamp = line ? line->stamp : model::Stamp{};
    object.oldest = object.count++ == 0 ? stamp : std::min(object.oldest, stamp);
    lines.remove_prefix(end + 1);
  }
}

}  // namespace

std::string padded_digits(uint64_t value) {
  const std::string digits = std::to_string(value);
  return std::string(kNumberDigits - digits.size(), '0') + digits;
}

bool parse_digits(std::string_view digits, uint64_t& value) { return take(digits, "", value) && digits.empty(); }

Failure damaged_object(const std::string& name, const std::string& why) {
  return Failure(storage::Error{storage::ErrorCode::kCorruption, "An object of the archive is damaged: " + why, name});
}

Result<void> confirm_absent(const ObjectStore& store, const std::string& name) {
  const auto names = store.list(name);
  if (!names) return Failure(names.error());
  if (std::ranges::find(*names, name) == names->end()) return {};
  return Failure(storage::Error{storage::ErrorCode::kIo, "The archive lists an object that it did not return", name});
}

Result<std::string> get_object(const ObjectStore& store, const ObjectInfo& object) {
  auto bytes = store.get(object.name);
  // A manifest names the object, and a job that takes it for lost gives up.
  if (!bytes && bytes.error().code == storage::ErrorCode::kNotFound && object.checksum != 0) {
    if (auto absent = confirm_absent(store, object.name); !absent) return Failure(absent.error());
  }
  if (bytes && object.checksum != 0 && (bytes->size() != object.bytes || model::checksum_of({*bytes}) != object.checksum))
    return damaged_object(object.name, "its checksum does not match");
  return bytes;
}

Result<ObjectInfo> put_lines(ObjectStore& store, std::string name, std::string_view lines) {
  if (lines.size() > kObjectBytesMax)
    return Failure(storage::Error{storage::ErrorCode::kIo, "An object would be too large to be read again", name});
  const std::unique_ptr<ZSTD_CCtx, size_t (*)(ZSTD_CCtx*)> context(ZSTD_createCCtx(), ZSTD_freeCCtx);
  ZSTD_CCtx_setParameter(context.get(), ZSTD_c_compressionLevel, kLevel);
  ZSTD_CCtx_setParameter(context.get(), ZSTD_c_checksumFlag, 1);
  std::string packed(ZSTD_compressBound(lines.size()), '\0');
  const size_t size = ZSTD_compress2(context.get(), packed.data(), packed.size(), lines.data(), lines.size());
  if (ZSTD_isError(size))
    return Failure(storage::Error{storage::ErrorCode::kIo, std::string("Cannot pack: ") + ZSTD_getErrorName(size), name});
  packed.resize(size);
  if (auto done = store.put(name, packed); !done) return Failure(done.error());
  ObjectInfo object{std::move(name), packed.size(), model::checksum_of({packed})};
  count_lines(lines, object);
  return object;
}

Result<std::string> get_lines(const ObjectStore& store, const ObjectInfo& object) {
  const auto packed = get_object(store, object);
  if (!packed) return Failure(packed.error());
  auto lines = unpack_lines(object.name, *packed);
  if (!lines) return lines;
  if (!lines->empty() && lines->back() != '\n') return damaged_object(object.name, "its end is missing");
  if (object.count != 0) {
    ObjectInfo found;
    count_lines(*lines, found);
    if (found.count != object.count) return damaged_object(object.name, "it has another number of lines than its manifest says");
  }
  return lines;
}

Result<void> LineWriter::add(std::string_view lines) {
  lines_ += lines;
  return lines_.size() < kObjectBytes ? Result<void>() : flush();
}

Result<void> LineWriter::flush() {
  if (lines_.empty()) return {};
  auto object = put_lines(store_, std::format("{}{:08}{}", prefix_, objects_.size() + 1, kLinesSuffix), lines_);
  if (!object) return Failure(object.error());
  objects_.push_back(std::move(*object));
  lines_.clear();
  return {};
}

Result<std::vector<ObjectInfo>> LineWriter::finish() {
  if (auto flushed = flush(); !flushed) return Failure(flushed.error());
  return std::move(objects_);
}

std::optional<Line> parse_line(std::string_view text) {
  Line line{text, {}, 0, false, {}};
  std::string_view rest = text;
  uint64_t stamp = 0;
  const bool change = take(rest, R"({"Stamp":)", stamp) && take(rest, R"(,"Index":)", line.index);
  line.deleted = change && take(rest, R"(,"Key":)");
  if (!line.deleted && !take(rest, change ? R"(,"Item":)" : R"({"Item":)")) return std::nullopt;
  if (!rest.starts_with('{') || !rest.ends_with("}}")) return std::nullopt;
  line.stamp = model::Stamp{stamp};
  line.item = rest.substr(0, rest.size() - 1);
  return line;
}

}  // namespace stator::archive
