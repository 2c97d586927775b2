// Restored tables, archived moments and delivered records against the history.
#include "tests/simulation/node/jobs/checks.h"

#include <algorithm>

#include "api/internal/groups_table.h"
#include "archive/find.h"
#include "archive/verify.h"
#include "tests/simulation/seeds.h"

namespace stator::simulated::jobs {
namespace {

using simulation::Violation;

// From the last fault until consumers have caught up: the longest backoff, and the takeover of a shard.
constexpr Micros kCatchUp = 60 * kWallSecond;

void read_archived(const World& world, const World::Timeline& timeline, model::Stamp time, const archive::LineVisitor& visit) {
  const auto snapshot = archive::open_timeline(world.backup_store, timeline.folder, timeline.progress, time);
  const auto read = snapshot ? archive::read_lines(world.backup_store, *snapshot, visit) : archive::Failure(snapshot.error());
  if (!read) throw Violation("the archive cannot be read as of " + archive::text_of(time) + ": " + read.error().text());
}

archive::LineVisitor applying_to(State& state, api::json::Parser& parser) {
  return [&state, &parser](const archive::Line& line) {
    const api::json::Value item = *parser.parse(line.item);
    state[key_of(item)] = version_of(item);
    if (line.deleted) state.erase(key_of(item));
    return archive::Result<void>();
  };
}

// `stator restore --all`: the tables that it does not name have one moment, and together they are the state at that moment.
void check_all_tables(World& world) {
  const auto chosen = archive::choose_sources(world.backup_store, {});
  if (!chosen) return;  // two tables of one name, until the first has its last backup
  State state;
  std::vector<std::string> prefixes;
  std::optional<model::Stamp> common;
  api::json::Parser parser;
  for (const archive::Source& source : chosen->sources) {
    const auto names_it = [&](const std::string& text) { return text.starts_with("Table '" + source.table.name + "'"); };
    if (std::ranges::any_of(chosen->problems, names_it) || std::ranges::any_of(chosen->notes, names_it)) continue;
    const auto snapshot = archive::open_source(world.backup_store, source);
    const auto read = snapshot ? archive::read_lines(world.backup_store, *snapshot, applying_to(state, parser))
                               : archive::Failure(snapshot.error());
    if (!read && source.recovery.empty()) return;  // operators damage and delete backups
    if (!read) throw Violation("all tables: " + read.error().text());
    if (snapshot->time != common.value_or(snapshot->time))
      throw Violation("all tables: " + source.table.name + " has a moment of its own, and is not named");
    common = snapshot->time;
    prefixes.push_back(std::ranges::find(world.tables, source.table.uuid, &Table::uuid)->prefix);
  }
  if (!common) return;
  const auto moment = static_cast<Micros>(common->micros);
  if (const auto wrong = world.history.contradiction(prefixes, state, {moment, moment}))
    throw Violation("all tables as of " + archive::text_of(*common) + ": " + *wrong);
  if (prefixes.size() > 1) ++world.probes["all tables checked at one moment"];
}

// Of all tables whose timelines have it, together: transactions span them.
void check_moment(World& world, const std::vector<std::pair<const Table*, World::Timeline>>& timelines, model::Stamp time) {
  State state;
  std::vector<std::string> prefixes;
  api::json::Parser parser;
  for (const auto& [table, timeline] : timelines) {
    if (time < timeline.progress.earliest || time > timeline.progress.time) continue;
    prefixes.push_back(table->prefix);
    read_archived(world, timeline, time, applying_to(state, parser));
  }
  const auto moment = static_cast<Micros>(time.micros);
  if (const auto wrong = world.history.contradiction(prefixes, state, {moment, moment}))
    throw Violation("the archive as of " + archive::text_of(time) + ": " + *wrong);
  ++world.probes["archived moment checked"];
}

struct Consumer {
  std::string name;  // as in the name of its group
  Endpoint& endpoint;
  const std::string& table;
};

bool is_owed(const Consumer& consumer, const Table& table, Span written) {
  if (consumer.name == "kinesis") return written.from >= table.in_kinesis_from;
  return std::ranges::none_of(table.without_stream, [&](const Span& off) { return off.overlaps(written); });
}

bool has_counted_gap(const World& world, Client& client, const Consumer& consumer, const Table& table) {
  // The destination of a deleted table goes with its counters.
  if (consumer.name == "kinesis" && table.deleted) return world.probes["gap logged: kinesis"] != 0;
  const auto answer = world.call(client, "Scan",
                                 R"({"TableName":")" + std::string(api::kGroupsTable) + R"~(","ConsistentRead":true,
      "FilterExpression":"gaps > :none AND contains(#g, :name)","ExpressionAttributeNames":{"#g":"group"},
      "ExpressionAttributeValues":{":none":{"N":"0"},":name":{"S":"/)~" +
                                     consumer.name + R"(/"}}})");
  return !std::get<api::PageAnswer>(*answer).items.empty();
}

struct Missing {
  std::string young;  // a record that is still within the retention
  std::string old;    // one that may have been trimmed
};

Missing find_missing(const World& world, const Consumer& consumer, const Table& table) {
  Missing missing;
  const auto note_missing = [&](const std::string& record, Span written) {
    if (!is_owed(consumer, table, written)) return;
    (written.from + kRetention < world.healed + kCatchUp ? missing.old : missing.young) = record;
  };
  for (const auto& [key, versions] : world.history.keys()) {
    if (!key.starts_with(table.prefix)) continue;
    for (const Version version : versions) {
      const History::Write& write = world.history.write(version);
      if (!(write.deletes ? consumer.endpoint.has_removal(key) : consumer.endpoint.has(key, version)))
        note_missing("version " + std::to_string(version) + " of " + key, write.under_way);
    }
    const History::Write& last = world.history.write(versions.back());
    if (last.expires != 0 && last.expires < wall_time() && !consumer.endpoint.has_removal(key))
      note_missing("the expiry of " + key, {last.under_way.from, kForever});
  }
  return missing;
}

void check_consumer(World& world, Client& client, const Consumer& consumer, const Table& table) {
  Missing missing;
  world.await(
      [&] {
        missing = find_missing(world, consumer, table);
        return missing.young.empty() && (missing.old.empty() || has_counted_gap(world, client, consumer, table));
      },
      [&] {
        return consumer.name + " never gets " + (missing.young.empty() ? missing.old + ", and no gap is counted" : missing.young);
      });
  // A sequence that is repeated has to reach its end again, unless that has expired meanwhile.
  world.await(
      [&] { return consumer.endpoint.stale_key(table.prefix).empty() || has_counted_gap(world, client, consumer, table); },
      [&] { return consumer.name + " ends with an old version of " + consumer.endpoint.stale_key(table.prefix); });
  ++world.probes[consumer.name + (missing.old.empty() ? " got every record" : " counted a gap")];
}

}  // namespace

std::optional<std::string> await_filled(World& world, Client& client, const std::string& name) {
  std::optional<std::string> failure;
  world.await(
      [&] {
        const auto described =
            world.call(client, "DescribeTable", Table{name, {}}.request() + "}", {api::ErrorCode::kResourceNotFound});
        if (!described.ok()) failure = described.error().message;
        return !described.ok() || std::get<api::TableAnswer>(*described).table.status == model::TableStatus::kActive;
      },
      "table " + name + " is never filled");
  return failure;
}

void check_table(World& world, Client& client, const std::string& name, const Table& source, Span moment,
                 const std::string& what) {
  const State state = state_of(world.items(client, name));
  moment.to = std::min(moment.to, wall_time());
  if (const auto wrong = world.history.contradiction({source.prefix}, state, moment))
    throw Violation(source.name + " " + what + ": " + *wrong);
  const auto described = world.call(client, "DescribeTable", Table{name, {}}.request() + "}");
  if (std::get<api::TableAnswer>(*described).table.global_indexes.empty()) return;
  State indexed = state;
  indexed.erase(source.prefix + "null");
  indexed.erase(source.prefix + "number");
  world.await([&] { return state_of(world.items(client, name, R"("IndexName":"groups",)")) == indexed; },
              source.name + " " + what + ": its index does not match it");
  ++world.probes[name == source.name ? "index checked" : "restored index checked"];
}

void check_timelines(World& world, size_t moments) {
  check_all_tables(world);
  std::vector<std::pair<const Table*, World::Timeline>> timelines;
  for (const Table* table : {&world.ledger(), &world.orders()}) {
    if (auto timeline = table->open ? world.timeline(*table) : std::nullopt) timelines.emplace_back(table, std::move(*timeline));
  }
  std::vector<model::Stamp> changes;
  for (const auto& [table, timeline] : timelines) {
    check_moment(world, timelines, timeline.progress.time);
    if (moments == 0) continue;
    read_archived(world, timeline, timeline.progress.time, [&](const archive::Line& line) {
      if (line.stamp != model::Stamp{}) changes.push_back(line.stamp);
      return archive::Result<void>();
    });
  }
  for (size_t i = 0; i < moments && !changes.empty(); ++i) check_moment(world, timelines, changes[draw(changes.size())]);
}

void check_archive(World& world) {
  if (world.backup_store.labelled_while_absent) throw Violation("an archive that was absent was taken for a new one");
  std::string wrong;
  world.await(
      [&] {
        wrong.clear();
        const auto read = archive::verify(world.backup_store, [&](const archive::Finding& finding) {
          if (!finding.sound) wrong = finding.text;
        });
        if (!read) wrong = read.error().text();
        return wrong.empty();
      },
      [&] { return "verify says: " + wrong; });
}

void check_consumers(World& world, Client& client) {
  for (const Consumer& consumer :
       {Consumer{"trigger", world.webhook, world.trigger_table}, Consumer{"kinesis", world.kinesis, world.kinesis_table}}) {
    for (const Table& table : world.tables) {
      if (table.name == consumer.table) check_consumer(world, client, consumer, table);
    }
    if (!consumer.endpoint.disorder().empty()) throw Violation(consumer.name + ": " + consumer.endpoint.disorder());
  }
}

}  // namespace stator::simulated::jobs
