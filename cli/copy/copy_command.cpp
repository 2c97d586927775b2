// The steps of a copy. The main thread takes them in order, while a second one saves and shows the progress, so that the lag
// keeps growing on the screen when a server does not respond.
#include "cli/copy/copy_command.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <deque>
#include <set>

#include "cli/copy/copy_display.h"
#include "cli/copy/copy_guard.h"
#include "cli/copy/copy_hazards.h"
#include "cli/copy/copy_watcher.h"
#include "cli/copy/rewound_target.h"
#include "cli/copy/stream_follower.h"
#include "cli/copy/table_comparison.h"
#include "model/digest.h"
#include "model/text.h"
#include "os/random.h"
#include "os/retry.h"
#include "os/wall_clock.h"
#include "server/output/terminal.h"

namespace stator::cli {
namespace {

constexpr size_t kCopyWritersPerReader = 2;
constexpr std::chrono::milliseconds kCopyIdleRoundPause{25};
// With --follow, the scan and the streams take turns. The first turns are short, so that a problem with a stream shows early.
constexpr model::Backoff<> kScanTurns{std::chrono::seconds(1), std::chrono::seconds(30)};
constexpr std::chrono::minutes kStreamTurnMax{5};
constexpr std::chrono::seconds kTriggerWarningPause{10};

class CopyRun {
 public:
  CopyRun(const CopyCommand& command, const Server& source, const Server& target)
      : command_(command),
        source_{"the source", source, false},
        target_{"the target", target, !command.verify || command.repair} {}

  int run();

 private:
  // An error cancels the whole command, so that no other thread goes on for hours.
  template <typename T>
  CopyResult<T> checked(const std::string& table, CopyResult<T> result) {
    if (!result) cancellation_.cancel((table.empty() ? "" : table + ": ") + result.error());
    return result;
  }
  // These return false if the command has been cancelled.
  bool inspect();
  bool check_hazards();
  bool plan();
  bool copy();
  // If `brief`, it returns once the streams have no backlog.
  bool follow(bool brief);
  bool verify();
  void pause_other_tables();
  CopyResult<> check_target_kept_writes(const CopiedTable& table, CopyProgress& plan);
  CopyResult<> save_start(const CopiedTable& table);
  CopyResult<> scan(const CopiedTable& table);
  CopyResult<> scan_turn(const CopiedTable& table, std::atomic<uint64_t>& copied);
  void print_lags();

  const CopyCommand& command_;
  CopySide source_;
  CopySide target_;
  CopyCancellation cancellation_;
  CopyState state_{command_.state_file};
  CopyDisplay display_;
  ReadPacer pacer_{command_.read_capacity, command_.parallel};
  CopyClients clients_{{source_, cancellation_.token()}, {target_, cancellation_.token()}};
  CopyWorkers readers_{command_.parallel, source_, target_, cancellation_.token()};
  CopyWorkers writers_{command_.parallel * kCopyWritersPerReader, source_, target_, cancellation_.token()};
  std::vector<CopiedTable> tables_;
  CopyGuard guard_{command_, clients_, tables_};
  std::deque<StreamFollower> followers_;
  model::Backoff<> scan_turns_ = kScanTurns;
  ReadPacer::Clock::time_point scan_until_ = ReadPacer::Clock::time_point::max();
  bool took_turns_ = false;
  std::atomic<bool> following_ = false;
  bool differs_ = false;
};

bool CopyRun::inspect() {
  for (const std::string& name : command_.tables) {
    auto table = checked(name, inspect_copied_table(clients_, name));
    if (!table) return false;
    tables_.push_back(std::move(*table));
  }
  return true;
}

bool CopyRun::check_hazards() {
  // The state file's lock excludes another copy even if the target has no tags.
  if (!checked("", state_.open()) || !checked("", guard_.check(state_)) || !checked("", state_.save())) return false;
  bool has_triggers = false;
  for (const CopiedTable& table : tables_) has_triggers = warn_of_stream_readers(clients_.target, table) || has_triggers;
  if (!has_triggers || ::isatty(STDERR_FILENO) == 0) return true;
  print_error(fmt::format("starting in {} seconds; press Ctrl-C to delete the triggers first", kTriggerWarningPause.count()));
  return os::sleep_for(kTriggerWarningPause, cancellation_.token());
}

bool CopyRun::plan() {
  std::map<std::string, CopyProgress> plans;  // nothing is written unless all tables can be copied
  for (const CopiedTable& table : tables_) {
    auto plan = checked(table.name, plan_table_copy(clients_, table, command_, state_.get(table.name)));
    if (!plan || !checked(table.name, check_target_kept_writes(table, *plan))) return false;
    guard_.record_marks(table.name, *plan);
    plans[table.name] = std::move(*plan);
  }
  pause_other_tables();
  const std::string run = model::hex_of(os::random_bytes(8));
  for (auto& plan : plans) {
    plan.second.run = run;
    plan.second.paused = plan.second.switched = false;
    state_.update(plan.first, [&](CopyProgress& progress) { progress = plan.second; });
  }
  return checked("", state_.save()).ok();
}

CopyResult<> CopyRun::check_target_kept_writes(const CopiedTable& table, CopyProgress& plan) {
  const auto rewound = is_copy_target_rewound(table, plan, {clients_, state_, writers_, pacer_});
  if (!rewound) return model::Failure(rewound.error());
  if (!*rewound) return {};
  const std::string cause = "the target differs from what was last copied";
  if (!command_.force) {
    return model::Failure(cause + ". If your application already writes to the target, neither copy nor repair. " +
                          "If the target was put back to an earlier state, run --verify, then --repair, and resume. " +
                          "Nothing was written; to resume in spite of the differences, add --force");
  }
  print_error("warning: overridden by --force: " + table.name + ": " + cause);
  plan.recent = {};
  return {};
}

// A table is switched over by starting its copy again without its name. A copy of unrelated tables says nothing about it.
void CopyRun::pause_other_tables() {
  std::set<std::string> continued_runs;
  for (const std::string& name : command_.tables) {
    if (command_.follow) continued_runs.insert(state_.get(name).run);
  }
  for (const std::string& name : state_.tables()) {
    if (std::ranges::count(command_.tables, name) != 0) continue;
    state_.update(name, [&](CopyProgress& progress) {
      progress.paused = true;
      progress.switched = progress.switched || continued_runs.contains(progress.run);
    });
    print_error(name + ": not named, so it is no longer copied; " + state_.path() +
                (state_.get(name).is_switched_over() ? " records it as switched over" : " keeps its position"));
  }
}

bool CopyRun::copy() {
  if (!plan()) return false;
  for (CopiedTable& table : tables_) {
    if (!checked(table.name, prepare_copy_target(clients_, table, command_, state_))) return false;
  }
  if (!checked("", guard_.claim())) return false;
  // All positions precede the first scan, so that an application that waits for them does not wait for hours.
  std::set<std::string> resumed;
  for (const CopiedTable& table : tables_) {
    if (!state_.get(table.name).segments.empty()) resumed.insert(table.name);
    if (!checked(table.name, save_start(table))) return false;
  }
  for (const CopiedTable& table : tables_) {
    if (!command_.follow) break;
    display_.print(table.name + ": all changes from now on will be applied");
    followers_.emplace_back(table, clients_, state_, writers_, pacer_);
    if (resumed.contains(table.name)) followers_.back().note_restart();
  }
  if (command_.follow) scan_until_ = ReadPacer::Clock::now() + scan_turns_.next();
  for (const CopiedTable& table : tables_) {
    if (!checked(table.name, scan(table))) return false;
  }
  if (command_.follow) return follow(false);
  for (const CopiedTable& table : tables_) state_.forget(table.name);
  return true;
}

CopyResult<> CopyRun::save_start(const CopiedTable& table) {
  CopyProgress start = state_.get(table.name);
  if (!start.segments.empty()) {
    display_.print(table.name + ": resuming from " + state_.path() + " after " + imports::counted(start.items, "item", "items"));
    return {};
  }
  start.current_at_ms = os::system_clock_micros() / 1000;
  if (command_.follow) {
    auto lineage = mark_stream_position(clients_.source, table.source.table["LatestStreamArn"].text);
    if (!lineage) return model::Failure(lineage.error());
    start.lineage = std::move(*lineage);
  }
  start.segments.resize(start.limit != 0 ? 1 : command_.parallel);
  state_.update(table.name, [&](CopyProgress& progress) { progress = start; });
  // After a kill, a later position in the stream would miss the deletion of items that have been copied.
  return state_.save();
}

CopyResult<> CopyRun::scan_turn(const CopiedTable& table, std::atomic<uint64_t>& copied) {
  const CopyProgress start = state_.get(table.name);
  ItemPages pages(table.name, table.description.keys);
  return readers_.for_each(start.segments.size(), [&](size_t i, CopyClients& clients) {
    const auto write_page = [&](ItemPage page, const SegmentProgress& next) -> CopyResult<> {
      const size_t items = page.size();
      const WrittenPage summary(page);
      if (auto written = pages.write(writers_, std::move(page)); !written) return written;
      state_.update(table.name, [&](CopyProgress& progress) {
        progress.segments[i] = next;
        progress.recent.add(summary);
        copied = progress.items += items;
      });
      return {};
    };
    const uint64_t items_max = start.limit != 0 ? start.limit - start.items : UINT64_MAX;
    return checked(table.name, pages.scan(clients.source, pacer_,
                                          {i, start.segments.size(), start.segments[i], items_max, scan_until_}, write_page));
  });
}

CopyResult<> CopyRun::scan(const CopiedTable& table) {
  const CopyProgress start = state_.get(table.name);
  auto& copied = display_.begin_bar(table.name, start.items, start.limit != 0 ? start.limit : estimated_items(table.source));
  auto done = scan_turn(table, copied);
  while (done && !state_.get(table.name).is_scanned()) {
    took_turns_ = true;
    const bool followed = follow(true);
    scan_until_ = ReadPacer::Clock::now() + scan_turns_.next();
    done = followed ? scan_turn(table, copied) : model::Failure("cancelled");
  }
  // Once a lag is shown, the backlog of the last turn would need lookups, which may be slower than the application's writes.
  if (done && took_turns_ && &table == &tables_.back() && !follow(true)) done = model::Failure("cancelled");
  display_.end_bar();
  if (done) done = state_.save();  // for a --verify that starts at once
  if (done) done = check_copied_identities(clients_, table.name, start);
  if (done) display_.print(table.name + ": " + imports::counted(copied, "item", "items") + " copied");
  return done;
}

bool CopyRun::follow(bool brief) {
  following_ = !brief;
  for (StreamFollower& follower : followers_) {
    if (!checked(follower.table(), follower.begin_turn(clients_.source, brief))) return false;
  }
  for (const auto until = ReadPacer::Clock::now() + kStreamTurnMax;;) {
    std::vector<std::pair<StreamFollower*, std::string>> due;
    for (StreamFollower& follower : followers_) {
      const auto shards = checked(follower.table(), follower.begin_round());
      if (!shards) return false;
      for (const std::string& shard : *shards) due.emplace_back(&follower, shard);
    }
    const auto done = readers_.for_each(due.size(), [&](size_t i, CopyClients& clients) {
      const auto& [follower, shard] = due[i];
      return checked(follower->table(), follower->read(clients.source, shard));
    });
    for (StreamFollower& follower : followers_) follower.end_round();
    if (!done) return false;
    if (brief && (due.empty() || ReadPacer::Clock::now() > until)) return true;
    if (due.empty() && !os::sleep_for(kCopyIdleRoundPause, cancellation_.token())) return false;
  }
}

bool CopyRun::verify() {
  // A repair and a copy would each replace newer values of the other. A copy that resumes afterwards takes a new horizon.
  if (command_.repair && !checked("", guard_.claim())) return false;
  for (const CopiedTable& table : tables_) {
    if (!table.target) {
      display_.print(table.name + ": the target has no such table");
      differs_ = true;
      continue;
    }
    warn_of_other_definition(table);
    TableComparison comparison(table, command_, {clients_, readers_, writers_, pacer_, display_, cancellation_});
    if (!checked(table.name, comparison.begin())) return false;
    auto& scanned = display_.begin_bar(table.name, 0, 2 * estimated_items(table.source));
    const auto done = comparison.scan(scanned);
    display_.end_bar();
    if (!done || !checked(table.name, comparison.finish())) return false;
    display_.print(comparison.summary());
    differs_ = differs_ || comparison.differs();
  }
  return true;
}

void CopyRun::print_lags() {
  for (const std::string& table : command_.tables) {
    const CopyProgress progress = state_.get(table);
    const double lag = std::max(os::system_clock_seconds() - static_cast<double>(progress.current_at_ms) / 1000, 0.0);
    const std::string shown = progress.is_lag_known ? fmt::format("{:.1f} s", lag) : "unknown (use --verify)";
    display_.print(fmt::format("{}: lag {}, {} applied", table, shown, imports::counted(progress.changes, "change", "changes")));
  }
}

int CopyRun::run() {
  std::optional<CopyWatcher> watcher(std::in_place, cancellation_, display_, [this] {
    if (checked("", state_.save()) && following_) print_lags();
  });
  const bool completed = inspect() && (!target_.writable || check_hazards()) && (command_.verify ? verify() : copy());
  guard_.release();
  watcher.reset();
  const auto saved = state_.save();
  if (const std::string error = cancellation_.error(); !error.empty()) return print_error("copy: " + error);
  if (!saved) return print_error("copy: " + saved.error());
  if (completed) return differs_ ? 1 : 0;
  if (command_.verify) return print_error("copy: stopped before all items were compared");
  if (!following_) return print_error("copy: stopped before all items were copied; the same command resumes");
  print_lags();
  display_.print("stopped; the same command resumes from " + state_.path());
  return 0;
}

}  // namespace

int run_copy(const CopyCommand& command) {
  CopyWatcher::block_signals();
  const auto source = find_copy_server(command.from, "--from", "copy");
  if (!source) return print_message(source.error());
  const auto target = find_copy_server(command.to, "--to", "copy");
  if (!target) return print_message(target.error());
  return CopyRun(command, *source, *target).run();
}

}  // namespace stator::cli
