// Demand: one thing that a request does, as policies speak of it: an action on a resource. Facts: what the conditions of policies
// may ask of it. Both come from the operation's rule (rule.h). Source: "Actions, resources, and condition keys for Amazon
// DynamoDB". Plain values; pure.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace stator::api {
struct Request;
}

namespace stator::access {

// The condition keys of DynamoDB that an action has, as a set of bits. A key that it lacks is absent for policies.
using ConditionKeys = uint16_t;
inline constexpr ConditionKeys kNoKeys = 0;
inline constexpr ConditionKeys kLeadingKeys = 1 << 0;  // and FirstPartitionKeyValues to Fourth...
inline constexpr ConditionKeys kAttributes = 1 << 1;
inline constexpr ConditionKeys kSelect = 1 << 2;
inline constexpr ConditionKeys kReturnValues = 1 << 3;
inline constexpr ConditionKeys kReturnConsumedCapacity = 1 << 4;
inline constexpr ConditionKeys kEnclosingOperation = 1 << 5;
inline constexpr ConditionKeys kFullTableScan = 1 << 6;
inline constexpr ConditionKeys kRequestTags = 1 << 7;  // aws:RequestTag and aws:TagKeys

using Tags = std::vector<std::pair<std::string, std::string>>;

// Without a table and without an ARN, the action is on no resource of its own: only "*" allows it.
struct Demand {
  std::string_view action;                  // "dynamodb:PutItem"; static text
  std::string table = {};                   // its name
  std::string_view below = {};              // what of the table: "index", "stream", "backup"; empty: the table itself
  std::string name = {};                    // which of them
  std::string arn = {};                     // of a resource that belongs to no table: an object in a bucket, a scalable target
  std::optional<Tags> tags = std::nullopt;  // of the resource, where they are not those of the table with that name
  std::string uuid = {};                    // of the table, where that may have been deleted, and another one may have its name
  ConditionKeys keys = kNoKeys;
  uint32_t part = 0;                  // of a batch: which of its tables
  const api::Request* of = nullptr;   // the part of the request that does it; null: the whole
  std::string_view enclosed_by = {};  // the transaction that it is a part of: "TransactWriteItems"
  bool on_failure = false;            // for the item that a failed condition returns
  std::string region = {};            // of the resource, if that is in another region
};
using Demands = std::vector<Demand>;

inline constexpr size_t kPartitionKeyAttributes = 4;  // that an index may have

struct Facts {
  // The values that the request names of the first attribute of the partition key, of the second, ...
  std::array<std::vector<std::string>, kPartitionKeyAttributes> partition_keys;
  std::vector<std::string> attributes;  // top-level ones that the request names, sorted, each once
  std::string_view select = {};         // empty, here and below: the action has no such key
  std::string_view return_values = {};
  std::string_view return_consumed_capacity = {};
  std::string_view enclosing_operation = {};  // of what is part of a transaction
  std::optional<bool> full_table_scan = std::nullopt;
  Tags tags = {};                          // that the request gives
  std::vector<std::string> tag_keys = {};  // of those, and of the tags that it removes
};

}  // namespace stator::access
