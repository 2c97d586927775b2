// A call in flight, the list that keeps its deadline, and the callback that ends it.
#include "net/gateway/dispatched_calls.h"

#include <atomic>
#include <optional>
#include <utility>

#include "model/assert.h"
#include "net/gateway/answer_cost.h"
#include "net/gateway/request_kinds.h"

namespace stator::net {
namespace {

constexpr uint64_t kLargeAnswerBytes = 64 * 1024;
// Results that hold more memory are written on the side thread.
constexpr uint64_t kShortAnswerBytes = 1024 * 1024;

}  // namespace

// Held by its list and by its Completion. Whoever claims it first, the dispatcher's answer or the deadline,
// has the exchange; the other finds that it is too late.
struct DispatchedCalls::Call {
  // Constant once it is dispatched.
  size_t worker = 0;
  const ServedOperation* served = nullptr;
  api::RequestPtr request;
  std::chrono::steady_clock::time_point start;
  std::chrono::steady_clock::time_point give_up_at;
  MemoryCharge search_charge;

  // The claimer's.
  Exchange exchange;
  std::optional<api::Result<api::Answer>> result;
  uint64_t answer_bytes = 0;  // charged for `result`

  // CallList's: the io thread's.
  std::shared_ptr<Call> self;  // set while in the list
  Call* before = nullptr;
  Call* after = nullptr;

  bool claim() { return !claimed.exchange(true, std::memory_order_acq_rel); }
  std::atomic<bool> claimed{false};
};

class DispatchedCalls::CallList {
 public:
  CallList() = default;
  CallList(const CallList&) = delete;
  CallList& operator=(const CallList&) = delete;
  ~CallList() {
    while (first_ != nullptr) remove(*first_);
  }

  void add(const std::shared_ptr<Call>& call) {
    STATOR_ASSERT(call->self == nullptr, "in one list at a time");
    call->self = call;
    call->before = last_;
    (last_ == nullptr ? first_ : last_->after) = call.get();
    last_ = call.get();
  }
  // Does nothing where it is not in the list. Returns the list's hold on it.
  std::shared_ptr<Call> remove(Call& call) {
    if (call.self == nullptr) return nullptr;
    (call.before == nullptr ? first_ : call.before->after) = call.after;
    (call.after == nullptr ? last_ : call.after->before) = call.before;
    call.before = call.after = nullptr;
    return std::move(call.self);
  }
  Call* front() const { return first_; }

 private:
  Call* first_ = nullptr;
  Call* last_ = nullptr;
};

// What one io thread of the gateway has for itself.
struct alignas(64) DispatchedCalls::Worker {
  CallList calls;
  std::unique_ptr<DispatchBatch> batch;  // null: the dispatcher has no use for one
};

// The Done of a call. Dropped uncalled, it answers InternalServerError.
class DispatchedCalls::Completion {
 public:
  Completion(DispatchedCalls& owner, std::shared_ptr<Call> call) : owner_(&owner), call_(std::move(call)) {}
  Completion(Completion&&) noexcept = default;
  Completion& operator=(Completion&&) = delete;
  ~Completion();
  void operator()(api::Result<api::Answer> result);

 private:
  void complete(api::Result<api::Answer> result);

  DispatchedCalls* owner_;  // touched on the io thread only, in whose time the gateway lives
  std::shared_ptr<Call> call_;
};

DispatchedCalls::DispatchedCalls(const GatewayOptions& options, Dispatcher& dispatcher, Responder& responder,
                                 GatewayMetrics& metrics)
    : grace_(options.grace), dispatcher_(dispatcher), responder_(responder), metrics_(metrics) {
  for (size_t i = 0; i < options.threads(); ++i) {
    workers_.push_back(std::make_unique<Worker>());
    workers_.back()->batch = dispatcher_.new_batch();
  }
}

DispatchedCalls::~DispatchedCalls() = default;

void DispatchedCalls::dispatch(Exchange exchange, const ServedOperation& served, api::RequestPtr request, CallContext&& context,
                               std::chrono::steady_clock::time_point start, Dispatcher* filter) {
  auto call = std::make_shared<Call>();
  // Searches may wait for seconds, and must leave most of the memory to other requests.
  if (served.is_search) {
    if (search_memory_->used() >= exchange.budget()->bytes_max() / 3) {
      const auto refusal = api::service_unavailable("Too many vector searches are in progress", kRetryAfterMs);
      return responder_.error(std::move(exchange), &served, refusal.error, request.get());
    }
    call->search_charge = MemoryCharge(search_memory_);
    call->search_charge.grow(exchange.charged_bytes());
  }
  const size_t worker = call->worker = exchange.worker();
  const bool is_aside = exchange.is_aside();
  call->served = &served;
  call->request = request;
  call->start = start;
  call->give_up_at = context.deadline + grace_;
  call->exchange = std::move(exchange);
  workers_[call->worker]->calls.add(call);
  context.batch = workers_[call->worker]->batch.get();
  Dispatcher& next = filter != nullptr ? *filter : dispatcher_;
  next.execute(std::move(request), std::move(context), Completion(*this, std::move(call)));
  // Nobody else wakes an actor that waits for the flush, and a side thread's next request may take long to parse.
  if (is_aside) flush(worker);
}

void DispatchedCalls::finish(const std::shared_ptr<Call>& call, Exchange exchange) {
  workers_[call->worker]->calls.remove(*call);
  try {
    if (call->answer_bytes > kShortAnswerBytes && !exchange.is_aside())
      return exchange.move_aside([this, call](Exchange moved) { respond_result(*call, std::move(moved)); });
    // What the last requests woke is not to wait until a large answer is written.
    if (call->answer_bytes >= kLargeAnswerBytes) flush(call->worker);
    respond_result(*call, std::move(exchange));
  } catch (const std::exception& exception) {
    metrics_.record_exception(exception);
  }
}

void DispatchedCalls::respond_result(const Call& call, Exchange exchange) {
  try {
    // What the answer holds goes with the call, in a moment.
    exchange.give_back(call.answer_bytes);
    if (!call.result->ok()) return responder_.error(std::move(exchange), call.served, call.result->error(), call.request.get());
    responder_.answer(std::move(exchange), *call.served, *call.request, call.result->value(), call.start);
  } catch (const std::exception& exception) {
    metrics_.record_exception(exception);
  }
}

void DispatchedCalls::set_thread(size_t worker, PostToThread post) {
  if (workers_[worker]->batch) workers_[worker]->batch->set_thread(std::move(post));
}

void DispatchedCalls::flush(size_t worker) {
  if (workers_[worker]->batch) workers_[worker]->batch->flush();
}

void DispatchedCalls::expire(size_t worker, std::chrono::steady_clock::time_point now) {
  // In the order of their deadlines, since all have the same time.
  CallList& calls = workers_[worker]->calls;
  while (Call* call = calls.front()) {
    if (call->give_up_at > now) return;
    const std::shared_ptr<Call> kept = calls.remove(*call);
    // Else the answer is on its way through the mailbox.
    if (!kept->claim()) continue;
    const auto& served = *kept->served;
    responder_.error(std::move(kept->exchange), &served,
                     api::internal_error("The request was not answered in time; its outcome is unknown").error,
                     kept->request.get());
  }
}

// Counts what waits for the io thread: many small requests may ask for much. A read that finds no room is
// refused after all; what a write did is told whatever it costs.
void DispatchedCalls::charge_answer(Call& call) {
  const uint64_t bytes = call.result->ok() ? answer_cost(call.result->value()) : answer_cost(call.result->error());
  call.exchange.trace()->results().release();
  if (bytes <= kAnswerCountedBytes) return;
  if (is_read(*call.request)) {
    if (!call.exchange.charge(bytes)) {
      call.result.emplace(api::service_unavailable("Too many answers are in memory", kRetryAfterMs));
      return;
    }
  } else {
    call.exchange.charge_always(bytes);
  }
  call.answer_bytes = bytes;
}

// --- Completion

DispatchedCalls::Completion::~Completion() {
  if (call_) complete(api::internal_error("The request was dropped; its outcome is unknown"));
}

void DispatchedCalls::Completion::operator()(api::Result<api::Answer> result) {
  STATOR_ASSERT(call_ != nullptr, "a request is answered once");
  complete(std::move(result));
}

void DispatchedCalls::Completion::complete(api::Result<api::Answer> result) {
  const std::shared_ptr<Call> call = std::move(call_);
  if (!call->claim()) return;  // the gateway gave up before
  call->result.emplace(std::move(result));
  charge_answer(*call);
  Exchange exchange = std::move(call->exchange);
  exchange.resume([owner = owner_, call](Exchange back) { owner->finish(call, std::move(back)); });
}

}  // namespace stator::net
