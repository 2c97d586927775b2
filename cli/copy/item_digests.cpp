// A hash join: the hash of a key chooses its file, and the pass over that file in which it is paired.
#include "cli/copy/item_digests.h"

#include <fcntl.h>
#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <unordered_map>

#include "model/digest.h"

namespace stator::cli {
namespace {

constexpr size_t kDigestFiles = 128;

// The key follows it in the file.
struct DigestHeader {
  ItemDigest digest;
  uint32_t of_source = 0;
  uint32_t key_bytes = 0;
};

}  // namespace

ItemDigest ItemDigest::of(std::string_view item, bool expired) {
  ItemDigest digest{.expired = expired};
  std::copy_n(model::sha256({item}).begin(), digest.hash.size(), digest.hash.begin());
  return digest;
}

model::Failure<std::string> ItemDigests::file_failure() const {
  return model::Failure("a temporary file in " + folder_ + " cannot be used: " + std::strerror(errno) +
                        "; name another folder with TMPDIR");
}

CopyResult<> ItemDigests::open(const std::string& folder) {
  folder_ = folder;
  while (files_.size() < kDigestFiles) {
    std::string path = folder + "/stator-verify-XXXXXX";
    const int file = ::mkostemp(path.data(), O_CLOEXEC);
    if (file < 0 || ::unlink(path.c_str()) != 0 || !files_.emplace_back(::fdopen(file, "w+"), std::fclose)) return file_failure();
  }
  return {};
}

CopyResult<> ItemDigests::add(bool of_source, std::string_view key, const ItemDigest& digest) {
  const DigestHeader header{digest, of_source ? 1U : 0U, static_cast<uint32_t>(key.size())};
  std::string record(sizeof header, '\0');
  std::memcpy(record.data(), &header, sizeof header);
  record += key;
  // One call holds the file's lock throughout.
  std::FILE* file = files_.at(std::hash<std::string_view>()(key) % kDigestFiles).get();
  return std::fwrite(record.data(), record.size(), 1, file) == 1 ? CopyResult<>() : file_failure();
}

CopyResult<> ItemDigests::pair_part(std::FILE* file, uint64_t part, uint64_t parts, const Visit& visit) const {
  if (std::fseek(file, 0, SEEK_SET) != 0) return file_failure();
  std::unordered_map<std::string, std::pair<ItemDigest, ItemDigest>> pairs;
  std::string key;
  for (DigestHeader header; std::fread(&header, sizeof header, 1, file) == 1;) {
    key.resize(header.key_bytes);
    if (std::fread(key.data(), key.size(), 1, file) != 1) return file_failure();
    if (std::hash<std::string_view>()(key) / kDigestFiles % parts != part) continue;
    auto& [source, target] = pairs[key];
    (header.of_source != 0 ? source : target) = header.digest;
  }
  if (std::ferror(file) != 0) return file_failure();
  for (const auto& [paired, digests] : pairs) {
    if (digests.first == digests.second) continue;
    if (auto visited = visit(paired, digests.first, digests.second); !visited) return visited;
  }
  return {};
}

CopyResult<> ItemDigests::for_each_difference(const std::stop_token& stop, const Visit& visit) {
  for (const auto& file : files_) {
    const off_t bytes = ::ftello(file.get());
    if (bytes < 0) return file_failure();
    const uint64_t parts = (static_cast<uint64_t>(bytes) / pass_bytes_) + 1;
    for (uint64_t part = 0; part < parts; ++part) {
      if (stop.stop_requested()) return model::Failure("cancelled");
      if (auto paired = pair_part(file.get(), part, parts, visit); !paired) return paired;
    }
  }
  return {};
}

}  // namespace stator::cli
