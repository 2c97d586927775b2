// Goal: the estimate is above what the parser and the typed request really take, for the densest bodies that
// there are, and not absurdly above it for usual ones.
#include "net/gateway/body_cost.h"

#include <gtest/gtest.h>
#include <simdjson.h>

#include <algorithm>
#include <string>

namespace stator::net {
namespace {

std::string repeated(std::string_view head, std::string_view part, std::string_view tail, size_t size) {
  std::string out(head);
  while (out.size() < size) out.append(part);
  return out.append(tail);
}

// Words of tape that simdjson uses for the document.
uint64_t tape_bytes(const std::string& json) {
  simdjson::dom::parser parser;
  simdjson::dom::element root;
  EXPECT_FALSE(parser.parse(json).get(root));
  return (parser.doc.tape[0] & 0x00FFFFFFFFFFFFFFULL) * 8;
}

TEST(BodyCost, CoversTheTape) {
  for (const std::string& json : {
           repeated("[", "1,", "1]", 100'000),
           repeated("[", "[],", "1]", 100'000),
           repeated("[", "{\"N\":\"1\"},", "1]", 100'000),
           repeated("[", "\"\",", "1]", 100'000),
           repeated("{\"a\":\"", "x", "\"}", 100'000),
           repeated("[", "true,null,1.5,", "1]", 100'000),
       }) {
    const BodyCost cost = body_cost(json);
    EXPECT_GE(cost.parsing_bytes, json.size() + tape_bytes(json)) << json.substr(0, 20);
    EXPECT_LE(cost.parsing_bytes, 20 * json.size()) << json.substr(0, 20);
    EXPECT_GE(cost.request_bytes, json.size());
  }
}

TEST(BodyCost, OfOneLongStringIsSmall) {
  const BodyCost cost = body_cost(repeated("{\"a\":\"", "x", "\"}", 100'000));
  EXPECT_LT(cost.parsing_bytes, 210'000u);
  EXPECT_LT(cost.request_bytes, 101'000u);
}

// After many false starts the body is searched in blocks, so a field has to be found wherever it lies.
TEST(BodyCost, CountsSyntaxTreesAtEveryPosition) {
  const std::pair<std::string, uint64_t> fields[] = {
      {R"("FilterExpression":"a.b")", 288},   {"\"Statement\"\n : \"a\"", 16},         {R"("AttributesToGet":["a","b"])", 1024},
      {R"("ScanFilter" :{"a":{}})", 1280},    {R"("Expected":{"Expected":{}})", 1280}, {R"("Filter":{"Statement":"a"})", 1296},
      {R"("KeyConditions":{})", 1280},        {R"("AttributeUpdates":{})", 1280},      {R"("Expressions":"a.b")", 0},
      {R"("a":"\u00e9 \u0022 Statement")", 0}};
  for (size_t position = 0; position < 280; ++position) {
    for (const std::string tail : {"", ",\"x\":\"The field is not in the last block, which is searched byte by byte.\""}) {
      const std::string head = repeated(R"({"x":")", R"(AEFKS\n)", R"(",)", position % 2 * 200) + std::string(position / 2, ' ');
      const auto body_with = [&](const std::string& field) { return head + field + tail + "}"; };
      for (const auto& [field, bytes] : fields) {
        std::string renamed = field;
        std::ranges::replace_if(renamed, [](char c) { return c >= 'A' && c <= 'Z'; }, 'x');
        EXPECT_EQ(body_cost(body_with(field)).request_bytes - body_cost(body_with(renamed)).request_bytes, bytes) << field;
      }
      for (const std::string letter : {"41", "5a", "6E", "7a"}) {
        const std::string body = body_with("\"\\u00" + letter + "\":1");
        EXPECT_GT(body_cost(body).request_bytes, 100 * body.size()) << body;
      }
    }
  }
}

TEST(BodyCost, OfNothingIsNothing) {
  EXPECT_EQ(body_cost("").parsing_bytes, 0u);
  EXPECT_EQ(body_cost("}}}}\"").request_bytes, 5u);
}

}  // namespace
}  // namespace stator::net
