// The temporary table has a random name, so a table of that name is always this command's own.
#include "cli/diff/earlier_table.h"

#include <utility>

#include "api/access/policy/timestamps.h"
#include "api/json.h"
#include "client/table_description.h"
#include "model/digest.h"
#include "os/random.h"
#include "server/output/terminal.h"

namespace stator::cli {
namespace {

constexpr size_t kEarlierNamePrefixMax = 230;  // a name has up to 255 characters
constexpr model::Backoff<> kEarlierTablePolls{std::chrono::milliseconds(50), std::chrono::seconds(1)};

// Indexes would only cost time and space, and provisioned capacity would throttle the scan.
std::string request_to_restore(const std::string& source, const std::string& target, int64_t seconds) {
  std::string request;
  api::json::Writer out(request);
  out.begin_object().key("SourceTableName").string(source).key("TargetTableName").string(target);
  out.key("RestoreDateTime").integer(seconds).key("BillingModeOverride").string("PAY_PER_REQUEST");
  for (const char* indexes : {"GlobalSecondaryIndexOverride", "LocalSecondaryIndexOverride", "VectorIndexOverride"})
    out.key(indexes).begin_array().end_array();
  out.end_object();
  return request;
}

}  // namespace

// The name begins with that of the source, so that a policy for `Music*` covers it.
EarlierTable::EarlierTable(Server server, const std::string& source)
    : server_(std::move(server)),
      source_(source),
      name_(source.substr(0, kEarlierNamePrefixMax) + ".diff-" + model::hex_of(os::random_bytes(6))) {}

CopyResult<> EarlierTable::restore(model::Stamp time, const std::stop_token& stop) {
  // This request cannot be stopped, because it might then arrive after that of remove().
  const auto begun = ServiceClient(server_).call("RestoreTableToPointInTime", request_to_restore(source_, name_, time.seconds()));
  const std::string refusal = begun ? "" : begun.error().type;
  // Only an earlier attempt, whose response was lost, can have taken the name.
  if (!begun && refusal != "TableAlreadyExistsException" && refusal != "TableInUseException") {
    may_exist_ = classify_error("RestoreTableToPointInTime", begun.error()) == ErrorKind::kUnknownOutcome;
    if (refusal == "PointInTimeRecoveryUnavailableException")
      return model::Failure("--at needs point-in-time recovery, which is off for " + source_ +
                            "; restore a backup with `stator backup restore`, and compare with that table");
    return model::Failure("--at: " + error_text(begun.error()));
  }
  may_exist_ = true;
  print_error("restoring " + source_ + " as of " + policy::iso_time(time.seconds()) + " into the temporary table " + name_);
  ServiceClient client(server_, Retries::kBulk, stop);
  const auto has_ended = [](const client::DescribedTable& table) { return !table || client::is_active(table); };
  const auto table = await_table(client, name_, os::Retry(kEarlierTablePolls, stop), has_ended);
  if (!table) return model::Failure("the restore has failed: " + error_text(table.error()));
  return client::is_active(table) ? CopyResult<>() : model::Failure("cancelled");
}

CopyResult<> EarlierTable::remove() const {
  if (!may_exist_) return {};
  std::string request;
  api::json::Writer(request).begin_object().key("TableName").string(name_).end_object();
  ServiceClient client(server_);
  auto deleted = client.call("DeleteTable", request);
  if (!deleted && deleted.error().type == "ResourceInUseException") {
    // Cancelling a restore deletes its table, unless it has just finished. Only Stator can cancel one.
    (void)client.call("CancelJobs", request);
    deleted = client.call("DeleteTable", request);
  }
  if (deleted) return {};
  const auto left = describe_table(client, name_);
  const auto is_missing = [](const auto& result) { return !result && result.error().type == "ResourceNotFoundException"; };
  if (is_missing(deleted) || is_missing(left) || (left && left->status == "DELETING")) return {};
  return model::Failure("the temporary table remains: " + error_text(deleted.error()) + "; remove it with `stator table delete " +
                        name_ + "`");
}

}  // namespace stator::cli
