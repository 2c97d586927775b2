// A global table of three members for the tests of cluster/regions.
#pragma once

#include "model/replication.h"
#include "tests/unit/cluster/cluster_testing.h"

namespace stator::cluster {

inline constexpr uint64_t kTestEpoch = 77;

inline model::Replication three_members(uint16_t self = 0, uint64_t epoch = kTestEpoch) {
  model::Replication replication;
  replication.global_id = 5;
  replication.epoch = epoch;
  replication.self = self;
  replication.next_number = 3;
  replication.members = {{0, "us-east-1"}, {1, "eu-west-1"}, {2, "ap-south-1"}};
  return replication;
}

inline model::Table global_test_table(uint16_t self = 0) {
  model::Table table = test_table();
  table.replication = three_members(self);
  return table;
}

// The record of {k: name, v: value}; an empty value makes a tombstone.
inline std::string versioned_record(std::string_view name, const std::string& value, uint64_t stamp, uint16_t origin) {
  model::ItemRecordHeader header;
  header.kind = value.empty() ? model::RecordKind::kTombstone : model::RecordKind::kItem;
  header.stamp = model::Stamp{stamp};
  header.origin_region = origin;
  model::Item item;
  if (!value.empty()) item = {{"k", model::AttributeValue::s(std::string(name))}, {"v", model::AttributeValue::s(value)}};
  return model::encode_item_record(key_of(name), header, item);
}

}  // namespace stator::cluster
