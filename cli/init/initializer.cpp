// Tables are worked on side by side: most of the time goes into waiting for commits.
#include "cli/init/initializer.h"

#include <atomic>
#include <functional>
#include <mutex>
#include <thread>

#include "api/arn.h"
#include "api/json_fields.h"
#include "cli/client/terminal.h"
#include "cli/init/table_loader.h"
#include "consumers/node_api.h"
#include "monitoring/log.h"

namespace stator::cli {
namespace {

using InitResult = model::Result<void, std::string>;

constexpr size_t kInitThreads = 10;
constexpr std::chrono::microseconds kInitPollFirst{200}, kInitPollMax{200'000};
constexpr std::chrono::seconds kTableWaitMax{60};
constexpr std::string_view kNoSuchTable = "ResourceNotFoundException";

// Returns the first error; no table is begun after it.
InitResult for_each_table(size_t count, const InitTarget& target,
                          const std::function<InitResult(consumers::ClusterApi&, size_t)>& work) {
  std::atomic<size_t> next{0};
  std::mutex mutex;
  InitResult first;
  const auto run = [&] {
    consumers::NodeApi api(target.node, target.stop);
    for (size_t index = next++; index < count; index = next++) {
      InitResult result = work(api, index);
      if (result) continue;
      next = count;
      const std::lock_guard lock(mutex);
      if (first) first = std::move(result);
    }
  };
  std::vector<std::jthread> threads;
  while (threads.size() < std::min(count, kInitThreads)) threads.emplace_back(run);
  threads.clear();
  return first;
}

// {"NAME":"VALUE",MORE}
std::string object_with(std::string_view name, std::string_view value, std::string_view more = {}) {
  std::string text;
  api::json::Writer out(text);
  out.begin_object().key(name).string(value);
  if (!more.empty()) out.raw(more);
  out.end_object();
  return text;
}

// Describes the table until `done` accepts its status, which is empty once it is gone.
model::Result<TableDescription, std::string> await_status(consumers::ClusterApi& api, const std::string& table,
                                                          const InitTarget& target,
                                                          const std::function<bool(const std::string&)>& done) {
  const auto deadline = std::chrono::steady_clock::now() + kTableWaitMax;
  for (auto pause = kInitPollFirst;; pause = std::min(pause * 2, kInitPollMax)) {
    const auto answer = api.call("DescribeTable", object_with("TableName", table));
    if (!answer && answer.error().type != kNoSuchTable) return model::Failure(answer.error().message);
    TableDescription description = answer ? read_table_description(*answer) : TableDescription();
    if (done(description.status)) return description;
    if (target.stop.stop_requested() || std::chrono::steady_clock::now() > deadline)
      return model::Failure("the table " + table + " is still " + description.status);
    std::this_thread::sleep_for(pause);
  }
}

// The node that is loading the table; empty if it is complete or gone.
model::Result<std::string, std::string> loading_node(consumers::ClusterApi& api, const std::string& arn) {
  const auto answer = api.call("ListTagsOfResource", object_with("ResourceArn", arn));
  // Whatever else keeps the tags from being listed, such as a disabled key, was done to a complete table.
  if (!answer && (answer.error().type.empty() || answer.error().type == "InternalServerError" ||
                  answer.error().type == "ServiceUnavailable"))
    return model::Failure(answer.error().message);
  api::json::Parser parser;
  const auto body = parser.parse(answer ? *answer : "{}");
  for (const api::json::Value& tag : body ? api::json::objects_field(*body, "Tags") : std::vector<api::json::Value>()) {
    if (api::json::text_field(tag, "Key") == kLoadingTag) return api::json::text_field(tag, "Value").value_or("");
  }
  return std::string();
}

std::string tagged_create_request(const TableDefinition& table, const std::string& node_name) {
  TemplateNode tag, tags = table.request["Tags"], request = table.request;
  tag.set("Key", TemplateNode::of_text(std::string(kLoadingTag), 0));
  tag.set("Value", TemplateNode::of_text(node_name, 0));
  tags.kind = TemplateNode::Kind::kList;
  tags.elements.push_back(std::move(tag));
  request.set("Tags", std::move(tags));
  return request_json(request);
}

// Returns whether this node has to complete the table.
model::Result<bool, std::string> create_or_wait(consumers::ClusterApi& api, const TableDefinition& table, const std::string& arn,
                                                const InitTarget& target) {
  for (bool told = false; !target.stop.stop_requested(); std::this_thread::sleep_for(kInitPollMax / 4)) {
    const auto created = api.call("CreateTable", tagged_create_request(table, target.node_name));
    if (created) return true;
    if (created.error().type != "ResourceInUseException") return model::Failure(created.error().message);
    const auto owner = loading_node(api, arn);
    if (!owner) return model::Failure(owner.error());
    if (owner->empty() || *owner == target.node_name) return !owner->empty();
    if (!std::exchange(told, true))
      spdlog::info("init: waiting for the node that loads a table; if it is lost, delete the table table={} node={}", table.name,
                   printable(*owner));
  }
  return model::Failure(std::string("the server is stopping"));
}

InitResult initialize_table(consumers::ClusterApi& api, const InitTable& planned, const InitTarget& target) {
  const TableDefinition& table = planned.definition;
  const auto failed_here = [&](const std::string& why) { return model::Failure(located(planned.file, {table.line, why})); };
  const std::string arn = api::table_arn("us-east-1", table.name);
  const auto ours = create_or_wait(api, table, arn, target);
  if (!ours) return failed_here(ours.error());
  if (!*ours) return {};
  const auto description = await_status(api, table.name, target, [](const std::string& status) { return status != "CREATING"; });
  if (!description) return failed_here(description.error());
  if (description->keys.empty()) return failed_here("the table was deleted while it was loaded");
  uint64_t items = 0;
  for (const std::string& file : planned.data_files) {
    const auto loaded = load_data_file(api, table.name, *description, file, target.stop);
    if (!loaded) return model::Failure(loaded.error());
    items += *loaded;
  }
  for (const auto& [operation, request] :
       {std::pair{"UpdateTimeToLive", &table.time_to_live}, {"UpdateContinuousBackups", &table.recovery}}) {
    if (request->empty()) continue;
    const auto updated = api.call(operation, *request);
    if (!updated && updated.error().message != "TimeToLive is already enabled") return failed_here(updated.error().message);
  }
  const auto untagged =
      api.call("UntagResource", object_with("ResourceArn", arn, fmt::format(R"("TagKeys":["{}"])", kLoadingTag)));
  if (!untagged) return failed_here(untagged.error().message);
  spdlog::info("init: created table={} items={}", table.name, items);
  if (!table.ignored.empty())
    spdlog::warn("init: ignored properties table={} properties={}", table.name, fmt::join(table.ignored, ","));
  return {};
}

InitResult delete_one_table(consumers::ClusterApi& api, const std::string& table, const InitTarget& target) {
  auto deleted = api.call("DeleteTable", object_with("TableName", table));
  if (!deleted && deleted.error().type != kNoSuchTable) {
    (void)await_status(api, table, target,
                       [](const std::string& status) { return status != "CREATING" && status != "UPDATING"; });
    (void)api.call("UpdateTable", object_with("TableName", table, R"("DeletionProtectionEnabled":false)"));
    deleted = api.call("DeleteTable", object_with("TableName", table));
  }
  if (!deleted && deleted.error().type != kNoSuchTable)
    return model::Failure("cannot delete the table " + table + ": " + deleted.error().message);
  const auto gone = await_status(api, table, target, [](const std::string& status) { return status.empty(); });
  if (!gone) return model::Failure(gone.error());
  return {};
}

InitResult delete_all_triggers(consumers::ClusterApi& api) {
  const auto answer = api.call("ListTriggers", "{}");
  if (!answer) return model::Failure(answer.error().message);
  api::json::Parser parser;
  const auto body = parser.parse(*answer);
  if (!body) return model::Failure(body.error().message);
  for (const api::json::Value& trigger : api::json::objects_field(*body, "Triggers")) {
    const auto deleted =
        api.call("DeleteTrigger", object_with("TriggerName", api::json::text_field(trigger, "TriggerName").value_or("")));
    if (!deleted && deleted.error().type != kNoSuchTable) return model::Failure(deleted.error().message);
  }
  return {};
}

model::Result<std::vector<std::string>, std::string> list_all_tables(consumers::ClusterApi& api) {
  std::vector<std::string> names;
  for (std::string request = "{}";; request = object_with("ExclusiveStartTableName", names.back())) {
    const auto answer = api.call("ListTables", request);
    if (!answer) return model::Failure(answer.error().message);
    api::json::Parser parser;
    const auto body = parser.parse(*answer);
    const auto page = body ? api::json::member(*body, "TableNames") : std::nullopt;
    if (!page) return names;
    for (const api::json::Value name : api::json::array_of(*page)) names.emplace_back(api::json::text_of(name));
    if (!api::json::member(*body, "LastEvaluatedTableName")) return names;
  }
}

}  // namespace

InitResult apply_init_plan(const InitPlan& plan, const InitTarget& target) {
  return for_each_table(plan.size(), target,
                        [&](consumers::ClusterApi& api, size_t index) { return initialize_table(api, plan[index], target); });
}

InitResult delete_all_tables(const InitTarget& target) {
  consumers::NodeApi api(target.node, target.stop);
  if (auto deleted = delete_all_triggers(api); !deleted) return deleted;
  const auto names = list_all_tables(api);
  if (!names) return model::Failure(names.error());
  return for_each_table(names->size(), target,
                        [&](consumers::ClusterApi& own, size_t index) { return delete_one_table(own, (*names)[index], target); });
}

}  // namespace stator::cli
