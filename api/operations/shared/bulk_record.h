// What group 0 keeps of bulk puts, as documents (docs/internals/bulk_puts.md). Plain values; pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/operations/shared/bucket_location.h"
#include "api/operations/shared/transfer_record.h"

namespace stator::api {
namespace json {
class Fields;
}

inline constexpr uint64_t kBulkUnitBytes = 1024;  // what one write request unit counts as
inline constexpr std::string_view kBulkCancelledCode = "RequestCancelled";
inline constexpr std::string_view kBulkCancelledMessage = "The bulk operation was cancelled";

// In bytes. Indexes are listed by name.
struct BulkUsage {
  uint64_t table = 0;
  std::map<std::string, uint64_t> local, global, vector;

  uint64_t total() const;  // without vector indexes
  void add(const BulkUsage& other);
};
void bulk_usage_fields(json::Fields& field, BulkUsage& usage);

// The lines of one object that have an outcome: all below `end`, except `gaps`.
struct DoneLines {
  uint64_t end = 0;
  std::vector<uint64_t> gaps;  // ascending

  bool contains(uint64_t line) const;
  void add(uint64_t line);
};

// Stored; never reuse a number.
enum class BulkPhase : uint8_t {
  kListing = 0,    // the input objects are being measured
  kWriting = 1,    // partitions may take the window that has the number of the current step
  kReporting = 2,  // the counts are final, and the manifest is being written
  kEnded = 3,
};

// The part of the record that the job replaces with each step.
struct BulkProgress {
  uint64_t step = 0;
  uint64_t runner = 0;  // a random number, by which the runner that took the step recognizes it
  BulkPhase phase = BulkPhase::kListing;
  std::optional<uint64_t> total_bytes;  // of the input, once all of it is measured
  uint64_t read_bytes = 0;
  uint64_t object = 0;  // the current one; all before it are finished
  DoneLines done;       // of the current object
  uint64_t processed = 0;
  uint64_t failed = 0;
  BulkUsage usage;
  std::string failure_code;  // once it is set, no more lines are sent
  std::string failure_message;
};
void bulk_progress_fields(json::Fields& field, BulkProgress& progress);

// A document of kind kBulkPut; its name is the id.
struct BulkRecord {
  std::string id;
  TransferStatus status = TransferStatus::kInProgress;
  bool cancelling = false;
  std::string region;  // in ARNs
  std::string table;   // its name
  std::string uuid;
  model::TableId table_id;
  model::Stamp started;
  model::Stamp ended;
  BucketLocation input;
  std::string format;  // as requests name it, like the next
  std::string compression;
  BucketLocation output;  // without a bucket, nothing is reported
  std::string output_encryption;
  bool reports_errors = false;
  bool reports_conditions = false;
  uint64_t units_per_second = 0;  // 0: no limit
  bool accelerated = false;
  std::string requester;  // requester.h
  std::string token;
  uint64_t request = 0;  // a checksum of all that the request asked for
  BulkProgress progress;

  std::string_view status_name() const;
  // The beginning of the keys of all output objects, which the id follows.
  std::string output_folder() const;
};
std::string bulk_operation_arn(std::string_view region, std::string_view id);

std::string encode_bulk_record(const BulkRecord& record);
std::optional<BulkRecord> decode_bulk_record(std::string_view id, std::string_view document);
model::DocumentChange put_bulk_record(const BulkRecord& record);
std::optional<BulkRecord> find_bulk_record(const TableView& tables, std::string_view id);
// Fails with ResourceInUseException while a bulk put writes to the table.
Result<void> check_no_bulk_put(const TableView& tables, const model::Table& table);

// {"BulkOperationDescription": ...}
std::string describe_bulk_record(const BulkRecord& record);
// Adds the members of a BulkOperationSummary to an open object.
void write_bulk_summary(const BulkRecord& record, json::Writer& out);

inline std::string s3_object_arn(std::string_view bucket, std::string_view key) {
  return std::string("arn:aws:s3:::").append(bucket).append("/").append(key);
}

// An input object as it was when the bulk put began.
struct BulkObject {
  std::string key;
  std::string md5;  // in hex
  uint64_t bytes = 0;
  uint64_t lines = 0;      // set when it is finished, like the next
  bool cut_short = false;  // it could not be read to its end, which its last line reports
  // Its records are JSON values, and a malformed one ends it, as in DynamoDB. Earlier releases read each line as a record.
  bool as_values = false;
};

// A document of kind kBulkInput: a part of the list of input objects, which is kept until the bulk put ends.
struct BulkPage {
  static constexpr size_t kObjects = 32;  // in each but the last. They fit a document whatever their keys are
  std::vector<BulkObject> objects;
};
model::DocumentId bulk_page_id(std::string_view id, uint64_t number);
std::string encode_bulk_page(const BulkPage& page);
std::optional<BulkPage> decode_bulk_page(std::string_view document);

}  // namespace stator::api
