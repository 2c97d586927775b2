// Bodies pass unchanged, so their encodings and checksums stay valid.
#include "server/serve/database_relay.h"

#include <algorithm>
#include <future>

#include "api/error.h"
#include "api/json_fields.h"
#include "model/text.h"
#include "net/client/http_transfer.h"
#include "net/http/admin_hint.h"
#include "server/output/terminal.h"
#include "server/remote/database_choice.h"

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
    if (name == net::kAdminPortHeader) response.add_header(kDatabasePerKeyHeader, "1");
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

net::HttpResponse relayed_response(net::HttpTransfer& transfer, const std::string& admin_hint) {
  if (transfer.fault() != net::HttpFault::kNone)
    return database_refusal("The database of this access key was dropped, or does not respond: " + transfer.cause());
  net::HttpResponse response = relayed_head(transfer.reply(), admin_hint);
  response.body = std::move(transfer.reply().body);
  return response;
}

std::string with_key_field(const std::string& json, const std::string& key) {
  api::json::Parser parser;
  const auto object = parser.parse(json);
  if (!object) return json;
  std::string text;
  api::json::Writer out(text);
  out.begin_object().key("key").string(printable(key));
  for (const auto field : api::json::object_of(*object)) out.key(field.key).raw(simdjson::minify(field.value));
  out.end_object();
  return text;
}

void relay_admin_call(net::HttpTransfer& transfer, DatabaseAdminCall& call, const std::string& admin_hint) {
  const auto deadline = std::chrono::steady_clock::now() + kRelayTimeout;
  transfer.start(call.method(), call.target(), {}, call.body(), deadline);
  while (transfer.running()) transfer.advance(deadline);
  call.add_response(relayed_response(transfer, admin_hint));
}

void relay_api_call(net::HttpTransfer& transfer, net::Exchange exchange, const std::string& admin_hint) {
  const net::HttpRequest& request = exchange.request();
  const char* method = request.method == net::Method::kPost      ? "POST"
                       : request.method == net::Method::kOptions ? "OPTIONS"
                                                                 : "GET";
  const auto deadline = std::chrono::steady_clock::now() + kRelayTimeout;
  const std::string_view body = request.method == net::Method::kPost ? request.body : std::string_view();
  transfer.start(method, std::string(request.target()), relayed_headers(request), body, deadline);
  while (transfer.running()) {
    if (transfer.has_head() && transfer.reply().header("content-type").value_or("").starts_with("text/event-stream"))
      return relay_live_tail(transfer, std::move(exchange));
    transfer.advance(deadline);
  }
  exchange.respond(relayed_response(transfer, admin_hint));
}

}  // namespace

net::HttpResponse database_refusal(std::string_view message) {
  net::HttpResponse response;
  response.status = 400;
  response.content_type = "application/x-amz-json-1.0";
  response.body = api::error_body(api::validation_error(std::string(message)).error);
  return response;
}

DatabaseAdminCall::DatabaseAdminCall(net::Exchange exchange, std::string target, size_t databases, std::string shown_key)
    : is_post_(exchange.request().method == net::Method::kPost),
      target_(std::move(target)),
      body_(is_post_ ? std::string_view(exchange.request().body) : std::string_view()),
      shown_key_(std::move(shown_key)),
      exchange_(std::move(exchange)),
      missing_(databases) {}

void DatabaseAdminCall::add_response(net::HttpResponse response) {
  const os::MutexLock lock(mutex_);
  if (response_.status == 200) response_ = std::move(response);
  if (--missing_ != 0) return;
  if (!shown_key_.empty() && response_.status == 200) response_.body = with_key_field(response_.body, shown_key_);
  exchange_.respond(std::move(response_));
}

DatabaseRelay::DatabaseRelay(std::unique_ptr<DatabaseProcess> process, std::string admin_hint)
    : process_(std::move(process)), admin_hint_(std::move(admin_hint)) {}

DatabaseRelay::~DatabaseRelay() { request_stop(); }

void DatabaseRelay::enqueue(Call call) {
  const os::MutexLock lock(mutex_);
  if (calls_.size() >= idle_threads_ && threads_.size() < kThreadsMax)
    threads_.emplace_back([this](const std::stop_token& stop) { work(stop); });
  calls_.push_back(std::move(call));
  changed_.notify_one();
}

bool DatabaseRelay::is_idle_since(std::chrono::steady_clock::time_point time) {
  const os::MutexLock lock(mutex_);
  return calls_.empty() && idle_threads_ == threads_.size() && last_use_ <= time;
}

// After a stop it still returns the calls that wait, so that each gets its error.
std::optional<DatabaseRelay::Call> DatabaseRelay::next_call(const std::stop_token& stop) {
  os::MutexLock lock(mutex_);
  last_use_ = std::chrono::steady_clock::now();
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
  const DatabaseProcess::StartResult& addresses = process_->await_start();
  std::optional<net::HttpTransfer> to_api, to_admin;
  while (auto call = next_call(stop)) {
    if (!addresses) {
      net::HttpResponse refusal = database_refusal("The database of this access key did not start: " + addresses.error());
      call->admin ? call->admin->add_response(std::move(refusal)) : call->exchange.respond(std::move(refusal));
      continue;
    }
    const bool is_admin = call->admin != nullptr;
    std::optional<net::HttpTransfer>& transfer = is_admin ? to_admin : to_api;
    if (!transfer) transfer.emplace(is_admin ? addresses->admin : addresses->api, net::ServerTrust{}, kRelayedBytesMax);
    {
      const std::stop_callback cancel(stop, [&] { transfer->cancel(); });
      if (is_admin) {
        relay_admin_call(*transfer, *call->admin, admin_hint_);
      } else {
        relay_api_call(*transfer, std::move(call->exchange), admin_hint_);
      }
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
  if (std::chrono::steady_clock::now() >= kill_time_) process_->kill();
  const os::MutexLock lock(mutex_);
  return ended_threads_ == threads_.size() && process_->has_ended();
}

}  // namespace stator::server
