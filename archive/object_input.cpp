// A queue of one piece between two threads.
#include "archive/object_input.h"

#include <condition_variable>
#include <thread>

#include "os/mutex.h"

namespace stator::archive {
namespace {

class ObjectInput final : public imports::Input {
 public:
  ObjectInput(const ObjectStore& store, std::string name, std::optional<storage::Error>& failure)
      : failure_(failure), thread_([this, &store, name = std::move(name)] { fetch(store, name); }) {}

  ~ObjectInput() override {
    {
      const os::MutexLock lock(mutex_);
      abandoned_ = true;
    }
    changed_.notify_all();
    thread_.join();
  }

  imports::Result<std::string_view> read() override {
    os::MutexLock lock(mutex_);
    changed_.wait(lock, [this]() REQUIRES(mutex_) { return !next_.empty() || outcome_; });
    current_ = std::exchange(next_, {});
    changed_.notify_all();
    if (!current_.empty() || outcome_->ok()) return std::string_view(current_);
    failure_ = outcome_->error();
    return imports::problem(0, failure_->text());
  }

 private:
  void fetch(const ObjectStore& store, const std::string& name) {
    auto outcome = store.read(name, [this](std::string_view piece) -> Result<void> {
      os::MutexLock lock(mutex_);
      changed_.wait(lock, [this]() REQUIRES(mutex_) { return next_.empty() || abandoned_; });
      if (abandoned_) return Failure(storage::Error{storage::ErrorCode::kIo, "Nobody reads the object any more", {}});
      next_ = piece;
      changed_.notify_all();
      return {};
    });
    const os::MutexLock lock(mutex_);
    outcome_ = std::move(outcome);
    changed_.notify_all();
  }

  std::optional<storage::Error>& failure_;  // of the reader's thread, as the next one
  std::string current_;
  os::Mutex mutex_;
  std::condition_variable changed_;
  std::string next_ GUARDED_BY(mutex_);
  std::optional<Result<void>> outcome_ GUARDED_BY(mutex_);
  bool abandoned_ GUARDED_BY(mutex_) = false;
  std::thread thread_;  // last: it uses the others
};

}  // namespace

std::unique_ptr<imports::Input> object_input(const ObjectStore& store, std::string name, std::optional<storage::Error>& failure) {
  return std::make_unique<ObjectInput>(store, std::move(name), failure);
}

}  // namespace stator::archive
