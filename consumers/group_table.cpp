// Rows as items.
#include "consumers/group_table.h"

#include <algorithm>
#include <functional>
#include <map>
#include <ranges>

#include "api/json.h"
#include "api/json_fields.h"
#include "api/operations/shared/stream_request.h"
#include "client/pager.h"
#include "model/outside_text.h"
#include "model/text.h"
#include "model/utf8_prefix.h"
#include "os/random.h"
#include "os/wall_clock.h"

namespace stator::consumers {
namespace {

using api::json::objects_field;
using api::json::text_field;
using api::json::Value;
using api::json::Writer;

constexpr size_t kProblemBytesMax = 1'024;
constexpr double kRowSecondsLimit = 1e12;  // a row with a time from here on is damaged
constexpr uint64_t kBusySecondsMax = 900;  // the longest timeout of a handler
constexpr std::string_view kStartRow = "start";
constexpr std::string_view kGenerationRow = "generation";
// Sorts before kGenerationRow, so a read that finds rows of a new generation also finds that generation.
constexpr std::string_view kGenerationPrefix = "g/";
constexpr size_t kGenerationBytesMax = 64;
constexpr std::string_view kMemberPrefix = "member/";
constexpr std::string_view kAwaitedPrefix = "stream/";
constexpr std::string_view kShardPrefix = "shardId-";

std::string text_value(std::string_view text) {
  std::string json;
  Writer(json).begin_object().key("S").string(text).end_object();
  return json;
}
std::string number_value(uint64_t number) { return R"({"N":")" + std::to_string(number) + R"("})"; }
std::string time_value(double time) { return R"({"N":")" + std::to_string(std::min(time, kRowSecondsLimit - 1)) + R"("})"; }

// Of {"name":{"S":"text"}, ...}; empty where it is not there.
std::string attribute(const Value& item, std::string_view name, std::string_view type) {
  const auto value = api::json::member(item, name);
  return value && value->is_object() ? text_field(*value, type).value_or("") : std::string();
}
// Nothing unless the attribute is a number from 0 to below `limit`.
template <class Number>
std::optional<Number> number_below(const Value& item, std::string_view name, Number limit) {
  const std::string text = attribute(item, name, "N");
  const auto number = model::to_number<Number>(text);
  return number && !text.starts_with('-') && *number < limit ? number : std::nullopt;
}
std::optional<uint64_t> row_count(const Value& item, std::string_view name) {
  return number_below<uint64_t>(item, name, INT64_MAX);
}
std::optional<double> row_time(const Value& item, std::string_view name) { return number_below(item, name, kRowSecondsLimit); }

// These return false if the row is damaged.
bool add_start_row(const Value& item, GroupRecord& group, GroupStart& start) {
  const auto has = [&](std::string_view name) { return api::json::member(item, name).has_value(); };
  for (const std::string_view name : {"failures", "givenUp", "gaps"}) {
    if (has(name) && !row_count(item, name)) return false;
  }
  const auto time = row_time(item, "time");
  const double created = row_time(item, "created").value_or(0);
  const std::string stream = attribute(item, "stream", "S");
  const std::string noted = attribute(item, "noted", "S");
  if (has("noted") && noted.empty()) return false;
  if (!time || (has("created") && created == 0) || (has("stream") && stream.empty())) return false;
  group.has_start = true;
  start = {*time, stream.empty() ? 0 : created, stream, noted, row_count(item, "fromSnapshot") == 1U};
  group.counts = {row_count(item, "failures").value_or(0), row_count(item, "givenUp").value_or(0),
                  row_count(item, "gaps").value_or(0)};
  group.problem = attribute(item, "problem", "S");
  group.problem_at = row_count(item, "problemAt").value_or(0);
  return true;
}

bool add_shard_row(const std::string& row, const Value& item, GroupRows& rows) {
  ShardLease lease{row, attribute(item, "stream", "S"), attribute(item, "owner", "S"), row_count(item, "epoch").value_or(0),
                   attribute(item, "place", "S")};
  if (lease.epoch == 0) return false;
  if (api::json::member(item, "busy"))
    lease.busy_seconds = std::clamp<uint64_t>(row_count(item, "busy").value_or(0), 1, kBusySecondsMax);
  if (!lease.over() && !lease.is_snapshot() && !api::parse_sequence_number(lease.place)) lease.place.clear();
  // Members of earlier versions move the place without the iterator.
  if (const std::string resume = attribute(item, "resume", "S"); resume.starts_with(lease.place + " "))
    lease.iterator = resume.substr(lease.place.size() + 1);
  // They also leave the wait for a former owner in the row.
  const std::string waited = attribute(item, "waited", "S"), epoch = std::to_string(lease.epoch) + " ";
  if (waited.starts_with(epoch))
    lease.waited_seconds = std::min(model::to_number<uint64_t>(waited.substr(epoch.size())).value_or(0), kBusySecondsMax);
  rows.leases.push_back(std::move(lease));
  return true;
}

bool add_generation_row(const Value& item, GroupRecord& group) {
  const std::string id = attribute(item, "id", "S");
  const double rewound_at = row_time(item, "rewoundAt").value_or(0);
  const bool deleted = row_time(item, "deletedAt").has_value();
  const auto time = row_time(item, "time");
  if (id.empty() || id.size() > kGenerationBytesMax || id.find('/') != id.npos) return false;
  if (!deleted && (rewound_at == 0 || !time)) return false;
  // Members set all the rest at once. If a part is missing, they set it again.
  const std::string stream = attribute(item, "stream", "S");
  const double created = time && !stream.empty() ? row_time(item, "created").value_or(0) : 0;
  if (created == 0 && api::json::member(item, "created")) return false;
  group.rows.generation = id;
  group.rewound_at = deleted ? 0 : rewound_at;
  group.unfinished = attribute(item, "unfinished", "S");
  group.after_deletion = deleted;
  group.start = {time.value_or(0), created, stream, attribute(item, "noted", "S"), row_count(item, "fromSnapshot") == 1U};
  return true;
}

std::string row_in(const std::string& generation, std::string_view row) {
  return (generation.empty() ? "" : std::string(kGenerationPrefix) + generation + "/") + std::string(row);
}

// Collects the rows of one group, in any order.
class RowCollector {
 public:
  void add(const Value& item) {
    const std::string row = attribute(item, "row", "S");
    std::string name = row, generation;
    if (const size_t end = row.find('/', kGenerationPrefix.size()); row.starts_with(kGenerationPrefix) && end != row.npos) {
      generation = row.substr(kGenerationPrefix.size(), end - kGenerationPrefix.size());
      name = row.substr(end + 1);
    }
    bool usable = true;
    if (row.starts_with(kMemberPrefix)) {
      const auto beat = row_count(item, "beat");
      usable = beat.has_value();
      if (beat) group_.rows.members.push_back({row.substr(kMemberPrefix.size()), *beat, attribute(item, "generation", "S")});
      if (beat) group_.rows.members.back().limited = row_count(item, "limits") == 1U;
      if (beat) group_.rows.members.back().knows_snapshots = row_count(item, "snapshots") == 1U;
    } else if (name.starts_with(kShardPrefix) || name == ShardLease::kSnapshot) {
      usable = add_shard_row(name, item, generations_[generation]);
    } else if (name.starts_with(kAwaitedPrefix)) {
      generations_[generation].awaited.insert(name.substr(kAwaitedPrefix.size()));
    } else if (row == kStartRow) {
      usable = add_start_row(item, group_, first_start_);
    } else if (row == kGenerationRow) {
      usable = add_generation_row(item, group_);
    }
    if (!usable) group_.damaged.push_back(row);
  }

  GroupRecord finish() && {
    // Members set the generation's start before they write the row `start`, so this one is from a release without generations.
    if (group_.after_deletion && group_.has_start && group_.start.created == 0) {
      group_.after_deletion = false;
      group_.rows.generation.clear();
    }
    if (group_.rows.generation.empty()) group_.start = first_start_;
    if (!group_.has_start) group_.start.created = 0;
    group_.rows.from_snapshot = group_.start.from_snapshot;
    group_.first_created = first_start_.created;
    for (auto& [generation, rows] : generations_) {
      for (ShardLease& lease : rows.leases) lease.generation = generation;
      if (generation == group_.rows.generation) {
        group_.rows.leases = std::move(rows.leases);
        group_.rows.awaited = std::move(rows.awaited);
        continue;
      }
      for (const ShardLease& lease : rows.leases) group_.outdated.push_back(row_in(generation, lease.shard));
      group_.rows.outdated_leases.insert(group_.rows.outdated_leases.end(), rows.leases.begin(), rows.leases.end());
      for (const std::string& label : rows.awaited) group_.outdated.push_back(row_in(generation, kAwaitedPrefix) + label);
    }
    return std::move(group_);
  }

 private:
  GroupRecord group_;
  GroupStart first_start_;
  std::map<std::string, GroupRows> generations_;
};

// All pages of a Query or Scan of the table. `members`: more of the request.
model::Result<void, ServiceError> read_items(ClusterApi& client, std::string_view operation, const std::string& members,
                                             const std::function<void(const Value&)>& visit) {
  for (client::Pager pager(client, std::string(operation)); !pager.done();) {
    const auto page = pager.next(client::consistent_read_of(kGroupsTable) + (members.empty() ? "" : ",") + members);
    if (!page) return model::Failure(page.error());
    for (const Value& item : objects_field(*page, "Items")) visit(item);
  }
  return {};
}

std::string query_of(const std::string& group) {
  std::string members = R"("KeyConditionExpression":"#g = :g","ExpressionAttributeNames":{"#g":"group"},)";
  return members.append(R"("ExpressionAttributeValues":{":g":)").append(text_value(group)).append("}");
}

std::string beat_update(const GroupMember& member) {
  return R"(,"UpdateExpression":"SET beat = :b, generation = :g, limits = :l, snapshots = :s","ExpressionAttributeValues":{":b":)" +
         number_value(member.beat) + R"(,":g":)" + text_value(member.generation) + R"(,":l":)" + number_value(member.limited) +
         R"(,":s":{"N":"1"}})";
}

// The values :p and :r of an update that stores the lease's position.
std::string position_values(const ShardLease& lease) {
  return R"(,":p":)" + text_value(lease.place) + R"(,":r":)" + text_value(lease.place + " " + lease.iterator);
}

std::string end_mark_value(const ShardLease& lease) { return R"(,":m":)" + number_value(lease.end_mark); }

// Who changes a shard's row names the epoch in which it was its own.
std::string in_epoch(const ShardLease& lease, std::string_view update, const std::string& values, std::string_view also = {}) {
  std::string body = R"(,"UpdateExpression":")";
  body.append(update).append(R"(","ConditionExpression":"epoch = :epoch)").append(also);
  body.append(R"(","ExpressionAttributeValues":{":epoch":)");
  return body.append(number_value(lease.epoch)).append(values).append("}}");
}

// Members of earlier versions store no first stream, so their leases count too. Empty if nothing names a stream.
std::string oldest_unfinished(const GroupRecord& group) {
  std::set<std::string_view> labels{group.start.stream.empty() ? group.unfinished : group.start.stream};
  for (const ShardLease& lease : group.rows.leases) {
    if (!lease.over()) labels.insert(stream_label(lease.stream));
  }
  labels.erase("");
  return labels.empty() ? std::string() : std::string(*labels.begin());
}

}  // namespace

model::Result<std::vector<GroupRecord>, ServiceError> list_groups(ClusterApi& client, const std::string& table) {
  std::map<std::string, RowCollector> groups;
  const auto read = read_items(client, "Scan", {}, [&](const Value& item) {
    const std::string name = attribute(item, "group", "S");
    if (name.find('/') == std::string::npos) return;  // no group's
    if (table.empty() || name.starts_with(table + "/")) groups[name].add(item);
  });
  if (!read.ok() && read.error().type != "ResourceNotFoundException") return model::Failure(read.error());
  std::vector<GroupRecord> all;
  for (auto& [name, rows] : groups) {
    GroupRecord group = std::move(rows).finish();
    group.name = name;
    if (group.has_start || !group.after_deletion) all.push_back(std::move(group));
  }
  return all;
}

GroupTable::Done GroupTable::call(std::string_view operation, const std::string& body) {
  auto answer = client_->call(operation, body);
  if (!answer.ok()) return model::Failure(std::move(answer.error()));
  return {};
}

model::Result<bool, ServiceError> GroupTable::change(std::string_view operation, const std::string& body) {
  auto done = call(operation, body);
  if (done.ok()) return true;
  if (done.error().type == "ConditionalCheckFailedException") return false;
  return model::Failure(std::move(done.error()));
}

// `action`: "Update" or "Delete".
model::Result<bool, ServiceError> GroupTable::change_with_gap(std::string_view action, const std::string& body,
                                                              const std::string& gap) {
  if (gap.empty()) return change(std::string(action) + "Item", body);
  std::string both = R"({"TransactItems":[{")";
  both.append(action).append(R"(":)").append(body).append(R"(},{"Update":)").append(report_body(gap, {.gaps = 1}));
  auto done = call("TransactWriteItems", both.append("}]}"));
  if (done.ok() || done.error().type == "TransactionCanceledException") return done.ok();
  return model::Failure(std::move(done.error()));
}

// A condition that fails is no error.
GroupTable::Done GroupTable::change_if_possible(std::string_view operation, const std::string& body) {
  auto changed = change(operation, body);
  if (!changed.ok()) return model::Failure(std::move(changed.error()));
  return {};
}

// {"TableName":...,"Key":{...}, to be gone on with.
std::string GroupTable::keyed(std::string_view row) const {
  std::string body = R"({"TableName":")";
  body.append(kGroupsTable).append(R"(","Key":{"group":)").append(text_value(group_));
  return body.append(R"(,"row":)").append(text_value(row)).append("}");
}

std::string GroupTable::keyed(const ShardLease& lease) const { return keyed(row_in(lease.generation, lease.shard)); }

GroupTable::Done GroupTable::open() {
  auto made = call("CreateTable", api::create_groups_table_body());
  if (!made.ok() && made.error().type != "ResourceInUseException") return made;
  return {};
}

// Updates the row that holds the GroupStart of `generation`, unless another generation has taken its place.
GroupTable::Done GroupTable::change_start(const std::string& generation, std::string_view update, std::string condition,
                                          std::string_view names, std::string values) {
  if (!generation.empty()) {
    condition.append(condition.empty() ? "" : " AND ").append("id = :id");
    values.append(R"(,":id":)").append(text_value(generation));
  }
  std::string body = keyed(generation.empty() ? kStartRow : kGenerationRow);
  body.append(R"(,"UpdateExpression":")").append(update);
  if (!condition.empty()) body.append(R"(","ConditionExpression":")").append(condition);
  body.append(R"(","ExpressionAttributeNames":{)").append(names).append(R"(},"ExpressionAttributeValues":{)").append(values);
  return change_if_possible("UpdateItem", body.append("}}"));
}

GroupTable::Done GroupTable::start(const GroupStart& start) {
  std::string update = "SET #t = if_not_exists(#t, :t), #c = if_not_exists(#c, :c), #s = if_not_exists(#s, :s)";
  std::string values = R"(":t":)" + time_value(start.time) + R"(,":c":)" + time_value(start.created);
  values.append(R"(,":s":)").append(text_value(start.stream));
  update.append(", fromSnapshot = if_not_exists(fromSnapshot, :f)");
  values.append(R"(,":f":)").append(number_value(start.from_snapshot));
  if (!start.noted.empty()) {
    update.append(", noted = if_not_exists(noted, :n)");
    values.append(R"(,":n":)").append(text_value(start.noted));
  }
  constexpr std::string_view kNames = R"("#t":"time","#c":"created","#s":"stream")";
  if (!generation_.empty()) {
    // Writing the row `start` again would undo a deletion since the last read.
    if (auto set = change_start(generation_, update, {}, kNames, values); !set.ok() || has_start_) return set;
  }
  return change_start({}, update, {}, kNames, values);  // every generation counts its problems in this row
}

GroupTable::Done GroupTable::advance(const std::string& stream) {
  return change_start(generation_, "SET #s = :s", "#s < :s AND noted >= :s", R"("#s":"stream")", R"(":s":)" + text_value(stream));
}

GroupTable::Done GroupTable::note(const std::string& stream) {
  return change_start(generation_, "SET noted = :n", "attribute_exists(#t) AND (attribute_not_exists(noted) OR noted < :n)",
                      R"("#t":"time")", R"(":n":)" + text_value(stream));
}

// The body of a Put. `condition` has further members, each after a comma.
std::string GroupTable::new_generation(const std::string& attributes, std::string_view condition) const {
  const std::string id = std::to_string(os::random<uint64_t>());
  std::string body = R"({"TableName":")";
  body.append(kGroupsTable).append(R"(","Item":{"group":)").append(text_value(group_));
  body.append(R"(,"row":)").append(text_value(kGenerationRow)).append(R"(,"id":)").append(text_value(id));
  return body.append(",").append(attributes).append("}").append(condition).append("}");
}

// The caller has looked for unread records in the generation that was read last, so no other one may be replaced.
model::Result<bool, ServiceError> GroupTable::rewind(const GroupRecord& seen, double time, double now, bool from_snapshot) {
  std::string attributes = R"("time":)" + time_value(time) + R"(,"rewoundAt":)" + time_value(now);
  if (from_snapshot) attributes += R"(,"fromSnapshot":{"N":"1"})";
  if (const std::string label = oldest_unfinished(seen); !label.empty()) attributes += R"(,"unfinished":)" + text_value(label);
  std::string condition = R"~(,"ConditionExpression":"attribute_not_exists(rewoundAt) AND attribute_not_exists(created)")~";
  if (!generation_.empty())
    condition = R"(,"ConditionExpression":"id = :id","ExpressionAttributeValues":{":id":)" + text_value(generation_) + "}";
  std::string both = R"({"TransactItems":[{"Put":)" + new_generation(attributes, condition);
  both.append(R"(},{"ConditionCheck":)").append(keyed(kStartRow));
  both.append(R"~(,"ConditionExpression":"attribute_exists(#t)","ExpressionAttributeNames":{"#t":"time"}}}]})~");
  auto done = call("TransactWriteItems", both);
  if (done.ok()) return true;
  const std::vector<std::string>& codes = done.error().cancellation_codes;
  if (codes == std::vector<std::string>{"ConditionalCheckFailed", "None"})
    return model::Failure(ServiceError{done.error().type,
                                       "the group has been rewound meanwhile, or a member has to repair its "
                                       "rows: look at it, and try again"});
  if (std::ranges::count(codes, std::string_view("ConditionalCheckFailed")) != 0) return false;
  return model::Failure(std::move(done.error()));
}

// The new generation stays: a member that is paused now must still learn of the deletion.
GroupTable::Done GroupTable::retire() {
  std::string both = R"({"TransactItems":[{"Put":)" + new_generation(R"("deletedAt":)" + time_value(os::system_clock_seconds()));
  both.append(R"(},{"Delete":)").append(keyed(kStartRow)).append("}}]}");
  if (auto deleted = call("TransactWriteItems", both); !deleted.ok()) return deleted;
  return erase(kGenerationRow);
}

GroupTable::Done GroupTable::remove(const std::string& row) { return call("DeleteItem", keyed(row) + "}"); }

model::Result<GroupRecord, ServiceError> GroupTable::read() {
  RowCollector rows;
  const auto read = read_items(*client_, "Query", query_of(group_), [&](const Value& item) { rows.add(item); });
  if (!read.ok()) return model::Failure(read.error());
  GroupRecord record = std::move(rows).finish();
  generation_ = record.rows.generation;
  has_start_ = record.has_start;
  return record;
}

GroupTable::Done GroupTable::join(const GroupMember& member) {
  return call("UpdateItem", keyed(std::string(kMemberPrefix) + member.id) + beat_update(member) + "}");
}

model::Result<bool, ServiceError> GroupTable::beat(const GroupMember& member) {
  const std::string body = keyed(std::string(kMemberPrefix) + member.id) + beat_update(member);
  return change("UpdateItem", body + R"~(,"ConditionExpression":"attribute_exists(beat)"})~");
}

GroupTable::Done GroupTable::leave(const GroupMember& member) {
  std::string body = keyed(std::string(kMemberPrefix) + member.id);
  body.append(R"(,"ConditionExpression":"beat = :b","ExpressionAttributeValues":{":b":)").append(number_value(member.beat));
  return change_if_possible("DeleteItem", body.append("}}"));
}

model::Result<bool, ServiceError> GroupTable::take(const ShardLease& seen, const std::string& owner, const std::string& gap) {
  std::string body = keyed(seen);
  body.append(R"(,"UpdateExpression":"SET #o = :o, #s = :s, epoch = :next REMOVE busy","ConditionExpression":")");
  body.append(seen.epoch == 0 ? "attribute_not_exists(epoch)" : "epoch = :epoch");
  // An owner that was only slow may have begun an event since the row was read.
  if (seen.busy_seconds == 0) body.append(" AND attribute_not_exists(busy)");
  body.append(R"(","ExpressionAttributeNames":{"#o":"owner","#s":"stream"},"ExpressionAttributeValues":{":o":)")
      .append(text_value(owner));
  body.append(R"(,":s":)").append(text_value(seen.stream)).append(R"(,":next":)").append(number_value(seen.epoch + 1));
  if (seen.epoch != 0) body.append(R"(,":epoch":)").append(number_value(seen.epoch));
  return change_with_gap("Update", body.append("}}"), gap);
}

model::Result<bool, ServiceError> GroupTable::mark_end(const ShardLease& own) {
  return change("UpdateItem", keyed(own) + in_epoch(own, "SET endMark = :m", end_mark_value(own)));
}

model::Result<bool, ServiceError> GroupTable::save(const ShardLease& own) {
  std::string values = position_values(own) + (own.over() ? end_mark_value(own) : "");
  if (own.busy_seconds != 0) values += R"(,":b":)" + number_value(own.busy_seconds);
  const std::string update =
      std::string("SET place = :p, resume = :r") + (own.busy_seconds != 0 ? ", busy = :b REMOVE waited" : " REMOVE busy, waited");
  const std::string_view marked = own.over() ? " AND endMark = :m" : "";
  return change("UpdateItem", keyed(own) + in_epoch(own, update, values, marked));
}

model::Result<bool, ServiceError> GroupTable::give(const ShardLease& own) {
  std::string body = keyed(own) + R"(,"ExpressionAttributeNames":{"#o":"owner"})";
  return change("UpdateItem", body + in_epoch(own, "REMOVE #o, busy", {}));
}

GroupTable::Done GroupTable::save_wait(const ShardLease& seen) {
  const std::string value = text_value(std::to_string(seen.epoch) + " " + std::to_string(seen.waited_seconds));
  return change_if_possible("UpdateItem", keyed(seen) + in_epoch(seen, "SET waited = :w", R"(,":w":)" + value));
}

model::Result<bool, ServiceError> GroupTable::forget(const ShardLease& seen, const std::string& gap) {
  std::string body = keyed(seen);
  body.append(R"(,"ConditionExpression":"epoch = :e","ExpressionAttributeValues":{":e":)").append(number_value(seen.epoch));
  return change_with_gap("Delete", body.append("}}"), gap);
}

GroupTable::Done GroupTable::restore(ShardLease lease) {
  // The shard may be open in a data folder that was put back.
  if (lease.over() && !lease.iterator.empty() && !lease.is_snapshot()) lease.place.clear();
  std::string body = keyed(lease);
  body.append(R"(,"UpdateExpression":"SET #s = :s, epoch = :e, place = :p, resume = :r",)");
  body.append(R"~("ConditionExpression":"attribute_not_exists(epoch)",)~");
  body.append(R"("ExpressionAttributeNames":{"#s":"stream"},"ExpressionAttributeValues":{":s":)")
      .append(text_value(lease.stream));
  body.append(R"(,":e":)").append(number_value(lease.epoch + 1)).append(position_values(lease));
  return change_if_possible("UpdateItem", body.append("}}"));
}

// A late write of an earlier attempt could put a shard's position before a child's, and the records in between would be skipped.
GroupTable::Done GroupTable::set_positions(const ShardLease& snapshot, const std::vector<ShardLease>& leases) {
  constexpr size_t kLeasesPerTransaction = 99;
  for (const auto& some : std::views::chunk(leases, kLeasesPerTransaction)) {
    std::string body = R"({"TransactItems":[{"ConditionCheck":)" + keyed(snapshot);
    body.append(R"(,"ConditionExpression":"epoch = :e AND endMark = :m","ExpressionAttributeValues":{":e":)");
    body.append(number_value(snapshot.epoch)).append(end_mark_value(snapshot)).append("}}}");
    for (const ShardLease& lease : some) {
      body.append(R"(,{"Update":)").append(keyed(row_in(snapshot.generation, lease.shard)));
      body.append(R"(,"UpdateExpression":"SET #s = :s, place = :p, resume = :r ADD epoch :one REMOVE #o, busy",)");
      body.append(R"("ExpressionAttributeNames":{"#s":"stream","#o":"owner"},"ExpressionAttributeValues":{":one":{"N":"1"},)");
      body.append(R"(":s":)").append(text_value(lease.stream)).append(position_values(lease)).append("}}}");
    }
    if (auto stored = call("TransactWriteItems", body.append("]}")); !stored.ok()) return stored;
  }
  return {};
}

GroupTable::Done GroupTable::await_stream(const std::string& label) {
  return call("UpdateItem", keyed(row_in(generation_, kAwaitedPrefix) + label) + "}");
}

model::Result<bool, ServiceError> GroupTable::forget_stream(const std::string& label, const std::string& gap) {
  std::string body = keyed(row_in(generation_, kAwaitedPrefix) + label);
  body.append(R"~(,"ConditionExpression":"attribute_exists(#r)","ExpressionAttributeNames":{"#r":"row"}})~");
  return change_with_gap("Delete", body, gap);
}

std::string GroupTable::report_body(const std::string& problem, ProblemCounts counts) const {
  std::string body = keyed(kStartRow);
  body.append(R"~(,"UpdateExpression":"SET problem = :p, problemAt = :t ADD failures :f, givenUp :g, gaps :l",)~");
  body.append(R"~("ConditionExpression":"attribute_exists(#t)","ExpressionAttributeNames":{"#t":"time"},)~");
  body.append(R"("ExpressionAttributeValues":{":p":)")
      .append(text_value(model::utf8_prefix(model::without_details(problem), kProblemBytesMax)));
  body.append(R"(,":t":)").append(number_value(static_cast<uint64_t>(os::system_clock_seconds())));
  body.append(R"(,":f":)").append(number_value(counts.failures)).append(R"(,":g":)").append(number_value(counts.given_up));
  body.append(R"(,":l":)").append(number_value(counts.gaps));
  return body.append("}}");
}

GroupTable::Done GroupTable::report(const std::string& problem, ProblemCounts counts) {
  return change_if_possible("UpdateItem", report_body(problem, counts));
}

GroupTable::Done GroupTable::erase(std::string_view kept) {
  std::vector<std::string> rows;
  auto read =
      read_items(*client_, "Query", query_of(group_), [&](const Value& item) { rows.push_back(attribute(item, "row", "S")); });
  if (!read.ok()) return read;
  for (const std::string& row : rows) {
    if (row == kept) continue;
    if (auto gone = remove(row); !gone.ok()) return gone;
  }
  return {};
}

}  // namespace stator::consumers
