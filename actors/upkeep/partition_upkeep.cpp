// The inputs of a partition's leader, which task has the next step, and what other threads get to see.
#include "actors/upkeep/partition_upkeep.h"

#include <algorithm>
#include <utility>

#include "actors/runtime/clock.h"
#include "actors/upkeep/lane_services.h"
#include "storage/vectors/vector_caches.h"

namespace stator::actors {
namespace {

// Whether the later summary says something that a new replica, or a leaving one, waits for.
bool is_awaited(const cluster::LaneSummary& before, const cluster::LaneSummary& now) {
  const auto closed = [](const cluster::LaneSummary& summary) { return summary.closed != model::Stamp{}; };
  return before.epoch != now.epoch || closed(before) != closed(now) || before.filled != now.filled ||
         before.drained != now.drained || before.continuity.outdated != now.continuity.outdated;
}

}  // namespace

PartitionUpkeep::PartitionUpkeep(const UpkeepServices& services, model::PartitionId partition, cluster::Replica& replica,
                                 UpkeepPort& port)
    : replica_(replica), port_(port), partition_{services, partition, port.mailbox_} {}

// Sends the answers that are held, and empties the port.
PartitionUpkeep::~PartitionUpkeep() {
  partition_.serving = false;
  follow_replication();
  advance();
}

void PartitionUpkeep::observe(model::SpaceId space) {
  partition_.space = space;
  follow_replica();
  follow_replication();
  advance();
}

void PartitionUpkeep::handle(UpkeepInput& input) {
  partition_.split_unrecorded = replica_.applied_state().range_epoch != port_.known_range_epoch_;
  std::visit([this](auto& message) { receive(message); }, input);
  advance();
}

void PartitionUpkeep::receive(UpkeepTick) {
  if (!partition_.serving) return;
  if (keeper_.locks() != 0) {
    replica_.end_waits(wall_clock_micros());  // requests may have waited long enough for a lock
    keeper_.observe();
  }
  if (lanes_) lanes_->tick();
  if (empty_check_) empty_check_->advance();
}

// A later leader waits until group 0 has confirmed the state again (actors/node/replica_manager.cpp).
void PartitionUpkeep::receive(DesiredSplit& desired) {
  if (desired.term == replica_.node().term()) splitter_.set_desired_split(std::move(desired.split));
}

void PartitionUpkeep::follow_replica() {
  const auto& machine = static_cast<const cluster::ItemMachine&>(replica_.machine());
  const bool served = std::exchange(partition_.serving, replica_.serving() && machine.table() != nullptr);
  partition_.applied = replica_.applied_index();
  counter_.observe();
  if (!partition_.serving) return;
  partition_.floor = machine.replicated().floor();
  if (!served || partition_.table->schema_version != machine.table()->schema_version) {
    partition_.table = std::make_shared<const model::Table>(*machine.table());
    partition_.captured = replica_.newest_evaluated();
  }
  if (!served) {
    feeder_.begin();
    builder_.begin();
    keeper_.begin();
    if (const model::Table& table = *partition_.table; table.index_of && table.global_indexes.front().vector)
      vector_cache_ = partition_.services.vectors->keep(table, partition_.id, partition_.space);
  }
  feeder_.observe();
  builder_.observe();
  keeper_.observe();
  roller_.observe();
}

void PartitionUpkeep::follow_replication() {
  if (partition_.serving && LaneSender::is_needed(*partition_.table)) {
    if (!lanes_) lanes_ = std::make_unique<LaneSender>(partition_, replica_, feeder_);
    lanes_->observe();
  } else {
    lanes_.reset();
  }
  if (partition_.serving && EmptyCheck::is_needed(*partition_.table)) {
    if (!empty_check_ || empty_check_->is_outdated()) empty_check_ = std::make_unique<EmptyCheck>(partition_, replica_);
    empty_check_->advance();
  } else {
    empty_check_.reset();
  }
}

void PartitionUpkeep::advance() {
  publish_figures();  // first, because a client that has its answer may look at them
  publish_report();
  builder_.update_wait();
  sweeper_.update_wait();
  const UpkeepTime now = UpkeepClock::now();
  UpkeepTime next_tick = feeder_.release_answers(now);
  if (partition_.serving) {
    const bool paused = !partition_.services.standstill.allows_upkeep(now);
    if (lanes_) next_tick = std::min(next_tick, lanes_->due());
    if (paused || empty_check_ || keeper_.locks() != 0) next_tick = kDueNow;
    if (!paused) start_steps(now, next_tick);
  }
  port_.next_tick_.store(next_tick, std::memory_order_release);
}

void PartitionUpkeep::start_steps(UpkeepTime now, UpkeepTime& next_tick) {
  const auto is_due = [&](UpkeepTime due) {
    if (due > now) next_tick = std::min(next_tick, due);
    return due <= now;
  };
  const auto is_free = [&](const Track& track) { return !track.running && is_due(track.paused_until); };
  if (is_free(settling_) && is_due(keeper_.settling_due())) keeper_.settle(begin_step(settling_, "Cleaning up transactions"));
  if (is_free(forgetting_) && is_due(keeper_.forgetting_due()))
    keeper_.forget(begin_step(forgetting_, "Cleaning up transactions"));
  // Expired items leave marks too. With one sweep for each cycle of marks, they cannot pile up ahead of those of clients.
  if (is_free(sweeping_) && is_due(sweeper_.due()) && (sweeps_turn_ || feeder_.is_stalled() || feeder_.due(now) > now)) {
    sweeps_turn_ = false;
    sweeper_.sweep(begin_step(sweeping_, "Deleting expired items"));
  }
  if (is_free(counting_) && is_due(counter_.due()) && counter_.has_budget())
    counter_.count(begin_step(counting_, "Counting items"));
  if (is_free(building_) && is_due(builder_.due()) && builder_.may_start())
    builder_.build(begin_step(building_, "Building an index"));
  if (!is_free(main_)) return;
  if (is_due(splitter_.due())) return splitter_.split(begin_step(main_, "Splitting"));
  if (is_due(roller_.due())) return roller_.roll(begin_step(main_, "Closing a shard"));
  constexpr const char* kFeedStep = "Updating a global index";
  if (now < feed_paused_until_ && feeder_.has_new_marks()) return feeder_.offer_new_marks(begin_step(main_, kFeedStep));
  if (is_due(feeder_.due(now)) && is_due(feed_paused_until_)) feeder_.feed(begin_step(main_, kFeedStep, feed_paused_until_));
}

StepDone PartitionUpkeep::begin_step(Track& track, const char* name, UpkeepTime& paused_until) {
  track.running = true;
  return [this, &track, name, &paused_until](bool ok) {
    track.running = false;
    if (feeder_.take_cycle_end()) sweeps_turn_ = true;
    if (ok) return;
    port_.failed_step_ = name;
    paused_until = UpkeepClock::now() + kUpkeepPause;
  };
}

void PartitionUpkeep::publish_figures() {
  const bool serving = partition_.serving;
  constexpr auto kOrder = std::memory_order_release;
  port_.holds_answers_.store(serving && builder_.shows_writes() && replica_.serves_alone(), kOrder);
  port_.unindexed_.store(serving ? feeder_.unindexed() : 0, kOrder);
  port_.oldest_mark_.store(serving ? feeder_.oldest_mark() : kNeverDue, kOrder);
  port_.marks_.store(serving ? feeder_.marks() : 0, kOrder);
  port_.build_remaining_.store(serving ? builder_.remaining() : 0, kOrder);
  port_.locks_.store(serving ? keeper_.locks() : 0, kOrder);
  if (keeper_.drained()) port_.drained_.set(keeper_.drained());
}

void PartitionUpkeep::publish_report() {
  std::optional<cluster::PartitionReport> report;
  if (lanes_) report = lanes_->report();
  if (empty_check_) report = empty_check_->report();
  if (!std::exchange(has_report_, report.has_value()) && !report) return;
  const auto before = port_.report_.get();
  const bool awaited = report && (!*before || is_awaited((*before)->summary, report->summary));
  port_.report_.set(std::move(report));
  if (awaited) partition_.services.lanes->publish_reports();
}

}  // namespace stator::actors
