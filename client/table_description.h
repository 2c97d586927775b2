// DescribeTable as a typed call, for commands, --init and consumers. The calls block.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "api/imports/item_source.h"
#include "client/cluster_api.h"
#include "os/retry.h"

namespace stator::client {

struct TableDescription {
  std::vector<imports::KeyColumn> keys;             // empty: the answer is none of DescribeTable's
  std::vector<imports::KeyColumn> index_keys = {};  // with the attributes of vector indexes, which have the type L
  std::string status = {};
  std::string indexes = {};                                // members of a CreateTable request, as JSON; empty: it has none
  std::map<std::string, std::string> index_statuses = {};  // of global indexes, by name
  std::string latest_stream = {};                          // its ARN; empty if there is none
  bool strong = false;                                     // it is strongly consistent across regions
  std::vector<std::string> replicas = {};                  // their regions
  std::vector<std::string> witnesses = {};                 // their regions
  std::string json = {};                                   // the whole answer
  // Tells tables of one name apart. DynamoDB Local has no TableId, and different servers have the same ARN.
  std::string identity = {};
  std::string wait_reason = {};  // of its restore or of the build of an index; empty if neither waits
  bool stream_enabled = false;
  std::string stream_view = {};  // its StreamViewType
  uint64_t item_count = 0;       // an estimate
};
using DescribedTable = model::Result<TableDescription, ServiceError>;

TableDescription read_table_description(const std::string& answer);

DescribedTable describe_table(ClusterApi& client, const std::string& table);

// The pauses between two looks at a table or a backup. Stator is usually done within milliseconds, and DynamoDB within seconds.
inline constexpr model::Backoff<> kStatusPolls{std::chrono::milliseconds(5), std::chrono::milliseconds(200)};

// Describes the table until `done` accepts the description or the error, or until `retry` gives up. Returns the last result.
// Meanwhile it reports what the table waits for.
DescribedTable await_table(ClusterApi& client, const std::string& table, os::Retry retry,
                           const std::function<bool(const DescribedTable&)>& done);

inline bool is_active(const DescribedTable& table) { return table.ok() && table->status == "ACTIVE"; }

}  // namespace stator::client
