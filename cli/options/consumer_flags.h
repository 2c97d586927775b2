// The flags that say what becomes of a table's records: of `stator stream consume`, and of `stator trigger create`. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "consumers/options.h"

namespace CLI {
class App;
}

namespace stator::cli {

// As they were given; the rest goes into the options at once.
struct ConsumerTexts {
  std::string webhook;
  int64_t window = 0, age = -1, timeout = 60;
  bool needs_recipient = true;
};

// Both outlive the parsing.
void add_consumer_flags(CLI::App& verb, consumers::ConsumerOptions& options, ConsumerTexts& texts);
// Once they are parsed. The error is one line.
std::optional<std::string> finish_consumer(consumers::ConsumerOptions& options, const ConsumerTexts& texts);

bool is_snapshot_start(const std::string& text);
// Where a reader begins, in seconds since 1970: "latest" and "snapshot" are `now`, "trim_horizon" 0. Nothing: it is no time.
std::optional<double> read_start(const std::string& text, double now);

}  // namespace stator::cli
