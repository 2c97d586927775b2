// The report of a batch that a consumer drops. It has the fields that AWS Lambda sends to an on-failure destination, and also the
// error and the records themselves. Source: Lambda's guide, "Retain discarded records for a DynamoDB event source". Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace stator::consumers {

struct DropCause {
  std::string problem;
  bool too_old = false;  // otherwise no retries are left
  int64_t calls = 0;     // of the handler, for this batch
  int status = 0;        // of the webhook's last response, or 0
};

struct DroppedBatch {
  struct Record {
    std::string_view sequence_number;
    std::string_view json;
    double seconds = 0;  // since 1970
  };
  std::string_view consumer;
  std::string_view stream_arn;
  std::string_view shard;
  DropCause cause;
  std::vector<Record> records = {};
};

// Returns one line of JSON. REQUIRES: the batch has a record.
std::string dropped_batch_json(const DroppedBatch& batch, double now_seconds);

}  // namespace stator::consumers
