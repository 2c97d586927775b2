// Goal: the heads of SDKs are plain, and no bytes are read differently with read_plain_head() than by Beast alone.
#include "net/http/plain_head.h"

#include <gtest/gtest.h>

#include <iterator>
#include <string>
#include <string_view>

#include "tests/unit/model/model_testing.h"
#include "tests/unit/net/http/parser_agreement.h"

namespace stator::net {
namespace {

constexpr std::string_view kSdkHead =
    "POST / HTTP/1.1\r\nHost: localhost:8000\r\nX-Amz-Target: DynamoDB_20120810.GetItem\r\nConnection: Keep-Alive\r\n"
    "amz-sdk-request: attempt=1; max=3\r\nContent-Length: 2\r\n\r\n";

bool has_plain_head(std::string_view bytes, const HttpLimits& limits = {}) {
  HttpRequest request;
  return read_plain_head(bytes, limits, request).has_value();
}

testing::AssertionResult parsers_agree(const std::string& bytes, const HttpLimits& limits = {}) {
  const std::string plain = parser_transcript(bytes, limits, false);
  const std::string beast = parser_transcript(bytes, limits, true);
  if (plain == beast) return testing::AssertionSuccess();
  return testing::AssertionFailure() << testing::PrintToString(bytes) << " is read as\n"
                                     << plain << "\nbut by Beast as\n"
                                     << beast;
}

TEST(PlainHead, TheHeadOfAnSdkIsPlainOnceItIsComplete) {
  EXPECT_TRUE(has_plain_head(kSdkHead));
  for (size_t size = 0; size < kSdkHead.size(); ++size) EXPECT_FALSE(has_plain_head(kSdkHead.substr(0, size))) << size;
}

TEST(PlainHead, AgreesWithBeastOnEveryByteInEveryPlace) {
  const std::string request = std::string(kSdkHead) + "{}POST";
  for (size_t at = 0; at < request.size(); ++at) {
    for (int byte = 0; byte < 256; ++byte) {
      ASSERT_TRUE(parsers_agree(std::string(request).replace(at, 1, 1, static_cast<char>(byte))));
      ASSERT_TRUE(parsers_agree(std::string(request).insert(at, 1, static_cast<char>(byte))));
    }
  }
}

TEST(PlainHead, AgreesWithBeastOnRandomHeadsNearTheLimits) {
  constexpr const char* kNames[] = {"HOST",
                                    "content-length",
                                    "Transfer-Encoding",
                                    "Expect",
                                    "Connection",
                                    "Proxy-Connection",
                                    "Upgrade",
                                    "Keep-Alive",
                                    "TE",
                                    "Trailer",
                                    "a",
                                    "a_b",
                                    ""};
  constexpr const char* kValues[] = {"0",          "2",
                                     "007",        "+2",
                                     "-0",         "2,2",
                                     "2 2",        "18446744073709551616",
                                     "",           "close",
                                     "keep-alive", "keep-alive, close",
                                     "chunked",    "100-continue",
                                     "a\r\n b"};
  constexpr const char* kBlanks[] = {"", "", " ", " ", "   ", "\t"};
  model::SeededRandom random;
  const auto any_of = [&random](const auto& texts) { return std::string(texts[random.below(std::size(texts))]); };
  const auto line = [&](std::string text) {
    text += ":" + any_of(kBlanks);
    text += any_of(kValues);
    return text + any_of(kBlanks) + "\r\n";
  };
  int plain = 0;
  for (int round = 0; round < 50'000; ++round) {
    std::string bytes = "POST / HTTP/1.1\r\n";
    for (const char* required : {"Host", "Content-Length", ""}) {
      while (random.one_in(4)) bytes += line(any_of(kNames));
      if (*required != '\0' && !random.one_in(16)) bytes += line(required);
    }
    bytes += "\r\n";
    HttpLimits limits;
    if (random.one_in(4)) limits.head_bytes_max = static_cast<uint32_t>(bytes.size() - 2 + random.below(5));
    if (random.one_in(4)) limits.header_count_max = static_cast<uint32_t>(random.below(6));
    if (random.one_in(4)) limits.body_bytes_max = random.below(9);
    bytes += random.bytes(10);
    ASSERT_TRUE(parsers_agree(bytes, limits));
    plain += has_plain_head(bytes, limits) ? 1 : 0;
  }
  EXPECT_GT(plain, 500);
}

}  // namespace
}  // namespace stator::net
