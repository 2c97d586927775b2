// The layout is the developer guide's "DynamoDB table export output format"; the names of the checksums and of the data files are
// those that the service writes. Keys in the manifests begin with the prefix.
#include "archive/export_files.h"

#include "api/operations/shared/record_fields.h"
#include "archive/ion_text.h"
#include "model/assert.h"
#include "model/checksum.h"
#include "model/digest.h"
#include "os/random.h"

namespace stator::archive {
namespace {

constexpr size_t kDataFileBytes = 16 * 1024 * 1024;  // packed: about as much memory as an export takes
constexpr size_t kNamePart = 13;                     // 64 bits

std::string name_part(uint64_t number) {
  std::string text;
  for (size_t i = 0; i < kNamePart; ++i, number >>= 5) text.push_back("abcdefghijklmnopqrstuvwxyz234567"[number & 31]);
  return text;
}

}  // namespace

ExportFiles::ExportFiles(ObjectStore& bucket, const api::ExportRecord& record, CheckLatest check_latest)
    : bucket_(bucket),
      record_(record),
      check_latest_(std::move(check_latest)),
      folder_(record.folder() + record.id + "/"),
      data_((record.incremental() ? record.folder() : folder_) + "data/" + name_part(model::checksum_of({record.id}))),
      attempt_(std::to_string(os::random<uint32_t>())) {}

Result<void> ExportFiles::begin() {
  // A bucket that only takes objects is good enough.
  const auto earlier = bucket_.list(data_);
  if (!earlier && earlier.error().code != storage::ErrorCode::kPermission) return Failure(earlier.error());
  if (auto latest = check_latest_(); !latest) return latest;
  for (const std::string& name : earlier ? *earlier : std::vector<std::string>()) {
    if (auto removed = bucket_.remove(name); !removed && removed.error().code != storage::ErrorCode::kPermission) return removed;
  }
  return bucket_.put(folder_ + "_started", "");
}

void ExportFiles::discard() {
  while (files_ != 0 && bucket_.remove(data_name(files_)).ok()) --files_;
}

std::string ExportFiles::data_name(uint64_t file) const {
  return data_ + name_part(model::checksum_of({attempt_, std::to_string(file)})) + (record_.ion ? ".ion.gz" : ".json.gz");
}

void ExportFiles::append_part(const Part& part) {
  if (!line_.ends_with('{')) line_ += ',';
  if (!record_.ion) {
    line_.append("\"").append(part.name).append("\":").append(part.item);
    return;
  }
  line_.append(part.name).append(":");
  const auto item = parser_.parse(part.item);
  STATOR_ASSERT(item.ok(), "its key was read before");
  append_ion(line_, *item);
}

Result<void> ExportFiles::end_line() {
  line_ += record_.ion && record_.incremental() ? "}}\n" : "}\n";
  packed_.add(line_);
  ++file_items_;
  if (record_.incremental()) change_bytes_ += line_.size();
  return packed_.size() < kDataFileBytes ? Result<void>() : put_data();
}

Result<void> ExportFiles::add(std::string_view item) {
  if (filter_ && !filter_->matches(item)) return {};
  line_ = record_.ion ? "$ion_1_0 {" : "{";
  append_part({"Item", shown(item)});
  return end_line();
}

Result<void> ExportFiles::add(const ItemChange& change) {
  // The latest image counts; of a deleted item, the last that there was.
  if (filter_ && !filter_->matches(change.after.empty() ? change.before : change.after)) return {};
  const std::string written = R"({"WriteTimestampMicros":{"N":")" + std::to_string(change.written.micros) + "\"}}";
  const Part metadata{"Metadata", written}, key{"Keys", change.key};
  line_ = record_.ion ? "$ion_1_0 {Record:{" : "{";
  append_part(record_.ion ? key : metadata);
  append_part(record_.ion ? metadata : key);
  if (record_.old_images && !change.before.empty()) append_part({"OldImage", shown(change.before)});
  if (!change.after.empty()) append_part({"NewImage", shown(change.after)});
  return end_line();
}

Result<void> ExportFiles::put_data() {
  const std::string name = data_name(++files_);
  const std::string file = packed_.finish();
  const model::Md5 digest = model::md5({file});
  auto etag = bucket_.put_for_etag(name, file);
  if (!etag) return Failure(etag.error());
  // A file in a folder gets the ETag that S3 would give it.
  if (etag->empty()) *etag = model::hex_of(model::view_of(digest));
  api::json::Writer out(manifest_);
  out.begin_object().key("itemCount").integer(file_items_);
  out.key("md5Checksum").string(api::json::base64(model::view_of(digest))).key("etag").string(*etag);
  out.key("dataFileS3Key").string(name).end_object();
  manifest_ += '\n';
  items_ += std::exchange(file_items_, 0);
  return {};
}

Result<void> ExportFiles::put_manifest(const std::string& name, std::string_view text) {
  if (auto latest = check_latest_(); !latest) return latest;
  if (auto put = bucket_.put(folder_ + name + ".md5", api::json::base64(model::view_of(model::md5({text})))); !put) return put;
  if (auto latest = check_latest_(); !latest) return latest;
  return bucket_.put(folder_ + name + ".json", text);
}

std::string ExportFiles::summary(const api::ExportOutcome& outcome, model::Stamp time, model::Stamp now) const {
  std::string text;
  api::json::Writer out(text);
  out.begin_object().key("version").string(record_.incremental() ? "2023-08-01" : "2020-06-30");
  out.key("exportArn").string(record_.arn()).key("startTime").string(api::time_text(record_.started));
  out.key("endTime").string(api::time_text(now)).key("tableArn").string(record_.table_arn());
  out.key("tableId").string(record_.uuid);
  if (record_.incremental()) {
    out.key("exportFromTime").string(api::time_text(record_.from)).key("exportToTime").string(api::time_text(record_.time));
  } else {
    out.key("exportTime").string(api::time_text(time));
  }
  out.key("s3Bucket").string(record_.bucket).key("s3Prefix");
  record_.prefix.empty() ? out.null() : out.string(record_.prefix);
  out.key("s3SseAlgorithm").string("AES256").key("s3SseKmsKeyId").null();
  out.key("manifestFilesS3Key").string(folder_ + "manifest-files.json");
  out.key("billedSizeBytes").integer(outcome.bytes);
  out.key("itemCount").integer(outcome.items).key("outputFormat").string(record_.format_name());
  if (record_.incremental()) out.key("outputView").string(record_.view_name());
  out.key("exportType").string(record_.type_name()).end_object();
  return text;
}

Result<api::ExportOutcome> ExportFiles::finish(uint64_t table_bytes, model::Stamp time, model::Stamp now) {
  // An empty table has a file, too.
  if (file_items_ != 0 || files_ == 0) {
    if (auto put = put_data(); !put) return Failure(put.error());
  }
  api::ExportOutcome outcome;
  outcome.items = items_;
  outcome.bytes = record_.incremental() ? change_bytes_ : table_bytes;
  outcome.manifest = folder_ + "manifest-summary.json";
  if (auto put = put_manifest("manifest-files", manifest_); !put) return Failure(put.error());
  if (auto put = put_manifest("manifest-summary", summary(outcome, time, now)); !put) return Failure(put.error());
  return outcome;
}

}  // namespace stator::archive
