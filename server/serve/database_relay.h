// DatabaseRelay: passes requests to one DatabaseProcess, and its responses back. Each request under way takes one of the relay's
// own threads, so a slow database delays no other. One thread at a time calls it; only the destructor blocks.
#pragma once

#include <chrono>
#include <condition_variable>
#include <deque>
#include <future>
#include <thread>

#include "net/http/exchange.h"
#include "os/mutex.h"
#include "server/serve/database_process.h"

namespace stator::server {

// An error that SDKs show without retrying, and that has the field "message" as those of the admin port do.
net::HttpResponse database_refusal(std::string_view message);

class DatabaseRelay {
 public:
  static constexpr size_t kThreadsMax = 128;

  // `admin_hint` replaces the database's own (net/http/admin_hint.h).
  DatabaseRelay(std::unique_ptr<DatabaseProcess> process, std::string admin_hint);
  ~DatabaseRelay();

  // Sends it to the API, or to `admin_target` on the admin port if that is not empty. It waits while the database starts.
  void relay(net::Exchange exchange, std::string admin_target = {});
  bool is_starting() const { return addresses_.wait_for(std::chrono::seconds(0)) != std::future_status::ready; }
  // Null while it starts, and if that has failed.
  const DatabaseAddresses* addresses() const { return is_starting() || !addresses_.get() ? nullptr : &*addresses_.get(); }
  DatabaseProcess& process() { return *process_; }

  // Ends the process and the requests under way. No relay() may follow.
  void request_stop();
  // Whether the destructor would return at once. REQUIRES: request_stop() was called.
  bool has_stopped();

 private:
  struct Call {
    net::Exchange exchange;
    std::string admin_target;
  };

  void work(const std::stop_token& stop);
  std::optional<Call> next_call(const std::stop_token& stop);

  const std::unique_ptr<DatabaseProcess> process_;
  const std::string admin_hint_;
  const std::shared_future<std::optional<DatabaseAddresses>> addresses_;
  std::chrono::steady_clock::time_point kill_time_;

  os::Mutex mutex_;
  std::condition_variable_any changed_;
  std::deque<Call> calls_ GUARDED_BY(mutex_);  // bounded by the port's connections and memory
  size_t idle_threads_ GUARDED_BY(mutex_) = 0;
  size_t ended_threads_ GUARDED_BY(mutex_) = 0;
  std::vector<std::jthread> threads_;
};

}  // namespace stator::server
