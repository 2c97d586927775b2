// Every write has a new version, from which its vector, group and colour follow. So each result can be checked by itself, however
// far the index lags. Some items never change, and no search may miss those. Once writes have stopped, it may miss none.
#include "tests/simulation/node/vectors/searches.h"

#include <spdlog/fmt/fmt.h>

#include <array>
#include <cmath>
#include <map>
#include <optional>
#include <string>

#include "api/json.h"
#include "tests/simulation/seeds.h"

namespace stator::simulated {
namespace {

using Point = std::array<double, 3>;
using PointVersions = std::map<std::string, uint64_t>;  // by the item's key

constexpr uint32_t kMovingPoints = 60;
constexpr uint32_t kPointGroups = 2;
constexpr uint32_t kPointColours = 3;
// Candidates are chosen in single precision, so nearly equal scores may change places at the end of an answer.
constexpr double kScoreTolerance = 1e-5;

// The components are exact as floats.
Point point_of(uint64_t version) {
  raft::Random random(version);
  Point point;
  for (double& component : point) component = (random.between(0, 2047) - 1023.5) / 1024;
  return point;
}

std::string point_json(const Point& point) {
  return fmt::format(R"([{{"N":"{}"}},{{"N":"{}"}},{{"N":"{}"}}])", point[0], point[1], point[2]);
}

std::string put_point(const std::string& key, uint64_t version) {
  return fmt::format(R"({{"TableName":"Points","Item":{{"k":{{"S":"{}"}},"v":{{"N":"{}"}},"g":{{"N":"{}"}},"c":{{"N":"{}"}},)"
                     R"("p":{{"L":{}}}}}}})",
                     key, version, version % kPointGroups, version % kPointColours, point_json(point_of(version)));
}

struct PointSearch {
  Point point;
  uint32_t top_k = 0;
  std::optional<uint32_t> group;  // set for the index "grouped"
  std::optional<uint32_t> colour;
  bool other_colours = false;

  explicit PointSearch(raft::Random& random) : point(point_of(random.next())) {
    top_k = random.between(0, 4) == 0 ? 100 : random.between(1, 10);
    if (random.between(0, 1) == 0) group = random.between(0, kPointGroups - 1);
    if (random.between(0, 2) == 0) colour = random.between(0, kPointColours - 1);
    other_colours = random.between(0, 3) == 0;
  }

  bool admits(uint64_t version) const {
    return (!group || version % kPointGroups == *group) && (!colour || (version % kPointColours == *colour) != other_colours);
  }

  std::string json() const {
    std::string condition, values;
    const auto require = [&](const char* name, const char* comparator, uint32_t value) {
      condition += fmt::format("{0}{1} {2} :{1}", condition.empty() ? "" : " AND ", name, comparator);
      values += fmt::format(R"({}":{}":{{"N":"{}"}})", values.empty() ? "" : ",", name, value);
    };
    if (group) require("g", "=", *group);
    if (colour) require("c", other_colours ? "<>" : "=", *colour);
    if (!condition.empty())
      condition = fmt::format(R"(,"SearchConditionExpression":"{}","ExpressionAttributeValues":{{{}}})", condition, values);
    return fmt::format(R"({{"TableName":"Points","IndexName":"{}","TopK":{},"SearchVector":{}{}}})", group ? "grouped" : "whole",
                       top_k, point_json(point), condition);
  }
};

class VectorSearches final : public Workload {
 public:
  VectorSearches(size_t fixed_points, bool approximate) : fixed_points_(fixed_points), approximate_(approximate) {}

  size_t clients() const override { return 4; }
  Nanos pause() const override { return 400 * kMillisecond; }

  void prepare(Client& client) override {
    const auto created = client.insist("CreateTable", R"({"TableName":"Points","BillingMode":"PAY_PER_REQUEST",
      "KeySchema":[{"AttributeName":"k","KeyType":"HASH"}],"AttributeDefinitions":[{"AttributeName":"k","AttributeType":"S"},
      {"AttributeName":"g","AttributeType":"N"},{"AttributeName":"c","AttributeType":"N"}],"VectorIndexes":[)" +
                                                          index_json(false) + "," + index_json(true) + "]}");
    if (!created.ok()) throw simulation::Violation("the table cannot be created: " + created.error().message);
    while (fixed_.size() < fixed_points_) {
      const std::string key = "fixed" + std::to_string(++version_);
      (void)client.insist("PutItem", put_point(key, version_));
      fixed_[key] = version_;
    }
    sleep(5 * kSecond);  // no search can show that a large index has received every entry
    await_exact_answers(client);
  }

  void step(Client& client) override {
    const std::string key = "moving" + std::to_string(client.random.between(1, kMovingPoints));
    const uint32_t dice = client.random.between(1, 1000);
    if (dice <= 300) {
      client.call("PutItem", put_point(key, ++version_));
    } else if (dice <= 400) {
      client.call("DeleteItem", R"({"TableName":"Points","Key":{"k":{"S":")" + key + R"("}}})");
    } else if (dice == 401) {
      ++deletions_;
      client.call("UpdateTable", R"({"TableName":"Points","VectorIndexUpdates":[{"Delete":{"IndexName":"whole"}}]})");
    } else {
      const PointSearch search(client.random);
      const auto found = ask(client, search);
      if (!found) return;
      ++searches_;
      const auto missed = first_missed(search, *found, fixed_);
      if (missed && !is_tolerable(++incomplete_searches_, searches_))
        throw simulation::Violation("a search misses " + *missed + ": " + search.json() + " (" + summary() + ")");
    }
  }

  void verify(Client& client, Cluster&) override {
    if (searches_ == 0) throw simulation::Violation("no search was answered");
    await_exact_answers(client);
  }

  std::string summary() const override {
    return fmt::format("{}, {} searches, {} of them incomplete, {} puts, {} deletions of the index", distance_, searches_,
                       incomplete_searches_, version_, deletions_);
  }

 private:
  bool is_tolerable(uint64_t incomplete, uint64_t searches) const { return approximate_ && incomplete <= 5 + (searches / 33); }

  std::string index_json(bool grouped) const {
    return fmt::format(R"({{"IndexName":"{}","VectorAttribute":{{"AttributeName":"p"}},"Dimensions":3,"DistanceFunction":"{}",)"
                       R"("Projection":{{"ProjectionType":"ALL"}},)"
                       R"("SearchSchema":[{}{{"AttributeName":"c","SearchSchemaElementType":"INLINE_FILTER"}}]}})",
                       grouped ? "grouped" : "whole", distance_,
                       grouped ? R"({"AttributeName":"g","SearchSchemaElementType":"HASH"},)" : "");
  }

  // The score, negated for the dot product so that smaller is always better.
  double distance_to(const PointSearch& search, uint64_t version) const {
    const Point a = search.point;
    const Point b = point_of(version);
    if (distance_ == "EUCLIDEAN") return std::hypot(a[0] - b[0], a[1] - b[1], a[2] - b[2]);
    const double product = (a[0] * b[0]) + (a[1] * b[1]) + (a[2] * b[2]);
    return distance_ == "COSINE" ? 1 - (product / std::hypot(a[0], a[1], a[2]) / std::hypot(b[0], b[1], b[2])) : -product;
  }

  // Returns nothing if no node answered, or if the index that comes and goes is not active.
  std::optional<PointVersions> ask(Client& client, const PointSearch& search) const {
    const Client::Outcome outcome = client.call("SearchVectors", search.json());
    if (!outcome.known) return std::nullopt;
    if (outcome.ok()) return checked_results(search, std::get<api::PageAnswer>(*outcome.result).search);
    const std::string& message = outcome.result.error().message;
    if (deletions_ == 0 || !message.ends_with("index: whole")) throw simulation::Violation("a search is refused: " + message);
    const std::string table = R"("TableName":"Points","AttributeDefinitions":[{"AttributeName":"c","AttributeType":"N"}])";
    client.call("UpdateTable", "{" + table + R"(,"VectorIndexUpdates":[{"Create":)" + index_json(false) + "}]}");
    return std::nullopt;
  }

  PointVersions checked_results(const PointSearch& search, const api::SearchResults& results) const {
    PointVersions found;
    api::json::Parser parser;
    double previous = -HUGE_VAL;
    for (const api::SearchHit& hit : results.hits) {
      const auto require = [&](bool holds, const char* mistake) {
        if (!holds) throw simulation::Violation(fmt::format("the result {} {}: {}", hit.item_json, mistake, search.json()));
      };
      const api::json::Value item = *parser.parse(hit.item_json);
      const auto text = [&](const char* name, const char* type) {
        return std::string(api::json::text_of(*api::json::member(*api::json::member(item, name), type)));
      };
      const uint64_t version = std::stoull(text("v", "N"));
      const double distance = distance_ == "DOT_PRODUCT" ? -hit.score : hit.score;
      require(found.emplace(text("k", "S"), version).second, "comes twice");
      require(found.size() <= search.top_k, "is beyond TopK");
      require(search.admits(version), "fails the condition");
      require(std::abs(distance - distance_to(search, version)) < 1e-12, "has a wrong score");
      require(previous <= distance, "is out of order");
      previous = distance;
    }
    return found;
  }

  // The key of an item of `present` that belongs into the answer, and is not in it.
  std::optional<std::string> first_missed(const PointSearch& search, const PointVersions& found,
                                          const PointVersions& present) const {
    double reach = found.size() < search.top_k ? HUGE_VAL : -HUGE_VAL;
    for (const auto& [key, version] : found) reach = std::fmax(reach, distance_to(search, version) - kScoreTolerance);
    for (const auto& [key, version] : present) {
      if (search.admits(version) && distance_to(search, version) < reach && !found.contains(key)) return key;
    }
    return std::nullopt;
  }

  // Returns an empty text if many searches agree with the table. The first ones list all entries of small indexes.
  std::string difference_from_table(Client& client, uint64_t seed) const {
    const Ask insist = [&](std::string_view operation, const std::string& json) { return client.insist(operation, json); };
    PointVersions table;
    for (const auto& [key, item] : scan(insist, "Points", R"("ConsistentRead":true,)"))
      table[key] = std::stoull(text_of(item, "v"));
    raft::Random random(seed);
    for (uint32_t i = 0, incomplete = 0; i < 40; ++i) {
      PointSearch search(random);
      if (i <= kPointGroups) {
        search.top_k = 100;
        search.group = i < kPointGroups ? std::optional(i) : std::nullopt;
        search.colour.reset();
      }
      const auto found = ask(client, search);
      if (!found) return "has no answer: " + search.json();
      const auto missed = first_missed(search, *found, table);
      if (missed && !is_tolerable(++incomplete, i)) return "misses " + *missed + ": " + search.json();
      for (const auto& [key, version] : *found) {
        if (!table.contains(key) || table[key] != version) return "returns an old version of " + key + ": " + search.json();
      }
    }
    return {};
  }

  // Each attempt repeats the same searches, so that luck cannot end the wait.
  void await_exact_answers(Client& client) const {
    const uint64_t seed = client.random.next();
    std::string difference;
    const auto agrees = [&] {
      difference = difference_from_table(client, seed);
      return difference.empty();
    };
    if (!eventually(agrees, 120 * kSecond)) throw simulation::Violation("long after the last write, a search " + difference);
  }

  const std::string distance_ = std::array{"COSINE", "DOT_PRODUCT", "EUCLIDEAN"}[draw(3)];
  const size_t fixed_points_;
  const bool approximate_;
  PointVersions fixed_;
  uint64_t version_ = 0;
  uint64_t searches_ = 0;
  uint64_t incomplete_searches_ = 0;
  uint64_t deletions_ = 0;
};

}  // namespace

std::unique_ptr<Workload> vector_searches(size_t fixed_points, bool approximate) {
  return std::make_unique<VectorSearches>(fixed_points, approximate);
}

}  // namespace stator::simulated
