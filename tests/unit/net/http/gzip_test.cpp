// Goal: what is packed comes back; what is damaged, cut off or a bomb is refused within the bound.
#include "net/http/gzip.h"

#include <gtest/gtest.h>
#include <zlib.h>

#include <string>

namespace stator::net {
namespace {

constexpr uint64_t kMax = 1'000'000;

std::string packed(std::string text) {
  GzipWriter gzipper;
  gzipper.pack(text);
  return text;
}

TEST(Gzip, ComesBack) {
  GzipWriter gzipper;
  for (const size_t size :
       {size_t{0}, size_t{1}, size_t{5000}, size_t{16384}, size_t{16385}, size_t{999'999}}) {
    std::string text;
    for (size_t i = 0; i < size; ++i) text.push_back(static_cast<char>(i * 2654435761u >> 13));
    std::string body = text;
    gzipper.pack(body);
    std::string out;
    EXPECT_EQ(gunzip(body, kMax, out), GunzipError::kNone);
    EXPECT_EQ(out, text);
  }
}

TEST(Gzip, TheBoundIsExact) {
  std::string out;
  EXPECT_EQ(gunzip(packed(std::string(kMax, 'a')), kMax, out), GunzipError::kNone);
  EXPECT_EQ(out.size(), kMax);
  EXPECT_EQ(gunzip(packed(std::string(kMax + 1, 'a')), kMax, out), GunzipError::kTooLarge);
  EXPECT_LE(out.capacity(), 2 * kMax);
}

TEST(Gzip, MembersAreJoined) {
  const std::string two = packed("one, ") + packed("two");
  std::string out;
  EXPECT_EQ(gunzip(two, kMax, out), GunzipError::kNone);
  EXPECT_EQ(out, "one, two");
  EXPECT_EQ(gunzip(two, out.size(), out), GunzipError::kNone);
  EXPECT_EQ(gunzip(two, out.size() - 1, out), GunzipError::kTooLarge);
  EXPECT_EQ(gunzip(two.substr(0, two.size() - 1), kMax, out), GunzipError::kCorrupt);
  EXPECT_EQ(gunzip(packed(std::string(kMax, 'a')) + packed(""), kMax, out), GunzipError::kNone);
  EXPECT_EQ(gunzip(packed(std::string(kMax, 'a')) + packed("a"), kMax, out), GunzipError::kTooLarge);
}

// What HTTP calls deflate is one zlib stream (RFC 9110, 8.4.1.2).
TEST(Gzip, ZlibIsOneStream) {
  const std::string text(10'000, 'z');
  std::string stream(compressBound(text.size()), '\0');
  uLongf size = stream.size();
  ASSERT_EQ(compress(reinterpret_cast<Bytef*>(stream.data()), &size, reinterpret_cast<const Bytef*>(text.data()), text.size()),
            Z_OK);
  stream.resize(size);
  std::string out;
  EXPECT_EQ(gunzip(stream, kMax, out, Packing::kZlib), GunzipError::kNone);
  EXPECT_EQ(out, text);
  for (const std::string& broken : {stream + stream, stream.substr(1), stream.substr(0, size - 1), std::string(), packed(text)})
    EXPECT_EQ(gunzip(broken, kMax, out, Packing::kZlib), GunzipError::kCorrupt);
}

TEST(Gzip, ABombIsStoppedAtTheBound) {
  const std::string bomb = packed(std::string(100'000'000, '\0'));
  EXPECT_LT(bomb.size(), 1'000'000u);
  std::string out;
  EXPECT_EQ(gunzip(bomb, kMax, out), GunzipError::kTooLarge);
  EXPECT_LE(out.capacity(), 2 * kMax);
}

TEST(Gzip, EveryCutIsSeen) {
  const std::string whole = packed("some text that is not so short, some text that is not so short");
  std::string out;
  for (size_t size = 0; size < whole.size(); ++size) {
    EXPECT_EQ(gunzip(whole.substr(0, size), kMax, out), GunzipError::kCorrupt) << size;
  }
  EXPECT_EQ(gunzip(whole + "x", kMax, out), GunzipError::kCorrupt);
  EXPECT_EQ(gunzip("plain text", kMax, out), GunzipError::kCorrupt);
}

TEST(Gzip, ADamagedTrailerIsSeen) {
  std::string body = packed(std::string(10'000, 'q'));
  body[body.size() - 6] ^= 1;  // of the CRC
  std::string out;
  EXPECT_EQ(gunzip(body, kMax, out), GunzipError::kCorrupt);
}

}  // namespace
}  // namespace stator::net
