// Triggers as documents.
#include "api/internal/trigger_operations.h"

#include <algorithm>

#include "api/internal/adoption.h"
#include "api/internal/no_stream_message.h"
#include "api/internal/trigger_headers.h"
#include "api/operations/shared/common.h"
#include "api/operations/shared/table_state.h"

namespace stator::api {
namespace {

constexpr Shape kTriggerToDelete = string_of("TriggerName", {1, 255});
constexpr Member kDeletedMembers[] = {{"TriggerName", &kTriggerToDelete, kRequired}};
constexpr Shape kDeleteTriggerInput = structure_of("DeleteTriggerInput", kDeletedMembers);
constexpr Shape kListTriggersInput = structure_of("ListTriggersInput", {});

const Trigger& trigger_of(const Request& request) { return static_cast<const TriggerRequest&>(request).trigger; }

model::DocumentId document_of(const Trigger& trigger) { return {model::DocumentKind::kTrigger, trigger.name}; }

// Even a host's name can be a secret. What takes the place of an address is still a valid one, for clients that check it.
void hide_targets(Trigger& trigger) {
  if (!trigger.command.empty()) trigger.command = "(hidden)";
  for (std::string* address : {&trigger.webhook, &trigger.on_failure}) {
    if (!address->empty()) *address = "https://hidden.invalid/";
  }
}

std::optional<Trigger> decode_trigger(const std::string& document) {
  json::Parser parser;
  const auto body = parser.parse(document);
  return body ? std::optional(read_trigger(*body)) : std::nullopt;
}

}  // namespace

std::string table_of_trigger(const TableView& tables, const std::string& name) {
  const std::string* document = tables.document({model::DocumentKind::kTrigger, name});
  const auto trigger = document ? decode_trigger(*document) : std::nullopt;
  return trigger ? trigger->table : std::string();
}

std::vector<std::string> tables_with_triggers(const TableView& tables) {
  std::vector<std::string> names;
  tables.list_documents(model::DocumentKind::kTrigger, {}, [&](const std::string&, const std::string& value) {
    const auto trigger = decode_trigger(value);
    if (trigger && std::ranges::count(names, trigger->table) == 0) names.push_back(trigger->table);
    return true;
  });
  return names;
}

Result<void> check_trigger_format(const Effects& effects, uint32_t active_version) {
  constexpr uint32_t kTriggerControlFormatVersion = 14;
  if (active_version >= kTriggerControlFormatVersion) return {};
  for (const model::DocumentChange& change : effects.documents) {
    const auto trigger = change.id.kind == model::DocumentKind::kTrigger ? change.value.and_then(decode_trigger) : std::nullopt;
    if (trigger && (trigger->from_snapshot || trigger->paused || !trigger->header_names.empty()))
      return validation_error(
          "Snapshots, headers and pauses of triggers need a finalized upgrade: run `stator cluster finalize-version`");
  }
  return {};
}

namespace {

Result<std::shared_ptr<Request>> read_create_trigger(const json::Value& body) {
  auto request = std::make_shared<TriggerRequest>();
  request->trigger = read_trigger(body);
  request->trigger.created_micros = 0;
  request->trigger.adoption.clear();
  request->trigger.paused = false;
  request->trigger.header_names.clear();
  request->trigger.headers_micros = 0;
  request->table_name = request->trigger.table;
  if (request->trigger.webhook.empty() == request->trigger.command.empty())
    return validation_error("A trigger has either a Webhook or a Command");
  if (const auto& headers = request->trigger.headers; headers && !headers->empty()) {
    if (request->trigger.webhook.empty()) return validation_error("Only a trigger with a Webhook has Headers");
    if (const auto error = trigger_headers_error(*headers)) return validation_error("Headers: " + *error);
  }
  return std::shared_ptr<Request>(std::move(request));
}

void erase_headers(const TableView& tables, const std::string& name, Effects& effects) {
  if (const model::DocumentId id = trigger_headers_id(name); tables.document(id) != nullptr)
    effects.documents.push_back({id, std::nullopt});
}

// The values of the headers go into a document of their own.
Evaluation store_trigger(const TableView& tables, Trigger trigger, model::Stamp stamp) {
  Effects effects;
  if (trigger.headers && !trigger.headers->empty()) {
    if (tables.master_keys() == nullptr)
      return validation_error("Headers are encrypted with the master key, and this cluster has none: set --master-key").error;
    effects.documents.push_back({trigger_headers_id(trigger.name), seal_trigger_headers(trigger, *tables.master_keys())});
    for (const auto& [name, value] : *trigger.headers) trigger.header_names.push_back(name);
    trigger.headers_micros = stamp.micros;
  }
  trigger.headers.reset();
  if (trigger.header_names.empty()) erase_headers(tables, trigger.name, effects);
  effects.answer = StaticAnswer{shown_trigger(trigger)};
  effects.documents.push_back({document_of(trigger), trigger_json(trigger)});
  return effects;
}

Evaluation evaluate_create_trigger(const TableView& tables, const Request& request, model::Stamp stamp) {
  Trigger trigger = trigger_of(request);
  const auto usable = find_usable_table(tables, request, TableUse::kItems, table_not_found(trigger.table));
  if (!usable) return usable.error();
  const model::Table* table = *usable;
  if (!table->client_stream() || !table->client_stream()->on()) return validation_error(no_stream_message(trigger.table)).error;
  if (tables.document(document_of(trigger)) != nullptr)
    return resource_in_use("Trigger already exists: " + trigger.name + ". Give another name, or use `stator trigger update`")
        .error;
  size_t others = 0;
  tables.list_documents(model::DocumentKind::kTrigger, {},
                        [&](const std::string&, const std::string&) { return ++others < kTriggersMax; });
  if (others >= kTriggersMax)
    return limit_exceeded("There are " + std::to_string(kTriggersMax) + " triggers, and there can be no more: delete some").error;
  // Its group begins with the last stream that is not later, and the clock may have been set back since this one began. The
  // microseconds tell it from an earlier trigger of the same name.
  const model::Stamp stream = table->client_stream()->created;
  trigger.created_micros = stamp >= stream ? stamp.micros : stream.micros + stamp.micros % 1'000;
  trigger.region = request.region == RequestContext().region ? std::string() : request.region;
  if (trigger.start_ms < 0 || trigger.from_snapshot) trigger.start_ms = static_cast<int64_t>(stamp.micros / 1'000);
  return store_trigger(tables, std::move(trigger), stamp);
}

Evaluation evaluate_update_trigger(const TableView& tables, const Request& request, model::Stamp stamp) {
  Trigger trigger = trigger_of(request);
  if (tables.find(trigger.table) != nullptr) {  // a trigger outlives its table
    const auto usable = find_usable_table(tables, request, TableUse::kItems, table_not_found(trigger.table));
    if (!usable) return usable.error();
  }
  const std::string* document = tables.document(document_of(trigger));
  const auto stored = document ? decode_trigger(*document) : std::nullopt;
  // The caller's rights were checked for the table of the request.
  if (!stored || stored->table != trigger.table)
    return resource_not_found("Trigger: " + trigger.name + " not found on table " + trigger.table).error;
  trigger.created_micros = stored->created_micros;
  trigger.start_ms = stored->start_ms;
  trigger.region = stored->region;
  trigger.from_snapshot = stored->from_snapshot;
  trigger.paused = stored->paused;
  // Otherwise whoever may update the trigger could read the secrets, by having them sent elsewhere.
  if (!trigger.headers && trigger.webhook == stored->webhook) {
    trigger.header_names = stored->header_names;
    trigger.headers_micros = stored->headers_micros;
  }
  // An update by --init has no requester, and must not free an address that a user chose from the check of that user's rights.
  if (trigger.requester.empty()) trigger.requester = stored->requester;
  return store_trigger(tables, std::move(trigger), stamp);
}

Result<std::shared_ptr<Request>> read_trigger_name(const json::Value& body) {
  auto request = std::make_shared<TriggerRequest>();
  request->trigger.name = *read_text(body, "TriggerName");
  return std::shared_ptr<Request>(std::move(request));
}

Evaluation evaluate_delete_trigger(const TableView& tables, const Request& request, model::Stamp) {
  const model::DocumentId id = document_of(trigger_of(request));
  if (tables.document(id) == nullptr) return resource_not_found("Trigger: " + id.name + " not found").error;
  Effects effects;
  effects.answer = StaticAnswer{"{}"};
  effects.documents.push_back({id, std::nullopt});
  erase_headers(tables, id.name, effects);
  return effects;
}

template <bool kPaused>
Evaluation evaluate_pause(const TableView& tables, const Request& request, model::Stamp) {
  const model::DocumentId id = document_of(trigger_of(request));
  const std::string* document = tables.document(id);
  auto trigger = document ? decode_trigger(*document) : std::nullopt;
  if (!trigger) return resource_not_found("Trigger: " + id.name + " not found").error;
  trigger->paused = kPaused;
  Effects effects;
  effects.answer = StaticAnswer{"{}"};
  effects.documents.push_back({id, trigger_json(*trigger)});
  return effects;
}

Result<std::shared_ptr<Request>> read_list_triggers(const json::Value&) {
  return std::shared_ptr<Request>(std::make_shared<TriggerRequest>());
}

Evaluation evaluate_list_triggers(const TableView& tables, const Request& request, model::Stamp) {
  const auto& shown = static_cast<const TriggerRequest&>(request).tables_with_targets;
  const Requirements requirements = find_requirements(tables);
  StaticAnswer answer;
  json::Writer out(answer.json);
  out.begin_object().key("Triggers").begin_array();
  tables.list_documents(model::DocumentKind::kTrigger, {}, [&](const std::string&, const std::string& value) {
    auto trigger = decode_trigger(value);
    if (!trigger) return true;
    if (shown && std::ranges::count(*shown, trigger->table) == 0) hide_targets(*trigger);
    // Only a node with authentication restricts the targets.
    const Adoption adoption = shown ? adoption_with_auth(*trigger, requirements) : Adoption::kNone;
    if (adoption != Adoption::kNone) trigger->adoption = adoption == Adoption::kRequired ? kAdoptionRequired : kAdoptionAdvised;
    out.raw(shown_trigger(*trigger));
    return true;
  });
  out.end_array().end_object();
  return Answer(std::move(answer));
}

}  // namespace

constinit const RecordOperation kCreateTrigger("CreateTrigger", kTriggerShape, true, read_create_trigger,
                                               evaluate_create_trigger);
constinit const RecordOperation kUpdateTrigger("UpdateTrigger", kTriggerShape, true, read_create_trigger,
                                               evaluate_update_trigger);
constinit const RecordOperation kDeleteTrigger("DeleteTrigger", kDeleteTriggerInput, true, read_trigger_name,
                                               evaluate_delete_trigger);
constinit const RecordOperation kPauseTrigger("PauseTrigger", kDeleteTriggerInput, true, read_trigger_name, evaluate_pause<true>);
constinit const RecordOperation kResumeTrigger("ResumeTrigger", kDeleteTriggerInput, true, read_trigger_name,
                                               evaluate_pause<false>);
constinit const RecordOperation kListTriggers("ListTriggers", kListTriggersInput, false, read_list_triggers,
                                              evaluate_list_triggers);

}  // namespace stator::api
