// The archive's objects, at the pace of a backup, to an export's files.
#include "actors/backup/table_exporter.h"

#include <spdlog/spdlog.h>

#include <functional>
#include <optional>
#include <utility>

#include "actors/backup/job_errors.h"
#include "actors/backup/locked_tables.h"
#include "actors/backup/restore_place.h"
#include "actors/runtime/clock.h"
#include "cluster/metadata/state_view.h"

namespace stator::actors {
namespace {

storage::Failure taken_over() {
  return storage::Failure(storage::Error{storage::ErrorCode::kClosed, "Another node goes on with the export", {}});
}

archive::Result<void> check_latest_attempt(ArchiveClient& client, const std::string& id, uint32_t attempt) {
  api::ArchiveNews news{api::ArchiveStep::kExportChecked, id};
  news.attempt = attempt;
  const auto answer = client.claim(news);
  if (!answer.ok()) return storage::Failure(storage::Error{storage::ErrorCode::kClosed, answer.error().text, {}});
  return answer->verdict == api::ClaimVerdict::kStale ? taken_over() : archive::Result<void>();
}

// The archive, whose objects are charged to the node's budget. Nothing more is read once the attempt is superseded.
class PacedStore final : public archive::ObjectStore {
 public:
  PacedStore(ArchiveClient& client, std::function<bool()> superseded) : client_(client), superseded_(std::move(superseded)) {}

  archive::Result<std::string> get(const std::string& name) const override {
    if (superseded_()) return taken_over();
    auto object = client_.store().get(name);
    if (!client_.pay(os::units_to_read(0, object ? object->size() : 0))) return taken_over();
    return object;
  }
  archive::Result<std::vector<std::string>> list(const std::string& prefix) const override {
    return client_.store().list(prefix);
  }
  archive::Result<void> put(const std::string& name, std::string_view bytes) override { return client_.store().put(name, bytes); }
  archive::Result<void> remove(const std::string& name) override { return client_.store().remove(name); }

 private:
  ArchiveClient& client_;
  const std::function<bool()> superseded_;
};

}  // namespace

ArchiveResult<void> end_export(ArchiveClient& client, const std::string& id, uint32_t attempt,
                               const api::ExportOutcome& outcome) {
  api::ArchiveNews news{api::ArchiveStep::kExportEnded, id};
  news.attempt = attempt;
  news.source = api::encode_outcome(outcome);
  const auto told = client.report(news);
  if (!told.ok()) return ArchiveFailure(told.error());
  return {};
}

bool TableExporter::is_superseded(uint32_t attempt) const {
  // A node that is cut off would not learn of the next attempt.
  if (!client_.node().leads(first_) && !client_.services().can_keep_jobs()) return true;
  const auto state = client_.node().state();
  const auto record = api::find_export(cluster::StateView(*state), record_.id);
  return !record || record->attempt > attempt;
}

archive::Result<archive::Snapshot> TableExporter::open(const archive::ObjectStore& store, model::Stamp time) {
  if (wants_latest(record_)) {
    // After a failure the usual way is tried, whose errors say more about the archive.
    auto present = open_present(client_, store, record_.uuid, time);
    if (present.ok() && *present) return std::move(**present);
    if (!present.ok() && client_.services().clock().is_future(time))
      return storage::Failure(storage::Error{storage::ErrorCode::kIo, present.error().text, {}});
  }
  const model::Stamp before{record_.incremental() ? record_.from.micros - 1 : time.micros};
  return archive::open_recovery(store, archive::recovery_folder(record_.uuid, timeline_.since), time, before,
                                client_.services().clock());
}

archive::Result<void> TableExporter::read(const archive::ObjectStore& store, archive::ExportFiles& files, model::Stamp time) {
  os::WorkUnits unpaid = 0;
  const auto wrote = [this, &unpaid](archive::Result<void> done, size_t bytes) -> archive::Result<void> {
    bucket_failed_ = !done;
    ArchiveClient::add_progress(1);
    unpaid += os::units_to_read(1, bytes);
    if (done && unpaid >= client_.piece() && !client_.pay(std::exchange(unpaid, 0))) return taken_over();
    return done;
  };
  archive::Scratch scratch = client_.services().scratch;
  scratch.folder += "/" + record_.id;
  const auto snapshot = open(store, time);
  if (!snapshot) return storage::Failure(snapshot.error());
  if (!record_.filter.empty()) {
    auto filter = api::ExportFilter::parse(record_.table, record_.filter);
    auto resolved = filter ? filter->resolve(snapshot->base.table) : api::Result<void>(api::Failure(filter.error()));
    if (!resolved) return storage::Failure(storage::Error{storage::ErrorCode::kFormat, resolved.error().message, {}});
    files.set_filter(std::move(*filter));
  }
  ArchiveClient::set_progress(0, record_.incremental() ? 0 : snapshot->base.items);
  if (!record_.incremental())
    return archive::read_moment(store, *snapshot, scratch,
                                [&](std::string_view item) { return wrote(files.add(item), item.size()); });
  return archive::read_window(store, *snapshot, record_.from, scratch, [&](const archive::ItemChange& change) {
    return wrote(files.add(change), change.before.size() + change.after.size());
  });
}

archive::Result<api::ExportOutcome> TableExporter::write(uint32_t attempt) {
  // The end of a window is not part of it.
  const model::Stamp time = record_.incremental() ? model::Stamp{record_.time.micros - 1} : record_.time;
  bucket_failed_ = true;
  if (client_.services().encrypted && client_.services().buckets_in_data_folder) {
    return storage::Failure(storage::Error{storage::ErrorCode::kPermission,
                                           "An export is not encrypted, and its bucket would be in the encrypted data folder: "
                                           "start the server with --s3-endpoint file:///DIR or the URL of an object store",
                                           {}});
  }
  const archive::BucketTerms terms{record_.owner, record_.encryption};
  const auto bucket = open_while_unlocked(
      client_, {archive::Transfer::Direction::kExport, record_.table, record_.bucket, record_.requester, terms}, record_.uuid);
  if (!bucket) return storage::Failure(bucket.error());
  archive::ExportFiles files(**bucket, record_, [&] { return check_latest_attempt(client_, record_.id, attempt); });
  auto outcome = write_files(files, time, attempt);
  if (!outcome && (outcome.error().code == storage::ErrorCode::kClosed || outcome.error().code == storage::ErrorCode::kNoSpace))
    files.discard();
  return outcome;
}

archive::Result<api::ExportOutcome> TableExporter::write_files(archive::ExportFiles& files, model::Stamp time, uint32_t attempt) {
  if (auto begun = files.begin(); !begun) return storage::Failure(begun.error());
  bucket_failed_ = false;
  {
    const PacedStore store(client_, [this, attempt] { return is_superseded(attempt); });
    if (auto read = this->read(store, files, time); !read) return storage::Failure(read.error());
  }
  if (is_superseded(attempt)) return taken_over();
  bucket_failed_ = true;
  return files.finish(record_.outcome.bytes, time, model::Stamp{wall_clock_micros()});
}

ArchiveResult<void> TableExporter::run() {
  const auto attempt = client_.begin_attempt(api::ArchiveStep::kExportBegun, record_.id);
  if (!attempt.ok()) return ArchiveFailure(attempt.error());
  if (*attempt == 0) return {};
  api::ExportOutcome outcome;
  const bool is_dated_ahead = wants_latest(record_) && record_.time > timeline_.latest;  // open_present() finds its moment
  if (const auto moment = timeline_.moment_for(record_.time); !moment && !is_dated_ahead) {
    outcome.failure_code = "PointInTimeRecoveryUnavailable";
    outcome.failure_message = moment.error();
    return end_export(client_, record_.id, *attempt, outcome);
  }
  const auto written = write(*attempt);
  if (written) {
    outcome = *written;
    spdlog::info("archive: table {} was exported export={} items={}", record_.table, record_.id, outcome.items);
  } else {
    const storage::Error& error = written.error();
    if (client_.stopping() || error.code == storage::ErrorCode::kClosed) return archive_failure(error);
    const ErrorPlace place = bucket_failed_ ? ErrorPlace::kBucket : ErrorPlace::kCluster;
    auto failure = failure_if_locked(*client_.node().state(), record_.table, record_.uuid);
    if (!failure) failure = failure_of_job(error, place, {failures_, record_.outcome.bytes});
    if (!failure) return archive_failure(error);
    outcome.failure_code = failure->code;
    outcome.failure_message = failure->message;
    spdlog::warn("archive: export {} of table {} failed: {}", record_.id, record_.table, error.text());
  }
  return end_export(client_, record_.id, *attempt, outcome);
}

}  // namespace stator::actors
