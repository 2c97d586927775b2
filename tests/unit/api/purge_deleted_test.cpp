// Goal: a purge never touches a table that exists, and keeps the partitions that something else depends on.
#include "api/internal/purge_deleted.h"

#include <gtest/gtest.h>

#include "tests/unit/api/harness.h"

namespace stator::api::testing {
namespace {

TEST(PurgeDeleted, DropsOnlyWhatNothingNeeds) {
  Harness server;
  model::Table& gone = server.tables.tables["Gone/1"].table;
  gone.name = "Gone/1";
  gone.deleted = {20};
  gone.streams.push_back({{1}, model::StreamView::kKeysOnly, {20}});
  model::Table& live = server.tables.tables["Live"].table;
  live.name = "Live";
  const auto purge = [&](const char* name) {
    return kPurgeDeleted.evaluate(server.tables, *purge_table_call(name).request, {40});
  };
  const auto change = [&] { return std::get<Effects>(purge("Gone/1")).tables.at(0); };
  live.streams = gone.streams;
  EXPECT_TRUE(std::holds_alternative<Answer>(purge("Live")));

  live.created = {10};  // it may have taken part in a transaction with the other
  EXPECT_EQ(change().kind, TableChange::Kind::kUpdate);
  EXPECT_TRUE(change().table.streams.empty());
  live.created = {30};
  EXPECT_EQ(change().kind, TableChange::Kind::kDelete);
  gone.archived = true;
  EXPECT_EQ(change().kind, TableChange::Kind::kUpdate);
}

}  // namespace
}  // namespace stator::api::testing
