// ShardPacer: spaces the calls of GetRecords for one shard of a source that is not Stator. DynamoDB bills each call, and limits
// the calls of all readers of a shard together. One thread at a time.
#pragma once

#include <algorithm>
#include <chrono>
#include <stop_token>

#include "model/backoff.h"
#include "model/text.h"
#include "os/retry.h"
#include "server/settings/aws_settings.h"

namespace stator::cli {

class ShardPacer {
 public:
  using Clock = std::chrono::steady_clock;

  Clock::time_point due() const { return due_; }
  void wait(const std::stop_token& stop) const { os::sleep_for(due_ - Clock::now(), stop); }

  // The pause counts from the response, so the source never sees two calls closer together.
  void note_response() {
    due_ = Clock::now() + pause_;
    pause_ = std::max(pause_ - pause_ / 16, shortest_pause());
  }
  // The shard has a backlog, so only what refusals have added to the pause remains.
  void note_full_page() { due_ -= shortest_pause(); }
  void note_refusal() {
    pause_ = model::Backoff<Clock::duration>(pause_, 8 * shortest_pause()).after(1);
    due_ = Clock::now() + pause_;
  }

 private:
  // Tests that need hundreds of empty pages shorten it.
  static Clock::duration shortest_pause() {
    static const std::chrono::milliseconds kPause{
        model::to_number<unsigned>(server::environment_variable("STATOR_TEST_SHARD_PAUSE_MS").value_or("")).value_or(250)};
    return kPause;
  }

  Clock::duration pause_ = shortest_pause();
  Clock::time_point due_;
};

}  // namespace stator::cli
