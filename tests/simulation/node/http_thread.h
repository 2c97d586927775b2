// HttpThread: the event loop of an HTTP thread, without its sockets. Like net::HttpWorker, it runs everything
// that is ready and then flushes the node's batch.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <thread>
#include <vector>

#include "net/gateway/dispatcher.h"
#include "tests/simulation/node/scheduler.h"

namespace stator::simulated {

class HttpThread {
 public:
  // The thread belongs to the caller's machine. The node outlives this object.
  explicit HttpThread(net::Dispatcher& node);
  // Waits until everything that was posted has run.
  ~HttpThread();
  HttpThread(const HttpThread&) = delete;
  HttpThread& operator=(const HttpThread&) = delete;

  void post(std::function<void()> work);
  // Only posted work may use the batch.
  net::DispatchBatch* batch() const { return batch_.get(); }

  // Whether the caller was called by a flush of the batch.
  bool is_flushing() const { return flushing_ == running(); }

 private:
  void loop();

  // No lock is needed, because a simulated thread runs until it waits.
  const std::shared_ptr<bool> takes_turns_ = std::make_shared<bool>(true);
  const std::unique_ptr<net::DispatchBatch> batch_;
  std::vector<std::function<void()>> ready_;
  Thread* idle_ = nullptr;      // the thread, while it waits for work
  Thread* flushing_ = nullptr;  // the thread, while it flushes
  bool stopping_ = false;
  std::thread thread_;
};

}  // namespace stator::simulated
