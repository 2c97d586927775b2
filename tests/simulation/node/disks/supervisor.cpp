// The life of a supervised process, and the checks of it (supervisor.h). Simulated threads switch only where they wait, so the
// node's callbacks set flags without the mutex, which the supervisor holds while it waits for the node's threads.
#include "tests/simulation/node/disks/supervisor.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "storage/files/damage_mark.h"

namespace stator::simulated::disks {
namespace {

constexpr uint64_t kScrubBytesPerSecond = 64 * 1024 * 1024;

// The files that a refused start must leave as they are.
Disk::Copy guarded_files(const Disk& disk) {
  Disk::Copy files = disk.copy();
  std::erase_if(files, [](const auto& file) { return file.first.ends_with("/LOCK") || kind_of(file.first) == "stores/DAMAGED"; });
  return files;
}

}  // namespace

Supervisor::Supervisor(Cluster& cluster, Host& host, Probes& probes, Violated violated)
    : cluster_(cluster),
      host_(host),
      probes_(probes),
      violated_(std::move(violated)),
      calls_(host, std::bind_front(&Supervisor::call_failed, this)),
      thread_([this] { supervise(); }) {}

Supervisor::~Supervisor() {
  quitting_ = true;
  notify();
  thread_.join();
}

void Supervisor::configure(actors::NodeOptions& options) {
  options.scrub_bytes_per_second = kScrubBytesPerSecond;
  options.store_failed = [this] { store_failed(); };
  if (may_replace()) options.store_damaged = [this](bool serves) { store_damaged(serves); };
}

// --- What the run asks for

void Supervisor::start() {
  wanted_ = true;
  next_start_ = 0;
  notify();
}

void Supervisor::stop(Ending ending) {
  wanted_ = false;
  const std::lock_guard lock(mutex_);
  if (host_.runs()) end_process(ending);
}

void Supervisor::restart(Ending ending) {
  stop(ending);
  start();
}

void Supervisor::hand_over() {
  const std::lock_guard lock(mutex_);
  const On on(host_.machine);
  if (host_.runs()) host_.node().hand_over();
}

void Supervisor::wipe_by_hand() {
  stop(Ending::kKill);
  erase_folder(host_);
  folder_wiped();
  refusals_ = 0;
  start();
}

void Supervisor::mark_as_damaged() {
  stop(Ending::kKill);
  may_be_damaged_ = true;
  (void)storage::mark_damaged(host_.disk, kDataFolder, "The simulation says so");
  start();
}

Damage Supervisor::damage_file() {
  may_be_damaged_ = true;
  return damage_a_file(host_.disk);
}

// --- Starting and ending

void Supervisor::notify() {
  if (idle_) wake(std::exchange(idle_, nullptr));
}

void Supervisor::supervise() {
  while (!quitting_) {
    std::unique_lock lock(mutex_);
    if (host_.runs() && (exited_ || wants_restart_)) {
      // After a failed sync only a power cut shows what was lost.
      end_process(!exited_ ? Ending::kOrderly : chance(300) ? Ending::kPowerCut : Ending::kKill);
      next_start_ = now() + draw_between(0, 2 * kSecond);
    } else if (now() >= report_due_) {
      violated("goes on after a failed write of " + unreported_);
      report_due_ = kNever;
    } else if (wanted_ && !host_.runs() && now() >= next_start_) {
      try_start();
    } else if (!quitting_) {
      lock.unlock();
      idle_ = running();
      wait_until(wanted_ && !host_.runs() ? next_start_ : report_due_);
      idle_ = nullptr;
    }
  }
}

void Supervisor::try_start() {
  replacement_ = replace_marked_folder(cluster_, host_);
  if (replacement_ == Replacement::kWiped) {
    ++probes_["folder replaced"];
    folder_wiped();
  }
  forget_process();  // what failed so far was not the node's work
  std::vector<net::LinkAddress> others;
  for (const auto& other : cluster_.hosts()) {
    if (other.get() != &host_) others.push_back(other->address());
  }
  const Disk::Copy before = guarded_files(host_.disk);
  const bool has_store = host_.disk.FileExists(std::string(kDataFolder) + "/stores");
  const auto started = host_.start(others, model::NodeId(host_.number));
  if (started.ok()) {
    refusals_ = 0;
    return;
  }
  ++refusals_;
  refusal_ = started.error();
  spdlog::info("the start is refused: {}", refusal_);
  // A start whose own write fails has passed its checks, and is cut short as by a crash.
  // One that finds no store creates it at once, since there is nothing to protect.
  if (!change_failed_ && has_store) check_unchanged(before);
  host_.disk.crash(storage::CrashKind::kProcess);
  forget_process();
  next_start_ = now() + draw_between(kSecond / 2, 2 * kSecond);
}

void Supervisor::check_unchanged(const Disk::Copy& before) {
  ++probes_["refused start compared"];
  const Disk::Copy after = guarded_files(host_.disk);
  const auto [old_file, new_file] = std::ranges::mismatch(before, after);
  if (old_file == before.end() && new_file == after.end()) return;
  const bool is_old = new_file == after.end() || (old_file != before.end() && old_file->first <= new_file->first);
  violated("changes " + (is_old ? old_file : new_file)->first + " in a start that is refused: " + refusal_);
}

void Supervisor::end_process(Ending ending) {
  if (ending == Ending::kOrderly && !exited_) {
    host_.stop(true);
    if (exited_) host_.disk.crash(storage::CrashKind::kProcess);
  } else {
    exited_ = true;
    host_.kill(ending == Ending::kPowerCut);
  }
  forget_process();
}

void Supervisor::forget_process() {
  exited_ = wants_restart_ = change_failed_ = false;
  damage_known_at_ = call_failed_at_ = report_due_ = kNever;
}

void Supervisor::folder_wiped() {
  ++wipes_;
  may_be_damaged_ = false;
}

// --- What the process does

void Supervisor::exit_at_once() {
  exited_ = true;
  host_.disk.die();
  notify();
}

void Supervisor::call_failed(storage::FileCall call, const SystemError& error, const std::string& path) {
  if (exited_) return;
  spdlog::info("fault: {} in {}", error.name, path);
  const std::string kind = kind_of(path);
  ++probes_[kind + ": " + error.name];
  may_be_damaged_ = may_be_damaged_ || &error == &kIoError;
  call_failed_at_ = now();
  change_failed_ = change_failed_ || changes_files(call);
  // A node may survive other failures than a lost write of its data. The run then checks that it still writes.
  const bool is_write = call == storage::FileCall::kAppend || call == storage::FileCall::kSync;
  const bool holds_data = is_in_store(kind) && kind != "stores/PROBE" && !kind.starts_with("stores/NEEDS");
  if (!is_write || !holds_data || !calls_.is_synced(kind) || report_due_ != kNever) return;
  report_due_ = now() + kReportTimeout;
  unreported_ = kind;
  notify();
}

void Supervisor::store_failed() {
  if (exited_) return;
  ++probes_["process ended by a failed store"];
  if (call_failed_at_ == kNever && !may_be_damaged_) violated("reports a failed store although no call failed");
  if (change_failed_ && now() - call_failed_at_ > kReportTimeout) violated("reports a failed store too late");
  exit_at_once();
}

void Supervisor::store_damaged(bool serves) {
  if (exited_) return;
  damage_reported("it marks its folder");
  if (!serves) return exit_at_once();
  wants_restart_ = true;
  notify();
}

void Supervisor::logged(std::string_view line) {
  if (!exited_ && line.find("is rebuilt from its peers as soon as") != std::string_view::npos) damage_reported(line);
}

void Supervisor::damage_reported(std::string_view what) {
  damage_known_at_ = std::min(damage_known_at_, now());
  if (!may_be_damaged_) violated("reports damage in a sound folder: " + std::string(what));
}

}  // namespace stator::simulated::disks
