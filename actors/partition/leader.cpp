// The leader behaviour of a partition actor. It accepts writes and strong reads, and owns what lasts for one term: the upkeep,
// the writes that wait for memory, and the timing of commits. Clients whose requests the replica has taken may outlive the term,
// so they are the driver's.
#include <chrono>
#include <concepts>
#include <list>
#include <memory>
#include <utility>

#include "actors/partition/roles.h"
#include "actors/replica/admission.h"
#include "actors/replica/long_inputs.h"
#include "actors/replica/replica_room.h"
#include "model/assert.h"

namespace stator::actors {
namespace {

constexpr uint64_t kWriteReservationBytes = uint64_t{1} << 20U;  // about the copies of one of the largest items
// Waiting writes count in the memory of requests only until their deadline, so a queue that is this far behind takes no more.
constexpr std::chrono::seconds kWriteWaitMax{4};

class Leader final : public Role {
 public:
  Leader(ReplicaDriver& driver, raft::Term term) : Role(driver), term_(term), owned_(driver.begin_term()) {}
  ~Leader() override {
    for (Deferred& deferred : deferred_) driver_.mailbox()->push(std::move(deferred.input));
    if (services_.room) services_.room->set_stalled_backlog(false);
  }
  Leader(const Leader&) = delete;
  Leader& operator=(const Leader&) = delete;

  void take(ReplicaInput& input, uint64_t now) {
    if (!defer(input)) dispatch_input<LeaderTakes>(*this, driver_, input, now);
  }

  void handle(WriteCall& call, uint64_t now) {
    if (!serves()) return decline(std::move(call));
    if (const auto reason = call.ticket.reason_to_drop(driver_.turn_began()); reason != model::ShedReason::kNone) [[unlikely]]
      return call.done(api::Failure(shed_work(services_.readers, call.ticket, reason)));
    driver_.submit(call, now);
  }
  void handle(ReadCall& call, uint64_t now) { serves() ? driver_.submit(call, now) : decline(std::move(call)); }
  void handle(MetadataCall& call, uint64_t now) { serves() ? driver_.submit(call, now) : decline(std::move(call)); }

  void handle(Step& step, uint64_t now) {
    if (step.message.term > term_) return follow(driver_, step, now);
    if (!driver_.has_failed()) driver_.step(std::move(step.message), now);
  }
  void handle(const Transfer& transfer, uint64_t now) {
    if (!transfer.urgent) return replica_.offer_leadership(transfer.to, now);
    (void)replica_.transfer_leadership(transfer.to, now);  // its sender sees what came of it
  }

  // A leader that has a reservation uses it up even if others have filled the budget again, so each gets its turn.
  void handle(const WriteMemory& memory, uint64_t now) {
    if (memory.reservation) awaits_memory_ = false;
    ReplicaMemory* held = driver_.memory();
    const uint64_t reserved_until = memory.reservation && held != nullptr ? held->count_writes() + kWriteReservationBytes : 0;
    for (; !deferred_.empty() && has_memory_for(deferred_.front().input, reserved_until); deferred_.pop_front())
      dispatch_input<LeaderTakes>(*this, driver_, deferred_.front().input, now);
  }

  template <std::convertible_to<UpkeepInput> Kind>
  void handle(Kind& kind, uint64_t /*now*/) {
    STATOR_ASSERT(owned_.upkeep != nullptr, "only the partitions of tables get inputs for their upkeep");
    UpkeepInput input(std::move(kind));
    owned_.upkeep->handle(input);
    if (services_.room) services_.room->set_stalled_backlog(owned_.upkeep->has_stalled_backlog());
  }

  void observe() override {
    if (owned_.upkeep) owned_.upkeep->observe(driver_.space());
  }
  void begin_serving(uint64_t now) override {
    for (ReplicaInput& input : std::exchange(parked_, {})) take(input, now);
  }
  void end_turn() override {
    Role::end_turn();
    if (deferred_.empty()) return;
    if (has_memory_for(deferred_.front().input)) return driver_.mailbox()->push(WriteMemory{});
    // With half of the budget, its own progress brings the next turn.
    if (driver_.memory()->has_half_of_writes() || std::exchange(awaits_memory_, true)) return;
    services_.memory->writes->reserve(kWriteReservationBytes, [mailbox = driver_.mailbox()](os::MemoryLeasePtr lease) {
      mailbox->push(WriteMemory{std::move(lease)});
    });
  }
  CommitWait* commit_wait() override { return &commit_wait_; }

 private:
  struct Deferred {
    ReplicaInput input;
    os::WorkClock::time_point since;
  };

  // A new leader serves once it has applied its first entry, and an earlier input of this turn may have deposed it.
  bool serves() const { return !driver_.has_failed() && replica_.serving(); }

  // A replica that holds next to nothing may always evaluate small items, so large writes to other tables do not hold it up.
  bool has_memory_for(const ReplicaInput& input, uint64_t reserved_until = 0) const {
    ReplicaMemory* memory = driver_.memory();
    if (memory == nullptr || !replica_.serving()) return true;
    const uint64_t held = memory->count_writes();
    if (memory->has_half_of_writes()) return false;
    return !services_.memory->writes->budget().is_full() || held < reserved_until || (held == 0 && !is_long_input(input));
  }

  // Takes an input that would evaluate writes, if it has to wait for memory.
  bool defer(ReplicaInput& input) {
    auto* write = std::get_if<WriteCall>(&input);
    if (write == nullptr && !std::holds_alternative<RowsLoaded>(input)) return false;
    if (deferred_.empty() && has_memory_for(input)) return false;
    if (write != nullptr && !deferred_.empty() && driver_.turn_began() - deferred_.front().since > kWriteWaitMax) {
      write->done(api::Failure(shed_work(services_.readers, write->ticket, model::ShedReason::kOverloaded)));
    } else {
      deferred_.push_back({std::move(input), driver_.turn_began()});
    }
    return true;
  }

  cluster::Replica& replica_ = driver_.replica();
  const ReplicaServices& services_ = driver_.services();
  const raft::Term term_;
  const OwnedForTerm owned_;
  CommitWait commit_wait_;
  std::list<Deferred> deferred_;
  bool awaits_memory_ = false;
};

}  // namespace

std::unique_ptr<Role> become_leader(PartitionActor& self, raft::Term term) {
  auto leader = std::make_unique<Leader>(self.driver(), term);
  self.become([&self, &role = *leader](message::Drain) {
    return self.take_turn([&](ReplicaInput& input, uint64_t now) { role.take(input, now); });
  });
  return leader;
}

}  // namespace stator::actors
