// RecordSource: where a ShardConsumer gets its records, which is a shard (shard_reader.h) or a snapshot (snapshot_reader.h).
// Blocking; one thread.
#pragma once

#include <cstddef>
#include <functional>
#include <string>

#include "api/json.h"
#include "consumers/client_names.h"

namespace stator::consumers {

class RecordSource {
 public:
  using Visit = std::function<void(const api::json::Value& record)>;

  virtual ~RecordSource() = default;
  // Visits at most `limit` records, and perhaps none. After an error it may be called again.
  virtual model::Result<void, ServiceError> read(size_t limit, const Visit& visit) = 0;
  // Whether there are no more records.
  virtual bool ended() const = 0;
  // The position behind all records that were visited, as ShardLease has it.
  virtual const std::string& last() const = 0;
  virtual const std::string& iterator() const = 0;
};

}  // namespace stator::consumers
