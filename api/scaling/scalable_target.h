// ScalableTarget: a provisioned capacity that follows what is consumed of it, with its policy and what was done of late. Each is
// a document of group 0 (model/document.h): its name says which capacity, its value is JSON. Who scales is
// actors/metadata/auto_scaler.h. Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/view.h"
#include "model/document.h"
#include "model/ids.h"
#include "model/table.h"

namespace stator::api {

inline constexpr size_t kScalableTargetsMax = 5'000;  // the service's quota
inline constexpr size_t kScalingActivitiesKept = 10;  // of a target
inline constexpr size_t kScheduledActionsMax = 200;   // of a target: the service's quota

// The read or the write capacity of a table or of one of its global indexes. Views into what named it.
struct ScaledCapacity {
  std::string_view table;
  std::string_view index = {};  // empty: the table's own
  bool writes = false;

  // The throughput that has it; null: the table has no such index.
  const model::Throughput* find(const model::Table& of) const;
  uint64_t units(const model::Throughput& throughput) const { return writes ? throughput.write_units : throughput.read_units; }
};

struct ScalingPolicy {
  std::string name;
  std::string id;     // in its ARN
  double target = 0;  // percent of the capacity that is to be consumed
  // As the client gave them.
  std::optional<int64_t> out_cooldown = std::nullopt;  // seconds, as the next
  std::optional<int64_t> in_cooldown = std::nullopt;
  std::optional<bool> disables_in = std::nullopt;
  model::Stamp created = {};
};

struct ScalingActivity {
  std::string id;  // sorts by time
  std::string description;
  std::string cause;
  std::string message;
  bool failed = false;
  model::Stamp time = {};
};

// Bounds that the target gets at a time.
struct ScheduledAction {
  std::string name;
  std::string id;                               // in its ARN
  std::string schedule;                         // schedule.h
  std::optional<int64_t> start = std::nullopt;  // seconds since 1970: not before, ...
  std::optional<int64_t> end = std::nullopt;    // ... and not after
  std::optional<int64_t> min = std::nullopt;
  std::optional<int64_t> max = std::nullopt;
  model::Stamp created = {};
  model::Stamp ran = {};  // or was written: earlier times are over
  std::string zone = {};  // of `schedule` (time_zone.h); empty: UTC
};

using ScalingTags = std::map<std::string, std::string, std::less<>>;

struct ScalableTarget {
  std::string resource;   // "table/orders/index/by-day"
  std::string dimension;  // "dynamodb:index:ReadCapacityUnits"
  std::string id;         // in its ARN
  uint64_t min = 0;
  uint64_t max = 0;
  model::Stamp created = {};
  bool out_suspended = false;
  bool in_suspended = false;
  bool scheduled_suspended = false;
  ScalingTags tags = {};
  std::optional<ScalingPolicy> policy = std::nullopt;
  std::vector<ScheduledAction> scheduled = {};
  model::Stamp grown = {};  // when it last did; 0: never
  model::Stamp shrunk = {};
  std::vector<ScalingActivity> activities = {};  // the newest first

  // Requires a resource and a dimension that scaled_capacity() takes, as all stored ones are.
  ScaledCapacity capacity() const;
};

inline constexpr char kScalingNameBetween = '|';  // the resource and the dimension in a document's name: in neither of them
// Nothing where the two do not belong together, or are none of DynamoDB's.
std::optional<ScaledCapacity> scaled_capacity(std::string_view resource, std::string_view dimension);
// The same by the name of a target's document.
std::optional<ScaledCapacity> scaled_capacity(std::string_view document);

model::DocumentId scalable_target_id(std::string_view resource, std::string_view dimension);
std::optional<ScalableTarget> decode_scalable_target(std::string_view name, std::string_view document);
// Null: there is none.
std::optional<ScalableTarget> find_scalable_target(const TableView& tables, const model::DocumentId& id);
model::DocumentChange put_scalable_target(const ScalableTarget& target);

// 32 hex digits that begin with the time: of targets, policies and activities.
std::string new_scaling_id(std::string_view of, model::Stamp now);
std::string scalable_target_arn(std::string_view region, const ScalableTarget& target);

}  // namespace stator::api
