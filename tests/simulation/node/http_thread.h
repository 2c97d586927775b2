// HttpThread: the event loop of a small machine's only HTTP thread, without its sockets. Like net::HttpWorker, it runs everything
// that is ready and then flushes the node's batch. It is also the node's home thread, as in server/serve/serve.cpp.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <thread>
#include <vector>

#include "actors/replica/turns.h"
#include "net/gateway/dispatcher.h"
#include "tests/simulation/node/scheduler.h"

namespace stator::simulated {

class HttpThread {
 public:
  // The thread belongs to the caller's machine. Both arguments outlive this object.
  HttpThread(net::Dispatcher& node, actors::HomeThread& home);
  // Waits until everything that was posted has run.
  ~HttpThread();
  HttpThread(const HttpThread&) = delete;
  HttpThread& operator=(const HttpThread&) = delete;

  void post(std::function<void()> work);
  // Only posted work may use the batch.
  net::DispatchBatch* batch() const { return batch_.get(); }

  // Whether the caller was called by a flush of the batch.
  bool is_flushing() const { return flushing_ == running(); }
  // How often other threads have passed turns to this one.
  uint64_t home_posts() const { return home_posts_; }

 private:
  void loop();

  // No lock is needed, because a simulated thread runs until it waits.
  actors::HomeThread& home_;
  const std::unique_ptr<net::DispatchBatch> batch_;
  std::vector<std::function<void()>> ready_;
  Thread* idle_ = nullptr;      // the thread, while it waits for work
  Thread* flushing_ = nullptr;  // the thread, while it flushes
  uint64_t home_posts_ = 0;
  bool stopping_ = false;
  std::thread thread_;
};

}  // namespace stator::simulated
