// Sources compare contents instead of modification times. A failed reload is therefore retried without further bookkeeping, and
// succeeds after a chown, or once a certificate has become valid.
#include "server/serve/reloader.h"

#include <spdlog/spdlog.h>

#include <chrono>
#include <utility>

#include "storage/files/thread_name.h"

namespace stator::server {
namespace {

constexpr std::chrono::seconds kReloadInterval{1};
constexpr size_t kReloaderTasksMax = 16;

}  // namespace

void Reloader::start(std::vector<Source> sources) {
  if (sources.empty()) return;
  const os::MutexLock lock(mutex_);
  running_ = true;
  thread_ = std::jthread([this, sources = std::move(sources)](const std::stop_token& stop) { run(sources, stop); });
}

void Reloader::request_reload() {
  const os::MutexLock lock(mutex_);
  requested_ = true;
  woken_.notify_one();
}

bool Reloader::post(Task task) {
  const os::MutexLock lock(mutex_);
  if (!running_ || tasks_.size() >= kReloaderTasksMax) return false;
  tasks_.push_back(std::move(task));
  woken_.notify_one();
  return true;
}

void Reloader::run(const std::vector<Source>& sources, const std::stop_token& stop) {
  storage::name_this_thread("reload");
  for (bool running = true; running;) {
    os::MutexLock lock(mutex_);
    woken_.wait_for(lock, stop, kReloadInterval, [this]() REQUIRES(mutex_) { return requested_ || !tasks_.empty(); });
    running = running_ = !stop.stop_requested();
    const bool requested = std::exchange(requested_, false);
    const std::vector<Task> tasks = std::exchange(tasks_, {});
    lock.unlock();
    if (running) reload_all(sources, requested, stop);
    for (const Task& task : tasks) task(stop);
  }
}

void Reloader::reload_all(const std::vector<Source>& sources, bool requested, const std::stop_token& stop) {
  Errors before = errors();
  Errors after;
  for (const Source& source : sources) {
    const Outcome outcome = source.reload(requested, stop);
    if (outcome) {
      if (before.contains(source.setting)) spdlog::info("{} can be loaded again", source.setting);
      continue;
    }
    std::string& error = after[source.setting] = outcome.error();
    if (error.starts_with(source.setting + ": ")) error.erase(0, source.setting.size() + 2);
    if (requested || before[source.setting] != error)
      spdlog::warn("{} cannot be reloaded, so the previous one stays in use: {}", source.setting, error);
  }
  errors_.set(std::move(after));
}

}  // namespace stator::server
