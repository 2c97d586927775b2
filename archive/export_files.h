// ExportFiles: the files of one export, in the service's layout: a line each item or change, gzipped, and manifests that name the
// files, which come last: who finds a summary finds all.
//
//   PREFIX/AWSDynamoDB/ID/_started                      empty
//                         data/NAME.json.gz             of items; of changes: PREFIX/AWSDynamoDB/data/, which all exports share
//                         manifest-files.json, .md5     a line for each of them
//                         manifest-summary.json, .md5
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "api/operations/backups/export_filter.h"
#include "api/operations/shared/export_record.h"
#include "archive/moment.h"
#include "net/http/gzip.h"

namespace stator::archive {

class ExportFiles {
 public:
  // Fails if a later attempt at the export has begun. It is asked last before anything of another attempt may be replaced.
  using CheckLatest = std::function<Result<void>()>;
  // `bucket` and `record` outlive this.
  ExportFiles(ObjectStore& bucket, const api::ExportRecord& record, CheckLatest check_latest = [] { return Result<void>(); });

  // Deletes what another attempt at the same export left.
  Result<void> begin();
  // Deletes this attempt's data files, as far as that is possible.
  void discard();
  // Of what is added from here on, only this is exported.
  void set_filter(api::ExportFilter filter) { filter_ = std::move(filter); }
  // `item`: JSON.
  Result<void> add(std::string_view item);
  Result<void> add(const ItemChange& change);
  // `table_bytes`: what the outcome says of a full export's size. `time`: of what the files hold.
  Result<api::ExportOutcome> finish(uint64_t table_bytes, model::Stamp time, model::Stamp now);

 private:
  struct Part {  // of a line
    std::string_view name;
    std::string_view item;  // JSON
  };
  std::string shown(std::string_view item) { return filter_ ? filter_->project(item) : std::string(item); }
  void append_part(const Part& part);
  Result<void> end_line();
  std::string data_name(uint64_t file) const;
  Result<void> put_data();
  Result<void> put_manifest(const std::string& name, std::string_view text);
  std::string summary(const api::ExportOutcome& outcome, model::Stamp time, model::Stamp now) const;

  ObjectStore& bucket_;
  const api::ExportRecord& record_;
  const CheckLatest check_latest_;
  const std::string folder_;  // with its '/', as the next
  const std::string data_;
  const std::string attempt_;  // in the names of its data files
  std::optional<api::ExportFilter> filter_;
  api::json::Parser parser_;
  net::GzipWriter packed_;
  std::string line_;
  uint64_t file_items_ = 0;  // in the file that is being written
  uint64_t files_ = 0;
  uint64_t items_ = 0;
  uint64_t change_bytes_ = 0;
  std::string manifest_;
};

}  // namespace stator::archive
