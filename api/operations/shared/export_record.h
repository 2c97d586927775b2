// What group 0 keeps of exports, as documents (model/document.h). The files are in a bucket (archive/export_files.h). Plain
// values; pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "api/json.h"
#include "api/operations/shared/bucket_location.h"
#include "api/operations/shared/transfer_record.h"
#include "api/view.h"
#include "model/document.h"
#include "model/ids.h"

namespace stator::api {

// How an export ended.
struct ExportOutcome {
  uint64_t items = 0;
  uint64_t bytes = 0;        // of the table, or of its changes
  std::string manifest;      // key of manifest-summary.json
  std::string failure_code;  // empty: it did not fail
  std::string failure_message;
};
std::string encode_outcome(const ExportOutcome& outcome);
ExportOutcome decode_outcome(const json::Value& body);

// A document of kind kExport; its name is the id.
struct ExportRecord : BucketLocation {
  using Status = TransferStatus;

  std::string id;
  Status status = Status::kInProgress;
  std::string region;  // in ARNs
  std::string table;   // its name
  std::string uuid;    // the table's
  model::Stamp started;
  model::Stamp ended;
  model::Stamp time;       // the items as of then; of changes: up to here, which is not included
  model::Stamp from;       // changes from here on; 0: all items
  bool old_images = true;  // of changes
  bool ion = false;
  bool names_type = false;  // the request did: only then do answers
  std::string filter;       // FilterSpecification, as JSON; empty: none
  std::string encryption;   // S3SseAlgorithm; empty: as the bucket does by default
  std::string token;
  uint64_t request = 0;   // a checksum of all that the request asked for
  uint32_t attempt = 0;   // the newest; who is at an earlier one has nothing to say any more
  ExportOutcome outcome;  // until then: the table's bytes

  bool incremental() const { return from != model::Stamp{}; }
  std::string_view type_name() const { return incremental() ? "INCREMENTAL_EXPORT" : "FULL_EXPORT"; }
  std::string_view format_name() const { return ion ? "ION" : "DYNAMODB_JSON"; }
  std::string_view view_name() const { return old_images ? "NEW_AND_OLD_IMAGES" : "NEW_IMAGE"; }
  std::string table_arn() const;
  std::string folder() const;  // what the keys of all its objects begin with
  std::string arn() const;
};
std::string encode_export(const ExportRecord& record);
std::optional<ExportRecord> decode_export(std::string_view id, std::string_view document);
model::DocumentChange put_export(const ExportRecord& record);
std::optional<ExportRecord> find_export(const TableView& tables, std::string_view id);

// {"ExportDescription": ...}
std::string describe_export(const ExportRecord& record);

}  // namespace stator::api
