// Supervisor: runs a host's node as `stator serve` under a service manager would. The process ends when its store fails, replaces
// a folder that is marked as damaged, and is started again after each end and each refused start.
//
// It also checks what can be seen of one process:
//   - A refused start has changed no byte, unless a write of that start failed, or there was no store yet.
//   - A failed write is reported within seconds.
//   - Neither a failure nor damage is reported without a cause.
#pragma once

#include <cstdint>
#include <functional>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>

#include "tests/simulation/node/disks/file_faults.h"
#include "tests/simulation/node/disks/folder_replacement.h"
#include "tests/simulation/node/run.h"

namespace stator::simulated::disks {

// From a failed write to NodeOptions::store_failed.
inline constexpr Nanos kReportTimeout = 3 * kSecond;

enum class Ending { kOrderly, kKill, kPowerCut };

class Supervisor {
 public:
  using Violated = std::function<void(const std::string&)>;
  Supervisor(Cluster& cluster, Host& host, Probes& probes, Violated violated);
  // Requires a stop().
  ~Supervisor();
  Supervisor(const Supervisor&) = delete;
  Supervisor& operator=(const Supervisor&) = delete;

  // For HostOptions::configure.
  void configure(actors::NodeOptions& options);
  // A line that this host has logged.
  void logged(std::string_view line);

  // From now on the process is kept running. Returns at once.
  void start();
  // Ends the process, which stays down until start().
  void stop(Ending ending);
  void restart(Ending ending);
  // The node gives away what it leads, and goes on running.
  void hand_over();
  // Erases the folder, and starts the process with an empty one.
  void wipe_by_hand();
  // Marks the sound folder as damaged, and starts the process, which replaces it.
  void mark_as_damaged();
  Damage damage_file();

  Host& host() { return host_; }
  CallFaults& calls() { return calls_; }
  // The running process has found damage that it could not repair.
  bool knows_damage() const { return damage_known_at_ != kNever; }
  // A process replaces its folder only once. If it finds damage after that, an operator restarts it a little later.
  bool needs_restart() const { return !may_replace() && damage_known_at_ < now() - 5 * kSecond; }
  // The running process goes on although one of its calls has failed.
  bool survived_failure() const { return host_.runs() && call_failed_at_ != kNever; }
  uint64_t wipes() const { return wipes_; }
  // Since the last start that succeeded, and what the last one said.
  uint64_t refusals() const { return refusals_; }
  const std::string& refusal() const { return refusal_; }

 private:
  bool may_replace() const { return replacement_ != Replacement::kWiped && replacement_ != Replacement::kRefused; }
  void supervise();
  void notify();
  void try_start();
  void check_unchanged(const Disk::Copy& before);
  void end_process(Ending ending);
  void forget_process();
  void folder_wiped();
  void exit_at_once();
  void call_failed(storage::FileCall call, const SystemError& error, const std::string& path);
  void store_failed();
  void store_damaged(bool serves);
  void damage_reported(std::string_view what);
  void violated(const std::string& what) const { violated_(host_.machine.name + " " + what); }

  Cluster& cluster_;
  Host& host_;
  Probes& probes_;
  const Violated violated_;
  CallFaults calls_;

  std::mutex mutex_;  // held while the process starts, hands over or ends
  bool wanted_ = false;
  bool quitting_ = false;
  Thread* idle_ = nullptr;  // the supervising thread, while it has nothing to do
  Nanos next_start_ = 0;
  uint64_t wipes_ = 0;
  uint64_t refusals_ = 0;
  std::string refusal_;
  bool may_be_damaged_ = false;  // a file of this folder was damaged, or a call had EIO

  // Of the current process:
  Replacement replacement_ = Replacement::kSound;
  bool exited_ = false;  // the real one would be gone: nothing that this one still does counts
  bool wants_restart_ = false;
  Nanos damage_known_at_ = kNever;
  Nanos call_failed_at_ = kNever;  // the last time
  bool change_failed_ = false;
  Nanos report_due_ = kNever;
  std::string unreported_;  // the kind of file for which it is due

  std::thread thread_;
};

}  // namespace stator::simulated::disks
