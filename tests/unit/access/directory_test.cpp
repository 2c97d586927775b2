// A directory reuses what the previous one has compiled, and must still see every change.
#include "api/access/directory.h"

#include <gtest/gtest.h>

#include <map>
#include <string>

namespace stator::access {
namespace {

class AccessDirectory : public ::testing::Test {
 protected:
  using Kind = model::DocumentKind;
  static constexpr auto kIdentityText = R"({"Statement":[{"Effect":"Allow","Action":"dynamodb:*","Resource":"*"}]})";
  static constexpr auto kResourceText =
      R"({"Statement":[{"Effect":"Deny","Principal":"*","Action":"dynamodb:*","Resource":"*"}]})";
  static constexpr auto kTrustText = R"({"Statement":[{"Effect":"Allow","Principal":{"AWS":"*"},"Action":"sts:AssumeRole"}]})";
  static constexpr auto kTableArn = "arn:aws:dynamodb:us-east-1:000000000000:table/Orders";

  void SetUp() override {
    put(Kind::kUser, "ann", encode(UserRecord{"AIDA1"}));
    put(Kind::kPolicy, "user/ann/all", encode(PolicyRecord{kIdentityText}));
    put(Kind::kResourcePolicy, "table/Orders", encode(ResourcePolicyRecord{kResourceText, 1}));
    put(Kind::kRole, "reader", encode(RoleRecord{"AROA1", 0, kTrustText}));
    ASSERT_EQ(directory_->find_user("ann")->policies.size(), 1U);
    ASSERT_NE(directory_->resource_policy(kTableArn)->policy, nullptr);
    ASSERT_NE(directory_->find_role("reader")->trust, nullptr);
  }

  void put(Kind kind, const std::string& name, const std::string& value) {
    documents_[kind][name] = value;
    read();
  }

  void read() {
    const auto list = [&](Kind kind, const api::TableView::DocumentVisitor& visit) {
      for (const auto& [name, value] : documents_[kind]) visit(name, value);
    };
    directory_ = Directory::read(list, {}, directory_.get());
  }

  std::map<Kind, std::map<std::string, std::string>> documents_;
  std::shared_ptr<const Directory> directory_;
};

TEST_F(AccessDirectory, SharesUnchangedPolicies) {
  const auto before = directory_;
  put(Kind::kUser, "bob", encode(UserRecord{"AIDA2"}));
  EXPECT_EQ(directory_->find_user("ann")->policies.at(0).policy, before->find_user("ann")->policies.at(0).policy);
  EXPECT_EQ(directory_->resource_policy(kTableArn)->policy, before->resource_policy(kTableArn)->policy);
  EXPECT_EQ(directory_->find_role("reader")->trust, before->find_role("reader")->trust);
}

TEST_F(AccessDirectory, SeesChangesThatKeepThePolicyText) {
  put(Kind::kPolicy, "user/ann/all", encode(PolicyRecord{kIdentityText, true}));
  EXPECT_TRUE(directory_->find_user("ann")->policies.empty());
  EXPECT_EQ(directory_->find_user("ann")->boundaries.size(), 1U);
  put(Kind::kRole, "reader", encode(RoleRecord{"AROA2", 0, kTrustText}));
  EXPECT_FALSE(directory_->is_enabled("AROA1"));
  EXPECT_TRUE(directory_->is_enabled("AROA2"));
}

TEST_F(AccessDirectory, ForgetsDeletedDocuments) {
  put(Kind::kResourcePolicy, "table/Orders", encode(ResourcePolicyRecord{"", 2}));
  documents_.erase(Kind::kPolicy);
  documents_.erase(Kind::kRole);
  read();
  EXPECT_TRUE(directory_->find_user("ann")->policies.empty());
  EXPECT_EQ(directory_->resource_policy(kTableArn), nullptr);
  EXPECT_EQ(directory_->find_role("reader"), nullptr);
}

TEST_F(AccessDirectory, DoesNotMistakeDamagedPoliciesForDeletedOnes) {
  put(Kind::kPolicy, "user/ann/all", "{");
  put(Kind::kResourcePolicy, "table/Orders", "{");
  put(Kind::kRole, "reader", "{");
  EXPECT_TRUE(directory_->find_user("ann")->unreadable);
  ASSERT_NE(directory_->resource_policy(kTableArn), nullptr);
  EXPECT_EQ(directory_->resource_policy(kTableArn)->policy, nullptr);
  EXPECT_EQ(directory_->find_role("reader"), nullptr);
}

}  // namespace
}  // namespace stator::access
