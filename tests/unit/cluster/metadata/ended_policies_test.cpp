// Goal: a table's policy lasts exactly as long as its table, however that ends.
#include "cluster/metadata/ended_policies.h"

#include <gtest/gtest.h>

#include "cluster/metadata/metadata_changes.h"

namespace stator::cluster {
namespace {

class EndedPolicies : public ::testing::Test {
 protected:
  static MetadataChange creation(uint64_t id, const std::string& name, const std::string& uuid) {
    model::Table table;
    table.id = model::TableId(id);
    table.name = name;
    table.uuid = uuid;
    return put(std::move(table));
  }
  static MetadataChange deletion(uint64_t id, const std::string& name) {
    MetadataChange change = creation(id, name, "");
    change.kind = MetadataChange::Kind::kDeleteTable;
    return change;
  }
  static model::DocumentId policy_id(const std::string& name) { return {model::DocumentKind::kResourcePolicy, "table/" + name}; }
  static MetadataChange policy(const std::string& name) { return put(model::DocumentChange{policy_id(name), "policy"}); }
  void apply(std::vector<MetadataChange> changes) {
    delete_ended_policies(state_, changes);
    for (const MetadataChange& change : changes) state_.apply(change);
  }
  bool has_policy(const std::string& name) const { return state_.documents.find(policy_id(name)) != nullptr; }

  ClusterState state_;
};

TEST_F(EndedPolicies, GoWithTheirTableOnly) {
  apply({creation(1, "orders", "a"), policy("orders"), policy("orders/stream/1")});
  apply({creation(2, "users", "b"), policy("users")});
  EXPECT_TRUE(has_policy("orders"));
  apply({deletion(1, "orders")});
  EXPECT_FALSE(has_policy("orders"));
  EXPECT_TRUE(has_policy("users") && has_policy("orders/stream/1"));
}

TEST_F(EndedPolicies, SurviveARestartedLoadButNoOtherTable) {
  apply({creation(1, "orders", "a"), policy("orders")});
  apply({deletion(1, "orders"), creation(2, "orders", "a")});
  EXPECT_TRUE(has_policy("orders"));
  apply({deletion(2, "orders"), creation(3, "orders", "b")});
  EXPECT_FALSE(has_policy("orders"));
}

TEST_F(EndedPolicies, ThatWereLeftBehindReachNoNewTable) {
  apply({policy("orders"), policy("users")});
  apply({creation(1, "orders", "a")});
  EXPECT_FALSE(has_policy("orders") || has_policy("users"));
}

}  // namespace
}  // namespace stator::cluster
