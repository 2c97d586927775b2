// Items of a table that is being filled, a window of them at a time. While some are written, the next is read.
#include "actors/backup/table_filler.h"

#include <algorithm>
#include <condition_variable>
#include <mutex>
#include <numeric>
#include <unordered_map>
#include <vector>

#include "api/internal/restore_item.h"

namespace stator::actors {
namespace {

constexpr size_t kWritesMax = 1024;                 // of a window
constexpr size_t kWindowsMax = 4;                   // while clients are away: each waits for a sync, and the processor need not
constexpr size_t kWriteBytesMax = 4 * 1024 * 1024;  // of requests, together; a single one may be larger
constexpr std::chrono::seconds kWritePatience{60};
constexpr std::chrono::milliseconds kWritePause{20};

// An item that no table takes.
bool is_lasting(const api::Error& error) {
  return error.code == api::ErrorCode::kValidation || error.code == api::ErrorCode::kSerialization ||
         error.code == api::ErrorCode::kItemCollectionSizeLimitExceeded;
}

storage::Failure not_written(const api::Error& error) {
  return storage::Failure(storage::Error{is_lasting(error) ? storage::ErrorCode::kCorruption : storage::ErrorCode::kIo,
                                         "The table did not take an item: " + error.message,
                                         {}});
}

}  // namespace

struct TableFiller::Window {
  struct Write {
    api::RequestPtr request;
    std::string body;
    uint64_t number = 0;
  };
  // By who fills the table, as the next three.
  std::vector<Write> writes;
  std::unordered_map<std::string, size_t> keys;  // of writes: of one item only the last counts
  size_t bytes = 0;
  BuildPace::Clock::time_point began;

  // Answers come on other threads, perhaps after who waited has given up.
  std::mutex mutex;
  std::condition_variable changed;
  size_t missing = 0;  // by mutex, as the next two
  std::vector<std::pair<size_t, api::Error>> failed;
  BuildPace::Clock::time_point answered;  // the last write

  // `self`: this.
  static void start(const std::shared_ptr<Window>& self, const ArchiveClient& client, const std::vector<size_t>& numbers);
  bool wait() {
    std::unique_lock lock(mutex);
    return changed.wait_for(lock, kWritePause, [this] { return missing == 0; });
  }
};

void TableFiller::Window::start(const std::shared_ptr<Window>& self, const ArchiveClient& client,
                                const std::vector<size_t>& numbers) {
  {
    std::lock_guard lock(self->mutex);
    self->missing = numbers.size();
    self->failed.clear();
  }
  for (const size_t i : numbers) {
    client.start(self->writes[i].request, self->writes[i].body, [self, i](const api::Result<api::Answer>& result) {
      std::lock_guard lock(self->mutex);
      if (!result.ok()) self->failed.emplace_back(i, result.error());
      if (--self->missing != 0) return;
      self->answered = BuildPace::Clock::now();
      self->changed.notify_all();
    });
  }
}

ArchiveResult<void> TableFiller::begin() {
  const auto attempt = client_.begin_attempt(api::ArchiveStep::kRestoreBegun, table_.name);
  if (!attempt.ok()) return ArchiveFailure(attempt.error());
  if (*attempt == 0) return ArchiveFailure(ArchiveError{"The table is gone"});
  attempt_ = *attempt;
  return {};
}

archive::Result<void> TableFiller::refuse(uint64_t number, const api::Error& error) const {
  return refused_ && refused_(number, error) ? archive::Result<void>() : not_written(error);
}

void TableFiller::plan_next() {
  size_t piece = cluster::kBuildItems;
  for (room_ = 0; piece == cluster::kBuildItems && room_ < kWritesMax; room_ += piece) piece = client_.allowance();
  windows_max_ = room_ >= kWritesMax ? kWindowsMax : 1;
}

archive::Result<void> TableFiller::add(std::string_view line, uint64_t number) {
  std::string body = api::RestoreItem::body(table_.name, attempt_, line);
  api::json::Parser parser;
  const auto parsed = parser.parse(body);
  if (!parsed) return refuse(number, parsed.error());
  auto request = api::kRestoreItem.parse(*parsed, {});
  if (!request) return refuse(number, request.error());
  auto key = api::kRestoreItem.key(table_, **request);
  if (!key) return refuse(number, key.error());
  // What is under way may still be retried, and would come after this.
  while (std::ranges::any_of(under_way_, [&](const auto& window) { return window->keys.contains(*key); })) {
    if (auto done = finish_first(); !done) return done;
  }
  if (!next_) {
    next_ = std::make_shared<Window>();
    plan_next();
  }
  next_->bytes += body.size();
  const auto [known, first] = next_->keys.emplace(std::move(*key), next_->writes.size());
  Window::Write write{std::move(*request), std::move(body), number};
  if (first) {
    next_->writes.push_back(std::move(write));
  } else {
    next_->writes[known->second] = std::move(write);
  }
  return next_->writes.size() >= room_ || next_->bytes >= kWriteBytesMax ? send_next() : archive::Result<void>();
}

archive::Result<void> TableFiller::finish_first() {
  const std::shared_ptr<Window> window = under_way_.front();
  while (true) {
    while (!window->wait()) {
      if (client_.stopping()) return not_written(api::service_unavailable("The node is stopping", 0).error);
    }
    const bool patient = BuildPace::Clock::now() - window->began < kWritePatience;
    std::vector<size_t> again;
    for (const auto& [i, error] : window->failed) {
      if (is_lasting(error)) {
        if (auto done = refuse(window->writes[i].number, error); !done) return done;
      } else if (!patient) {
        return not_written(error);
      } else {
        again.push_back(i);
      }
    }
    if (again.empty()) break;
    if (!client_.wait(kWritePause)) return not_written(api::service_unavailable("The node is stopping", 0).error);
    Window::start(window, client_, again);
  }
  // Time that it shared with the one before counts once.
  client_.spent(std::max(window->answered - std::max(window->began, answered_), BuildPace::Clock::duration::zero()));
  answered_ = std::max(answered_, window->answered);
  ArchiveClient::add_progress(window->writes.size());
  under_way_.pop_front();
  return {};
}

archive::Result<void> TableFiller::finish_down_to(size_t windows) {
  while (under_way_.size() > windows) {
    if (auto done = finish_first(); !done) return done;
  }
  return {};
}

archive::Result<void> TableFiller::send_next() {
  if (!next_) return {};
  if (auto done = finish_down_to(windows_max_ - 1); !done) return done;
  std::vector<size_t> all(next_->writes.size());
  std::iota(all.begin(), all.end(), 0);
  next_->began = BuildPace::Clock::now();
  Window::start(next_, client_, all);
  under_way_.push_back(std::move(next_));
  next_ = nullptr;
  return {};
}

archive::Result<void> TableFiller::flush() {
  auto sent = send_next();
  return sent ? finish_down_to(0) : sent;
}

}  // namespace stator::actors
