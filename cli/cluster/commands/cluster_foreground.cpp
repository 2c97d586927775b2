// `stator cluster start --foreground`, once the nodes serve: tells what happens to them, stops them at
// Ctrl-C.
#include <sys/stat.h>

#include <map>

#include "cli/cluster/commands/cluster_commands.h"
#include "cli/cluster/launch/cluster_stop.h"

namespace stator::cli {
namespace {

constexpr auto kLook = std::chrono::milliseconds(100);
constexpr auto kPatienceToStop = std::chrono::milliseconds(2'000);

// Follows cluster.json, which other commands rewrite, and the processes in it.
class Watch {
 public:
  Watch(ClusterFolder& folder, const Launcher& launcher) : folder_(folder), launcher_(launcher) {}

  // Tells what has changed since the last look. False where cluster.json is gone.
  bool look() {
    if (!reload()) return false;
    // A node may have ended between the banner and the first look.
    if (seen_.empty()) {
      for (const ClusterNode& node : state_.nodes) seen_.emplace(node.id, Seen{node.process, ProcessState::kUp});
    }
    for (const ClusterNode& node : state_.nodes) {
      const ProcessState now = process_state(node.process);
      const auto [at, is_new] = seen_.try_emplace(node.id, Seen{node.process, now});
      Seen& before = at->second;
      if (!is_new && !(before.process == node.process && before.state == now)) tell(node, before, now);
      before = {node.process, now};
    }
    std::erase_if(seen_, [this](const auto& seen) {
      if (state_.find(seen.first) != nullptr) return false;
      how_it_ended(seen.second.process);  // decommissioned: or it would stay a zombie
      return true;
    });
    return true;
  }
  bool none_runs() const {
    for (const auto& [id, seen] : seen_) {
      if (seen.state != ProcessState::kDown) return false;
    }
    return true;
  }
  ClusterState& state() { return state_; }

 private:
  struct Seen {
    ProcessId process;
    ProcessState state;
  };

  bool reload() {
    struct stat file{};
    if (stat(folder_.state_path().c_str(), &file) != 0) return false;
    // Every rewrite is another file; its number may be that of one before.
    const bool same = file.st_ino == inode_ && file.st_mtim.tv_sec == written_.tv_sec && file.st_mtim.tv_nsec == written_.tv_nsec;
    if (same && !state_.nodes.empty()) return true;
    auto state = folder_.load();
    if (!state) return folder_.holds_a_cluster();
    state_ = std::move(*state);
    inode_ = file.st_ino;
    written_ = file.st_mtim;
    return true;
  }

  void tell(const ClusterNode& node, const Seen& before, ProcessState now) {
    const std::string name =
        "node " + std::to_string(node.id) + " (pid " + std::to_string(node.process.pid) + ")";
    if (!(before.process == node.process)) {
      how_it_ended(before.process);  // or it would stay a zombie
      if (now != ProcessState::kDown) return say(name + " was started again");
    }
    switch (now) {
      case ProcessState::kUp:
        return say(name + " is resumed");
      case ProcessState::kPaused:
        return say(name + " is paused");
      case ProcessState::kDown:
        break;
    }
    const auto how = how_it_ended(node.process);
    if (state_.stopped) return;
    const std::string restart = command_line(launcher_, "restart " + std::to_string(node.id), folder_.path());
    say(name + " ended" + (how ? ": " + *how : std::string()) + "; its last lines:\n" +
        log_excerpt(folder_, node.id) + "\n  start it again with: " + restart);
  }

  ClusterFolder& folder_;
  const Launcher& launcher_;
  ClusterState state_;
  ino_t inode_ = 0;
  timespec written_{};
  std::map<unsigned, Seen> seen_;
};

int stop_all(ClusterFolder& folder, ClusterState& state) {
  say("stopping; Ctrl-C again ends the nodes at once");
  // Where another command is at work for long, it is not waited for.
  const auto lock = folder.lock(kPatienceToStop);
  if (auto now = folder.load()) state = std::move(*now);
  state.stopped = true;
  if (lock) {
    if (auto done = folder.save(state); !done) say(done.error());
  }
  if (!stop_nodes(state, all_nodes(state), Hurry::kOnSignal).left.empty())
    return fail("some nodes are still running");
  say("stopped");
  return 0;
}

}  // namespace

int watch_nodes(ClusterFolder& folder, const Launcher& launcher) {
  Watch watch(folder, launcher);
  while (true) {
    if (!watch.look()) {
      say("the cluster in " + folder.path() + " was deleted");
      return 0;
    }
    if (watch.none_runs()) {
      // `restart` holds the lock while nothing runs; whoever else ended them is done.
      const auto lock = folder.lock(std::chrono::milliseconds(0));
      if (lock && watch.look() && watch.none_runs()) {
        if (!watch.state().stopped) return fail("no node is running any more");
        say("stopped by another command");
        return 0;
      }
    }
    if (stop_signal_came(kLook)) return stop_all(folder, watch.state());
  }
}

}  // namespace stator::cli
