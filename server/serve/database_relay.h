// DatabaseRelay: passes requests to one DatabaseProcess, and its responses back. Each request under way takes one of the relay's
// own threads, so a slow database delays no other. One thread at a time calls it; only the destructor blocks.
#pragma once

#include <chrono>
#include <condition_variable>
#include <deque>
#include <optional>
#include <thread>

#include "net/http/exchange.h"
#include "os/mutex.h"
#include "server/serve/database_process.h"

namespace stator::server {

// An error that SDKs show without retrying, and that has the field "message" as those of the admin port do.
net::HttpResponse database_refusal(std::string_view message);

// A request to the admin ports of one or several databases. Thread-safe.
class DatabaseAdminCall {
 public:
  // If `shown_key` is not empty, a successful response gets it as the field "key".
  DatabaseAdminCall(net::Exchange exchange, std::string target, size_t databases, std::string shown_key = {});

  const char* method() const { return is_post_ ? "POST" : "GET"; }
  const std::string& target() const { return target_; }
  const std::string& body() const { return body_; }
  // Call it once for each database. After the last, the client gets the first failure, or else the last response.
  void add_response(net::HttpResponse response);

 private:
  const bool is_post_;
  const std::string target_;
  const std::string body_;
  const std::string shown_key_;

  os::Mutex mutex_;
  net::Exchange exchange_ GUARDED_BY(mutex_);
  size_t missing_ GUARDED_BY(mutex_);
  net::HttpResponse response_ GUARDED_BY(mutex_);
};

class DatabaseRelay {
 public:
  static constexpr size_t kThreadsMax = 128;

  // `admin_hint` replaces the database's own (net/http/admin_hint.h).
  DatabaseRelay(std::unique_ptr<DatabaseProcess> process, std::string admin_hint);
  ~DatabaseRelay();

  // These send it to the API and to the admin port. It waits while the database starts.
  void relay(net::Exchange exchange) { enqueue({std::move(exchange), nullptr}); }
  void relay(std::shared_ptr<DatabaseAdminCall> call) { enqueue({{}, std::move(call)}); }
  // Whether no request has been under way since `time`.
  bool is_idle_since(std::chrono::steady_clock::time_point time);
  DatabaseProcess& process() { return *process_; }

  // Ends the process and the requests under way. No relay() may follow.
  void request_stop();
  // Whether the destructor would return at once. Kills a process that takes too long. REQUIRES: request_stop() was called.
  bool has_stopped();

 private:
  struct Call {
    net::Exchange exchange;  // empty if `admin` is set
    std::shared_ptr<DatabaseAdminCall> admin;
  };

  void enqueue(Call call);
  void work(const std::stop_token& stop);
  std::optional<Call> next_call(const std::stop_token& stop);

  const std::unique_ptr<DatabaseProcess> process_;
  const std::string admin_hint_;
  std::chrono::steady_clock::time_point kill_time_;

  os::Mutex mutex_;
  std::condition_variable_any changed_;
  std::deque<Call> calls_ GUARDED_BY(mutex_);  // bounded by the port's connections and memory
  size_t idle_threads_ GUARDED_BY(mutex_) = 0;
  size_t ended_threads_ GUARDED_BY(mutex_) = 0;
  std::chrono::steady_clock::time_point last_use_ GUARDED_BY(mutex_) = std::chrono::steady_clock::now();
  std::vector<std::jthread> threads_;
};

}  // namespace stator::server
