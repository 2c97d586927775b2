// Tables are worked on side by side: most of the time goes into waiting for commits.
#include "server/init/initializer.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <functional>
#include <thread>

#include "api/arn.h"
#include "api/internal/groups_table.h"
#include "api/internal/purge_deleted.h"
#include "api/json_fields.h"
#include "api/operations/shared/init_load.h"
#include "consumers/trigger_list.h"
#include "model/limits.h"
#include "model/server_tags.h"
#include "monitoring/log.h"
#include "os/mutex.h"
#include "os/once_value.h"
#include "os/random.h"
#include "os/retry.h"
#include "server/init/init_updates.h"
#include "server/init/table_calls.h"
#include "server/init/table_loader.h"
#include "server/output/terminal.h"

namespace stator::server {
namespace {

using model::kThrottlingTag;
using InitResult = model::Result<void, std::string>;

constexpr size_t kInitThreads = 10;
constexpr std::chrono::milliseconds kInitPollFirst{1}, kInitPollMax{200};
constexpr std::chrono::seconds kTableWaitMax{60};
constexpr int kLoadAttemptsMax = 3;
constexpr std::string_view kNoSuchTable = "ResourceNotFoundException";

// Returns the first error; no table is begun after it.
InitResult for_each_table(size_t count, const InitTarget& target,
                          const std::function<InitResult(client::ClusterApi&, size_t)>& work) {
  std::atomic<size_t> next{0};
  os::OnceValue<InitResult> failure;
  const auto run = [&] {
    const auto api = target.connect(target.stop);
    for (size_t index = next++; index < count; index = next++) {
      InitResult result = work(*api, index);
      if (result) continue;
      next = count;
      failure.set(std::move(result));
    }
  };
  std::vector<std::jthread> threads;
  while (threads.size() < std::min(count, kInitThreads)) threads.emplace_back(run);
  threads.clear();
  return failure.get() ? *failure.get() : InitResult();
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

// Describes the table until `done` accepts its status, or until it is gone: then the description is empty.
model::Result<client::TableDescription, std::string> await_status(client::ClusterApi& api, const std::string& table,
                                                                  const InitTarget& target,
                                                                  const std::function<bool(const std::string&)>& done) {
  const auto has_ended = [&](const client::DescribedTable& found) { return !found || done(found->status); };
  auto found = client::await_table(api, table, os::Retry({kInitPollFirst, kInitPollMax}, target.stop, kTableWaitMax), has_ended);
  if (!found && found.error().type == kNoSuchTable) return client::TableDescription();
  if (!found) return model::Failure(found.error().message);
  if (!done(found->status)) return model::Failure("the table " + table + " is still " + found->status);
  return std::move(*found);
}

// The value of the table's loading tag; empty if it has none, nothing if the table is gone.
model::Result<std::optional<std::string>, std::string> loading_mark(client::ClusterApi& api, const std::string& table,
                                                                    const InitTarget& target) {
  const auto answer = api.call("ListTagsOfResource", object_with("ResourceArn", api::table_arn(target.region, table)));
  if (!answer && answer.error().type == kNoSuchTable) return std::optional<std::string>();
  // Whatever else keeps the tags from being listed, such as a disabled key, was done to a complete table.
  if (!answer && (answer.error().type.empty() || answer.error().type == "InternalServerError" ||
                  answer.error().type == "ServiceUnavailable"))
    return model::Failure(answer.error().message);
  api::json::Parser parser;
  const auto body = parser.parse(answer ? *answer : "{}");
  std::optional<std::string> mark = "";
  for (const api::json::Value& tag : body ? api::json::objects_field(*body, "Tags") : std::vector<api::json::Value>()) {
    if (api::json::text_field(tag, "Key") == model::kLoadingTag) mark = api::json::text_field(tag, "Value").value_or("");
  }
  return mark;
}

// One attempt to load a table.
struct InitLoad {
  InitLoad(const std::string& table, const InitTarget& target)
      : id(fmt::format("{}{:016x}", api::kInitLoadPrefix, os::random<uint64_t>())),
        arn(api::init_load_arn(target.region, id, table)),
        loader(target.node_name) {}

  std::string mark(uint32_t heartbeat) const { return fmt::format("{}@{} {:08x}", id, loader, heartbeat); }

  std::string id;
  std::string arn;  // reaches the table only while it has this load's mark
  std::string loader;
};

// REQUIRES: init_load_of_mark() accepts the mark.
std::string_view loader_of_mark(std::string_view mark) {
  mark.remove_prefix(mark.find('@') + 1);
  return mark.substr(0, mark.find(' '));
}

// The definition's tags that the table has while it is loaded: those that leave room for the two of the loader.
TemplateNode tags_while_loading(const TableDefinition& table) {
  TemplateNode tags{TemplateNode::Kind::kList};
  for (const TemplateNode& tag : table.request["Tags"].elements) {
    if (tag["Key"].text != kThrottlingTag && tags.elements.size() + 2 < model::kTagsMax) tags.elements.push_back(tag);
  }
  return tags;
}

// Throttling is off while the table is loaded: at 5 write units, 10,000 items would take half an hour.
TemplateNode tags_with_mark(const TableDefinition& table, const std::string& mark) {
  TemplateNode tags = tags_while_loading(table);
  for (const auto& [key, value] : {std::pair{model::kLoadingTag, mark}, {kThrottlingTag, "off"}}) {
    TemplateNode& tag = tags.elements.emplace_back();
    tag.set("Key", TemplateNode::of_text(std::string(key)));
    tag.set("Value", TemplateNode::of_text(value));
  }
  return tags;
}

std::string tagged_create_request(const TableDefinition& table, const std::string& mark) {
  TemplateNode request = table.request;
  request.set("Tags", tags_with_mark(table, mark));
  return request_json(request);
}

// It has a thread of its own, because reading a large file can take long before the first write. It sends the same tags as
// CreateTable, so a policy about tags that has allowed that request allows these too.
std::jthread start_load_heartbeats(const TableDefinition& table, const InitLoad& load, const InitTarget& target) {
  return std::jthread([&table, &load, &target](const std::stop_token& ended) {
    std::condition_variable_any timer;
    os::Mutex mutex;  // orders nothing, but the timer needs one
    for (uint32_t heartbeat = 1;; ++heartbeat) {
      os::MutexLock lock(mutex);
      if (timer.wait_for(lock, ended, api::kInitHeartbeatInterval, [&] { return ended.stop_requested(); })) return;
      const std::string tags = R"("Tags":)" + request_json(tags_with_mark(table, load.mark(heartbeat)));
      // If the table is lost, the loader's own requests fail too.
      (void)target.connect(target.stop)->call("TagResource", object_with("ResourceArn", load.arn, tags));
    }
  });
}

// A table that is deleted with point-in-time recovery on leaves a backup, which nobody can delete for 35 days.
model::Result<std::string, api::ServiceError> delete_without_backup(client::ClusterApi& api, const std::string& table) {
  constexpr std::string_view kOff = R"("PointInTimeRecoverySpecification":{"PointInTimeRecoveryEnabled":false})";
  auto ended = api.call("UpdateContinuousBackups", object_with("TableName", table, kOff));
  if (!ended && ended.error().type == "ResourceInUseException") return ended;
  return api.call("DeleteTable", object_with("TableName", table));
}

enum class InitClaim : uint8_t { kComplete, kCreated, kAbandoned };

// `is_first`: a mark with this loader's name is from before a restart, so there is no need to wait for its timeout.
model::Result<InitClaim, std::string> create_or_wait(client::ClusterApi& api, const TableDefinition& table, const InitLoad& load,
                                                     bool is_first, const InitTarget& target) {
  for (bool told = false; !target.stop.stop_requested(); std::this_thread::sleep_for(kInitPollMax / 4)) {
    const auto created = api.call("CreateTable", tagged_create_request(table, load.mark(0)));
    if (created) return InitClaim::kCreated;
    if (created.error().type != "ResourceInUseException") {
      // Without a response, the definition is not to blame.
      return model::Failure((created.error().type.empty() ? "" : table.origin + ": ") + created.error().message);
    }
    const auto found = loading_mark(api, table.name, target);
    if (!found) return model::Failure(found.error());
    if (!found->has_value()) continue;
    const std::string& mark = **found;
    const std::string_view other = api::init_load_of_mark(mark);
    if (other.empty()) return mark.empty() ? InitClaim::kComplete : InitClaim::kAbandoned;
    if (other == load.id) return InitClaim::kCreated;  // the response was lost
    if (std::exchange(is_first, false) && loader_of_mark(mark) == load.loader) {
      (void)delete_without_backup(api, api::init_load_arn(target.region, other, table.name));
    } else if (!std::exchange(told, true)) {
      spdlog::info("init: waiting for the node that loads a table table={} node={}", table.name, printable(loader_of_mark(mark)));
    }
  }
  return model::Failure(std::string("the server is stopping"));
}

// Returns the number of items.
model::Result<uint64_t, std::string> fill_table(client::ClusterApi& api, const InitTable& planned, const InitLoad& load,
                                                const InitTarget& target) {
  const std::jthread heartbeats = start_load_heartbeats(planned.definition, load, target);
  const TableDefinition& table = planned.definition;
  const auto failed_here = [&](const std::string& why) { return model::Failure(table.origin + ": " + why); };
  const auto description = await_status(api, load.arn, target, [](const std::string& status) { return status != "CREATING"; });
  if (!description) return failed_here(description.error());
  if (description->keys.empty()) return failed_here("the table was deleted while it was loaded");
  // Clients can read the stream during the load. The table's own policy came with CreateTable.
  if (!table.stream_policy.empty()) {
    const TableStep step = policy_step(table, api::PolicyOwner::kStream, description->latest_stream);
    if (const auto done = api.call(step.operation, step.request); !done) return failed_here(done.error().message);
  }
  auto items = load_data_files(api, planned, load.arn, *description, target.stop,
                               target.before_load ? target.before_load(planned) : nullptr);
  if (!items) return items;
  for (auto [operation, request] :
       {std::pair{"UpdateTimeToLive", table.time_to_live}, {"UpdateContinuousBackups", table.recovery}}) {
    if (request.is_null()) continue;
    request.set("TableName", TemplateNode::of_text(load.arn));
    const auto updated = api.call(operation, request_json(request));
    if (!updated && updated.error().cause != api::ErrorCause::kTimeToLiveIsOn) return failed_here(updated.error().message);
  }
  return items;
}

// Removing the mark opens the table to clients.
model::Result<uint64_t, std::string> fill_and_open(client::ClusterApi& api, const InitTable& planned, const InitLoad& load,
                                                   const InitTarget& target) {
  auto items = fill_table(api, planned, load, target);
  if (!items) return items;
  const std::string keys = fmt::format(R"("TagKeys":["{}","{}"])", model::kLoadingTag, kThrottlingTag);
  const auto opened = api.call("UntagResource", object_with("ResourceArn", load.arn, keys));
  if (!opened) return model::Failure(planned.definition.origin + ": " + opened.error().message);
  return items;
}

InitResult finish_loaded_table(client::ClusterApi& api, const TableDefinition& table, uint64_t items, const InitTarget& target) {
  if (const TemplateNode& tags = table.request["Tags"]; tags_while_loading(table).elements.size() < tags.elements.size()) {
    const std::string arn = api::table_arn(target.region, table.name);
    const auto tagged = api.call("TagResource", object_with("ResourceArn", arn, R"("Tags":)" + request_json(tags)));
    if (!tagged) return model::Failure(table.origin + ": " + tagged.error().message);
  }
  target.observer.created(table.name, items);
  if (!table.ignored.empty())
    spdlog::warn("init: ignored properties table={} properties={}", table.name, fmt::join(table.ignored, ","));
  return {};
}

// The members of an UpdateTable that deletes the other members of a strongly consistent table; empty: it is no such table.
std::string dissolving_updates(const client::TableDescription& table) {
  if (!table.strong) return {};
  std::string members;
  api::json::Writer out(members);
  for (const auto& [updates, regions] :
       {std::pair{"ReplicaUpdates", &table.replicas}, {"GlobalTableWitnessUpdates", &table.witnesses}}) {
    if (regions->empty()) continue;
    out.key(updates).begin_array();
    for (const std::string& region : *regions)
      out.begin_object().key("Delete").raw(object_with("RegionName", region)).end_object();
    out.end_array();
  }
  return members;
}

// One replica of a strongly consistent table cannot be deleted, so the table first becomes a single-region one. Another region
// may be doing the same: then this one's replica goes.
InitResult dissolve_if_strong(client::ClusterApi& api, const std::string& table, const InitTarget& target) {
  const auto deadline = std::chrono::steady_clock::now() + kTableWaitMax;
  std::string refusal;
  for (bool accepted = false;; std::this_thread::sleep_for(kInitPollMax / 4)) {
    const auto description = client::describe_table(api, table);
    const std::string updates = description ? dissolving_updates(*description) : std::string();
    if (updates.empty()) return {};
    if (!refusal.empty()) return model::Failure(refusal);
    if (target.stop.stop_requested() || std::chrono::steady_clock::now() > deadline)
      return model::Failure(std::string("its other regions have not removed their replicas"));
    if (accepted) continue;
    const auto updated = api.call("UpdateTable", object_with("TableName", table, updates));
    // Another region is removing this replica. Each further attempt would outbid its change, which could then never spread.
    accepted = updated.ok() || updated.error().cause == api::ErrorCause::kTableDeleting;
    if (!accepted && updated.error().type != "ResourceInUseException") refusal = updated.error().message;
  }
}

InitResult delete_one_table(client::ClusterApi& api, const std::string& table, const InitTarget& target) {
  auto deleted = delete_without_backup(api, table);
  if (!deleted && deleted.error().type != kNoSuchTable) {
    // The load of an interrupted `stator restore` does not end by itself.
    if (deleted.error().cause == api::ErrorCause::kTableCreating) (void)api.call("CancelJobs", object_with("TableName", table));
    if (const auto dissolved = dissolve_if_strong(api, table, target); !dissolved)
      return model::Failure("cannot dissolve the strongly consistent table " + table + ": " + dissolved.error());
    (void)await_status(api, table, target,
                       [](const std::string& status) { return status != "CREATING" && status != "UPDATING"; });
    (void)api.call("UpdateTable", object_with("TableName", table, R"("DeletionProtectionEnabled":false)"));
    deleted = delete_without_backup(api, table);
  }
  // A backup, a restore or the building of an index holds the table for a while.
  os::Retry retry({kInitPollMax / 4, kInitPollMax / 4}, target.stop, kTableWaitMax);
  while (!deleted && deleted.error().type == "ResourceInUseException" && retry.wait())
    deleted = delete_without_backup(api, table);
  if (!deleted && deleted.error().type != kNoSuchTable)
    return model::Failure("cannot delete the table " + table + ": " + deleted.error().message);
  const auto gone = await_status(api, table, target, [](const std::string&) { return false; });
  if (!gone) return model::Failure(gone.error());
  return {};
}

InitResult initialize_table(client::ClusterApi& api, const InitTable& planned, const InitTarget& target) {
  const TableDefinition& table = planned.definition;
  for (int attempt = 1;; ++attempt) {
    const InitLoad load(table.name, target);
    const auto claim = create_or_wait(api, table, load, attempt == 1, target);
    if (!claim) return model::Failure(claim.error());
    // An earlier release has left it open to clients, so it is not ours to delete.
    if (*claim == InitClaim::kAbandoned)
      target.observer.warn(table.name, fmt::format("an earlier release has not finished loading the table, so it is left as it "
                                                   "is; delete it to load it again, or remove its tags {} and {}",
                                                   model::kLoadingTag, kThrottlingTag));
    if (*claim == InitClaim::kComplete) return update_existing_table(api, table, target);
    if (*claim != InitClaim::kCreated) return {};
    const auto items = fill_and_open(api, planned, load, target);
    if (items) return finish_loaded_table(api, table, *items, target);
    if (target.stop.stop_requested()) return model::Failure(items.error());
    const auto deleted = delete_without_backup(api, load.arn);
    // If the table is gone, this process may have been paused for so long that it counted as stopped.
    if (deleted || deleted.error().type != kNoSuchTable || attempt == kLoadAttemptsMax) return model::Failure(items.error());
  }
}

}  // namespace

InitResult apply_init_plan(const InitPlan& plan, const InitTarget& target) {
  std::vector<const InitTable*> wanted;
  for (const InitTable& planned : plan.tables) {
    if (!target.kept.contains(planned.definition.name)) wanted.push_back(&planned);
  }
  const InitResult tables = for_each_table(wanted.size(), target, [&](client::ClusterApi& api, size_t index) {
    return initialize_table(api, *wanted[index], target);
  });
  return !tables || plan.triggers.empty() ? tables : set_up_triggers(*target.connect(target.stop), plan.triggers, target);
}

bool has_any_table(const InitTarget& target) {
  const auto api = target.connect(target.stop);
  const auto names = list_all_tables(*api);
  return names && !names->empty();
}

InitResult delete_all_triggers(client::ClusterApi& api) {
  const auto triggers = consumers::list_triggers(api);
  if (!triggers) return model::Failure(triggers.error().message);
  for (const api::Trigger& trigger : *triggers) {
    const auto deleted = api.call("DeleteTrigger", object_with("TriggerName", trigger.name));
    if (!deleted && deleted.error().type != kNoSuchTable) return model::Failure(deleted.error().message);
  }
  return {};
}

InitResult delete_all_tables(const InitTarget& target, const std::vector<std::string>& unlisted) {
  const auto api = target.connect(target.stop);
  if (auto deleted = delete_all_triggers(*api); !deleted) return deleted;
  auto names = list_all_tables(*api);
  if (!names) return model::Failure(names.error());
  for (const std::string& name : unlisted) {
    if (std::ranges::find(*names, name) == names->end()) names->push_back(name);
  }
  std::erase_if(*names, [&](const std::string& name) { return target.kept.contains(name); });
  const InitResult deleted = for_each_table(names->size(), target, [&](client::ClusterApi& own, size_t index) {
    return delete_one_table(own, (*names)[index], target);
  });
  if (!deleted) return deleted;
  // A running consumer creates this table again, so it comes last, and may never be seen to be gone.
  const std::string groups(api::kGroupsTable);
  const auto forgotten = delete_without_backup(*api, groups);
  if (!forgotten && forgotten.error().type != kNoSuchTable) target.observer.warn(groups, forgotten.error().message);
  (void)client::describe_table(*api, groups);  // returns once this node knows of the deletion
  return {};
}

InitResult purge_deleted_tables(const InitTarget& target, const std::vector<std::string>& hidden_names) {
  const auto purge = [](client::ClusterApi& api, const api::TypedCall& call) {
    const auto purged = api.call_internal(call);
    return purged ? InitResult() : model::Failure(purged.error().type + ": " + purged.error().message);
  };
  const InitResult tables = for_each_table(hidden_names.size(), target, [&](client::ClusterApi& api, size_t index) {
    return purge(api, api::purge_table_call(hidden_names[index]));
  });
  return tables ? purge(*target.connect(target.stop), api::purge_documents_call()) : tables;
}

}  // namespace stator::server
