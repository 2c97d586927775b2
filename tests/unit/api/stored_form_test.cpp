// Goal: reading straight from a payload gives what decoding with Cap'n Proto and then writing gives, and damage gives an error.
#include <capnp/any.h>
#include <capnp/message.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "api/json.h"
#include "model/item_payload.h"
#include "model/item_record.h"
#include "tests/fuzz/payload_oracle.h"
#include "tests/unit/model/model_testing.h"

namespace stator::model {
namespace {

void mutate_payload(SeededRandom& random, std::string& bytes) {
  const auto word = [&] { return random.below(bytes.size() / kWordBytes) * kWordBytes; };
  char& byte = bytes[random.below(bytes.size())];
  const size_t at = word();
  switch (random.below(5)) {
    case 0:
      byte = static_cast<char>(byte ^ 1 << random.below(8));
      break;
    case 1:
      byte = static_cast<char>(random.below(12));  // a type, a short length or a near offset
      break;
    case 2:
      bytes.replace(at, kWordBytes, bytes.substr(word(), kWordBytes));
      break;
    case 3:
      bytes.replace(at, kWordBytes, kWordBytes, '\0');
      break;
    default:
      bytes.resize(at + kWordBytes);
  }
}

TEST(StoredForm, RandomItemsReadAsTheyWereWritten) {
  SeededRandom random;
  Item reused;
  for (int round = 0; round < 3000; ++round) {
    Item item = random.item();
    if (random.one_in(8)) item.set("long", AttributeValue::s(std::string(random.below(1500), 'x') + random.bytes(600)));
    const std::string record = encode_item_record("k", {}, item);
    const auto checked = check_item_record("k", record);
    ASSERT_TRUE(checked.ok());
    ASSERT_EQ(checked->item->decode(), item);
    ASSERT_EQ(payload_difference(*checked->item, random.below(UINT64_MAX), reused), "");

    std::string damaged = record;
    mutate_payload(random, damaged);
    ASSERT_EQ(check_item_record("k", damaged).ok(), damaged == record);
  }
}

// Payloads from other nodes have no checksum of their own.
TEST(StoredForm, MutatedPayloadsAreRefusedOrReadAsCapnProtoReadsThem) {
  SeededRandom random;
  Item reused;
  int accepted = 0;
  for (int round = 0; round < 30'000; ++round) {
    std::string bytes(PackedItem(random.item(4, 3)).payload().bytes());
    for (uint64_t changes = 1 + random.below(3); changes > 0; --changes) mutate_payload(random, bytes);
    const std::vector<char> exact(bytes.begin(), bytes.end());  // so that a sanitizer sees a read beyond the end
    const auto payload = ItemPayload::check({exact.data(), exact.size()});
    if (!payload) continue;
    ++accepted;
    ASSERT_EQ(payload_difference(*payload, random.below(UINT64_MAX), reused), "") << hex(bytes);
  }
  EXPECT_GT(accepted, 3000);
  EXPECT_LT(accepted, 27'000);
}

TEST(StoredForm, FieldsOfALaterSchemaAreSkipped) {
  capnp::MallocMessageBuilder message;
  auto root = message.initRoot<capnp::AnyPointer>().initAsAnyStruct(1, 2);
  std::string name;
  for (auto attribute : root.getPointerSection()[0].initAsListOfAnyStruct(1, 3, 2)) {
    attribute.as<schemas::Attribute>().setName(data_reader(name += 'a'));
    attribute.getPointerSection()[1].initAsAnyStruct(2, 2).as<schemas::AttributeValue>().setS(data_reader("text"));
  }
  const auto payload = ItemPayload::check(data_view(message.getSegmentsForOutput()[0].asBytes()));
  ASSERT_TRUE(payload.has_value());
  EXPECT_EQ(payload->decode(), (Item{{"a", AttributeValue::s("text")}, {"aa", AttributeValue::s("text")}}));
}

TEST(StoredForm, AByteIsWrittenAlikeAtEveryPlaceOfAString) {
  const auto unquoted = [](const std::string& text) {
    std::string out;
    api::json::Writer(out).string(text);
    return out.substr(1, out.size() - 2);
  };
  for (int code = 0; code < 256; ++code) {
    const std::string byte(1, static_cast<char>(code));
    const std::string alone = unquoted(byte);
    ASSERT_EQ(alone != byte, code < 0x20 || code == '"' || code == '\\') << code;
    for (size_t at = 0; at < 600; ++at) {
      const std::string before(at, 'a');
      const std::string after(600 - at, 'b');
      ASSERT_EQ(unquoted(before + byte + after), before + alone + after);
    }
  }
}

}  // namespace
}  // namespace stator::model
