// The layout is the developer guide's "Bulk put items output and reconciliation".
#include "archive/bulk_output.h"

#include <algorithm>
#include <cstring>
#include <optional>

#include "model/text.h"
#include "net/http/gzip.h"

namespace stator::archive {
namespace {

constexpr size_t kBulkReportDigits = 5;
constexpr char kBulkReportPrefix[] = "output-", kBulkReportSuffix[] = ".json.gz";

std::optional<uint64_t> step_of_bulk_report(std::string_view name) {
  name.remove_prefix(name.rfind('/') + 1);
  if (!name.starts_with(kBulkReportPrefix) || !name.ends_with(kBulkReportSuffix)) return std::nullopt;
  name.remove_prefix(std::strlen(kBulkReportPrefix));
  name.remove_suffix(std::strlen(kBulkReportSuffix));
  return model::to_number<uint64_t>(name);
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

std::string bulk_marker_key(const api::BulkRecord& record) { return record.output_folder() + record.id + "/_started"; }

Result<void> BulkReports::find_unconfirmed(const ObjectStore& bucket, const api::BulkRecord& record) {
  if (listed_ || (!record.reports_errors && !record.reports_conditions)) return {};
  const auto listed = bucket.visit_names(record.output_folder() + record.id + "-", [&](const std::string& name) {
    if (const auto step = step_of_bulk_report(name); step && *step >= record.progress.step) unconfirmed_.emplace(*step, name);
    return true;
  });
  listed_ = listed.ok() || listed.error().code == storage::ErrorCode::kPermission;  // a bucket may only receive objects
  return listed_ ? Result<void>() : listed;
}

Result<void> BulkReports::put(ObjectStore& bucket, const api::BulkRecord& record, const std::string& kind,
                              std::span<const api::BulkReceipt> receipts, std::string api::BulkReceipt::* lines) {
  if (std::ranges::all_of(receipts, [&](const api::BulkReceipt& receipt) { return (receipt.*lines).empty(); })) return {};
  net::GzipWriter packed;
  for (const api::BulkReceipt& receipt : receipts) {
    if (!(receipt.*lines).empty()) packed.add(receipt.*lines);
  }
  std::string step = std::to_string(record.progress.step);
  step.insert(0, kBulkReportDigits - std::min(kBulkReportDigits, step.size()), '0');
  const std::string folder = record.output_folder() + record.id + "-" + std::to_string(record.progress.object);
  const std::string name = folder + "/output/" + kind + "/" + kBulkReportPrefix + step + kBulkReportSuffix;
  unconfirmed_.erase({record.progress.step, name});
  return bucket.put(name, packed.finish());
}

Result<void> BulkReports::settle(ObjectStore& bucket, const api::BulkRecord& record, std::span<const api::BulkReceipt> receipts) {
  if (auto found = find_unconfirmed(bucket, record); !found) return found;
  if (auto done = put(bucket, record, "errors", receipts, &api::BulkReceipt::errors); !done) return done;
  if (auto done = put(bucket, record, "condition-check-failures", receipts, &api::BulkReceipt::conditions); !done) return done;
  // More lines may have been written than the record knows, and then their reports are true.
  if (record.progress.failure_code == "InternalServerError") return {};
  const uint64_t last_known = record.progress.phase == api::BulkPhase::kReporting ? UINT64_MAX : record.progress.step;
  for (auto report = unconfirmed_.begin(); report != unconfirmed_.end() && report->first <= last_known;) {
    if (auto removed = bucket.remove(report->second); !removed) return removed;
    report = unconfirmed_.erase(report);
  }
  return {};
}

Result<void> put_bulk_manifest(ObjectStore& bucket, const api::BulkRecord& record, std::span<const api::BulkObject> objects) {
  std::string manifest;
  for (size_t i = 0; i < objects.size(); ++i) {
    const bool stopped = objects[i].as_values && objects[i].cut_short;  // the record that ended it is in no range
    const api::DoneLines finished{objects[i].lines - (stopped ? 1 : 0), {}};
    const api::DoneLines done = i == record.progress.object ? record.progress.done : finished;
    const bool whole = i < record.progress.object && !objects[i].cut_short;
    api::json::Writer out(manifest);
    out.begin_object().key("inputSourceArn").string(api::s3_object_arn(record.input.bucket, objects[i].key));
    out.key("fileProcessingStatus")
        .string(whole                      ? "FULLY_PROCESSED"
                : stopped || done.end != 0 ? "PARTIALLY_PROCESSED"
                                           : "NOT_PROCESSED");
    write_processed_ranges(done, out);
    out.key("etag").string(objects[i].md5).end_object();
    manifest += '\n';
  }
  return bucket.put(record.output_folder() + record.id + "/manifest-files.json", manifest);
}

}  // namespace stator::archive
