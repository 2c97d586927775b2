// The request for a flush, and the wait for its end.
#include "actors/backup/archive_flush.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <thread>

#include "actors/runtime/clock.h"
#include "api/operations/shared/archive_record.h"

namespace stator::actors {
namespace {

constexpr uint64_t kArchiveFlushMicros = 5'000'000;  // Docker kills a container after ten seconds
constexpr std::chrono::milliseconds kArchiveFlushPoll{50};

// In a cluster, a moment is complete only when the clocks of all nodes have passed it.
uint64_t flush_timeout_micros(const ArchiveServices& services) { return kArchiveFlushMicros + services.clock_margin_micros; }

std::vector<api::RecoveryRecord> running_recoveries(const cluster::ClusterState& state) {
  std::vector<api::RecoveryRecord> running;
  const api::DocumentKey open{model::DocumentKind::kRecovery, api::DocumentIndex::kOpen};
  state.documents.list_indexed(open, "", [&](const std::string&, const std::string& document) {
    if (auto recovery = api::decode_recovery(document); recovery && recovery->on()) running.push_back(std::move(*recovery));
    return true;
  });
  return running;
}

// False if group 0 does not respond.
bool request_flush(NodeContext& node, model::Stamp time, std::chrono::steady_clock::time_point deadline) {
  api::ArchiveNews news{api::ArchiveStep::kFlushWanted, "archive"};
  news.time = time;
  const auto accepted = std::make_shared<os::OnceValue<bool>>();
  node.call(api::archive_report_call(std::move(news)), deadline,
            [accepted](const api::Result<api::Answer>& result) { accepted->set(result.ok()); });
  const bool* outcome = accepted->wait_until(deadline);
  return outcome != nullptr && *outcome;
}

}  // namespace

bool is_flush_pending(const ArchiveServices& services, const api::RecoveryRecord& recovery, model::Stamp flush) {
  const uint64_t now = wall_clock_micros(), future = now + model::kClockJumpMicros;
  if (flush.micros > future || flush.micros + flush_timeout_micros(services) < now) return false;
  // After the clock was set back, the timeline's end does not show which writes it has.
  return recovery.latest < flush || recovery.latest.micros > future;
}

bool has_history_to_flush(const ArchiveServices& services) {
  const auto state = services.store ? services.desired_state() : nullptr;
  return state && !running_recoveries(*state).empty();
}

void flush_archive(const ArchiveServices& services, const std::function<bool()>& can_serve) {
  using std::chrono::steady_clock;
  if (!has_history_to_flush(services)) return;
  const model::Stamp stop{wall_clock_micros()};
  const auto deadline = steady_clock::now() + std::chrono::microseconds(flush_timeout_micros(services));
  const auto is_pending = [&] {
    const auto state = services.desired_state();
    // A node that began to stop a moment later needs this one for its majority.
    const model::Stamp last = api::decode_archive_record(state->documents.find(api::archive_record_id())).flush;
    return std::ranges::any_of(running_recoveries(*state), [&](const api::RecoveryRecord& one) {
      return is_flush_pending(services, one, stop) || is_flush_pending(services, one, last);
    });
  };
  if (can_serve() && request_flush(*services.node, stop, deadline)) {
    while (steady_clock::now() < deadline && can_serve() && is_pending()) std::this_thread::sleep_for(kArchiveFlushPoll);
  }
  std::vector<api::RecoveryRecord> behind = running_recoveries(*services.desired_state());
  std::erase_if(behind, [&](const api::RecoveryRecord& one) { return one.latest >= stop; });
  if (behind.empty()) return spdlog::info("archive: it has all changes up to this stop");
  const api::RecoveryRecord& oldest = *std::ranges::min_element(behind, {}, &api::RecoveryRecord::latest);
  spdlog::warn("archive: it may lack the last changes, so keep the data folder tables={} oldest={} archived_until={}",
               behind.size(), oldest.table, oldest.latest == model::Stamp{} ? "never" : archive::text_of(oldest.latest));
}

}  // namespace stator::actors
