// The loop of the simulated HTTP thread.
#include "tests/simulation/node/http_thread.h"

#include <utility>

namespace stator::simulated {

HttpThread::HttpThread(net::Dispatcher& node) : batch_(node.new_batch()), thread_([this] { loop(); }) {
  batch_->set_thread([this, takes_turns = takes_turns_](std::function<void()> work) {
    if (*takes_turns) post(std::move(work));
    return *takes_turns;
  });
}

HttpThread::~HttpThread() {
  *takes_turns_ = false;
  post([this] { stopping_ = true; });
  thread_.join();
}

void HttpThread::post(std::function<void()> work) {
  ready_.push_back(std::move(work));
  if (idle_ != nullptr) wake(idle_);
}

void HttpThread::loop() {
  while (!stopping_) {
    idle_ = running();
    while (ready_.empty()) wait_until(kNever);
    idle_ = nullptr;
    for (const auto& work : std::exchange(ready_, {})) work();
    flushing_ = running();
    batch_->flush();
    flushing_ = nullptr;
  }
}

}  // namespace stator::simulated
