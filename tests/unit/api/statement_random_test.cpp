// Goal: a statement gives what the same request gives in the classic API: random SELECTs against a Scan with the same filter,
// random writes against PutItem, UpdateItem and DeleteItem with the same condition, on two servers that then hold the same items.
// 3,000 of each; 100,000 with STATOR_LONG=1. STATOR_SEED=<seed> replays a run.
#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>

#include "tests/unit/api/harness.h"
#include "tests/unit/model/model_testing.h"

namespace stator::api::testing {
namespace {

constexpr std::string_view kTable =
    R"({"TableName":"tbl","KeySchema":[{"AttributeName":"pk","KeyType":"HASH"},{"AttributeName":"sk","KeyType":"RANGE"}],)"
    R"("AttributeDefinitions":[{"AttributeName":"pk","AttributeType":"S"},{"AttributeName":"sk","AttributeType":"N"}],)"
    R"("BillingMode":"PAY_PER_REQUEST"})";

size_t rounds() { return std::getenv("STATOR_LONG") != nullptr ? 100'000 : 3'000; }

std::string json_text(std::string_view text) {
  std::string out;
  json::Writer(out).string(text);
  return out;
}

// One condition in both languages, and what the classic one needs beside its text.
struct Both {
  std::string statement;
  std::string expression;
};

class Conditions {
 public:
  explicit Conditions(model::SeededRandom& random) : random_(random) {}

  Both any(uint32_t depth) {
    if (depth == 0 || random_.one_in(3)) return leaf();
    if (random_.one_in(5)) {
      const Both one = any(depth - 1);
      return {"NOT (" + one.statement + ")", "NOT (" + one.expression + ")"};
    }
    const std::string join = random_.one_in(2) ? " AND " : " OR ";
    Both out = part(depth);
    for (uint64_t i = 0; i <= random_.below(2); ++i) {
      const Both more = part(depth);
      out.statement += join + more.statement;
      out.expression += join + more.expression;
    }
    return out;
  }

  // Now and then the partition key, so that there are reads by key.
  Both with_key(uint32_t depth) {
    if (random_.one_in(3)) return any(depth);
    const std::string key = value_of("pk");
    const bool in = random_.one_in(3);
    const std::string other = value_of("pk");
    const std::string name = this->name("pk");
    Both out = in && key != other
                   ? Both{"pk IN [" + key + ", " + other + "]", name + " IN (" + value(key) + ", " + value(other) + ")"}
                   : Both{key + " = pk", value(key) + " = " + name};
    if (random_.one_in(4)) return out;
    const Both rest = any(depth);
    out.statement += " AND (" + rest.statement + ")";
    out.expression += " AND (" + rest.expression + ")";
    return out;
  }

  std::string name(const std::string& path) {
    std::string out;
    for (size_t from = 0; from <= path.size();) {
      const size_t to = std::min(path.find('.', from), path.size());
      const std::string part = path.substr(from, to - from);
      const size_t index = part.find('[');
      names_[part.substr(0, index)] = true;
      out += (out.empty() ? "#" : ".#") + part;
      from = to + 1;
    }
    return out;
  }

  // A literal of a statement as a placeholder.
  std::string value(const std::string& literal) {
    const std::string placeholder = ":v" + std::to_string(values_.size());
    values_.push_back(literal.front() == '\'' ? R"({"S":)" + json_text(literal.substr(1, literal.size() - 2)) + "}"
                                              : R"({"N":")" + literal + "\"}");
    return placeholder;
  }

  std::string literal() {
    return random_.one_in(2) ? std::to_string(random_.below(5))
                             : "'" + std::string(1, static_cast<char>('a' + random_.below(4))) + "'";
  }
  std::string value_of(const std::string& path) {
    if (path == "pk") return "'" + std::string(1, static_cast<char>('a' + random_.below(4))) + "'";
    return path == "sk" ? std::to_string(random_.below(6)) : literal();
  }

  // ,"ExpressionAttributeNames":{...},"ExpressionAttributeValues":{...}
  std::string maps() const {
    std::string out;
    if (!names_.empty()) {
      out += R"(,"ExpressionAttributeNames":{)";
      for (const auto& [name, used] : names_)
        out += (out.back() == '{' ? "" : ",") + json_text("#" + name) + ":" + json_text(name);
      out += "}";
    }
    if (!values_.empty()) {
      out += R"(,"ExpressionAttributeValues":{)";
      for (size_t i = 0; i < values_.size(); ++i) out += (i == 0 ? "\":v" : ",\":v") + std::to_string(i) + "\":" + values_[i];
      out += "}";
    }
    return out;
  }

 private:
  Both part(uint32_t depth) {
    Both one = any(depth - 1);
    if (one.expression.find(" AND ") != std::string::npos || one.expression.find(" OR ") != std::string::npos)
      return {"(" + one.statement + ")", "(" + one.expression + ")"};
    return one;
  }

  Both leaf() {
    static const std::vector<std::string> kPaths = {"pk", "sk", "n", "a", "m.k", "l[0]", "l", "none"};
    const std::string path = kPaths[random_.below(kPaths.size())];
    const std::string name = this->name(path);
    const std::string literal = value_of(path);
    switch (random_.below(9)) {
      case 0:
        return {path + " IS NOT MISSING", "attribute_exists(" + name + ")"};
      case 1:
        return {path + " IS MISSING", "attribute_not_exists(" + name + ")"};
      case 2: {
        values_.push_back(R"({"S":"S"})");
        return {path + " IS STRING", "attribute_type(" + name + ", :v" + std::to_string(values_.size() - 1) + ")"};
      }
      case 3:
        return {"contains(" + path + ", " + literal + ")", "contains(" + name + ", " + value(literal) + ")"};
      case 4: {
        const std::string prefix = "'" + std::string(1, static_cast<char>('a' + random_.below(3))) + "'";
        if (path == "sk") break;
        return {"begins_with(" + path + ", " + prefix + ")", "begins_with(" + name + ", " + value(prefix) + ")"};
      }
      case 5: {
        std::string low = literal;
        std::string high = value_of(path);
        if ((low.front() == '\'') != (high.front() == '\'')) high = low;
        if (high < low) std::swap(low, high);
        const std::string not_ = random_.one_in(4) ? "NOT " : "";
        return {path + " " + not_ + "BETWEEN " + low + " AND " + high,
                not_ + name + " BETWEEN " + value(low) + " AND " + value(high)};
      }
      case 6: {
        const std::string other = value_of(path);
        const std::string not_ = random_.one_in(4) ? "NOT " : "";
        if (other == literal) break;
        return {path + " " + not_ + "IN (" + literal + ", " + other + ")",
                not_ + name + " IN (" + value(literal) + ", " + value(other) + ")"};
      }
      default:
        break;
    }
    static const std::vector<std::string> kOperators = {"=", "=", "<>", "<", "<=", ">", ">="};
    const std::string op = " " + kOperators[random_.below(kOperators.size())] + " ";
    if (random_.one_in(4)) return {literal + op + path, value(literal) + op + name};
    return {path + op + literal, name + op + value(literal)};
  }

  model::SeededRandom& random_;
  std::map<std::string, bool> names_;
  std::vector<std::string> values_;
};

// The items of an answer, without their order.
std::multiset<std::string> items_of(const std::string& answer) {
  json::Parser parser;
  std::multiset<std::string> items;
  const auto body = parser.parse(answer);
  if (!body) return items;
  for (const auto item : json::array_of(*json::member(*body, "Items"))) items.insert(canonical(simdjson::minify(item)));
  return items;
}

std::string next_token(const std::string& answer) {
  json::Parser parser;
  const auto body = parser.parse(answer);
  const auto token = body ? json::member(*body, "NextToken") : std::nullopt;
  return token ? std::string(json::text_of(*token)) : std::string();
}

std::string random_item(model::SeededRandom& random, const std::string& pk, const std::string& sk) {
  Conditions values(random);
  std::string out = "'pk': " + pk + ", 'sk': " + sk;
  if (random.one_in(2)) out += ", 'n': " + values.literal();
  if (random.one_in(2)) out += ", 'a': " + values.literal();
  if (random.one_in(2)) out += ", 'm': {'k': " + values.literal() + "}";
  if (random.one_in(2)) out += ", 'l': [" + values.literal() + ", " + values.literal() + "]";
  return "{" + out + "}";
}

std::string statement(const std::string& text, const std::string& more = "") {
  return R"({"Statement":)" + json_text(text) + more + "}";
}

TEST(RandomStatements, SelectGivesWhatAScanWithItsFilterGives) {
  model::SeededRandom random;
  Harness server;
  server.partitions = 3;
  ASSERT_TRUE(server.run("CreateTable", kTable));
  for (int i = 0; i < 40; ++i) {
    Conditions values(random);
    (void)server.run("ExecuteStatement",
                     statement("INSERT INTO tbl VALUE " + random_item(random, values.value_of("pk"), values.value_of("sk"))));
  }
  size_t compared = 0;
  for (size_t round = 0; round < rounds(); ++round) {
    Conditions conditions(random);
    const Both where = conditions.with_key(3);
    const std::string text = "SELECT * FROM tbl WHERE " + where.statement;
    const std::string limit = random.one_in(3) ? R"(,"Limit":)" + std::to_string(1 + random.below(5)) : "";
    std::multiset<std::string> selected;
    std::string token;
    bool refused = false;
    do {
      auto page =
          server.run("ExecuteStatement", statement(text, limit + (token.empty() ? "" : R"(,"NextToken":)" + json_text(token))));
      if (!page) {
        // What the service refuses of reads by key, and a Scan does not know.
        refused = page.error().message.find("verlapping conditions") != std::string::npos ||
                  page.error().message.find("data type should match") != std::string::npos ||
                  page.error().message.find("Too many decomposed") != std::string::npos;
        ASSERT_TRUE(refused) << text << "\n" << page.error().message;
        break;
      }
      selected.merge(items_of(*page));
      token = next_token(*page);
    } while (!token.empty());
    if (refused) continue;
    const auto scanned =
        server.run("Scan", R"({"TableName":"tbl","FilterExpression":)" + json_text(where.expression) + conditions.maps() + "}");
    ASSERT_TRUE(scanned) << where.expression << "\n" << scanned.error().message;
    ASSERT_EQ(selected, items_of(*scanned)) << text;
    ++compared;
  }
  EXPECT_GT(compared, rounds() * 8 / 10);
}

// One write in both languages. Its answers are compared as {"Items":[...]} and {"Attributes":...}.
struct Write {
  std::string text;
  std::string operation;
  std::string body;
};

Write random_write(model::SeededRandom& random) {
  Conditions both(random);
  const std::string pk = both.value_of("pk");
  const std::string sk = both.value_of("sk");
  const std::string key = R"("pk":{"S":)" + json_text(pk.substr(1, 1)) + R"(},"sk":{"N":")" + sk + "\"}";
  const std::string where = " WHERE pk = " + pk + " AND sk = " + sk;
  const bool conditional = random.one_in(2);
  if (random.one_in(3)) {
    return {"INSERT INTO tbl VALUE {'pk': " + pk + ", 'sk': " + sk + ", 'n': 1, 'm': {'k': 'a'}}", "PutItem",
            R"({"TableName":"tbl","Item":{)" + key +
                R"x(,"n":{"N":"1"},"m":{"M":{"k":{"S":"a"}}}},"ConditionExpression":"attribute_not_exists(pk)"})x"};
  }
  const Both condition = conditional ? both.any(2) : Both{};
  const std::string rest = conditional ? " AND (" + condition.statement + ")" : "";
  if (random.one_in(2)) {
    const std::string expression =
        conditional ? R"(,"ConditionExpression":)" + json_text("attribute_not_exists(pk) OR (" + condition.expression + ")") : "";
    return {"DELETE FROM tbl" + where + rest + " RETURNING ALL OLD *", "DeleteItem",
            R"({"TableName":"tbl","Key":{)" + key + R"(},"ReturnValues":"ALL_OLD")" + expression +
                (conditional ? both.maps() : "") + "}"};
  }
  static const std::vector<std::pair<std::string, std::string>> kUpdates = {
      {"SET n = if_not_exists(n, 0) + 1 REMOVE l", "SET n = if_not_exists(n, :zero) + :one REMOVE l"},
      {"SET a = 'b', n = 1", "SET a = :b, n = :one"},
      {"REMOVE m.k SET l = list_append(if_not_exists(l, []), [1])",
       "REMOVE m.k SET l = list_append(if_not_exists(l, :none), :list)"},
      {"SET s = set_add(s, <<1, 2>>) SET m = {'k': 1}", "SET m = :map ADD s :set"},
      {"SET s = set_delete(s, <<1>>)", "DELETE s :unit"},
  };
  const std::map<std::string, std::string> values = {
      {":zero", R"({"N":"0"})"},       {":one", R"({"N":"1"})"},          {":b", R"({"S":"b"})"},
      {":none", R"({"L":[]})"},        {":list", R"({"L":[{"N":"1"}]})"}, {":map", R"({"M":{"k":{"N":"1"}}})"},
      {":set", R"({"NS":["1","2"]})"}, {":unit", R"({"NS":["1"]})"}};
  const auto& [set, expression] = kUpdates[random.below(kUpdates.size())];
  std::string maps = conditional ? both.maps() : "";
  if (maps.find("ExpressionAttributeValues") == std::string::npos) maps += R"(,"ExpressionAttributeValues":{})";
  for (const auto& [name, value] : values) {
    const size_t at = expression.find(name);
    if (at == std::string::npos) continue;
    maps.insert(maps.size() - 1, (maps[maps.size() - 2] == '{' ? "" : ",") + json_text(name) + ":" + value);
  }
  const std::string exists = "attribute_exists(pk)" + (conditional ? " AND (" + condition.expression + ")" : "");
  return {"UPDATE tbl " + set + where + rest + " RETURNING ALL NEW *", "UpdateItem",
          R"({"TableName":"tbl","Key":{)" + key + R"(},"ReturnValues":"ALL_NEW","UpdateExpression":)" + json_text(expression) +
              R"(,"ConditionExpression":)" + json_text(exists) + maps + "}"};
}

TEST(RandomStatements, WritesDoWhatTheClassicOnesDo) {
  model::SeededRandom random;
  Harness statements;
  Harness classic;
  ASSERT_TRUE(statements.run("CreateTable", kTable));
  ASSERT_TRUE(classic.run("CreateTable", kTable));
  size_t written = 0;
  for (size_t round = 0; round < rounds(); ++round) {
    const Write write = random_write(random);
    const auto one = statements.run("ExecuteStatement", statement(write.text));
    // What the service refuses of a key that stands in the condition too, and a ConditionExpression may say.
    if (!one && one.error().message.starts_with("Multiple conditions on same key")) continue;
    const auto other = classic.run(write.operation, write.body);
    ASSERT_EQ(one.ok(), other.ok()) << write.text << "\n"
                                    << write.body << "\n"
                                    << (one ? *one : one.error().message) << "\n"
                                    << (other ? *other : other.error().message);
    if (!one) {
      const bool duplicate = one.error().code == ErrorCode::kDuplicateItem;
      ASSERT_EQ(duplicate ? ErrorCode::kConditionalCheckFailed : one.error().code, other.error().code) << write.text;
      continue;
    }
    ++written;
    const std::string attributes = canonical(*other);
    const std::string wrapped =
        attributes == "{}" ? R"({"Items":[]})" : R"({"Items":[)" + attributes.substr(14, attributes.size() - 15) + "]}";
    ASSERT_EQ(canonical(*one), wrapped) << write.text;
    if (round % 100 != 99) continue;
    const std::string all = R"({"TableName":"tbl"})";
    ASSERT_EQ(canonical(*statements.run("Scan", all)), canonical(*classic.run("Scan", all))) << write.text;
  }
  EXPECT_GT(written, rounds() / 10);
}

}  // namespace
}  // namespace stator::api::testing
