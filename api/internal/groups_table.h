// The table in which consumer groups keep their positions (consumers/group_table.h). Clients can use it like any other, as far
// as they may read the groups' streams (api/access/group_demands.h). ListTables omits it: test suites delete every table that
// they can list.
#pragma once

#include <string>
#include <string_view>

namespace stator::api {

inline constexpr std::string_view kGroupsTable = "stator-consumer-groups";

inline std::string create_groups_table_body() {
  std::string body = R"({"TableName":")";
  body.append(kGroupsTable).append(R"(","BillingMode":"PAY_PER_REQUEST",)");
  body.append(
      R"("AttributeDefinitions":[{"AttributeName":"group","AttributeType":"S"},{"AttributeName":"row","AttributeType":"S"}],)");
  return body.append(R"("KeySchema":[{"AttributeName":"group","KeyType":"HASH"},{"AttributeName":"row","KeyType":"RANGE"}]})");
}

}  // namespace stator::api
