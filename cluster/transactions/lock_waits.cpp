// Queues at locks.
#include "cluster/transactions/lock_waits.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "api/internal/transaction_step.h"

namespace stator::cluster {
namespace {

// Null unless the command is a step of a transaction.
const api::TransactionStepRequest* waiting_step(const Command& command) {
  const auto* step = std::get_if<action::TransactionStep>(&command.action);
  return step != nullptr ? step->request.get() : nullptr;
}

// Nothing unless the command takes locks.
std::optional<model::Stamp> age_of_locker(const Command& command) {
  const api::TransactionStepRequest* step = waiting_step(command);
  if (step == nullptr || step->phase != api::TransactionPhase::kLock) return std::nullopt;
  return step->names->begun;
}

}  // namespace

void LockWaits::wait(std::string_view key, Command command, uint64_t until_micros) {
  if (const api::TransactionStepRequest* step = waiting_step(command); step != nullptr && step->parts.size() > 1) {
    const Claim claim{command.token, step->names->begun, std::string(key)};
    for (const std::string& item : read_set_of(command.action).items()) {
      Claim& oldest = claims_.try_emplace(item, claim).first->second;
      if (claim.begun < oldest.begun) oldest = claim;
    }
  }
  auto queue = waiting_.find(key);
  if (queue == waiting_.end()) queue = waiting_.emplace(std::string(key), std::deque<Waiting>()).first;
  queue->second.push_back({std::move(command), until_micros});
  next_end_ = std::min(next_end_, until_micros);
}

bool LockWaits::yields(Command& command, uint64_t now_micros) {
  const std::optional<model::Stamp> begun = claims_.empty() ? std::nullopt : age_of_locker(command);
  if (!begun) return false;
  for (const std::string& item : read_set_of(command.action).items()) {
    const auto claim = claims_.find(item);
    if (claim == claims_.end() || claim->second.begun >= *begun) continue;
    if (command.waits_since_micros == 0) command.waits_since_micros = now_micros;
    // Only briefly, because the older transaction may be waiting for this one in turn.
    const uint64_t until = std::min(now_micros + kLockYieldMicros, command.waits_since_micros + kLockWaitLongMicros);
    const std::string queue = claim->second.queue;
    wait(queue, std::move(command), until);
    return true;
  }
  return false;
}

Command LockWaits::stop_waiting(Waiting& waiting) {
  for (const std::string& item : read_set_of(waiting.command.action).items()) {
    const auto claim = claims_.find(item);
    if (claim != claims_.end() && claim->second.token == waiting.command.token) claims_.erase(claim);
  }
  return std::move(waiting.command);
}

void LockWaits::release(Queues::iterator queue) {
  for (Waiting& waiting : queue->second) released_.push_back(stop_waiting(waiting));
  waiting_.erase(queue);
}

void LockWaits::release(std::string_view key) {
  if (const auto queue = waiting_.find(key); queue != waiting_.end()) release(queue);
}

void LockWaits::release_from(std::string_view at) {
  for (auto queue = waiting_.lower_bound(at); queue != waiting_.end(); queue = waiting_.lower_bound(at)) release(queue);
}

std::vector<Command> LockWaits::take(uint64_t now_micros) {
  std::vector<Command> commands = std::exchange(released_, {});
  // Whoever takes no lock is done at once, and may be a decision that lets other locks go.
  std::ranges::stable_sort(commands, {}, age_of_locker);
  // No wait is as long as this, unless the clock was set back.
  const auto is_over = [now_micros](uint64_t until) { return until <= now_micros || until > now_micros + 2 * kLockWaitMicros; };
  if (!is_over(next_end_)) return commands;
  next_end_ = UINT64_MAX;
  for (auto queue = waiting_.begin(); queue != waiting_.end();) {
    std::deque<Waiting> stay;
    for (Waiting& waiting : queue->second) {
      if (is_over(waiting.until_micros)) {
        waiting.command.patient = false;
        commands.push_back(stop_waiting(waiting));
      } else {
        next_end_ = std::min(next_end_, waiting.until_micros);
        stay.push_back(std::move(waiting));
      }
    }
    queue->second = std::move(stay);
    queue = queue->second.empty() ? waiting_.erase(queue) : std::next(queue);
  }
  return commands;
}

std::vector<Command> LockWaits::clear() {
  while (!waiting_.empty()) release(waiting_.begin());
  next_end_ = UINT64_MAX;
  return std::exchange(released_, {});
}

}  // namespace stator::cluster
