// RequestBatch: what an HTTP thread hands over between two sleeps, or the link's thread after one read. Writes wake each
// partition once; reads share the readers' jobs. Without it every request of a burst would wake a thread of its own, and
// wake-ups are most of what a small request costs. Belongs to the thread that fills it.
#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "actors/replica/admission.h"
#include "actors/replica/replica_driver.h"
#include "actors/replica/turn_pass.h"
#include "actors/replica/turn_queue.h"
#include "net/gateway/dispatcher.h"
#include "net/link/link_burst.h"
#include "storage/engine/reader_pool.h"

namespace stator::actors {

class RequestBatch final : public net::DispatchBatch {
 public:
  // For an HTTP thread. `readers` outlives the batch.
  RequestBatch(storage::ReaderPool& readers, size_t reader_threads, std::shared_ptr<TurnQueue> workers)
      : reads_(readers, reader_threads, true), workers_(std::move(workers)) {}
  // For the link's thread, which leaves all reads to the readers because all partitions share it.
  explicit RequestBatch(storage::ReaderPool& readers) : reads_(readers, 1, false) {}

  void set_thread(net::PostToThread post) override { home_ = workers_->add_thread(std::move(post)); }

  // The mailbox got its first input since it was emptied. At the flush, this thread runs its actor if that is idle.
  void wake(std::shared_ptr<MailboxBase> mailbox) noexcept { sleeping_.push_back(std::move(mailbox)); }
  void read(ReadCall call) { reads_.add(std::move(call)); }
  // For what goes to other nodes.
  net::LinkBurst& burst() { return burst_; }

  void flush() override {
    burst_.flush();
    // An answer may come within this, and with it another flush.
    if (!sleeping_.empty()) {
      TurnPass pass(home_);
      for (const auto& mailbox : std::exchange(sleeping_, {})) TurnPass::wake(*mailbox, {.here = true});
    }
    reads_.flush();
  }

 private:
  net::LinkBurst burst_;
  std::vector<std::shared_ptr<MailboxBase>> sleeping_;
  ReadBatch reads_;
  const std::shared_ptr<TurnQueue> workers_;
  std::shared_ptr<TurnQueue> home_;
};

}  // namespace stator::actors
