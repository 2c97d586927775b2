// Batches of lanes: planned when something is applied or acknowledged, read from the store, and sent.
#include "actors/upkeep/lane_sender.h"

#include <spdlog/spdlog.h>

#include "actors/runtime/clock.h"
#include "actors/upkeep/lane_services.h"
#include "model/expiry.h"
#include "storage/items/change_log.h"
#include "storage/items/record_iterator.h"

namespace stator::actors {

enum class LaneRead : uint8_t { kDone, kOverrun, kFailed };

struct LaneOutcome {
  std::string region;
  LaneRead read = LaneRead::kFailed;
  cluster::BatchEnd end;
  std::optional<model::Result<uint32_t, std::string>> conflicts;  // the region's answer; nothing if no row was sent
  os::WorkUnits scanned = 0;
};

namespace {

constexpr size_t kResyncRowsMax = 1024;
// Each tick costs the partition a turn. The other regions' reports, which it would look at, arrive only once a second.
constexpr std::chrono::milliseconds kRestingLaneTick{950};
constexpr size_t kLaneLogReadBytes = 256 * 1024;

cluster::LaneTime lane_time() { return {steady_micros(), model::Stamp{wall_clock_micros()}}; }

LaneRead read_lane_rows(const LedPartition& partition, const cluster::BatchPlan& plan, cluster::BatchBuilder& builder,
                        os::WorkUnits& scanned) {
  if (!builder.wants_row()) return LaneRead::kDone;
  const UpkeepServices& services = partition.services;
  storage::RecordIterator rows(services.items, partition.space, *plan.scan);
  if (!services.items.is_live(partition.id, partition.space)) return LaneRead::kFailed;
  for (; rows.valid() && builder.wants_row(); rows.next()) {
    scanned += os::units_to_read(1, rows.value().size());
    if (builder.add_row(rows.key(), rows.value())) continue;
    services.items.tell_damage("an item that is to be replicated is damaged");
    return LaneRead::kFailed;
  }
  if (!rows.status().ok()) return LaneRead::kFailed;
  if (!rows.valid()) builder.end_scan();
  return LaneRead::kDone;
}

LaneRead read_lane_log(const LedPartition& partition, cluster::BatchBuilder& builder) {
  if (!builder.wants_entry()) return LaneRead::kDone;
  const UpkeepServices& services = partition.services;
  const auto state = services.items.partition_state(partition.id);
  if (!state.ok()) return LaneRead::kFailed;
  const storage::ChangesId log = storage::changes_of(*state);
  // Entries of other regions fill no batch, but a reader's thread is shared.
  for (size_t read = 0; builder.wants_entry() && read < cluster::kLaneBatchBytes;) {
    const raft::Index from = builder.end().next;
    const auto entries = services.changes->read(log, from, kLaneLogReadBytes);
    // The items have what a damaged log lacks.
    if (!entries.ok()) return entries.error().code == storage::ErrorCode::kCorruption ? LaneRead::kOverrun : LaneRead::kFailed;
    // Asked after reading, since the log may be trimmed at any time.
    if (services.changes->begin(log) > from) return LaneRead::kOverrun;
    if (entries->empty()) builder.end_log();
    for (size_t i = 0; i < entries->size() && builder.wants_entry(); ++i) {
      if (!builder.add_entry(*(*entries)[i])) return LaneRead::kOverrun;
      read += (*entries)[i]->size();
    }
  }
  return LaneRead::kDone;
}

void send_lane_batch(const LedPartition& partition, const cluster::BatchPlan& plan, ReturnToTask<LaneOutcome> finish) {
  cluster::BatchBuilder builder(*partition.table, plan);
  os::WorkUnits scanned = 0;
  LaneRead read = read_lane_rows(partition, plan, builder, scanned);
  if (read == LaneRead::kDone) read = read_lane_log(partition, builder);
  const std::string& region = partition.table->replication->find(plan.member)->region;
  LaneOutcome outcome{region, read, builder.end(), std::nullopt, scanned};
  if (read != LaneRead::kDone || builder.rows() == 0) return finish(std::move(outcome));
  auto sent = [outcome = std::move(outcome), finish = std::move(finish)](model::Result<uint32_t, std::string> conflicts) mutable {
    outcome.conflicts = std::move(conflicts);
    finish(std::move(outcome));
  };
  EncodedBatch encoded{partition.id, builder.encode(), builder.rows(), builder.is_copy()};
  partition.step_memory->resize(encoded.bytes.size());
  partition.services.lanes->send(*partition.table, region, std::move(encoded), std::move(sent));
}

}  // namespace

bool LaneSender::is_needed(const model::Table& table) {
  return table.global() && table.replication->consistency == model::Consistency::kEventual;
}

LaneSender::LaneSender(const LedPartition& partition, const cluster::Replica& replica, IndexFeeder& feeder)
    : UpkeepTask(partition, replica), feeder_(feeder) {
  view_.written = replica.applied_state().index;  // the machine knows only the writes since it was opened
  view_.range = replica.applied_state().range;
}

void LaneSender::observe() {
  update_view();
  const model::Table& table = *partition_.table;
  if (!lanes_) {
    lanes_.emplace(*table.replication, replica_.newest_evaluated(), machine().replicated().checkpoint(), view_);
  } else if (schema_version_ != table.schema_version) {
    lanes_->configure(*table.replication, replica_.newest_evaluated());
  }
  schema_version_ = table.schema_version;
  lanes_->observe(view_, lane_time());
  start_batches();
}

// The machine is ahead of the store by what the applier has yet to write.
void LaneSender::update_view() {
  const cluster::AppliedState& state = replica_.applied_state();
  view_.index = replica_.applied_index();
  if (handed_.index <= view_.index) {
    view_.stamp = handed_.stamp;
    handed_ = {state.index, state.stamp};
  }
  if (state.index == view_.index) {
    handed_ = {state.index, state.stamp};
    view_.stamp = state.stamp;
  }
  view_.written = std::max(view_.written, machine().replicated().newest_write());
  view_.writes = machine().replicated().writes();
  view_.items = state.items;
  const cluster::Checkpoint& checkpoint = machine().replicated().checkpoint();
  view_.floor = checkpoint.floor;
  view_.floor_elsewhere = checkpoint.epoch == machine().table()->replication->epoch ? checkpoint.floor_elsewhere : model::Stamp{};
  view_.promise = checkpoint.promise;
  view_.evaluated = replica_.newest_evaluated();
  view_.locked = !machine().locks().empty();
  if (std::exchange(range_epoch_, state.range_epoch) != state.range_epoch) view_.range = state.range;
}

UpkeepTime LaneSender::due() const {
  return lanes_->is_at_rest() ? std::min(ticked_ + kRestingLaneTick, tombstones_.due()) : kDueNow;
}

void LaneSender::tick() {
  ticked_ = UpkeepClock::now();
  const model::Table& table = *partition_.table;
  lanes_->set_standing(services_.lanes->standing(*table.replication));
  start_batches();
  if (const auto checkpoint = lanes_->checkpoint(lane_time(), model::expires_items(table)))
    write_rows({cluster::checkpoint_row(*checkpoint)}, [](bool) {});  // the next one makes up for a failure
  tombstones_.tick(view_.floor.stamp, view_.stamp, view_.range);
  if (!index_goal_ && lanes_->has_floor() && table.replication->filling) index_goal_ = feeder_.mark_applied();
}

cluster::PartitionReport LaneSender::report() const {
  const model::Table& table = *partition_.table;
  const bool indexed =
      !table.replication->filling || table.global_indexes.empty() || (index_goal_ && feeder_.has_settled(*index_goal_));
  cluster::PartitionReport report = lanes_->report(indexed, lane_time());
  report.summary.tombstones = tombstones_.count();
  return report;
}

void LaneSender::start_batches() {
  const auto scan_rows = [this]() -> size_t {
    if (!pacer_.try_start(leader_.bind([this] { start_batches(); }))) return 0;
    return std::min<size_t>(kResyncRowsMax, pacer_.piece() / os::units_to_read(1, 0));
  };
  os::MemoryQueue& memory = *services_.lane_memory;
  for (const cluster::BatchPlan& plan : lanes_->plan(scan_rows, lane_time())) {
    on_reader(memory, send_lane_batch, plan, [this, ticket = plan.ticket](const std::optional<LaneOutcome>& outcome) {
      if (outcome) pacer_.spend(outcome->scanned);
      cluster::Lane* lane = lanes_->lane_of(ticket);
      if (lane == nullptr) return;  // it no longer waits for this batch
      end_batch(*lane, outcome.value_or(LaneOutcome{}));
      start_batches();
    });
  }
}

void LaneSender::end_batch(cluster::Lane& lane, const LaneOutcome& outcome) {
  if (outcome.read == LaneRead::kFailed) return lane.failed(lane_time());
  if (outcome.read == LaneRead::kOverrun) {
    spdlog::info("table {}, partition {}: the change log no longer has what {} lacks; its items are sent again",
                 partition_.table->name, partition_.id.value, outcome.region);
    return lane.overrun();
  }
  if (!outcome.conflicts) return lane.acknowledged(outcome.end, 0);
  log_outcome(lane, outcome);
  if (!outcome.conflicts->ok()) return lane.failed(lane_time());
  lane.acknowledged(outcome.end, **outcome.conflicts);
}

// Once for each change of the reason. A batch that fails for a moment, as during an election there, is not worth a warning.
void LaneSender::log_outcome(const cluster::Lane& lane, const LaneOutcome& outcome) {
  constexpr uint64_t kQuietMicros = 5'000'000;
  const std::string error = outcome.conflicts->ok() ? std::string() : outcome.conflicts->error();
  std::string& logged = errors_[outcome.region];
  if (logged == error) return;
  const std::string& table = partition_.table->name;
  if (error.empty()) {
    spdlog::info("table {}, partition {}: replication to {} has resumed", table, partition_.id.value, outcome.region);
  } else if (lane.figures(lane_time()).lag_micros >= kQuietMicros) {
    spdlog::warn("table {}, partition {}: replication to {} waits: {}", table, partition_.id.value, outcome.region, error);
  } else {
    return;
  }
  logged = error;
}

}  // namespace stator::actors
