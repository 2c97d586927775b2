// The one wrapper of zlib: gzip for HTTP bodies, exports and imports. Each object is for one thread at a time.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

struct z_stream_s;

namespace stator::net {

// What HTTP calls "gzip", and what it calls "deflate" (RFC 9110, 8.4.1).
enum class Packing : uint8_t { kGzip, kZlib };

// Unpacks data that comes in pieces.
class Inflater {
 public:
  explicit Inflater(Packing packing);
  ~Inflater();

  // Unpacks from the start of `packed`, which it shortens, into `out`. Returns the bytes written, or nothing if the data is
  // damaged. After the end of one gzip member it begins the next.
  std::optional<size_t> step(std::string_view& packed, std::span<char> out);
  // The last step reached the end of a gzip member, or of the zlib stream.
  bool at_end() const { return at_end_; }

 private:
  const std::unique_ptr<z_stream_s> stream_;
  bool at_end_ = false;
};

enum class GunzipError : uint8_t {
  kNone = 0,
  kCorrupt,   // not packed so, damaged, cut off, or with bytes behind its end
  kTooLarge,  // unpacks to more than bytes_max
};

// Unpacks all members of a gzip file, or one zlib stream, into `out` (cleared first; holds at most bytes_max at any moment).
GunzipError gunzip(std::string_view packed, uint64_t bytes_max, std::string& out, Packing packing = Packing::kGzip);

// Packs text that comes in pieces into gzip files. The same text gives the same bytes.
class GzipWriter {
 public:
  static constexpr int kFileLevel = 3;  // half of the time of zlib's default, for a tenth more bytes
  static constexpr int kHttpLevel = 1;  // answers are JSON that packs five-fold already, and the io thread does this

  GzipWriter() : GzipWriter(kFileLevel) {}
  explicit GzipWriter(int level);
  ~GzipWriter();

  void add(std::string_view text);
  // Of the file so far, but for what is still being packed.
  size_t size() const { return packed_.size(); }
  // What of the file is packed by now: its next piece.
  std::string take() { return std::exchange(packed_, {}); }
  // The rest of the file. Another one begins.
  std::string finish();
  // Replaces `body` by a whole file of it.
  void pack(std::string& body);

 private:
  void deflate_all(std::string_view text, int flush);

  const int level_;
  std::unique_ptr<z_stream_s> stream_;  // made on first use: 256 KiB that most processes never need
  std::string packed_;
};

// The checksum of gzip, which DynamoDB's x-amz-crc32 header has too.
uint32_t gzip_checksum(std::string_view bytes);

}  // namespace stator::net
