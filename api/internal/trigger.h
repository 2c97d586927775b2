// Trigger: whom the cluster calls for a table's changes, and how. Kept as a document of group 0 (model/document.h), in the JSON
// in which clients send and get it. Plain values; pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "api/json.h"
#include "api/shapes/shape.h"
#include "model/ids.h"

namespace stator::api {

using TriggerHeaders = std::map<std::string, std::string>;  // by name

struct Trigger {
  std::string name, table;
  std::string webhook;     // a URL; empty: `command` is run
  std::string command;     // for /bin/sh
  std::string on_failure;  // a URL that gets what is given up; empty: none
  int64_t start_ms = -1;   // since 1970: where it begins; 0: with the first record that there is; -1: with what is written next
  int64_t batch_size = 100, window_s = 0, parallel = 1, retries = -1, max_age_s = -1, timeout_s = 60;
  int64_t max_concurrency = 0;  // calls at a time, across all shards; 0: no limit
  bool bisects = false, reports_failures = false;
  std::vector<std::string> filters;
  uint64_t created_micros = 0;  // tells it from an earlier one of the name; 0: not made yet
  std::string requester;        // api/operations/shared/requester.h
  std::string region;           // of the request that created it, which its events name; empty: the default
  std::string author = {};      // api/operations/shared/requester.h
  std::string adoption = {};    // only in ListTriggers: kAdoptionRequired, kAdoptionAdvised or empty (adoption.h)
  bool from_snapshot = false;   // it begins with the table's items (consumers/snapshot_reader.h)
  bool paused = false;          // only PauseTrigger and ResumeTrigger change it
  // For the webhook. The values are secrets, so only requests have them (trigger_headers.h).
  std::optional<TriggerHeaders> headers = std::nullopt;
  std::vector<std::string> header_names = {};
  uint64_t headers_micros = 0;  // when they were given, so that new values change the stored trigger too

  bool operator==(const Trigger&) const = default;
};

inline constexpr char kAdoptionRequired[] = "REQUIRED";
inline constexpr char kAdoptionAdvised[] = "ADVISED";

inline constexpr size_t kTriggersMax = 100;  // in a cluster

extern const Shape kTriggerShape;  // of a CreateTrigger
// Requires a body that fits the shape, or trigger_json()'s.
Trigger read_trigger(const json::Value& body);
std::string trigger_json(const Trigger& trigger);
// A stored trigger as clients see it.
std::string shown_trigger(Trigger trigger);

}  // namespace stator::api
