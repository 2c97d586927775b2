// How far each change log may be trimmed, and when a deleted table may go.
#include "actors/streams/stream_retention.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include "actors/runtime/clock.h"
#include "actors/streams/holds.h"
#include "api/internal/space_settings.h"
#include "cluster/items/stream_change.h"
#include "model/future_stamp.h"

namespace stator::actors {
namespace {

constexpr uint64_t kTrimsPerRetention = 64;
constexpr uint64_t kFilesPerRetention = 8;  // at least
constexpr std::chrono::seconds kTrimIntervalMax{60};
constexpr uint64_t kKeepArchivedMicros = 300'000'000;    // the archive's next reader may begin earlier than the last one ended
constexpr uint64_t kHoldMarginMicros = 60'000'000;       // before a hold: the stamps of two logs differ
constexpr uint64_t kDiscardDelayMicrosMax = 10'000'000;  // from the command to the trim
constexpr uint64_t kStreamBytesPerDeletedTable = uint64_t{256} * 1024;

// A discard from before the clocks were set back counts for nothing, since it would reach the records that are written now.
model::Stamp valid_discard(model::Stamp before) {
  return model::is_future(before, {median_clock_micros()}) ? model::Stamp{} : before;
}

model::Stamp discarded_before(const cluster::ClusterState& state, model::TableId table) {
  return valid_discard({api::read_space_document(state.documents.find(api::discard_document(table))).value_or(0)});
}

// A bulk put needs the receipts of a deleted table to count its last lines. A partition that is lost for good never gives one.
bool awaits_receipts(const OpenRecords& open, const model::Table& table, uint64_t now) {
  const auto writes = [&](const api::BulkRecord& one) {
    return one.table_id == table.id && one.progress.phase == api::BulkPhase::kWriting;
  };
  return std::chrono::microseconds(now - std::min(now, table.deleted.micros)) < kDrainSilenceMax &&
         std::ranges::any_of(open.bulk_puts, writes);
}

// In memory, a deleted table costs its replicas and their logs even without records, so only the latest are kept for their
// streams. Returns the time of the last deletion that is too old for that, or 0.
model::Stamp last_displaced_deletion(const cluster::ClusterState& state, uint64_t stream_bytes_max) {
  if (stream_bytes_max == 0) return {};
  std::vector<model::Stamp> deletions;
  for (const model::Table* table : state.tables.subset(api::TableSubset::kDeleted)) {
    if (!table->streams.empty()) deletions.push_back(table->deleted);
  }
  std::ranges::sort(deletions, std::greater());
  const size_t kept = std::max<size_t>(stream_bytes_max / kStreamBytesPerDeletedTable, 1);
  return deletions.size() > kept ? deletions[kept] : model::Stamp{};
}

}  // namespace

JobDuration StreamRetention::trim_interval() const {
  return std::clamp<JobDuration>(std::chrono::microseconds(retention_micros_ / kTrimsPerRetention), kTrimIntervalMin,
                                 kTrimIntervalMax);
}

void StreamRetention::state_changed() {
  constexpr int kTrimsPerDiscard = 10;  // a replica that is behind may still be receiving the records
  next_check_micros_ = 0;
  const auto state = context_.state();
  if (!state) return;
  std::map<std::string, std::string> documents;
  state->documents.list(model::DocumentKind::kRequirements, {}, [&](const std::string& name, const std::string& value) {
    if (name.starts_with(api::kSpaceDocumentPrefix)) documents.emplace(name, value);
    return true;
  });
  if (documents == space_documents_) return;
  urgent_trims_ = kTrimsPerDiscard;
  latest_discard_ = {};
  for (const auto& [name, value] : documents) {
    if (!api::is_discard_document(name)) continue;
    const model::Stamp before{api::read_space_document(&value).value_or(0)};
    latest_discard_ = std::max(latest_discard_, before);
    // What a node finds when it starts may have been given long ago.
    if (space_documents_ && context_.has_confirmed_state() && (*space_documents_)[name] != value)
      local_discards_->add(name, before);
  }
  space_documents_ = std::move(documents);
  if (!context_.short_of_disk()) return;
  local_discards_->release_reserve();
  for (const model::Table* table : state->tables.subset(api::TableSubset::kDeleted)) {
    const model::Stamp discarded = discarded_before(*state, table->id);
    if (discarded <= table->deleted) continue;
    for (const cluster::Partition* partition : state->partitions_of(table->id)) discarded_partitions_[partition->id] = discarded;
  }
}

void StreamRetention::trim(const JobStep& step) {
  if (!context_.has_confirmed_state()) return;  // an old one lacks the holds that began since
  const auto state = context_.state();
  if (!state) return;
  urgent_trims_ = std::max(urgent_trims_ - 1, 0);
  const bool differs = context_.keeps_stream_records();  // reported as settings_differ
  const bool skewed = !differs && !context_.trusts_clock();
  // What an operator has discarded goes even if nothing may go by its age.
  const uint64_t now = differs || skewed ? 0 : wall_clock_micros();
  const auto before = [&](uint64_t micros) { return model::Stamp{now - std::min(now, micros)}; };
  const model::Stamp horizon = before(retention_micros_);
  const model::Stamp old = before(retention_micros_ / kFilesPerRetention);
  // A full disk deletes nothing by itself, since nobody knows all readers of a stream, and holds have no time limit. Only a
  // discard that an operator gives on a full disk overrides the holds. Recovery then gets a gap (recovery_archiver.cpp).
  const bool full = context_.short_of_disk();
  const model::Stamp clock{median_clock_micros()};
  const LocalDiscards::Discards local = local_discards_->take(full, clock);
  const Holds holds = Holds::of(*state, OpenRecords::of(*state));
  if (!full) discarded_partitions_.clear();
  std::map<model::PartitionId, model::Stamp> held = discarded_partitions_;
  std::set<model::PartitionId> streamed, emptied;
  for (const auto& [name, table] : state->tables) {
    if (!table.streams.empty()) {
      for (const cluster::Partition* partition : state->partitions_of(table.id)) streamed.insert(partition->id);
    }
    const auto after = holds.changes_after(table.id);
    const auto found = local.empty() ? local.end() : local.find(api::discard_document(table.id).name);
    const auto given = found == local.end() ? LocalDiscards::Discard{{}, false, false} : found->second;
    const model::Stamp forced = given.is_in_force ? valid_discard(given.before) : model::Stamp{};
    const model::Stamp discarded = std::max(discarded_before(*state, table.id), forced);
    if (!after && discarded <= horizon) continue;
    // A discard up to now also means the records whose stamps have stayed ahead after the clocks were set back.
    const bool empties = given.is_new && (given.is_in_force || !after) &&
                         valid_discard(given.before).micros + kDiscardDelayMicrosMax > clock.micros;
    // Streams and the lanes of a global table get the whole retention, and no more: a lane that is further behind resyncs.
    const bool archive_only = after && table.streams.empty() && !table.global();
    model::Stamp gone = std::max({horizon, discarded, archive_only ? before(kKeepArchivedMicros) : horizon});
    if (after) gone = std::min(gone, model::Stamp{after->micros - std::min(after->micros, kHoldMarginMicros)});
    for (const cluster::Partition* partition : state->partitions_of(table.id)) {
      held[partition->id] = std::max(gone, forced);
      if (empties) emptied.insert(partition->id);
    }
  }
  auto horizon_of = [held = std::move(held), streamed = std::move(streamed), emptied = std::move(emptied), horizon,
                     old](storage::ChangesId id) {
    const auto found = held.find(id.partition);
    const model::Stamp gone = found == held.end() ? horizon : found->second;
    // The trim may have waited for seconds, and the records of that time must not pass for ones from the future.
    const model::Stamp clock{median_clock_micros()};
    return storage::ChangeLog::Horizon{gone, std::max(old, gone),
                                       streamed.contains(id.partition) ? cluster::end_of_records : nullptr,
                                       emptied.contains(id.partition) ? std::optional(clock) : std::nullopt};
  };
  const bool accepted = readers_.try_submit([&changes = changes_, horizon_of = std::move(horizon_of), step, skewed] {
    const auto trimmed = changes.trim(horizon_of);
    if (trimmed.ok() && skewed) step.fail("This node's clock is skewed, so nothing is deleted by age");
    if (trimmed.ok()) return;
    spdlog::warn("old stream records stay: {}", trimmed.error().text());
    step.fail(trimmed.error().text());
  });
  if (!accepted) step.fail("The node's readers are busy");
}

void StreamRetention::withdraw_future_discards(const JobStep& step) {
  constexpr std::chrono::seconds kWithdrawalTimeout{5};
  api::ChangeSpaceRequest request;
  request.command = api::kWithdrawCommand;
  request.before_micros = median_clock_micros();
  if (!model::is_future(latest_discard_, {request.before_micros})) return;
  context_.call(api::typed_call(api::kChangeSpace, std::move(request)), std::chrono::steady_clock::now() + kWithdrawalTimeout,
                [step](const api::Result<api::Answer>& result) {
                  if (!result.ok()) step.fail(result.error().message);
                });
}

void StreamRetention::forget_deleted_tables(const JobStep& step) {
  const auto state = context_.state();
  const uint64_t now = wall_clock_micros();
  if (!state || now < next_check_micros_) return;
  const model::Stamp displaced = last_displaced_deletion(*state, changes_.bytes_max());
  std::optional<OpenRecords> open;
  next_check_micros_ = UINT64_MAX;
  for (const model::Table* deleted : state->tables.subset(api::TableSubset::kDeleted)) {
    const model::Table& table = *deleted;
    if (table.archived) continue;  // a last backup is being made
    const bool retained = !table.streams.empty() && table.deleted > std::max(displaced, discarded_before(*state, table.id));
    next_check_micros_ = std::min(next_check_micros_, retained ? table.deleted.micros + retention_micros_ : 0);
    const bool expired =
        table.deleted.micros + retention_micros_ <= now && context_.trusts_clock() && !context_.keeps_stream_records();
    if ((retained && !expired) || !drain_->poll(table, TableDrain::Clock::now())) continue;
    if (!open) open = OpenRecords::of(*state);
    if (awaits_receipts(*open, table, now)) continue;
    spdlog::debug("the deleted table {} is not read any more: it goes", table.name);
    context_.submit(cluster::ForgetTable{table.id}, [step](const api::Result<api::Answer>& result) {
      if (!result.ok()) step.fail(result.error().message);
    });
  }
}

}  // namespace stator::actors
