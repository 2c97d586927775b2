// TurnPass: the CAF execution unit with which a thread runs the short turns of idle actors itself. CAF hands it each idle actor
// that the thread wakes, and guarantees that nobody else runs that one meanwhile. A busy actor only gets the message.
//
// A pass is a scope, and does its work at the end. It hands over what its turns have produced together: one wake-up of the
// committer and hence one sync, one frame for each peer, and shared jobs for the readers. It never waits for more input. If
// scopes are nested, the outermost counts.
#pragma once

#include <caf/execution_unit.hpp>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "actors/replica/read_batch.h"
#include "actors/replica/replica_driver.h"
#include "actors/runtime/mailbox.h"

namespace stator::actors {

class TurnQueue;

// The workers take what exceeds either bound. So a thread that all partitions share, such as the link's, is no bottleneck.
inline constexpr size_t kPassTurnsMax = 64;
inline constexpr uint64_t kPassMicrosMax = 4'000;

// Where an idle actor takes its next turn. By default that is on the workers, unless a turn of a pass has woken it.
struct TurnPlace {
  bool here = false;                           // on the thread that wakes it, if that is in a pass
  std::shared_ptr<TurnQueue> queue = nullptr;  // otherwise, on the thread of this queue
};

class TurnPass final : public caf::execution_unit {
 public:
  // `home` is this thread's queue, if it has one. REQUIRES: the thread holds no lock if it wakes an actor `here`.
  explicit TurnPass(std::shared_ptr<TurnQueue> home = nullptr);
  ~TurnPass() override;
  TurnPass(const TurnPass&) = delete;
  TurnPass& operator=(const TurnPass&) = delete;

  // This thread's pass, or null. A long turn has none.
  static TurnPass* current();
  // Runs `callbacks` within a pass. This is the storage::CallbackScope of a node.
  static void around(const std::function<void()>& callbacks);
  static void wake(MailboxBase& mailbox, const TurnPlace& place) noexcept;
  // The unit that this thread names when it sends a message to an actor of `workers`.
  static caf::execution_unit& unit_for(TurnQueue& workers);

  void exec_later(caf::resumable* actor) override;
  // Takes over actors that have waited in a queue.
  void add(TurnQueue& workers, std::vector<caf::resumable*> actors);

  // --- For turns

  const std::shared_ptr<TurnQueue>& home() const { return home_; }
  // The running actor's next message is handled by a worker, outside any pass.
  void leave_to_worker() { leaves_to_worker_ = true; }
  // A turn has queued messages or log writes. Outside a pass, and in its last turn, they start at once, so that peers and the
  // disk work while the turn applies entries. Either argument may be null.
  static void start_soon(MessageSender* sender, storage::Committer* committer);
  // A turn has confirmed a read.
  void read(storage::ReaderPool& readers, ReadCall call);

 private:
  bool adopt(TurnQueue& workers);
  void run_turns();
  void resume(caf::resumable* actor);
  void keep_first(size_t count);
  void start_writes();

  const std::shared_ptr<TurnQueue> home_;
  TurnQueue* workers_ = nullptr;      // of the first actor
  const TurnPlace* place_ = nullptr;  // during wake()
  std::vector<caf::resumable*> due_;  // for this thread
  std::vector<std::pair<std::shared_ptr<TurnQueue>, std::vector<caf::resumable*>>> for_queues_;
  bool running_ = false;
  bool in_last_turn_ = false;
  bool leaves_to_worker_ = false;
  MessageSender* sender_ = nullptr;          // has queued messages
  storage::Committer* committer_ = nullptr;  // has queued writes
  std::optional<ReadBatch> reads_;
};

}  // namespace stator::actors
