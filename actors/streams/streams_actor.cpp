// The streams actor's state, jobs and behaviour.
#include "actors/streams/streams_actor.h"

#include <utility>

#include "actors/runtime/job_loop.h"
#include "actors/streams/stream_retention.h"
#include "actors/streams/trigger_supervisor.h"
#include "api/operations/streams/describe_stream.h"

namespace stator::actors {
namespace {

constexpr std::chrono::milliseconds kStreamsPollInterval{100};
constexpr std::chrono::seconds kStreamSwitchTimeout{3};
constexpr size_t kStreamsJobsMax = 10'000;  // nearly all of them wait for a stream
constexpr char kStreamRetentionJob[] = "stream_retention";

bool stream_has_settled(const api::Result<api::Answer>& described) {
  const auto* answer = described.ok() ? std::get_if<api::StaticAnswer>(&*described) : nullptr;
  const auto page = answer != nullptr ? api::read_stream_page(answer->json) : std::nullopt;
  return page && (page->status == "ENABLED" || page->status == "DISABLED");
}

class StreamsState final : public JobOwner {
 public:
  StreamsState(Scheduler& scheduler, NodeContext& context, const StreamsActor::Parts& parts,
               std::shared_ptr<TriggerSupervisor> triggers, std::shared_ptr<LocalDiscards> discards)
      : scheduler_(scheduler),
        context_(context),
        changes_(parts.changes),
        retention_(context, parts.changes, parts.readers, parts.retention_micros, parts.ask_drained, std::move(discards)),
        triggers_(std::move(triggers)) {
    add_jobs();
  }

  void state_changed() override {
    retention_.state_changed();
    std::vector<std::string> documents = context_.documents(model::DocumentKind::kTrigger);
    if (documents != trigger_documents_) scheduler_.run_by(kTriggersJob, JobClock::now());
    trigger_documents_ = std::move(documents);
  }

  void handle(const message::AwaitStream& await) {
    const auto describe = api::describe_stream_call(await.arn);
    if (!describe || scheduler_.size() >= kStreamsJobsMax) return await.then(false);
    const JobTime now = JobClock::now();
    const auto ask = [&context = context_, call = *describe, then = await.then,
                      deadline = now + kStreamSwitchTimeout](const JobStep& step) {
      const auto finish = [step, then](bool followed) {
        step.finish_job();
        then(followed);
      };
      if (JobClock::now() >= deadline) return finish(false);
      context.call(call, deadline, [finish](const api::Result<api::Answer>& described) {
        if (stream_has_settled(described)) finish(true);
      });
    };
    // Half an interval, so that the first tick after this message is not too early for it.
    scheduler_.set({.kind = "stream_switch",
                    .subject = std::to_string(++switches_),
                    .table = await.table,
                    .interval = kStreamsPollInterval / 2,
                    .step = ask});
    scheduler_.poll(now);
  }

 private:
  void add_jobs() {
    scheduler_.set({.kind = "stream_readers", .interval = kStreamsPollInterval, .step = [this](const JobStep& s) { poll(s); }});
    scheduler_.set({.kind = kStreamRetentionJob,
                    .interval = retention_.trim_interval(),
                    .retry = {kTrimIntervalMin, retention_.trim_interval()},
                    .step = [this](const JobStep& s) { retention_.trim(s); }});
    scheduler_.set({.kind = "deleted_tables",
                    .scope = JobScope::kMetadataLeader,
                    .interval = kStreamsPollInterval,
                    .timeout = std::chrono::seconds(10),
                    .paced = true,
                    .step = [this](const JobStep& s) {
                      retention_.withdraw_future_discards(s);
                      retention_.forget_deleted_tables(s);
                    }});
    for (Job& job : triggers_->jobs()) scheduler_.set(std::move(job));
  }

  void poll(const JobStep& step) {
    changes_.wake_overdue(JobClock::now());
    if (retention_.is_urgent()) scheduler_.run_by(kStreamRetentionJob, step.started() + kTrimIntervalMin);
  }

  Scheduler& scheduler_;
  NodeContext& context_;
  storage::ChangeLog& changes_;
  StreamRetention retention_;
  const std::shared_ptr<TriggerSupervisor> triggers_;
  std::vector<std::string> trigger_documents_;
  uint64_t switches_ = 0;
};

}  // namespace

void StreamsActor::start(const JobRuntime& runtime, Parts parts) {
  local_discards_ = std::make_shared<LocalDiscards>(parts.release_discard_reserve);
  triggers_ =
      std::make_shared<TriggerSupervisor>(runtime.context, parts.metrics, parts.triggers, parts.node_id, parts.idle_members);
  auto behavior = [runtime, parts = std::move(parts), triggers = triggers_, discards = local_discards_,
                   mailbox = mailbox_](StreamsProtocol::stateful_pointer<JobActorState> self) -> StreamsProtocol::behavior_type {
    self->state.loop = std::make_unique<JobLoop>(*self, runtime, "streams", mailbox);
    JobLoop* loop = self->state.loop.get();
    StreamsState* state =
        &loop->own(std::make_unique<StreamsState>(loop->scheduler(), runtime.context, parts, triggers, discards));
    return {
        [loop](message::Tick tick) { loop->handle(tick); },
        [loop](message::StateChanged changed) { loop->handle(changed); },
        [loop](message::StepDone done) { loop->handle(done); },
        [loop, state](const message::AwaitStream& await) { loop->handle_request([&] { state->handle(await); }); },
    };
  };
  mailbox_->attach(runtime.system.spawn<caf::detached>(std::move(behavior)));
}

bool StreamsActor::await_stream(std::string table, std::string arn, std::function<void(bool followed)> then) {
  return mailbox_->request<StreamsProtocol>(message::AwaitStream{std::move(table), std::move(arn), std::move(then)});
}

monitoring::Problems StreamsActor::problems() const { return triggers_ ? triggers_->problems() : monitoring::Problems(); }

void StreamsActor::stop_triggers(std::chrono::milliseconds timeout) {
  if (triggers_) triggers_->stop(timeout);
}

}  // namespace stator::actors
