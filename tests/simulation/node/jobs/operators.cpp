// What operators do while clients write and faults happen.
#include <algorithm>
#include <cmath>

#include "archive/catalog.h"
#include "tests/simulation/node/jobs/checks.h"
#include "tests/simulation/node/jobs/workloads.h"
#include "tests/simulation/seeds.h"

namespace stator::simulated::jobs {
namespace {

using api::ErrorCode;
using simulation::Violation;

class OperatorTasks final : public Operators {
 public:
  explicit OperatorTasks(World& world) : world_(world) {}
  size_t clients() const override { return 3; }
  Nanos pause() const override { return 10 * kSecond; }
  void prepare(Client&) override {}
  void verify(Client&, Cluster&) override {}
  bool finished() const override { return left_.empty() && running_ == 0; }

  void step(Client& client) override {
    if (left_.empty()) return;
    const auto chosen = left_.begin() + static_cast<std::ptrdiff_t>(draw(left_.size()));
    const Task task = *chosen;
    left_.erase(chosen);
    ++running_;
    // Orders has one task at a time, so that it is not deleted under another.
    const bool on_orders = task.table == Target::kOrders ||
                           (task.table == Target::kOfTrigger && world_.trigger_table == "Orders") ||
                           (task.table == Target::kAny && !orders_taken_ && chance(400));
    if (on_orders) world_.await([this] { return !std::exchange(orders_taken_, true); }, "a task never ends");
    (this->*task.run)(client, on_orders ? world_.orders() : world_.ledger());
    if (on_orders) orders_taken_ = false;
    ++world_.probes[task.name];
    check_timelines(world_, 0);
    --running_;
  }

 private:
  enum class Target : uint8_t { kAny, kLedger, kOrders, kOfTrigger };
  struct Task {
    const char* name;
    Target table;
    void (OperatorTasks::*run)(Client&, Table&);
  };

  std::string new_name() { return "Copy" + std::to_string(++copies_); }

  // A job that fills a table.
  struct Filling {
    std::string table;
    Span moment;             // that was reported
    uint64_t wrong_answers;  // of the archive, before the job began
  };

  // False: the job has failed for a wrong answer of the archive, or with `allowed` in its reason.
  bool check_and_delete(Client& client, const Filling& job, const Table& source, const std::string& what,
                        const std::string& allowed = {}) {
    if (const auto failure = await_filled(world_, client, job.table)) {
      if (was_misled(job.wrong_answers) || (!allowed.empty() && failure->find(allowed) != std::string::npos)) return false;
      throw Violation(source.name + " " + what + ": " + *failure);
    }
    check_table(world_, client, job.table, source, job.moment, what);
    world_.perform(client, "DeleteTable", Table{job.table, {}}.request() + "}", {ErrorCode::kResourceNotFound});
    return true;
  }

  bool was_misled(uint64_t wrong_answers) const { return world_.backup_store.wrong_answers != wrong_answers; }

  // The moment is the one in the answer, which has to lie in `expected`. If that answer was lost, it is all of `expected`.
  Filling restore(Client& client, std::string_view operation, const std::string& source, Span expected) {
    Filling job{new_name(), {}, world_.backup_store.wrong_answers};
    const auto answer = world_.call(client, operation, R"({"TargetTableName":")" + job.table + "\"," + source + "}",
                                    {ErrorCode::kTableInUse, ErrorCode::kTableAlreadyExists});
    job.moment = {expected.from, std::min(expected.to, wall_time() + world_.history.clock_error)};
    if (!answer.ok()) return job;
    const auto reported =
        static_cast<Micros>(std::get<api::TableAnswer>(*answer).table.restore.value_or(model::Restore{}).time.micros);
    if (!job.moment.overlaps({reported, reported}))
      throw Violation(std::string(operation) + " " + source + " reports the moment " + std::to_string(reported));
    job.moment = {reported, reported};
    return job;
  }

  // The millisecond at that path of the answer.
  Span reported_moment(Client& client, std::string_view operation, const std::string& json, std::string_view path) const {
    const auto answer = world_.call(client, operation, json);
    api::json::Parser parser;
    double seconds = 0;
    if (parser.parse(std::get<api::StaticAnswer>(*answer).json)->at_pointer(path).get(seconds) != simdjson::SUCCESS)
      throw Violation(std::string(operation) + " reports no moment");
    const Micros from = std::llround(seconds * 1000) * 1000;
    return {from, from + 999};
  }

  // --- backups

  static std::string backup_member(const std::string& arn) { return R"("BackupArn":")" + arn + "\""; }

  void await_backup(Client& client, const std::string& arn) const {
    world_.await(
        [&] {
          return world_.ask(client, "DescribeBackup", "{" + backup_member(arn) + "}",
                            "/BackupDescription/BackupDetails/BackupStatus") == "AVAILABLE";
        },
        "backup " + arn + " never becomes available");
  }

  std::string make_backup(Client& client, const Table& table) const {
    std::string arn =
        world_.ask(client, "CreateBackup", table.request() + R"(,"BackupName":"daily"})", "/BackupDetails/BackupArn");
    await_backup(client, arn);
    return arn;
  }

  Filling restore_from(Client& client, const std::string& arn) {
    const Span moment = reported_moment(client, "DescribeBackup", "{" + backup_member(arn) + "}",
                                        "/BackupDescription/BackupDetails/BackupCreationDateTime");
    return restore(client, "RestoreTableFromBackup", backup_member(arn), moment);
  }

  void restore_backup(Client& client, Table& table) {
    const Micros asked = wall_time() - world_.history.clock_error;
    if (chance(500)) slow_archive();
    const std::string arn = make_backup(client, table);
    world_.backups.insert(arn);
    Filling job = restore_from(client, arn);
    if (job.moment.to < asked) throw Violation("backup " + arn + " reports a moment before its request");
    while (!check_and_delete(client, job, table, "from a backup")) job = restore_from(client, arn);
  }

  // So that writes come between a request and the reading of the items.
  void slow_archive() const { world_.backup_store.slow_until = std::max(world_.backup_store.slow_until, now() + 6 * kSecond); }

  void restore_damaged_backup(Client& client, Table& table) {
    const std::string arn = make_backup(client, table);
    const auto names = world_.backup_store.list(archive::backup_folder(arn.substr(arn.rfind('/') + 1)));
    for (const std::string& name : *names) {
      if (name.find("/items/") == std::string::npos) continue;
      std::string& bytes = world_.backup_store.objects[name];
      bytes[draw(bytes.size())] ^= 1;
      if (chance(500)) world_.backup_store.objects.erase(name);
    }
    const uint64_t reads_while_absent = world_.backup_store.reads_while_absent;
    const Filling job = restore_from(client, arn);
    const auto failure = await_filled(world_, client, job.table);
    if (!failure) throw Violation("a backup whose items are damaged or missing is restored");
    // The reason is that of the last attempt, which misses another object if the archive is away just then.
    const bool was_away = world_.backup_store.reads_while_absent != reads_while_absent;
    if (failure->find("/items/") == std::string::npos && !was_misled(job.wrong_answers) && !was_away)
      throw Violation("a restore fails without its reason: " + *failure);
    world_.perform(client, "DeleteBackup", "{" + backup_member(arn) + "}", {ErrorCode::kBackupNotFound});
  }

  // --- recovery

  // A whole second that can be restored, often the current one; nothing: the table's items have not been read yet.
  std::optional<Micros> draw_second(const Table& table) const {
    const auto timeline = world_.timeline(table);
    const Micros first = timeline ? timeline->progress.earliest.seconds() + 2 : kForever;
    const Micros last = (wall_time() - world_.history.clock_error) / kWallSecond;
    if (first > last) return std::nullopt;
    // Most seconds of a long stop would all be the same.
    return chance(300)   ? last
           : chance(500) ? draw_between(first, std::min(last, first + 30))
                         : draw_between(std::max(first, last - 30), last);
  }

  void restore_second(Client& client, Table& table) {
    std::optional<Micros> second;
    world_.await([&] { return (second = draw_second(table)).has_value(); }, "recovery does not begin");
    const std::string source = R"("SourceTableName":")" + table.name + R"(","RestoreDateTime":)" + std::to_string(*second);
    const Micros moment = *second * kWallSecond;
    while (!check_and_delete(client, restore(client, "RestoreTableToPointInTime", source, {moment, moment}), table,
                             "as of second " + std::to_string(*second))) {
      ++world_.probes["restore given up"];
    }
  }

  // Before the items have been read for the first time, it may be refused. It never has later writes.
  void restore_latest(Client& client, Table& table) {
    while (true) {
      const auto timeline = world_.timeline(table);
      const bool begun =
          timeline && static_cast<Micros>(timeline->progress.earliest.micros) < wall_time() - world_.history.clock_error;
      const Filling job = restore(client, "RestoreTableToPointInTime",
                                  R"("SourceTableName":")" + table.name + R"(","UseLatestRestorableTime":true)",
                                  {wall_time() - world_.history.clock_error, kForever});
      if (check_and_delete(client, job, table, "at its latest", begun ? "" : "the first moment that can be restored")) return;
      ++world_.probes[begun ? "restore given up" : "moment before the first refused"];
    }
  }

  // --- exports and imports

  // Either may give up while the archive or the bucket fails. False: it did.
  bool await_transfer(Client& client, const std::string& kind, const std::string& arn, Micros begun,
                      uint64_t wrong_answers) const {
    const std::string request = "{\"" + kind + "Arn\":\"" + arn + "\"}";
    const std::string path = kind == "Export" ? "/ExportDescription/" : "/ImportTableDescription/";
    std::string status;
    world_.await(
        [&] { return (status = world_.ask(client, "Describe" + kind, request, path + kind + "Status")) != "IN_PROGRESS"; },
        arn + " never ends");
    if (status == "COMPLETED") return true;
    const std::string why = world_.ask(client, "Describe" + kind, request, path + "FailureMessage");
    if (was_misled(wrong_answers)) return false;
    if (begun > world_.healed || why.find("reach") == std::string::npos) throw Violation(arn + " fails: " + why);
    return false;
  }

  bool export_and_import_once(Client& client, const Table& table) {
    std::optional<Micros> second;
    world_.await([&] { return (second = draw_second(table)).has_value(); }, "recovery does not begin");
    const std::string name = new_name();
    const std::string format = chance(500) ? "DYNAMODB_JSON" : "ION";
    Micros begun = wall_time();
    const uint64_t wrong_answers = world_.backup_store.wrong_answers;
    const std::string time = chance(300) ? "" : R"(,"ExportTime":)" + std::to_string(*second);
    const std::string exported =
        world_.ask(client, "ExportTableToPointInTime",
                   R"({"TableArn":"arn:aws:dynamodb:us-east-1:000000000000:table/)" + table.name +
                       R"(","S3Bucket":"exports","ClientToken":")" + name + R"(","ExportFormat":")" + format + "\"" + time + "}",
                   "/ExportDescription/ExportArn");
    if (!await_transfer(client, "Export", exported, begun, wrong_answers)) return false;
    const Span moment =
        reported_moment(client, "DescribeExport", R"({"ExportArn":")" + exported + "\"}", "/ExportDescription/ExportTime");
    if (time.empty() ? moment.to < begun - world_.history.clock_error : moment.from != *second * kWallSecond)
      throw Violation(exported + " reports the moment " + std::to_string(moment.from));
    begun = wall_time();
    const std::string imported = world_.ask(
        client, "ImportTable",
        R"({"S3BucketSource":{"S3Bucket":"exports","S3KeyPrefix":"AWSDynamoDB)" + exported.substr(exported.rfind('/')) +
            R"(/data/"},"InputCompressionType":"GZIP","InputFormat":")" + format + R"(","ClientToken":")" + name +
            R"(","TableCreationParameters":)" + Table{name, {}}.request() + R"(,"BillingMode":"PAY_PER_REQUEST",
            "KeySchema":[{"AttributeName":"k","KeyType":"HASH"}],"AttributeDefinitions":[{"AttributeName":"k","AttributeType":"S"}]}})",
        "/ImportTableDescription/ImportArn");
    if (!await_transfer(client, "Import", imported, begun, wrong_answers)) return false;
    return check_and_delete(client, {name, moment, wrong_answers}, table, "exported and imported");
  }

  void export_and_import(Client& client, Table& table) {
    while (!export_and_import_once(client, table)) ++world_.probes["transfer given up"];
  }

  // --- changes of tables

  model::Table describe(Client& client, const Table& table) const {
    return std::get<api::TableAnswer>(*world_.call(client, "DescribeTable", table.request() + "}")).table;
  }

  void add_index(Client& client, Table& table) {
    world_.perform(client, "UpdateTable",
                   table.request() + R"(,"AttributeDefinitions":[{"AttributeName":"g","AttributeType":"S"}],
        "GlobalSecondaryIndexUpdates":[{"Create":{"IndexName":"groups","KeySchema":[{"AttributeName":"g","KeyType":"HASH"}],
        "Projection":{"ProjectionType":"ALL"},"ProvisionedThroughput":{"ReadCapacityUnits":1,"WriteCapacityUnits":1}}}]})",
                   {ErrorCode::kValidation});
    world_.await(
        [&] {
          const model::Table described = describe(client, table);
          return !described.global_indexes.empty() && described.global_indexes.front().status == model::TableStatus::kActive;
        },
        "an index does not become active");
  }

  void switch_stream(Client& client, Table& table) {
    table.without_stream.push_back({wall_time(), kForever});
    const std::string on = R"(,"StreamSpecification":{"StreamEnabled":true,"StreamViewType":"NEW_AND_OLD_IMAGES"}})";
    // Only a success promises that the stream is complete. A refusal means that an earlier call has turned it on.
    for (bool is_complete = false; !is_complete;) {
      world_.perform(client, "UpdateTable", table.request() + R"(,"StreamSpecification":{"StreamEnabled":false}})",
                     {ErrorCode::kValidation});
      client.pause(3 * kSecond);
      is_complete = world_.call(client, "UpdateTable", table.request() + on, {ErrorCode::kValidation}).ok();
    }
    table.without_stream.back().to = wall_time();
  }

  void split(Client&, Table& table) {
    world_.await([&] { return world_.cluster.split(table.name, 2, 20 * kSecond); }, "a table does not split");
  }

  void create_again(Client& client, Table& table) {
    table.open = false;
    world_.await([&] { return table.writing == 0; }, "a write never ends");
    table.deleted = true;
    world_.perform(client, "DeleteTable", table.request() + "}", {ErrorCode::kResourceNotFound});
    world_.await(
        [&] { return !world_.call(client, "DescribeTable", table.request() + "}", {ErrorCode::kResourceNotFound}).ok(); },
        "a deleted table stays");
    const std::string arn =
        world_.ask(client, "ListBackups", table.request() + R"(,"BackupType":"SYSTEM"})", "/BackupSummaries/0/BackupArn");
    if (arn.empty()) throw Violation("a deleted table has no last backup");
    if (chance(700)) slow_archive();
    restore_latest(client, world_.create_table(client, table.name));
    await_backup(client, arn);
    while (!check_and_delete(client, restore_from(client, arn), table, "from its last backup"))
      ++world_.probes["restore given up"];
  }

  void raise_minimum(Client& client, Table& table) {
    const std::string target =
        R"({"ServiceNamespace":"dynamodb","ScalableDimension":"dynamodb:table:WriteCapacityUnits","ResourceId":"table/)" +
        table.name;
    world_.perform(client, "RegisterScalableTarget", target + R"(","MinCapacity":50,"MaxCapacity":60})");
    world_.perform(client, "PutScalingPolicy", target + R"(","PolicyName":"follow","PolicyType":"TargetTrackingScaling",
        "TargetTrackingScalingPolicyConfiguration":{"TargetValue":70,
        "PredefinedMetricSpecification":{"PredefinedMetricType":"DynamoDBWriteCapacityUtilization"}}})");
    world_.await([&] { return describe(client, table).throughput.write_units == 50; }, "a capacity stays below its minimum");
  }

  World& world_;
  std::vector<Task> left_{
      {"backup restored", Target::kAny, &OperatorTasks::restore_backup},
      {"damaged backup refused", Target::kAny, &OperatorTasks::restore_damaged_backup},
      {"second restored", Target::kAny, &OperatorTasks::restore_second},
      {"latest restored", Target::kAny, &OperatorTasks::restore_latest},
      {"exported and imported", Target::kAny, &OperatorTasks::export_and_import},
      {"index added", Target::kLedger, &OperatorTasks::add_index},
      {"stream switched", Target::kOfTrigger, &OperatorTasks::switch_stream},
      {"table split", Target::kAny, &OperatorTasks::split},
      {"table created again", Target::kOrders, &OperatorTasks::create_again},
      {"scaled to its minimum", Target::kLedger, &OperatorTasks::raise_minimum},
  };
  size_t running_ = 0;
  bool orders_taken_ = false;
  uint64_t copies_ = 0;
};

}  // namespace

std::unique_ptr<Operators> operators(World& world) { return std::make_unique<OperatorTasks>(world); }

}  // namespace stator::simulated::jobs
