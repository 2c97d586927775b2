// The metadata actor's state, jobs and behaviour.
#include "actors/metadata/metadata_actor.h"

#include <spdlog/spdlog.h>

#include <utility>

#include "actors/metadata/auto_scaler.h"
#include "actors/metadata/leadership.h"
#include "actors/metadata/member_keeper.h"
#include "actors/metadata/membership.h"
#include "actors/runtime/job_loop.h"
#include "actors/upkeep/standstill_watch.h"

namespace stator::actors {
namespace {

// Each step of the membership job starts from group 0's state, so nothing is lost by giving one up.
constexpr std::chrono::seconds kRebalanceTimeout{10};
constexpr char kMetadataActorBusy[] = "the node is busy or stopping";

class MetadataState final : public JobOwner {
 public:
  MetadataState(Scheduler& scheduler, NodeContext& context, const MetadataActor::Parts& parts)
      : view_(parts.view),
        graphs_(parts.graphs),
        standstill_(parts.standstill),
        members_(parts.view, parts.folder, parts.readers, scheduler.post()),
        splits_(parts.splits),
        scaler_(context, parts.meter) {
    for (const Job& job : parts.node_jobs) scheduler.set(job);
    add_jobs(scheduler);
  }

  void state_changed() override {
    members_.follow();
    scaler_.state_changed();
  }
  void handle(const message::Report& report) {
    splits_.record(*report.report);
    if (report.from != view_.self() && report.report->complete) scaler_.add_report(report.from, report.report->consumed);
  }
  void handle(const message::Join& join) const { answer_join(view_, join.body, join.deadline, std::move(*join.reply)); }
  void handle(const message::Administer& request) const {
    answer_administer(view_, splits_, request.body, request.deadline, std::move(*request.reply));
  }

 private:
  void add_jobs(Scheduler& scheduler) {
    const auto every = [&](int ticks, Job job) {
      if (view_.alone()) job.interval = kUpkeepInterval;
      scheduler.set(view_.alone() ? std::move(job) : cluster_job(view_, ticks, std::move(job)));
    };
    every(25, {.kind = "clock_check", .step = [this](const JobStep&) { view_.clock.check(); }});
    every(10, {.kind = "upkeep", .paced = true, .unit = "partitions", .step = [this](const JobStep& s) { run_upkeep(s); }});
    scheduler.set({.kind = "auto_scaling",
                   .interval = std::chrono::seconds(1),
                   .paced = true,
                   .unit = "changes",
                   .step = [this](const JobStep& s) { scaler_.step(s); }});
    if (view_.alone()) return;
    every(4, {.kind = "first_election", .paced = true, .step = [this](const JobStep&) { campaign_where_first(view_); }});
    every(25, {.kind = "follower_wakeup", .paced = true, .step = [this](const JobStep&) { wake_without_leader(view_); }});
    every(25, {.kind = "leader_balance", .paced = true, .step = [this](const JobStep&) { balance_leaders(view_, graphs_); }});
    every(100, {.kind = "leader_check", .paced = true, .step = [this](const JobStep& s) { check_leaders(s); }});
    every(25, {.kind = "node_watch", .step = [this](const JobStep&) { members_.watch_silence(); }});
    every(25, {.kind = "membership",
               .scope = JobScope::kMetadataLeader,
               .timeout = kRebalanceTimeout,
               .paced = true,
               .unit = "commands",
               .step = [this](const JobStep& s) { rebalance_replicas(view_, planner_, s); }});
    every(10, {.kind = "split_check", .paced = true, .unit = "partitions", .step = [this](const JobStep& s) {
                 splits_.check_partitions(s);
               }});
  }

  // Each partition's leader does the work (partition_upkeep.h). This only wakes those that have something due.
  void run_upkeep(const JobStep& step) const {
    const UpkeepTime now = UpkeepClock::now();
    standstill_.tick(now);
    const std::vector<std::shared_ptr<PartitionPort>> led = view_.led.serving();
    for (const auto& port : led) {
      if (const char* failed = port->upkeep()->take_failed_step())
        step.fail(std::string(failed) + " failed in partition " + std::to_string(port->partition().value));
      port->upkeep()->tick(now);
    }
    step.set_progress(led.size(), led.size());
  }

  void check_leaders(const JobStep& step) {
    const ClusterView::StatePtr state = view_.state();
    if (!state) return;
    const std::string missing = describe_missing_leaders(view_, *state, leaderless_);
    if (!missing.empty()) step.fail(missing);
    if (std::exchange(missing_leaders_, missing) == missing) return;
    if (missing.empty()) return spdlog::info("every partition has a leader");
    spdlog::warn("{}", missing);
  }

  ClusterView& view_;
  GraphHandover& graphs_;
  StandstillWatch& standstill_;
  MemberKeeper members_;
  const SplitCoordinator splits_;
  cluster::Planner planner_;
  AutoScaler scaler_;
  std::string missing_leaders_;              // as last logged
  std::set<model::PartitionId> leaderless_;  // at the last check
};

MetadataProtocol::behavior_type metadata_behavior(JobLoop* loop, MetadataState* state) {
  const auto request = [loop, state](const auto& message) { loop->handle_request([&] { state->handle(message); }); };
  return {
      [loop](message::Tick tick) { loop->handle(tick); },
      [loop](message::StateChanged changed) { loop->handle(changed); },
      [loop](message::StepDone done) { loop->handle(done); },
      [request](const message::Report& report) { request(report); },
      [request](const message::Join& join) { request(join); },
      [request](const message::Administer& administer) { request(administer); },
  };
}

}  // namespace

Job cluster_job(const ClusterView& view, int ticks, Job job) {
  job.interval = job.delay = ticks * view.config.cluster->tick;
  job.step = [&view, run = std::move(job.step)](const JobStep& step) {
    if (view.metadata.started && !view.is_stopping()) run(step);
  };
  return job;
}

void MetadataActor::start(const JobRuntime& runtime, Parts parts) {
  auto behavior = [runtime, parts = std::move(parts), mailbox = mailbox_](
                      MetadataProtocol::stateful_pointer<JobActorState> self) -> MetadataProtocol::behavior_type {
    self->state.loop = std::make_unique<JobLoop>(*self, runtime, "metadata", mailbox, JobDuration{}, model::Stage::kExecutors);
    JobLoop* loop = self->state.loop.get();
    return metadata_behavior(loop, &loop->own(std::make_unique<MetadataState>(loop->scheduler(), runtime.context, parts)));
  };
  mailbox_->attach(runtime.system.spawn<caf::detached>(std::move(behavior)));
}

void MetadataActor::report(model::NodeId from, const cluster::Report& report) {
  (void)mailbox_->request<MetadataProtocol>(message::Report{from, std::make_shared<const cluster::Report>(report)});
}

void MetadataActor::join(net::LinkBody body, Deadline deadline, net::Reply reply) {
  const auto held = std::make_shared<net::Reply>(std::move(reply));
  if (mailbox_->request<MetadataProtocol>(message::Join{{std::move(body), deadline, held}})) return;
  (*held)(cluster::encode(cluster::JoinReply(cluster::JoinRefusal{kMetadataActorBusy, true})));
}

void MetadataActor::administer(net::LinkBody body, Deadline deadline, net::Reply reply) {
  const auto held = std::make_shared<net::Reply>(std::move(reply));
  if (mailbox_->request<MetadataProtocol>(message::Administer{{std::move(body), deadline, held}})) return;
  (*held)(cluster::encode(cluster::AdministerReply{cluster::AdministerState::kAgain, kMetadataActorBusy, 0}));
}

}  // namespace stator::actors
