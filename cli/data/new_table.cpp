// CreateTable, then DescribeTable until it is ACTIVE.
#include "cli/data/new_table.h"

#include <algorithm>
#include <chrono>

#include "api/json.h"
#include "api/operations/shared/schema_json.h"
#include "cli/data/retry_policy.h"

namespace stator::cli {
namespace {

std::string create_table_request(const std::string& table, const consumers::TableDescription& description) {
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
  if (!description.indexes.empty()) json.raw(description.indexes);
  json.end_object();
  return request;
}

model::Result<void, std::string> wait_for_new_table(ServiceClient& client, const std::string& table,
                                                    const std::vector<imports::KeyColumn>& keys) {
  constexpr std::chrono::milliseconds kPoll{200};
  // The real service takes some seconds.
  const os::Retry retry({kPoll, kPoll}, {}, std::chrono::minutes(2));
  const auto found = consumers::await_table(client, table, retry, consumers::is_active);
  if (!consumers::is_active(found)) return model::Failure(std::string("the table was created, and is not ready after 2 minutes"));
  if (std::ranges::equal(found->keys, keys)) return {};
  return model::Failure("a table '" + table + "' with another key has just been created");
}

}  // namespace

model::Result<void, std::string> create_table(ServiceClient& client, const std::string& table,
                                              const std::vector<imports::KeyColumn>& keys) {
  const auto answer = client.call("CreateTable", create_table_request(table, {keys}));
  if (!answer) return model::Failure(error_text(answer.error()));
  return wait_for_new_table(client, table, keys);
}

model::Result<void, std::string> create_missing_table(ServiceClient& client, const std::string& table,
                                                      const consumers::TableDescription& description) {
  const std::string request = create_table_request(table, description);
  RetryPolicy retries;
  for (int failures = 1;; ++failures) {
    const auto answer = client.call("CreateTable", request);
    // An attempt that failed may have created it.
    if (answer || answer.error().type == "ResourceInUseException") return wait_for_new_table(client, table, description.keys);
    const std::string why = error_text(answer.error());
    if (!is_transient(client.last_status(), answer.error()) || !retries.back_off(failures, why)) return model::Failure(why);
  }
}

}  // namespace stator::cli
