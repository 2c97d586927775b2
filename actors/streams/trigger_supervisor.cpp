// Connects a TriggerRunner to its node.
#include "actors/streams/trigger_supervisor.h"

#include "api/internal/trigger_headers.h"
#include "consumers/group_table.h"

namespace stator::actors {
namespace {

consumers::TriggerRunner::Services trigger_services(NodeContext& context, monitoring::Metrics& metrics,
                                                    const consumers::TriggerOptions& options, std::function<uint64_t()> node_id,
                                                    consumers::IdleMembers* idle_members) {
  return {
      .node = context.dispatcher(),
      .metrics = metrics,
      .rules = options.rules,
      .triggers = [&context] { return context.documents(model::DocumentKind::kTrigger); },
      .measures =
          [&context] {
            const auto state = context.state();
            return context.leads_metadata() && state && state->find(consumers::kGroupsTable) != nullptr;
          },
      .kinesis = options.kinesis,
      .destinations = [&context] { return context.documents(model::DocumentKind::kKinesis); },
      .leads = [&context] { return context.leads_metadata(); },
      .guard = options.guard,
      .trigger =
          [&context](const std::string& name) {
            const auto state = context.state();
            const std::string* document = state ? state->documents.find({model::DocumentKind::kTrigger, name}) : nullptr;
            return document != nullptr ? *document : std::string();
          },
      .node_id = std::move(node_id),
      .idle_members = idle_members,
      .memory = options.memory,
      .headers =
          [&context, keys = options.master_keys](const api::Trigger& trigger) {
            const auto state = context.state();
            const std::string* document = state ? state->documents.find(api::trigger_headers_id(trigger.name)) : nullptr;
            return api::open_trigger_headers(trigger, document, keys.get());
          },
  };
}

}  // namespace

TriggerSupervisor::TriggerSupervisor(NodeContext& context, monitoring::Metrics& metrics, const consumers::TriggerOptions& options,
                                     std::function<uint64_t()> node_id, consumers::IdleMembers* idle_members)
    : runner_(trigger_services(context, metrics, options, std::move(node_id), idle_members)) {}

std::vector<Job> TriggerSupervisor::jobs() {
  const auto supervise = [this](const JobStep& step) {
    const consumers::TriggerRunner::Status status = runner_.supervise();
    step.set_progress(status.running, status.running + status.refusals.size());
    if (!status.refusals.empty()) step.fail(*status.refusals.begin());
  };
  const auto measure = [this](const JobStep& step) {
    if (const auto measured = runner_.measure(); !measured.ok()) step.fail(measured.error());
  };
  return {
      {.kind = kTriggersJob, .interval = std::chrono::seconds(1), .pool = &pool_, .unit = "groups", .step = supervise},
      {.kind = "consumer_lag", .interval = std::chrono::seconds(10), .pool = &pool_, .step = measure},
  };
}

void TriggerSupervisor::stop(std::chrono::milliseconds timeout) {
  runner_.interrupt();
  pool_.stop();
  runner_.stop(timeout);
}

}  // namespace stator::actors
