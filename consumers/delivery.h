// Hands an event to whoever consumes it: a command, which reads it from its standard input, a webhook, which gets it by POST, or
// a Kinesis data stream (kinesis_delivery.h). Blocking; any thread.
#pragma once

#include <chrono>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "consumers/options.h"

namespace stator::consumers {

struct Delivery {
  bool taken = false;
  std::string said;               // what the command printed, or the webhook's answer
  std::string problem;            // why it was not taken; empty: there was no time for the rest
  std::vector<size_t> sent = {};  // of an event that was not taken: the places of records that were
  bool truncated = false;         // the command printed more than `said` holds
  std::string errors = {};        // the last 4 KiB of its stderr, if that is captured (Recipient::environment)
  int status = 0;                 // of the webhook's response; 0: there was none
};

// `variables`: more of the command's environment. `abort`: nobody waits for it any more: the command is killed, the request given
// up.
Delivery deliver(const Recipient& recipient, const std::string& event,
                 const std::vector<std::pair<std::string, std::string>>& variables, const std::stop_token& abort = {});
// By POST alone, with the recipient's timeout.
Delivery post_event(const Recipient& recipient, const net::HttpEndpoint& webhook, const std::string& event,
                    const std::stop_token& abort = {}, const net::HttpClient::Headers& headers = {});

}  // namespace stator::consumers
