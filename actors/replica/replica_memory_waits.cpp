// The part of ReplicaDriver that waits for the node's memory: before it evaluates writes, and before it reads the log.
#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "actors/replica/admission.h"
#include "actors/replica/long_inputs.h"
#include "actors/replica/replica_driver.h"
#include "actors/runtime/clock.h"

namespace stator::actors {
namespace {

constexpr uint64_t kWriteReservationBytes = uint64_t{1} << 20U;  // about the copies of one of the largest items
constexpr size_t kLogReadBytesMax = size_t{1} << 20U;
// Waiting writes count in the memory of requests only until their deadline, so a queue that is this far behind takes no more.
constexpr std::chrono::seconds kWriteWaitMax{4};

}  // namespace

// A replica that holds next to nothing may always evaluate small items, so large writes to other tables do not hold it up.
bool ReplicaDriver::has_memory_for(const ReplicaInput& input, uint64_t reserved_until) {
  if (!memory_ || !replica_->serving()) return true;
  const uint64_t held = memory_->count_writes();
  if (memory_->has_half_of_writes()) return false;
  return !services_.memory->writes->budget().is_full() || held < reserved_until || (held == 0 && !is_long_input(input));
}

bool ReplicaDriver::defer(ReplicaInput& input) {
  auto* write = std::get_if<WriteCall>(&input);
  if (write == nullptr && !std::holds_alternative<RowsLoaded>(input)) return false;
  if (deferred_.empty() && has_memory_for(input)) return false;
  if (write != nullptr && !deferred_.empty() && timer_.now() - deferred_.front().second > kWriteWaitMax) {
    write->done(api::Failure(shed_work(services_.readers, write->ticket, model::ShedReason::kOverloaded, write->repeated)));
  } else {
    deferred_.emplace_back(std::move(input), timer_.now());
  }
  return true;
}

void ReplicaDriver::await_write_memory() {
  if (std::exchange(awaits_write_memory_, true)) return;
  services_.memory->writes->reserve(kWriteReservationBytes, [this, mailbox = mailbox_](os::MemoryLeasePtr lease) {
    mailbox->push(Run{[this, lease = std::move(lease)] {
      awaits_write_memory_ = false;
      resume_deferred(true);
    }});
  });
}

// A replica that is `admitted` uses up its reservation even if others have filled the budget again, so each gets its turn.
void ReplicaDriver::resume_deferred(bool admitted) {
  const uint64_t now = wall_clock_micros();
  const uint64_t reserved_until = admitted && memory_ ? memory_->count_writes() + kWriteReservationBytes : 0;
  for (; !deferred_.empty() && has_memory_for(deferred_.front().first, reserved_until); deferred_.pop_front())
    std::visit([&](auto& kind) { handle(kind, now); }, deferred_.front().first);
}

void ReplicaDriver::count_memory() {
  if (failed_) memory_.reset();  // it would never give its part back
  // A snapshot needs the requests in memory if it cannot bring their blocks, and needs a moment without a new block to begin.
  if (memory_) memory_->end_turn(!replica_->ships_history() || snapshots_.is_opening_again());
  if (deferred_.empty()) return;
  if (has_memory_for(deferred_.front().first)) {
    mailbox_->push(Run{[this] { resume_deferred(false); }});
  } else if (memory_ && !memory_->has_half_of_writes()) {  // otherwise its own progress brings the next turn
    await_write_memory();
  }
}

void ReplicaDriver::read_log(const raft::LogRead& read) {
  if (!memory_) return start_log_read(read, nullptr);
  services_.memory->catch_up->reserve(kLogReadBytesMax, [this, read, mailbox = mailbox_](os::MemoryLeasePtr lease) {
    mailbox->push(Run{[this, read, lease = std::move(lease)] { start_log_read(read, lease); }});
  });
}

void ReplicaDriver::start_log_read(const raft::LogRead& read, const os::MemoryLeasePtr& lease) {
  // The log may have been cut while the read waited.
  if (read.first < replica_->node().first_index()) return mailbox_->push(LogLoaded{read.id, {}});
  const auto job = [read, lease, mailbox = mailbox_, address = address_, &log = services_.store.log()] {
    auto entries = log.read(address, read.first, read.last, std::min(read.bytes_max, kLogReadBytesMax));
    if (!entries.ok()) spdlog::error("the log cannot be read: {}", entries.error().text());
    mailbox->push(LogLoaded{read.id, entries.ok() ? std::move(*entries) : std::vector<raft::Entry>{}, lease});
  };
  // It asks again by itself, because a group of one has no ticks that would.
  if (!services_.readers.try_submit(job)) mailbox_->push(Run{[this, read, lease] { start_log_read(read, lease); }});
}

void ReplicaDriver::handle(LogLoaded& loaded, uint64_t /*now*/) {
  if (memory_ && loaded.memory && !loaded.entries.empty()) {
    uint64_t bytes = 0;
    for (const raft::Entry& entry : loaded.entries) bytes += entry.data->size();
    loaded.memory->resize(bytes);
    memory_->hold_log_read(std::move(loaded.memory), loaded.entries.back().index);
  }
  replica_->log_loaded(loaded.id, std::move(loaded.entries));
}

}  // namespace stator::actors
