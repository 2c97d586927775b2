// A table with a global index. Some of its items are never touched: every scan has to give them, once, whatever happens to nodes
// and partitions meanwhile. In the end the index holds what the table holds, and so does every node.
#include <algorithm>

#include "api/json.h"
#include "tests/simulation/node/workload.h"
#include "tests/simulation/seeds.h"

namespace stator::simulated {

using simulation::Violation;

std::string text_of(const model::Item& item, std::string_view attribute) {
  const model::AttributeValue* value = item.find(attribute);
  if (!value) return {};
  std::string json;
  api::json::Writer(json).value(*value);  // {"S":"..."}
  return json.size() < 8 ? std::string() : json.substr(6, json.size() - 8);
}

Items scan(const Ask& ask, const std::string& table, const std::string& more, size_t limit) {
  Items items;
  std::string start;
  do {
    const auto result =
        ask("Scan", R"({"TableName":")" + table + R"(",)" + more + start + R"("Limit":)" + std::to_string(limit) + "}");
    if (!result.ok()) throw Violation("a scan of " + table + " fails: " + result.error().message);
    const auto& page = std::get<api::PageAnswer>(*result);
    for (const api::PageItem& found : page.items) {
      const model::Item item = api::unpacked(found);
      const std::string name = text_of(item, "k");
      if (!items.emplace(name, item).second) throw Violation("a scan of " + table + " gives " + name + " twice");
    }
    start.clear();
    if (!page.last_evaluated_key) break;
    start = R"("ExclusiveStartKey":)";
    api::json::Writer(start).item(*page.last_evaluated_key);
    start += ",";
  } while (!start.empty());
  return items;
}

namespace {

constexpr uint32_t kMoving = 60;
constexpr uint32_t kStill = 25;
constexpr uint32_t kGroups = 6;
constexpr Nanos kIndexPatience = 120 * kSecond;

struct GaveUp {};  // a scan met a call without an answer

class Indexed final : public Workload {
 public:
  size_t clients() const override { return 3; }
  Nanos pause() const override { return 1500 * kMillisecond; }

  void prepare(Client& client) override {
    (void)client.insist("CreateTable", R"({"TableName":"People","BillingMode":"PAY_PER_REQUEST",
      "KeySchema":[{"AttributeName":"k","KeyType":"HASH"}],
      "AttributeDefinitions":[{"AttributeName":"k","AttributeType":"S"},{"AttributeName":"g","AttributeType":"S"}],
      "GlobalSecondaryIndexes":[{"IndexName":"groups","KeySchema":[{"AttributeName":"g","KeyType":"HASH"}],
                                 "Projection":{"ProjectionType":"ALL"}}]})");
    for (uint32_t i = 0; i < kStill; ++i)
      (void)client.insist("PutItem", R"({"TableName":"People","Item":)" + item_of("still", i, 0, 0) + "}");
  }

  void step(Client& client) override {
    const uint32_t which = client.random.between(0, kMoving - 1);
    const uint32_t group = client.random.between(0, kGroups);  // the last one: in no group, so not in the index
    const uint32_t dice = client.random.between(1, 100);
    const std::string key = R"("Key":{"k":{"S":"moving)" + std::to_string(which) + R"("}})";
    ++version_;
    if (dice <= 35) {
      client.call("PutItem", R"({"TableName":"People","Item":)" + item_of("moving", which, group, version_) + "}");
    } else if (dice <= 65) {
      client.call("UpdateItem", R"({"TableName":"People",)" + key +
                                    R"(,"UpdateExpression":"SET g = :g, v = :v","ExpressionAttributeValues":{":g":{"S":"g)" +
                                    std::to_string(group) + R"("},":v":{"N":")" + std::to_string(version_) + R"("}}})");
    } else if (dice <= 78) {
      client.call("DeleteItem", R"({"TableName":"People",)" + key + "}");
    } else if (dice <= 93) {
      write_batch(client);
    } else {
      scan_under_way(client);
    }
  }

  void verify(Client& client, Cluster& cluster) override {
    const Ask ask = [&](std::string_view operation, const std::string& json) { return client.insist(operation, json); };
    const Items table = scan(ask, "People", R"("ConsistentRead":true,)");
    check_still(table);
    Items wanted = table;
    std::erase_if(wanted, [](const auto& item) { return !item.second.find("g"); });
    Items shown;
    const bool equal = eventually(
        [&] {
          try {
            shown = scan(ask, "People", R"("IndexName":"groups",)");
          } catch (const Violation&) {
            return false;  // an item that moved may be seen at both places for a moment
          }
          return shown == wanted;
        },
        kIndexPatience);
    if (!equal) throw Violation("the index does not show what the table holds:" + difference(wanted, shown));
    for (const auto& host : cluster.hosts()) {
      if (!host->runs() || !host->member) continue;
      const Ask here = [&](std::string_view operation, const std::string& json) {
        const Host::Attempt attempt = host->ask({operation, json}, 10 * kSecond);
        return attempt.result ? *attempt.result : api::Failure(api::Error{});
      };
      const bool same = eventually([&] { return scan(here, "People", "") == table; }, 10 * kSecond);
      if (!same) throw Violation(host->machine.name + " holds something else:" + difference(table, scan(here, "People", "")));
    }
  }

  std::string summary() const override { return std::to_string(scans_) + " scans, " + std::to_string(version_) + " changes"; }

 private:
  static std::string item_of(const char* kind, uint32_t number, uint32_t group, uint64_t version) {
    const std::string name = kind + std::to_string(number);
    std::string item = R"({"k":{"S":")" + name + R"("},"v":{"N":")" + std::to_string(version) + R"("})";
    if (group != kGroups) item += R"(,"g":{"S":"g)" + std::to_string(group) + R"("})";
    return item + "}";
  }

  void write_batch(Client& client) {
    std::string puts;
    const uint32_t first = client.random.between(0, kMoving - 1);
    for (uint32_t i = 0; i < 12; ++i) {
      puts += puts.empty() ? "" : ",";
      const uint32_t group = client.random.between(0, kGroups);
      puts += R"({"PutRequest":{"Item":)" + item_of("moving", (first + i) % kMoving, group, ++version_) + "}}";
    }
    client.call("BatchWriteItem", R"({"RequestItems":{"People":[)" + puts + "]}}");
  }

  // A scan that goes on while others write, and while whatever happens happens.
  void scan_under_way(Client& client) {
    const Ask ask = [&](std::string_view operation, const std::string& json) {
      Client::Outcome outcome = client.call(operation, json);
      if (!outcome.known) throw GaveUp();
      return std::move(outcome.result);
    };
    try {
      check_still(scan(ask, "People", client.random.between(0, 1) == 0 ? "" : R"("ConsistentRead":true,)", 10));
      ++scans_;
    } catch (const GaveUp&) {
    }
  }

  static void check_still(const Items& items) {
    const auto count = std::ranges::count_if(items, [](const auto& item) { return item.first.starts_with("still"); });
    if (count != kStill)
      throw Violation("a scan gives " + std::to_string(count) + " of " + std::to_string(kStill) + " that were there");
  }

  static std::string difference(const Items& wanted, const Items& found) {
    std::string text;
    const auto missing = [&](const Items& in, const Items& from, const char* what) {
      for (const auto& [name, item] : in) {
        const auto other = from.find(name);
        if (other != from.end() && other->second == item) continue;
        text += std::string("\n  ") + what + " ";
        api::json::Writer(text).item(item);
      }
    };
    missing(wanted, found, "missing");
    missing(found, wanted, "instead");
    return text;
  }

  uint64_t version_ = 0;
  uint64_t scans_ = 0;
};

}  // namespace

std::unique_ptr<Workload> indexed() { return std::make_unique<Indexed>(); }

}  // namespace stator::simulated
