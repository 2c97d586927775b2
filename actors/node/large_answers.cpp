// A compressed answer is one zstd frame. No Cap'n Proto message begins with its magic number, which would count 4 billion
// segments.
#include "actors/node/large_answers.h"

#include <zstd.h>

#include "net/link/frame.h"

namespace stator::actors {
namespace {

constexpr std::string_view kZstdFrameMagic = "\x28\xB5\x2F\xFD";
constexpr size_t kUncompressedAnswerMax = size_t{2} * net::kMessageBytesMax;

}  // namespace

std::string compress_if_too_large(std::string body) {
  if (body.size() <= net::kMessageBytesMax || body.size() > kUncompressedAnswerMax) return body;
  std::string compressed(net::kMessageBytesMax, '\0');
  const size_t size = ZSTD_compress(compressed.data(), compressed.size(), body.data(), body.size(), 1);
  return ZSTD_isError(size) != 0 ? body : compressed.substr(0, size);
}

bool is_compressed_answer(std::string_view body) { return body.starts_with(kZstdFrameMagic); }

std::string uncompress_answer(std::string_view body) {
  const auto size = ZSTD_getFrameContentSize(body.data(), body.size());
  if (size > kUncompressedAnswerMax) return {};  // as are the values for errors
  std::string answer(size, '\0');
  if (ZSTD_decompress(answer.data(), answer.size(), body.data(), body.size()) != size) return {};
  return answer;
}

}  // namespace stator::actors
