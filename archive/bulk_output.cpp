// The layout is the developer guide's "Bulk put items output and reconciliation".
#include "archive/bulk_output.h"

#include <algorithm>

#include "net/http/gzip.h"

namespace stator::archive {
namespace {

constexpr size_t kBulkReportDigits = 5;

Result<void> put_bulk_report(ObjectStore& bucket, const api::BulkRecord& record, const std::string& kind,
                             std::span<const api::BulkReceipt> receipts, std::string api::BulkReceipt::* lines) {
  if (std::ranges::all_of(receipts, [&](const api::BulkReceipt& receipt) { return (receipt.*lines).empty(); })) return {};
  net::GzipWriter packed;
  for (const api::BulkReceipt& receipt : receipts) {
    if (!(receipt.*lines).empty()) packed.add(receipt.*lines);
  }
  std::string step = std::to_string(record.progress.step);
  step.insert(0, kBulkReportDigits - std::min(kBulkReportDigits, step.size()), '0');
  const std::string folder = record.output_folder() + record.id + "-" + std::to_string(record.progress.object);
  return bucket.put(folder + "/output/" + kind + "/output-" + step + ".json.gz", packed.finish());
}

// Both ends of a range are part of it.
void write_processed_ranges(const api::DoneLines& done, api::json::Writer& out) {
  uint64_t first = 0;
  const auto end_range = [&](uint64_t end) {
    if (first < end) out.begin_array().integer(first).integer(end - 1).end_array();
    first = end + 1;
  };
  out.key("processedRanges").begin_array();
  std::ranges::for_each(done.gaps, end_range);
  end_range(done.end);
  out.end_array();
}

}  // namespace

std::string bulk_source_arn(const api::BulkRecord& record, const api::BulkObject& object) {
  return "arn:aws:s3:::" + record.input.bucket + "/" + object.key;
}

Result<void> put_bulk_marker(ObjectStore& bucket, const api::BulkRecord& record) {
  return bucket.put(record.output_folder() + record.id + "/_started", "");
}

Result<void> put_bulk_reports(ObjectStore& bucket, const api::BulkRecord& record, std::span<const api::BulkReceipt> receipts) {
  if (auto put = put_bulk_report(bucket, record, "errors", receipts, &api::BulkReceipt::errors); !put) return put;
  return put_bulk_report(bucket, record, "condition-check-failures", receipts, &api::BulkReceipt::conditions);
}

Result<void> put_bulk_manifest(ObjectStore& bucket, const api::BulkRecord& record, std::span<const api::BulkObject> objects) {
  std::string manifest;
  for (size_t i = 0; i < objects.size(); ++i) {
    const api::DoneLines done = i == record.progress.object ? record.progress.done : api::DoneLines{objects[i].lines, {}};
    const bool whole = i < record.progress.object && !objects[i].cut_short;
    api::json::Writer out(manifest);
    out.begin_object().key("inputSourceArn").string(bulk_source_arn(record, objects[i]));
    out.key("fileProcessingStatus").string(whole ? "FULLY_PROCESSED" : done.end != 0 ? "PARTIALLY_PROCESSED" : "NOT_PROCESSED");
    write_processed_ranges(done, out);
    out.key("etag").string(objects[i].md5).end_object();
    manifest += '\n';
  }
  return bucket.put(record.output_folder() + record.id + "/manifest-files.json", manifest);
}

}  // namespace stator::archive
