// Goal: a node's indexes and items are of one time: a Query shows an item as it was when its entry was read, and an entry that was
// on its way for longer than deletions are remembered is refused.
#include <gtest/gtest.h>

#include <functional>
#include <optional>

#include "actors/runtime/clock.h"
#include "api/internal/index_writes.h"
#include "api/operations/items/query.h"
#include "model/index.h"
#include "tests/cluster/node_client.h"

namespace stator::tests {
namespace {

constexpr std::string_view kCreateIndexed =
    R"({"TableName":"rows","BillingMode":"PAY_PER_REQUEST",
        "KeySchema":[{"AttributeName":"pk","KeyType":"HASH"},{"AttributeName":"sk","KeyType":"RANGE"}],
        "AttributeDefinitions":[{"AttributeName":"pk","AttributeType":"S"},{"AttributeName":"sk","AttributeType":"N"},
                                {"AttributeName":"l","AttributeType":"S"},{"AttributeName":"g","AttributeType":"S"}],
        "LocalSecondaryIndexes":[{"IndexName":"by-l","Projection":{"ProjectionType":"KEYS_ONLY"},
            "KeySchema":[{"AttributeName":"pk","KeyType":"HASH"},{"AttributeName":"l","KeyType":"RANGE"}]}],
        "GlobalSecondaryIndexes":[{"IndexName":"by-g","Projection":{"ProjectionType":"ALL"},
            "KeySchema":[{"AttributeName":"g","KeyType":"HASH"}]}]})";

// Items of which something happens between their entries in a local index and themselves.
class InterruptedView final : public api::ItemView {
 public:
  InterruptedView(const api::ItemView& items, const std::function<void()>& meanwhile) : items_(items), meanwhile_(meanwhile) {}
  api::Result<api::StoredItemPtr> get(std::string_view key) const override { return items_.get(key); }
  api::Result<void> scan(const model::KeyRange& range, bool forward, const Visitor& visit) const override {
    return items_.scan(range, forward, visit);
  }
  api::Result<void> scan_local(const model::KeyRange& range, bool forward, const Visitor& visit) const override {
    return items_.scan_local(range, forward, [&](std::string_view key, const api::ScannedItem& entry) {
      meanwhile_();
      return visit(key, entry);
    });
  }

 private:
  const api::ItemView& items_;
  const std::function<void()>& meanwhile_;
};

// Query, over such a view.
class InterruptedQuery final : public api::PageOperation {
 public:
  explicit InterruptedQuery(std::function<void()> meanwhile) : meanwhile_(std::move(meanwhile)) {}
  std::string_view name() const override { return api::kQuery.name(); }
  const api::Shape& input() const override { return api::kQuery.input(); }
  bool consistent(const api::Request& request) const override { return api::kQuery.consistent(request); }
  bool forward(const api::Request& request) const override { return api::kQuery.forward(request); }
  api::Result<model::KeyRange> range(const model::Table& table, const api::Request& request) const override {
    return api::kQuery.range(table, request);
  }
  api::Result<const model::GlobalIndex*> global_index(const model::Table& table, const api::Request& request) const override {
    return api::kQuery.global_index(table, request);
  }
  api::Result<api::PageAnswer> evaluate(const model::Table& table, const api::ItemView& items, const api::Request& request,
                                        const model::KeyRange& range, const api::PageProgress& before) const override {
    return api::kQuery.evaluate(table, InterruptedView(items, meanwhile_), request, range, before);
  }
  void merge(api::PageAnswer& page, api::PageAnswer next) const override { api::kQuery.merge(page, std::move(next)); }
  void write_answer(const api::Request& request, const api::Answer& answer, api::json::Writer& out) const override {
    api::kQuery.write_answer(request, answer, out);
  }

 protected:
  api::Result<std::shared_ptr<api::Request>> read(const api::json::Value&) const override {
    return api::internal_error("Its requests are Query's");
  }

 private:
  const std::function<void()> meanwhile_;
};

class NodeIndexTest : public testing::Test {
 protected:
  void SetUp() override {
    auto node = actors::Node::start({.in_memory = true}, metrics_);
    ASSERT_TRUE(node.ok()) << node.error();
    node_ = std::move(*node);
    const NodeAnswer created = call(*node_, "CreateTable", kCreateIndexed);
    ASSERT_TRUE(created.ok) << created.text;
  }

  api::Result<api::Answer> execute(api::RequestPtr request) {
    auto promise = std::make_shared<std::promise<api::Result<api::Answer>>>();
    auto future = promise->get_future();
    net::CallContext context;
    context.deadline = std::chrono::steady_clock::now() + kLongRequestTimeout;
    node_->execute(std::move(request), context,
                   [promise](api::Result<api::Answer> result) { promise->set_value(std::move(result)); });
    return future.get();
  }
  // The only item: `l` is its key in the local index.
  bool put(const std::string& l, const std::string& v) {
    return call(*node_, "PutItem",
                R"({"TableName":"rows","Item":{)" + key_json(1, 1) + R"(,"l":{"S":")" + l + R"("},"v":{"S":")" + v + R"("}}})")
        .ok;
  }
  // What the node says to an entry of the global index that was sent so long ago; nothing: it is taken.
  std::optional<api::ErrorCode> refusal_of_entry(uint64_t micros_ago) {
    auto entry = std::make_shared<api::IndexWriteRequest>();
    entry->operation = &api::kIndexWrite;
    entry->table_name = entry->table_given = model::index_table_name("rows", "by-g");
    entry->key = std::string(model::kHashSize, '\0') + "entry";
    entry->version = {1, 0};
    entry->sent = model::Stamp{actors::wall_clock_micros() - micros_ago};
    auto request = std::make_shared<api::IndexWritesRequest>();
    request->operation = &api::kIndexWrites;
    request->parts.push_back(std::move(entry));
    const api::Result<api::Answer> answer = execute(std::move(request));
    if (!answer.ok()) return answer.error().code;
    const auto* error = std::get_if<api::Error>(&std::get<api::BatchAnswer>(*answer).parts.front());
    return error ? std::optional(error->code) : std::nullopt;
  }

  monitoring::Metrics metrics_{"test"};
  std::unique_ptr<actors::Node> node_;
};

// The regression: the entry was found under "a", and the item that was shown for it had another `l` already.
TEST_F(NodeIndexTest, AQueryOfALocalIndexShowsNoItemThatIsNewerThanItsEntry) {
  ASSERT_TRUE(put("a", "old"));
  const InterruptedQuery interrupted([this] { EXPECT_TRUE(put("b", "new")); });
  api::json::Parser parser;
  auto body = parser.parse(R"({"TableName":"rows","IndexName":"by-l","ConsistentRead":true,"Select":"ALL_ATTRIBUTES",
      "KeyConditionExpression":"pk = :p AND l = :l","ExpressionAttributeValues":{":p":{"S":"p1"},":l":{"S":"a"}}})");
  ASSERT_TRUE(body.ok());
  auto parsed = api::kQuery.parse(*body);
  ASSERT_TRUE(parsed.ok()) << parsed.error().message;
  auto request = std::make_shared<api::QueryRequest>(static_cast<const api::QueryRequest&>(**parsed));
  request->operation = &interrupted;

  const api::Result<api::Answer> answer = execute(request);
  ASSERT_TRUE(answer.ok()) << answer.error().message;
  const auto& page = std::get<api::PageAnswer>(*answer);
  ASSERT_EQ(page.items.size(), 1u);
  EXPECT_EQ(*api::unpacked(page.items.front()).find("l")->as_s(), "a");
  EXPECT_EQ(*api::unpacked(page.items.front()).find("v")->as_s(), "old");
  EXPECT_NE(call(*node_, "GetItem", get_json(1, 1)).text.find("\"new\""), std::string::npos) << "it was written meanwhile";
}

// It may be older than a deletion that the index has forgotten, and would bring back what is gone.
TEST_F(NodeIndexTest, AnEntryThatWasOnItsWayForTooLongIsRefused) {
  EXPECT_EQ(refusal_of_entry(2 * api::kIndexWriteMicrosMax), api::ErrorCode::kServiceUnavailable);
  EXPECT_EQ(refusal_of_entry(api::kIndexWriteMicrosMax / 2), std::nullopt);
}

}  // namespace
}  // namespace stator::tests
