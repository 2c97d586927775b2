// Goal: an operation on one table, backup or stream reads no more records after a long history, the indexes always agree with
// the records, and neither automatic backups nor other documents keep a table from being deleted or a job from ending.
#include "api/record_index.h"

#include <gtest/gtest.h>

#include <random>

#include "api/internal/archive_report.h"
#include "api/operations/shared/backup_record.h"
#include "api/operations/shared/export_record.h"
#include "api/operations/shared/import_record.h"
#include "api/registry/registry.h"
#include "cluster/metadata/document_room.h"
#include "cluster/metadata/state_view.h"

namespace stator::cluster {
namespace {

// Counts the records that listings hand to an operation.
class RecordCounter final : public api::TableView {
  template <class Visitor>
  Visitor counting(const Visitor& visit) const {
    return [this, &visit](const auto&... record) {
      ++visited;
      return visit(record...);
    };
  }
  StateView view_;

 public:
  explicit RecordCounter(const ClusterState& state) : view_(state) {}
  const model::Table* find(std::string_view name) const override { return view_.find(name); }
  model::TableCounts counts(const model::Table& /*table*/) const override { return {}; }
  model::TableCounts index_counts(const model::Table& /*table*/, uint16_t /*number*/) const override { return {}; }
  const std::string* document(const model::DocumentId& id) const override { return view_.document(id); }
  api::DocumentTotals totals(const api::DocumentKey& key) const override { return view_.totals(key); }
  void list(std::string_view after, const TableVisitor& visit) const override { view_.list(after, counting(visit)); }
  void list_subset(api::TableSubset subset, std::string_view after, const TableVisitor& visit) const override {
    view_.list_subset(subset, after, counting(visit));
  }
  void list_documents(model::DocumentKind kind, std::string_view after, const DocumentVisitor& visit) const override {
    view_.list_documents(kind, after, counting(visit));
  }
  void list_indexed(const api::DocumentKey& key, std::string_view after, const DocumentVisitor& visit) const override {
    view_.list_indexed(key, after, counting(visit));
  }

  mutable size_t visited = 0;
};

class RecordIndex : public ::testing::Test {
 protected:
  static constexpr model::Stamp kTime{1'700'000'000'000'000};

  RecordIndex() {
    model::Table orders = table(1, "orders");
    orders.archived = true;
    state_.tables.put(orders);
    api::RecoveryRecord recovery;
    recovery.table = orders.name;
    recovery.enabled = recovery.earliest = recovery.latest = model::Stamp{kTime.micros - 60'000'000};
    state_.documents.apply(api::put_recovery(orders.uuid, recovery));
  }
  static model::Table table(uint64_t id, const std::string& name) {
    model::Table made;
    made.id = model::TableId(id);
    made.name = name;
    made.uuid = "uuid-" + std::to_string(id);
    made.status = model::TableStatus::kActive;
    made.billing_mode = model::BillingMode::kPayPerRequest;
    made.key.partition_key.name = "pk";
    made.attribute_definitions = {made.key.partition_key};
    return made;
  }
  static api::BackupRecord automatic_backup(const model::Table& source) {
    api::BackupRecord backup;
    backup.id = api::backup_id(source, kTime);
    backup.table = source;
    backup.status = api::BackupRecord::Status::kAvailable;
    backup.expires = kTime;
    return backup;
  }
  template <class Record>
  static Record finished_transfer(const model::Table& source) {
    Record record;
    record.id = record.token = record.uuid = source.uuid;
    record.table = source.name;
    record.status = api::TransferStatus::kCompleted;
    record.started = record.ended = kTime;
    return record;
  }
  // Adds what tests of an application leave behind.
  void add_history(uint64_t from, uint64_t to) {
    for (uint64_t id = from; id < to; ++id) {
      model::Table old = table(id, (id % 2 == 0 ? "a-" : "z-") + std::to_string(id));
      state_.documents.apply(api::put_backup(automatic_backup(old)));
      state_.documents.apply(api::put_export(finished_transfer<api::ExportRecord>(old)));
      state_.documents.apply(api::put_import(finished_transfer<api::ImportRecord>(old)));
      state_.documents.apply({{model::DocumentKind::kResourcePolicy, "table/" + old.name + "/deleted/" + old.uuid}, "{}"});
      old.name = model::deleted_table_name(old.name, old.id);
      old.deleted = kTime;
      state_.tables.put(old);
    }
  }
  static api::Evaluation evaluate(const api::TableView& view, const std::string& name, const std::string& body) {
    const auto& operation = dynamic_cast<const api::TableOperation&>(*api::find_operation(name));
    api::json::Parser parser;
    const auto request = operation.parse(*parser.parse(body), {});
    return request.ok() ? operation.evaluate(view, **request, kTime) : api::Evaluation(request.error());
  }

  ClusterState state_;
};

TEST_F(RecordIndex, OperationsReadNoMoreAfterTenTimesTheHistory) {
  api::BackupRecord own = automatic_backup(table(1, "orders"));
  own.expires = {};
  state_.documents.apply(api::put_backup(own));
  const std::string name = R"("TableName":"orders")";
  const std::string arn = R"("TableArn":"arn:aws:dynamodb:us-east-1:000000000000:table/orders")";
  const std::string backup = R"("BackupArn":")" + api::backup_arn("us-east-1", own) + '"';
  const std::map<std::string, std::string> requests{
      {"DeleteTable", name},
      {"CreateBackup", name + R"(,"BackupName":"nightly")"},
      {"DeleteBackup", backup},
      {"RestoreTableFromBackup", backup + R"(,"TargetTableName":"copy")"},
      {"UpdateContinuousBackups", name + R"(,"PointInTimeRecoverySpecification":{"PointInTimeRecoveryEnabled":false})"},
      {"ExportTableToPointInTime", arn + R"(,"S3Bucket":"bucket","ClientToken":"new")"},
      {"ListBackups", name + R"(,"BackupType":"ALL")"},
      {"ListExports", arn},
      {"ListImports", arn},
      {"ListStreams", name},
      {"ListTables", ""},
  };
  const auto records_read = [&] {
    std::map<std::string, size_t> counts;
    for (const auto& [operation, fields] : requests) {
      const RecordCounter view(state_);
      const api::Evaluation result = evaluate(view, operation, "{" + fields + "}");
      if (const auto* error = std::get_if<api::Error>(&result)) ADD_FAILURE() << operation << ": " << error->message;
      counts[operation] = view.visited;
    }
    return counts;
  };
  add_history(10, 30);
  const auto young = records_read();
  add_history(30, 210);
  EXPECT_EQ(records_read(), young);
  EXPECT_EQ(state_.documents.totals(api::backup_listing("SYSTEM", "")).count, 200U);
  EXPECT_EQ(state_.documents.totals({model::DocumentKind::kBackup, api::DocumentIndex::kOpen}).count, 0U)
      << "planners read these";
}

TEST_F(RecordIndex, AgreesWithASearchOfAllRecords) {
  std::mt19937_64 random(7);
  const StateView view(state_);
  std::vector<std::string> names;
  const auto add_document = [&](const std::string& name, const std::string&) { return !names.emplace_back(name).empty(); };
  const auto add_table = [&](const model::Table& one) { return add_document(one.name, {}); };
  for (int step = 0; step < 300; ++step) {
    const uint64_t id = 2 + (random() % 12);
    model::Table changed = table(id, std::to_string(id) + (random() % 2 == 0 ? "-old" : "-new"));
    api::BackupRecord backup = automatic_backup(changed);
    backup.status = static_cast<api::BackupRecord::Status>(random() % 3);
    backup.expires = changed.deleted = model::Stamp{random() % 4};
    model::DocumentChange change = api::put_backup(backup);
    if (random() % 9 == 0) change.value = "damaged";
    if (random() % 4 == 0) change.value.reset();
    state_.documents.apply(change);
    change.value ? state_.tables.put(changed) : state_.tables.erase(changed.id);

    for (const auto index : {api::DocumentIndex::kOpen, api::DocumentIndex::kExpiring}) {
      view.list_indexed({change.id.kind, index}, {}, add_document);
      const auto indexed = std::exchange(names, {});
      view.TableView::list_indexed({change.id.kind, index}, {}, add_document);
      ASSERT_EQ(indexed, std::exchange(names, {})) << step;
      ASSERT_EQ(view.totals({change.id.kind, index}).bytes, view.TableView::totals({change.id.kind, index}).bytes) << step;
    }
    view.list_subset(api::TableSubset::kDeleted, {}, add_table);
    const auto indexed = std::exchange(names, {});
    view.TableView::list_subset(api::TableSubset::kDeleted, {}, add_table);
    ASSERT_EQ(indexed, std::exchange(names, {})) << step;
  }
}

TEST_F(RecordIndex, ATableCanBeDeletedWhenTheMetadataIsFull) {
  const auto fits = [&](const std::string& operation, const std::string& body) {
    return check_room(state_, std::get<api::Effects>(evaluate(StateView(state_), operation, body))).ok();
  };
  const std::string backup = R"({"TableName":"orders","BackupName":"nightly"})";
  state_.documents.apply({{model::DocumentKind::kPolicy, "large"}, std::string(model::kDocumentsBytesMax - 10'000, 'x')});
  for (uint64_t id = 2; id < 100; ++id) state_.documents.apply(api::put_backup(automatic_backup(table(id, "old"))));
  ASSERT_GT(state_.documents.bytes(), model::kDocumentsBytesMax);
  EXPECT_TRUE(fits("CreateBackup", backup));
  state_.documents.apply({{model::DocumentKind::kPolicy, "more"}, std::string(10'000, 'x')});
  EXPECT_FALSE(fits("CreateBackup", backup));
  EXPECT_TRUE(fits("DeleteTable", R"({"TableName":"orders"})"));
}

TEST_F(RecordIndex, AcceptedJobsEndWhenTheMetadataIsFull) {
  const auto start = [&](const std::string& operation, const std::string& body) {
    return std::get<api::Effects>(evaluate(StateView(state_), operation, body));
  };
  const std::string request = R"({"TableArn":"arn:aws:dynamodb:us-east-1:000000000000:table/orders","S3Bucket":"files"})";
  const model::DocumentChange exported = start("ExportTableToPointInTime", request).documents.back();
  const model::DocumentChange backup = start("CreateBackup", R"({"TableName":"orders","BackupName":"nightly"})").documents.back();
  state_.documents.apply({{model::DocumentKind::kPolicy, "large"}, std::string(model::kDocumentsBytesMax, 'x')});
  for (const model::DocumentChange& job : {exported, backup}) {
    state_.documents.apply({{job.id.kind, "expired"}, "{}"});
    api::Effects new_job;
    new_job.documents = {{{job.id.kind, "expired"}, std::nullopt}, job};
    EXPECT_FALSE(check_room(state_, new_job).ok());
    state_.documents.apply(job);
  }
  const std::vector<api::ArchiveNews> steps{
      {.step = api::ArchiveStep::kArchiveClaimed, .name = "archive", .token = 1},
      {api::ArchiveStep::kJobWaits, "backup", "The archive is not mounted"},
      {api::ArchiveStep::kExportEnded, exported.id.name, R"({"FailureCode":"S3NoSuchBucket"})"},
      {api::ArchiveStep::kBackupDone, backup.id.name, "manifest"},
      {api::ArchiveStep::kBackupFailed, backup.id.name, "The archive is full"}};
  for (const api::ArchiveNews& news : steps) {
    api::ArchiveReportRequest report;
    report.news = news;
    const auto effects = std::get<api::Effects>(api::kArchiveReport.evaluate(StateView(state_), report, kTime));
    ASSERT_FALSE(effects.documents.empty());
    EXPECT_TRUE(check_room(state_, effects).ok()) << static_cast<int>(news.step);
  }
}

}  // namespace
}  // namespace stator::cluster
