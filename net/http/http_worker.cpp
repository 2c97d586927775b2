// The io thread: its loop, its mailbox, the sweep over deadlines, and Exchange, which is the other end of the
// mailbox.
#include "net/http/http_worker.h"

#include <pthread.h>

#include <boost/asio/post.hpp>

#include "model/assert.h"
#include "model/backoff.h"
#include "net/http/http_connection.h"
#include "net/socket/input_age.h"
#include "os/executor.h"
#include "os/random.h"
#include "os/wall_clock.h"

namespace stator::net {
namespace {

constexpr size_t kFreeExchangesMax = 64;

// Of the worker whose io thread this is. A mailbox's address is not used again while an exchange of it is
// about, a worker's might be.
thread_local const Mailbox* t_mailbox = nullptr;

}  // namespace

// --- Mailbox

void Mailbox::post(std::unique_ptr<ExchangeState> state) {
  const std::lock_guard worker_lock(worker_mutex_);
  // Under the lock: the worker cannot go between the look and the post. A dropped state goes with this call.
  if (worker_ == nullptr) return;
  {
    const std::lock_guard lock(mutex_);
    posted_.push_back(std::move(state));
    if (posted_.size() != 1) return;
  }
  boost::asio::post(worker_->io(), [worker = worker_] { worker->drain_mailbox(); });
}

bool Mailbox::post_work(std::function<void()> work) {
  const std::lock_guard worker_lock(worker_mutex_);
  if (worker_ != nullptr) boost::asio::post(worker_->io(), std::move(work));
  return worker_ != nullptr;
}

void Mailbox::take(std::vector<std::unique_ptr<ExchangeState>>& out) {
  STATOR_ASSERT(out.empty(), "what was taken before is dealt with");
  const std::lock_guard lock(mutex_);
  out.swap(posted_);
}

void Mailbox::close() {
  std::vector<std::unique_ptr<ExchangeState>> dropped;
  const std::scoped_lock lock(worker_mutex_, mutex_);
  worker_ = nullptr;
  dropped.swap(posted_);
}

// --- Exchange

Exchange::Exchange() = default;
Exchange::Exchange(std::unique_ptr<ExchangeState> state) : state_(std::move(state)) {}
Exchange::Exchange(Exchange&&) noexcept = default;
Exchange& Exchange::operator=(Exchange&& other) noexcept {
  if (this != &other) {
    Exchange dropped(std::move(state_));
    state_ = std::move(other.state_);
  }
  return *this;
}
Exchange::~Exchange() {
  if (state_ == nullptr) return;
  HttpResponse response;
  response.status = 500;
  respond(std::move(response));
}

HttpRequest& Exchange::request() { return state_->request; }
const std::shared_ptr<os::RequestTrace>& Exchange::trace() const { return state_->trace; }
std::string& Exchange::user() { return state_->user; }
size_t Exchange::worker() const { return state_->worker_index; }
const std::shared_ptr<MemoryBudget>& Exchange::budget() const { return state_->charge.budget(); }
bool Exchange::is_aside() const { return state_->home != nullptr; }
bool Exchange::charge(uint64_t bytes) { return state_->charge.try_grow_or_alone(bytes); }
void Exchange::charge_always(uint64_t bytes) { state_->charge.grow(bytes); }
void Exchange::give_back(uint64_t bytes) { state_->charge.shrink(bytes); }
uint64_t Exchange::charged_bytes() const { return state_->charge.bytes(); }

void Exchange::respond(HttpResponse response) {
  STATOR_ASSERT(state_ != nullptr, "an exchange is answered once");
  state_->response = std::move(response);
  state_->step.reset();
  if (state_->mailbox.get() == t_mailbox) {
    HttpWorker& worker = *state_->worker;
    return worker.deliver(std::move(state_));
  }
  const std::shared_ptr<Mailbox> mailbox = state_->mailbox;
  mailbox->post(std::move(state_));
}

std::optional<size_t> Exchange::begin(const HttpResponse& head) {
  const auto connection = state_->connection.lock();
  return connection ? connection->begin_endless(head) : std::nullopt;
}

std::optional<size_t> Exchange::send(std::string_view part) {
  const auto connection = state_->connection.lock();
  return connection ? connection->send_part(part) : std::nullopt;
}

void Exchange::resume(UniqueFunction<void(Exchange)> step) {
  STATOR_ASSERT(state_ != nullptr && step, "an exchange that is not answered, and something to do");
  state_->step = std::move(step);
  if (state_->mailbox.get() == t_mailbox) {
    HttpWorker& worker = *state_->worker;
    return worker.deliver(std::move(state_));
  }
  const std::shared_ptr<Mailbox> mailbox = state_->mailbox;
  mailbox->post(std::move(state_));
}

void Exchange::move_aside(UniqueFunction<void(Exchange)> step) {
  STATOR_ASSERT(state_->mailbox.get() == t_mailbox && !is_aside(), "an exchange moves once, from its io thread");
  state_->step = std::move(step);
  HttpWorker& worker = *state_->worker;
  worker.move_aside(std::move(state_));
}

// --- HttpWorker

HttpWorker::HttpWorker(std::shared_ptr<HttpShared> shared, size_t index)
    : shared_(std::move(shared)),
      index_(index),
      io_(1),
      work_(io_.get_executor()),
      sweep_timer_(io_),
      mailbox_(std::make_shared<Mailbox>(*this)) {}

HttpWorker::~HttpWorker() {
  STATOR_ASSERT(!thread_.joinable(), "join() comes before the end");
  mailbox_->close();
}

void HttpWorker::start() {
  boost::asio::post(io_, [this] { sweep(); });
  thread_ = std::thread([this] {
    t_mailbox = mailbox_.get();
    const std::string name = shared_->thread_name + "-" + std::to_string(index_);
    pthread_setname_np(pthread_self(), name.c_str());
    os::Executor executor(name, may_be_slow() ? os::Executor::Backlog::kReported : os::Executor::Backlog::kWhileBusy,
                          shared_->thread_name == "admin" ? os::Executor::kBackground : model::Stage::kExecutors);
    const os::RunningJob running(executor);
    run();
    t_mailbox = nullptr;
  });
}

// A side thread is there for long work, and no client waits for a slow page of the admin port.
bool HttpWorker::may_be_slow() const { return index_ >= shared_->threads || shared_->thread_name == "admin"; }

// Takes all that is ready before it sleeps again, up to a bound, and tells the handler after each such batch.
void HttpWorker::run() {
  if (!may_be_slow()) shared_->handler->thread_started(index_, std::bind_front(&Mailbox::post_work, mailbox_));
  while (io_.run_one() != 0) {
    os::RunningJob::next();
    for (int taken = 1; taken < kBatchMax && io_.poll_one() != 0; ++taken) os::RunningJob::next();
    // Answers may come at once, and with them the next requests of their connections.
    for (shared_->handler->end_of_batch(index_); !dirty_.empty(); shared_->handler->end_of_batch(index_)) flush_dirty();
  }
}

void HttpWorker::drain() {
  boost::asio::post(io_, [this] {
    draining_ = true;
    const auto connections = connections_;  // closing changes the set
    for (const auto& connection : connections) connection->drain();
    flush_dirty();
    const std::lock_guard lock(empty_mutex_);
    is_empty_ = connections_.empty();
    empty_.notify_all();
  });
}

bool HttpWorker::wait_until_empty(std::chrono::steady_clock::time_point deadline) {
  std::unique_lock lock(empty_mutex_);
  return empty_.wait_until(lock, deadline, [this] { return is_empty_; });
}

void HttpWorker::join() {
  if (!thread_.joinable()) return;
  boost::asio::post(io_, [this] {
    stopping_ = true;
    sweep_timer_.cancel();
    loop_delay_.cancel();
    const auto connections = connections_;
    for (const auto& connection : connections) connection->close();
    dirty_.clear();
    mailbox_->close();
    work_.reset();  // the aborted operations' handlers run, then the loop ends
  });
  thread_.join();
  if (side_) side_->join();
}

void HttpWorker::adopt(StreamSocket socket, std::string client) {
  if (stopping_ || draining_) {
    shared_->open_connections.fetch_sub(1, std::memory_order_relaxed);
    return socket.close();
  }
  auto connection = std::make_shared<HttpConnection>(*this, std::move(socket), std::move(client));
  connections_.insert(connection);
  shared_->clients.add(connection->source());
  connection->start();
  flush_dirty();
}

void HttpWorker::submit(HttpRequest request, UniqueFunction<void(HttpResponse)> done) {
  if (stopping_ || draining_) return done(shared_->handler->refusal(Refusal::kOverloaded));
  std::unique_ptr<ExchangeState> state = new_exchange();
  if (!state->charge.try_grow_or_alone(request.head_bytes() + request.body.size()))
    return done(shared_->handler->refusal(Refusal::kOverloaded));
  state->request = std::move(request);
  state->submitter = std::move(done);
  state->trace = std::make_shared<os::RequestTrace>(os::WorkClock::now());
  shared_->handler->handle(Exchange(std::move(state)));
}

void HttpWorker::move_aside(std::unique_ptr<ExchangeState> state) {
  if (!side_) {
    auto side = std::make_unique<HttpWorker>(shared_, shared_->threads + index_);
    side->start();
    side_ = std::move(side);
  }
  state->home = std::exchange(state->mailbox, side_->mailbox_);
  state->worker = side_.get();
  state->worker_index = side_->index_;
  side_->mailbox_->post(std::move(state));
}

bool HttpWorker::evict(bool holding, const HttpConnection* spared) {
  std::shared_ptr<HttpConnection> oldest;
  for (const auto& connection : connections_) {
    if (connection.get() == spared || !connection->waits_for_client() || (holding && !connection->holds_memory())) continue;
    if (!oldest || connection->waiting_since() < oldest->waiting_since()) oldest = connection;
  }
  if (oldest) oldest->close();
  return oldest != nullptr;
}

std::shared_ptr<HttpConnection> HttpWorker::longest_idle(std::chrono::steady_clock::time_point before) const {
  const std::shared_ptr<HttpConnection>* oldest = nullptr;
  for (const auto& connection : connections_) {
    if (connection->waiting_since() >= before || !connection->is_idle() || connection->has_unread_input()) continue;
    oldest = &connection;
    before = connection->waiting_since();
  }
  return oldest == nullptr ? nullptr : *oldest;
}

void HttpWorker::forget(const std::shared_ptr<HttpConnection>& connection) {
  if (connections_.erase(connection) == 0) return;
  shared_->clients.remove(connection->source());
  shared_->open_connections.fetch_sub(1, std::memory_order_relaxed);
  if (!draining_ || !connections_.empty()) return;
  const std::lock_guard lock(empty_mutex_);
  is_empty_ = true;
  empty_.notify_all();
}

std::unique_ptr<ExchangeState> HttpWorker::new_exchange() {
  time_slice_.count();
  std::unique_ptr<ExchangeState> state;
  if (free_.empty()) {
    state = std::make_unique<ExchangeState>();
    state->mailbox = mailbox_;
    state->worker = this;
    state->worker_index = index_;
    state->charge = MemoryCharge(shared_->budget);
  } else {
    state = std::move(free_.back());
    free_.pop_back();
  }
  return state;
}

void HttpWorker::recycle(std::unique_ptr<ExchangeState> state) {
  state->charge.release();
  if (free_.size() >= kFreeExchangesMax) return;
  state->request.clear();
  state->user.clear();
  state->trace.reset();
  static_cast<void>(std::exchange(state->response, HttpResponse{}));  // an assignment would keep the memory
  state->step.reset();
  state->connection.reset();
  free_.push_back(std::move(state));
}

void HttpWorker::deliver(std::unique_ptr<ExchangeState> state) {
  if (state->step) {
    UniqueFunction<void(Exchange)> step = std::move(state->step);
    step(Exchange(std::move(state)));
    return;
  }
  if (const std::shared_ptr<Mailbox> home = std::move(state->home)) {
    state->mailbox = home;
    return home->post(std::move(state));
  }
  state->worker = this;  // it may come back from the side thread
  state->worker_index = index_;
  if (const auto connection = state->connection.lock()) {
    connection->answer(std::move(state->response), std::move(state->charge));
    state->charge = MemoryCharge(shared_->budget);
  } else if (state->submitter) {
    std::exchange(state->submitter, {})(std::move(state->response));
  }
  recycle(std::move(state));
}

void HttpWorker::drain_mailbox() {
  mailbox_->take(inbox_);
  for (auto& state : inbox_) deliver(std::move(state));
  inbox_.clear();
  flush_dirty();
}

void HttpWorker::flush_dirty() {
  // Flushing may make others dirty (a connection that reads on answers at once), so the list may grow
  // meanwhile.
  for (size_t i = 0; i < dirty_.size(); ++i) {
    const auto connection = std::move(dirty_[i]);
    connection->flush();
  }
  dirty_.clear();
}

std::chrono::steady_clock::time_point HttpWorker::last_stall(std::chrono::steady_clock::time_point now) {
  if (now >= sweep_timer_.expiry() + kStallMin) last_stall_ = now;
  return last_stall_;
}

// A pool opens its connections together, and should not have to renew them together.
std::chrono::steady_clock::time_point HttpWorker::retirement_time(std::chrono::steady_clock::time_point now) const {
  if (limits().age_max.count() == 0) return std::chrono::steady_clock::time_point::max();
  return now + model::with_jitter(limits().age_max, os::random<uint64_t>());
}

void HttpWorker::sweep() {
  if (stopping_) return;
  const auto now = std::chrono::steady_clock::now();
  last_stall(now);  // before the timer is set again
  std::vector<std::shared_ptr<HttpConnection>> overdue;  // closing changes the set
  for (const auto& connection : connections_) {
    if (connection->overdue(now)) overdue.push_back(connection);
  }
  for (const auto& connection : overdue) connection->on_deadline();
  shared_->handler->tick(index_, now);
  if (!may_be_slow()) time_slice_.adjust(now);
  flush_dirty();
  sweep_timer_.expires_at(now + limits().sweep_interval);
  sweep_timer_.async_wait([this](const boost::system::error_code& error) {
    if (!error) sweep();
  });
}

const std::string& HttpWorker::date() {
  const int64_t now = os::system_clock_coarse_seconds();
  if (now != date_seconds_) {
    date_seconds_ = now;
    date_ = http_date(now);
  }
  return date_;
}

}  // namespace stator::net
