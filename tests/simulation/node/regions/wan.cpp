// Requests and answers between regions as timed events. One thread runs them, on the machine that each is for.
#include "tests/simulation/node/regions/wan.h"

#include <algorithm>
#include <mutex>

namespace stator::simulated {
namespace {

constexpr Nanos kLateCopyMax = 60 * kSecond;
constexpr std::chrono::milliseconds kReceiverTimeout{5000};

model::Result<net::LinkBody, net::CallError> call_failure(net::CallError::Kind kind, std::string text) {
  return model::Failure(net::CallError{kind, std::move(text)});
}

}  // namespace

struct Wan::Call {
  End* caller = nullptr;
  net::CallDone done;
};

class Wan::End final : public net::RegionTransport {
 public:
  End(Wan& wan, std::string name, Host& host) : region(std::move(name)), wan_(wan), host_(host) {}

  // The shipped transport stops before its node, and fails the calls that are under way.
  void listen(net::RegionReceiver* receiver) override {
    const std::lock_guard lock(entered_);
    receiver_ = receiver;
    stopped_ = receiver == nullptr;
    if (!stopped_) return;
    for (const auto& call : std::exchange(calls_, {}))
      std::exchange(call->done, {})(call_failure(net::CallError::Kind::kLost, "stopped"));
  }
  void configure(const model::Region&, const std::vector<model::PairedRegion>& paired) override {
    paired_.clear();
    for (const model::PairedRegion& one : paired) {
      if (!one.removing) paired_.insert(one.region.name);
    }
  }
  void send(const std::string& to, net::RegionRequest request, net::CallDone done) override {
    auto& [kind, body, timeout, priority, flow] = request;
    if (stopped_) return done(call_failure(net::CallError::Kind::kNotConnected, "stopped"));
    const auto call = std::make_shared<Call>(Call{this, std::move(done)});
    calls_.push_back(call);
    if (talks_to(to)) return wan_.send({region, to, kind, std::make_shared<const std::string>(std::move(body))}, call, timeout);
    wan_.after(0, [this, call] { finish(call, call_failure(net::CallError::Kind::kNotConnected, "not paired")); });
  }

  bool talks_to(const std::string& other) const { return !stopped_ && !host_.ending() && paired_.contains(other); }
  void receive(const Message& message, net::Reply reply) {
    const On on(host_.machine);
    const std::lock_guard lock(entered_);
    if (receiver_ != nullptr) receiver_->receive(message.from, message.kind, message.body, kReceiverTimeout, std::move(reply));
  }
  // Does nothing if the call has ended already.
  void finish(const std::shared_ptr<Call>& call, model::Result<net::LinkBody, net::CallError> result) {
    const On on(host_.machine);
    const std::lock_guard lock(entered_);
    if (std::erase(calls_, call) != 0) std::exchange(call->done, {})(std::move(result));
  }

  const std::string region;

 private:
  Wan& wan_;
  Host& host_;
  std::mutex entered_;  // held while the node's code runs on the events' thread
  net::RegionReceiver* receiver_ = nullptr;
  bool stopped_ = false;
  std::set<std::string> paired_;
  std::vector<std::shared_ptr<Call>> calls_;
};

Wan::Wan(Taps taps) : taps_(std::move(taps)), thread_([this] { run_events(); }) {}

Wan::~Wan() {
  ending_ = true;
  if (idle_ != nullptr) wake(idle_);
  thread_.join();
}

net::RegionTransport& Wan::new_transport(const std::string& region, Host& host) {
  return *ends_.emplace_back(std::make_unique<End>(*this, region, host));
}

void Wan::send(const Message& message, const std::shared_ptr<Call>& call, std::chrono::milliseconds timeout) {
  const auto fail = [&](Nanos when, net::CallError::Kind kind, const char* text) {
    after(when, [call, kind, text] { call->caller->finish(call, call_failure(kind, text)); });
  };
  fail(timeout.count() * kMillisecond, net::CallError::Kind::kTimeout, "timed out");
  if (is_cut(message.from, message.to)) {
    if (chance(900)) fail(delay(), net::CallError::Kind::kNotConnected, "unreachable");
    return;
  }
  taps_.request(message.from, message.to, message.kind, *message.body);
  if (message.kind == net::RegionMessage::kWrites) batches_.push_back(message);
  if (chance(mishaps)) after(draw_between(0, kLateCopyMax), [this, message] { deliver(message, nullptr); });
  if (chance(mishaps)) return fail(delay(), net::CallError::Kind::kLost, "the connection broke");
  after(delay(), [this, message, call] { deliver(message, call); });
}

void Wan::deliver(const Message& message, const std::shared_ptr<Call>& call) {
  std::vector<End*> listening;
  for (const auto& end : ends_) {
    if (end->region == message.to && end->talks_to(message.from)) listening.push_back(end.get());
  }
  if (listening.empty() || is_cut(message.from, message.to)) {
    if (call) call->caller->finish(call, call_failure(net::CallError::Kind::kLost, "the connection broke"));
    return;
  }
  End* end = listening[draw(listening.size())];
  end->receive(message, [this, end, message, call](model::Result<std::string, std::string> result) {
    if (!call) return;
    if (end->talks_to(message.from) && !is_cut(message.to, message.from) && !chance(mishaps))
      return answer(message, call, std::move(result));
    after(draw_between(0, kSecond),
          [call] { call->caller->finish(call, call_failure(net::CallError::Kind::kLost, "no answer")); });
  });
}

void Wan::answer(const Message& message, const std::shared_ptr<Call>& call, model::Result<std::string, std::string> result) {
  if (result.ok()) taps_.answer(message.to, message.kind, *result);
  after(delay(), [call, result = std::move(result)] {
    if (!result.ok()) return call->caller->finish(call, call_failure(net::CallError::Kind::kRefused, result.error()));
    call->caller->finish(call, std::make_shared<const std::string>(*result));
  });
}

void Wan::replay_batches(size_t count) {
  for (size_t i = 0; i < std::min(count, batches_.size()); ++i)
    after(delay(), [this, message = batches_[draw(batches_.size())]] { deliver(message, nullptr); });
}

void Wan::after(Nanos delay, std::function<void()> event) {
  const Nanos at = now() + delay;
  events_.emplace(at, std::move(event));
  if (idle_ != nullptr) wake_by(idle_, at);
}

void Wan::run_events() {
  while (!ending_) {
    if (!events_.empty() && events_.begin()->first <= now()) {
      events_.extract(events_.begin()).mapped()();
      continue;
    }
    idle_ = running();
    wait_until(events_.empty() ? kNever : events_.begin()->first);
    idle_ = nullptr;
  }
}

}  // namespace stator::simulated
