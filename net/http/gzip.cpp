// zlib counts in 32 bits, so larger buffers are given to it in pieces.
#include "net/http/gzip.h"

#include <libdeflate.h>
#include <zlib.h>

#include <algorithm>

#include "model/assert.h"

namespace stator::net {
namespace {

constexpr int kGzipWindow = MAX_WBITS + 16;  // with gzip's header and trailer
constexpr size_t kZlibPieceBytes = size_t{1} << 30;
constexpr size_t kOutStepBytes = 16 * 1024;

Bytef* bytes_of(const char* text) { return reinterpret_cast<Bytef*>(const_cast<char*>(text)); }

}  // namespace

Inflater::Inflater(Packing packing) : stream_(std::make_unique<z_stream>()) {
  const int status = inflateInit2(stream_.get(), packing == Packing::kGzip ? kGzipWindow : MAX_WBITS);
  STATOR_ASSERT(status == Z_OK, "zlib has its 40 KB");
}

Inflater::~Inflater() { inflateEnd(stream_.get()); }

std::optional<size_t> Inflater::step(std::string_view& packed, std::span<char> out) {
  if (at_end_) inflateReset(stream_.get());
  const size_t given = std::min(packed.size(), kZlibPieceBytes), room = std::min(out.size(), kZlibPieceBytes);
  stream_->next_in = bytes_of(packed.data());
  stream_->avail_in = static_cast<uInt>(given);
  stream_->next_out = bytes_of(out.data());
  stream_->avail_out = static_cast<uInt>(room);
  const int status = inflate(stream_.get(), Z_NO_FLUSH);
  if (status != Z_OK && status != Z_STREAM_END && status != Z_BUF_ERROR) return std::nullopt;
  at_end_ = status == Z_STREAM_END;
  packed.remove_prefix(given - stream_->avail_in);
  return room - stream_->avail_out;
}

GunzipError gunzip(std::string_view packed, uint64_t bytes_max, std::string& out, Packing packing) {
  out.clear();
  Inflater inflater(packing);
  size_t held = 0;
  do {
    if (inflater.at_end() && packing == Packing::kZlib) return GunzipError::kCorrupt;
    const bool full = held >= bytes_max;
    char extra = 0;  // full, and perhaps exactly at its end: one more byte of room tells
    if (!full && held == out.size()) out.resize(std::min<uint64_t>(bytes_max, std::max(kOutStepBytes, held * 2)));
    const std::span<char> room = full ? std::span<char>(&extra, 1) : std::span<char>(out).subspan(held);
    const auto written = inflater.step(packed, room);
    if (!written) return GunzipError::kCorrupt;
    if (full && *written != 0) return GunzipError::kTooLarge;
    held += *written;
    if (!inflater.at_end() && packed.empty() && *written < room.size()) return GunzipError::kCorrupt;  // cut off
  } while (!inflater.at_end() || !packed.empty());
  out.resize(held);
  return GunzipError::kNone;
}

GzipWriter::GzipWriter(int level) : level_(level) {}

GzipWriter::~GzipWriter() {
  if (stream_) deflateEnd(stream_.get());
}

void GzipWriter::deflate_all(std::string_view text, int flush) {
  if (!stream_) {
    stream_ = std::make_unique<z_stream>();
    const int status = deflateInit2(stream_.get(), level_, Z_DEFLATED, kGzipWindow, 8, Z_DEFAULT_STRATEGY);
    STATOR_ASSERT(status == Z_OK, "zlib has its 256 KB");
  }
  stream_->next_in = bytes_of(text.data());
  stream_->avail_in = static_cast<uInt>(text.size());
  do {
    const size_t size = packed_.size();
    packed_.resize(size + kOutStepBytes);
    stream_->next_out = bytes_of(packed_.data() + size);
    stream_->avail_out = kOutStepBytes;
    const int status = deflate(stream_.get(), flush);
    STATOR_ASSERT(status == Z_OK || status == Z_STREAM_END || status == Z_BUF_ERROR, "zlib's state is whole");
    packed_.resize(packed_.size() - stream_->avail_out);
  } while (stream_->avail_out == 0);
}

void GzipWriter::add(std::string_view text) {
  for (; !text.empty(); text.remove_prefix(std::min(text.size(), kZlibPieceBytes)))
    deflate_all(text.substr(0, kZlibPieceBytes), Z_NO_FLUSH);
}

std::string GzipWriter::finish() {
  deflate_all({}, Z_FINISH);
  deflateReset(stream_.get());
  return take();
}

void GzipWriter::pack(std::string& body) {
  add(body);
  body = finish();
  body.shrink_to_fit();  // it may wait in a queue
}

// Every answer has this checksum. Unlike zlib, libdeflate computes it with the processor's carry-less multiplication.
uint32_t gzip_checksum(std::string_view bytes) { return libdeflate_crc32(0, bytes.data(), bytes.size()); }

}  // namespace stator::net
