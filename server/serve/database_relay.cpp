// Bodies pass unchanged, so their encodings and checksums stay valid.
#include "server/serve/database_relay.h"

#include <algorithm>

#include "api/error.h"
#include "model/text.h"
#include "net/client/http_transfer.h"
#include "net/http/admin_hint.h"

namespace stator::server {
namespace {

constexpr size_t kRelayedBytesMax = 256 * 1024 * 1024;
constexpr size_t kTailBacklogBytesMax = 16 * 1024 * 1024;
constexpr std::chrono::minutes kRelayTimeout{10};  // a reset may load any amount of data
constexpr std::chrono::seconds kDatabaseStopTimeout{5};

// Each side writes these for its own connection. `name` is in lower case.
bool is_connection_header(std::string_view name) {
  constexpr std::string_view kNames[] = {"connection", "keep-alive", "content-length", "transfer-encoding", "expect", "upgrade"};
  return name.starts_with(':') || std::ranges::count(kNames, name) != 0;
}

net::HttpClient::Headers relayed_headers(const net::HttpRequest& request) {
  net::HttpClient::Headers headers;
  for (size_t i = 0; i < request.header_count(); ++i) {
    const auto [given, value] = request.header_at(i);
    const std::string name = model::lower_case(given);
    if (!is_connection_header(name)) headers.emplace_back(name == "host" ? "Host" : name, value);
  }
  return headers;
}

net::HttpResponse relayed_head(const net::HttpReply& reply, const std::string& admin_hint) {
  net::HttpResponse response;
  response.status = static_cast<uint16_t>(reply.status);
  for (const auto& [given, value] : reply.headers) {
    const std::string name = model::lower_case(given);
    if (is_connection_header(name) || name == "date" || name == "server") continue;
    response.add_header(given, name == net::kAdminPortHeader ? admin_hint : value);
  }
  return response;
}

// Waits while the exchange's io thread writes. The exchange is empty afterwards if its client is gone, or does not read.
void write_on_io_thread(net::Exchange& exchange, std::function<std::optional<size_t>(net::Exchange&)> write) {
  std::promise<net::Exchange> returned;
  std::future<net::Exchange> back = returned.get_future();
  exchange.resume([write = std::move(write), returned = std::move(returned)](net::Exchange there) mutable {
    const auto backlog = write(there);
    returned.set_value(backlog && *backlog <= kTailBacklogBytesMax ? std::move(there) : net::Exchange());
  });
  try {
    exchange = back.get();
  } catch (const std::future_error&) {
    // The port has closed.
  }
}

void relay_live_tail(net::HttpTransfer& transfer, net::Exchange exchange) {
  write_on_io_thread(exchange, [head = relayed_head(transfer.reply(), {})](net::Exchange& there) { return there.begin(head); });
  while (exchange) {
    write_on_io_thread(exchange,
                       [part = std::exchange(transfer.reply().body, {}), goes_on = transfer.running()](net::Exchange& there) {
                         const auto backlog = there.send(part);
                         return goes_on ? backlog : std::nullopt;
                       });
    if (exchange) transfer.advance(std::chrono::steady_clock::now() + kRelayTimeout);
  }
}

void relay_call(net::HttpTransfer& transfer, net::Exchange exchange, const std::string& admin_target,
                const std::string& admin_hint) {
  const net::HttpRequest& request = exchange.request();
  const char* method = request.method == net::Method::kPost      ? "POST"
                       : request.method == net::Method::kOptions ? "OPTIONS"
                                                                 : "GET";
  const auto deadline = std::chrono::steady_clock::now() + kRelayTimeout;
  const std::string_view body = request.method == net::Method::kPost ? request.body : std::string_view();
  if (admin_target.empty()) {
    transfer.start(method, std::string(request.target()), relayed_headers(request), body, deadline);
  } else {
    transfer.start(method, admin_target, {}, body, deadline);
  }
  while (transfer.running()) {
    if (transfer.has_head() && transfer.reply().header("content-type").value_or("").starts_with("text/event-stream"))
      return relay_live_tail(transfer, std::move(exchange));
    transfer.advance(deadline);
  }
  if (transfer.fault() != net::HttpFault::kNone)
    return exchange.respond(
        database_refusal("The database of this access key was dropped, or does not respond: " + transfer.cause()));
  net::HttpResponse response = relayed_head(transfer.reply(), admin_hint);
  response.body = std::move(transfer.reply().body);
  exchange.respond(std::move(response));
}

}  // namespace

net::HttpResponse database_refusal(std::string_view message) {
  net::HttpResponse response;
  response.status = 400;
  response.content_type = "application/x-amz-json-1.0";
  response.body = api::error_body(api::validation_error(std::string(message)).error);
  return response;
}

DatabaseRelay::DatabaseRelay(std::unique_ptr<DatabaseProcess> process, std::string admin_hint)
    : process_(std::move(process)),
      admin_hint_(std::move(admin_hint)),
      addresses_(std::async(std::launch::async, [this] { return process_->await_addresses(); })) {}

DatabaseRelay::~DatabaseRelay() { request_stop(); }

void DatabaseRelay::relay(net::Exchange exchange, std::string admin_target) {
  const os::MutexLock lock(mutex_);
  if (calls_.size() >= idle_threads_ && threads_.size() < kThreadsMax)
    threads_.emplace_back([this](const std::stop_token& stop) { work(stop); });
  calls_.push_back({std::move(exchange), std::move(admin_target)});
  changed_.notify_one();
}

// After a stop it still returns the calls that wait, so that each gets its error.
std::optional<DatabaseRelay::Call> DatabaseRelay::next_call(const std::stop_token& stop) {
  os::MutexLock lock(mutex_);
  ++idle_threads_;
  changed_.wait(lock, stop, [&]() REQUIRES(mutex_) { return !calls_.empty(); });
  --idle_threads_;
  if (calls_.empty()) {
    ++ended_threads_;
    return std::nullopt;
  }
  Call call = std::move(calls_.front());
  calls_.pop_front();
  return call;
}

void DatabaseRelay::work(const std::stop_token& stop) {
  const std::optional<DatabaseAddresses>& addresses = addresses_.get();
  std::optional<net::HttpTransfer> to_api, to_admin;
  while (auto call = next_call(stop)) {
    if (!addresses) {
      call->exchange.respond(database_refusal("The database of this access key did not start: see the server's log"));
      continue;
    }
    const bool is_admin = !call->admin_target.empty();
    std::optional<net::HttpTransfer>& transfer = is_admin ? to_admin : to_api;
    if (!transfer) transfer.emplace(is_admin ? addresses->admin : addresses->api, net::ServerTrust{}, kRelayedBytesMax);
    {
      const std::stop_callback cancel(stop, [&] { transfer->cancel(); });
      relay_call(*transfer, std::move(call->exchange), call->admin_target, admin_hint_);
    }
    if (transfer->running()) transfer.reset();  // a live tail whose client has left
  }
}

void DatabaseRelay::request_stop() {
  kill_time_ = std::chrono::steady_clock::now() + kDatabaseStopTimeout;
  for (std::jthread& thread : threads_) thread.request_stop();
  process_->request_stop();
}

bool DatabaseRelay::has_stopped() {
  const os::MutexLock lock(mutex_);
  return ended_threads_ == threads_.size() && (process_->has_ended() || std::chrono::steady_clock::now() >= kill_time_);
}

}  // namespace stator::server
