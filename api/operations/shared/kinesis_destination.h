// KinesisDestination: a Kinesis data stream that gets a table's changes. Those of a table are one document of group 0
// (model/document.h), named by the table's uuid. Who brings the changes there is consumers/. Plain values; pure.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/json.h"
#include "api/view.h"
#include "model/document.h"
#include "model/ids.h"
#include "model/table.h"

namespace stator::api {

enum class KinesisStatus : uint8_t { kEnabling, kActive, kUpdating, kDisabling, kDisabled, kEnableFailed };
std::string_view kinesis_status_name(KinesisStatus status);  // "ENABLING", ...

inline constexpr std::string_view kMillisecondPrecision = "MILLISECOND";
inline constexpr std::string_view kMicrosecondPrecision = "MICROSECOND";

struct KinesisDestination {
  std::string stream;  // its ARN
  KinesisStatus status = KinesisStatus::kEnabling;
  std::string precision;       // of times in records; empty: never set, which is kMillisecondPrecision
  std::string problem;         // kEnableFailed: why
  model::Stamp enabled;        // tells it from an earlier time that the stream was a destination
  std::string requester = {};  // requester.h, as is the next
  std::string author = {};
  // A table has at most one of these.
  bool live() const { return status != KinesisStatus::kDisabled && status != KinesisStatus::kEnableFailed; }
  bool gets_changes() const { return status == KinesisStatus::kActive || status == KinesisStatus::kUpdating; }
  bool operator==(const KinesisDestination&) const = default;
};

inline constexpr size_t kKinesisDestinationsMax = 20;  // of a table: the oldest that are not live are forgotten

// With a live one: each node has threads for each (consumers/trigger_runner.h).
inline constexpr size_t kKinesisTablesMax = 100;

struct KinesisDestinations {
  std::string table;  // its name, ...
  model::TableId id;
  std::string uuid;
  bool deleted = false;                 // the table: what it wrote before still has to arrive
  std::vector<KinesisDestination> all;  // the newest first
  KinesisDestination* live();           // null: there is none, as of the next
  KinesisDestination* find(std::string_view stream_arn);
  bool operator==(const KinesisDestinations&) const = default;
};

std::string encode_kinesis_destinations(const KinesisDestinations& destinations);
std::optional<KinesisDestinations> decode_kinesis_destinations(std::string_view document);

// How many tables have a live one, counted up to kKinesisTablesMax.
size_t count_kinesis_tables(const TableView& tables);
// Those of a table; none: an empty list.
KinesisDestinations find_kinesis_destinations(const TableView& tables, const model::Table& table);
model::DocumentChange put_kinesis_destinations(const KinesisDestinations& destinations);
// What becomes of them when the table is deleted. Nothing: there are none.
std::optional<model::DocumentChange> end_kinesis_destinations(const TableView& tables, const model::Table& table);

// The parts of a Kinesis stream's ARN. Nothing: it is none.
struct KinesisStreamName {
  std::string_view region, name;
};
std::optional<KinesisStreamName> read_kinesis_arn(std::string_view arn);

}  // namespace stator::api
