// CreateTable, then DescribeTable until it is ACTIVE.
#include "client/new_table.h"

#include <algorithm>
#include <chrono>

#include "api/json.h"
#include "api/operations/shared/schema_json.h"

namespace stator::client {
namespace {

std::string create_table_request(const std::string& table, const TableDescription& description, bool protects_from_deletion) {
  const std::vector<imports::KeyColumn>& keys = description.keys;
  std::vector<imports::KeyColumn> defined = keys;
  defined.insert(defined.end(), description.index_keys.begin(), description.index_keys.end());
  std::erase_if(defined, [](const imports::KeyColumn& column) { return column.type == model::AttributeType::kL; });
  std::string request;
  api::json::Writer json(request);
  json.begin_object().key("TableName").string(table).key("BillingMode").string("PAY_PER_REQUEST");
  api::write_attribute_definitions(defined, json);
  const auto sort = keys.empty() ? keys.end() : keys.begin() + 1;
  api::write_key_schema({keys.begin(), sort}, {sort, keys.end()}, json);
  // This needs no further permission, and a server without deletion protection ignores the field.
  if (protects_from_deletion) json.key("DeletionProtectionEnabled").boolean(true);
  if (!description.indexes.empty()) json.raw(description.indexes);
  json.end_object();
  return request;
}

}  // namespace

model::Result<void, std::string> create_missing_table(ClusterApi& client, const std::string& table,
                                                      const TableDescription& description, bool protects_from_deletion) {
  const auto response = client.call("CreateTable", create_table_request(table, description, protects_from_deletion));
  // An attempt whose response was lost may have created it.
  if (!response && response.error().type != "ResourceInUseException") return model::Failure(error_text(response.error()));
  const os::Retry retry(kStatusPolls, {}, std::chrono::minutes(2));
  // DynamoDB may not find a new table at once. The client has already retried any other error, or has been cancelled.
  const auto has_ended = [](const DescribedTable& one) {
    return one ? is_active(one) : one.error().type != "ResourceNotFoundException";
  };
  const auto found = await_table(client, table, retry, has_ended);
  if (!found) return model::Failure(error_text(found.error()));
  if (!is_active(found)) return model::Failure(std::string("the table was created, and is not ready after 2 minutes"));
  if (std::ranges::equal(found->keys, description.keys)) return {};
  return model::Failure("a table '" + table + "' with another key has just been created");
}

}  // namespace stator::client
