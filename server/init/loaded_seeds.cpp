// Items are restored by ordinary writes, so indexes and counts follow by themselves.
#include "server/init/loaded_seeds.h"

#include <algorithm>

#include "os/wall_clock.h"
#include "server/init/table_steps.h"

namespace stator::server {
namespace {

std::string source_of_seed(const InitTable& planned) {
  const TableDefinition& table = planned.definition;
  std::string source = request_json(table.request) + request_json(table.time_to_live) + request_json(table.recovery);
  source += table.stream_policy;
  for (const std::string& file : planned.data_files) source += '\0' + file;
  return source;
}

bool end_recovery(client::ClusterApi& api, TemplateNode request) {
  request.set("PointInTimeRecoverySpecification",
              TemplateNode::of_members({{"PointInTimeRecoveryEnabled", boolean_node(false)}}));
  return api.call("UpdateContinuousBackups", request_json(request)).ok();
}

}  // namespace

SeedTaker LoadedSeeds::begin_load(const InitTable& planned) {
  const os::MutexLock lock(mutex_);
  Seed& seed = seeds_[planned.definition.name];
  bytes_ -= std::exchange(seed, {}).bytes;
  seed.source = source_of_seed(planned);
  for (const std::string& file : planned.data_files) seed.files.add(file);
  return [this, &seed](const client::BatchWriter::Entry& entry, std::optional<uint32_t> expiry) {
    constexpr size_t kEntryOverheadBytes = 128;
    seed.first_expiry = std::min(seed.first_expiry, expiry.value_or(UINT32_MAX));
    seed.has_all_items = seed.has_all_items && bytes_ < kSeedCopyBytesMax;
    if (!seed.has_all_items) return;
    const size_t bytes = entry.key.size() + entry.item.size() + kEntryOverheadBytes;
    seed.bytes += bytes;
    bytes_ += bytes;
    seed.items[entry.key] = entry.item;
    if (expiry) seed.keys_by_expiry.emplace(*expiry, entry.key);
  };
}

void LoadedSeeds::set_stream(const std::string& table, const StreamOutline& stream) {
  const os::MutexLock lock(mutex_);
  seeds_.at(table).stream = stream;
}

bool LoadedSeeds::is_current(const InitTable& planned) const {
  const os::MutexLock lock(mutex_);
  const auto seed = seeds_.find(planned.definition.name);
  return seed != seeds_.end() && seed->second.source == source_of_seed(planned) && !seed->second.files.may_have_changed();
}

// The shards and records of replaced streams stay in the table's partitions until it is loaded again. That happens once they
// outweigh the seed data, so both the memory and the cost per write are bounded.
bool LoadedSeeds::end_stream_for_renewal(client::ClusterApi& api, const std::string& table, const SeedChanges& changes,
                                         Seed& seed, const std::stop_token& stop) {
  constexpr uint64_t kWriteUnitBytes = 1024;
  constexpr uint64_t kReplacedBytesAllowed = uint64_t{1024} * 1024;  // even beside less seed data
  constexpr uint64_t kReplacedStreamsMax = 1'000;
  seed.replaced_bytes += kWriteUnitBytes * std::max<uint64_t>(changes.write_units, changes.keys.size());
  const bool has_room = seed.replaced_bytes <= std::max<uint64_t>(seed.bytes, kReplacedBytesAllowed);
  if (!seed.stream || !has_room || ++seed.replaced_streams > kReplacedStreamsMax || !end_stream(api, table, stop)) return false;
  seed.is_stream_off = true;
  // After a split, an item's seed record and its later ones would be in unrelated shards.
  const auto ended = outline_stream(api, table);
  return ended && ended->partitions == seed.stream->partitions;
}

bool LoadedSeeds::restore(client::ClusterApi& api, const InitTable& planned, SeedChanges changes, const std::stop_token& stop) {
  const TableDefinition& table = planned.definition;
  const os::MutexLock lock(mutex_);
  Seed& seed = seeds_.at(table.name);
  std::set<std::string>& keys = changes.keys;
  const bool has_stream = !state_of_definition(table).stream().empty();
  const uint64_t now = os::system_clock_micros() / 1'000'000;
  if (keys.empty() && seed.first_expiry > now && !(has_stream && changes.has_consumers)) return true;
  for (auto due = seed.keys_by_expiry.begin(); due != seed.keys_by_expiry.end() && due->first <= now; ++due)
    keys.insert(due->second);
  constexpr size_t kWritesWorthNewTable = 200;
  if (!seed.has_all_items || keys.size() > seed.items.size() + kWritesWorthNewTable) return false;
  if (!table.stream_policy.empty()) return false;  // the stream that replaces it would have no policy
  if (has_stream && !end_stream_for_renewal(api, table.name, changes, seed, stop)) return false;
  const auto description = client::describe_table(api, table.name);
  // Recovery begins again, or the next test could restore what this one wrote.
  if (!description || (!table.recovery.is_null() && !end_recovery(api, table.recovery))) return false;
  client::BatchWriter writer(table.name, description->keys);
  for (auto key = keys.begin(); key != keys.end();) {
    std::vector<client::BatchWriter::Entry> batch;
    for (; key != keys.end() && batch.size() < client::BatchWriter::kItemsMax; ++key) {
      const auto item = seed.items.find(*key);
      batch.push_back({*key, item == seed.items.end() ? std::string() : item->second, 0, {}});
    }
    if (!writer.write(api, std::move(batch), [](const auto&, const auto&) { return false; })) return false;
  }
  return table.recovery.is_null() || api.call("UpdateContinuousBackups", request_json(table.recovery)).ok();
}

model::Result<void, std::string> LoadedSeeds::renew_streams(client::ClusterApi& api, const std::stop_token& stop) {
  const os::MutexLock lock(mutex_);
  for (auto& [table, seed] : seeds_) {
    if (!std::exchange(seed.is_stream_off, false)) continue;
    if (const auto renewed = renew_stream(api, table, seed.stream->read_at, stop); !renewed)
      return model::Failure("cannot replace the stream of the table " + table + ": " + renewed.error() + "; reset again");
  }
  return {};
}

void LoadedSeeds::keep_only(const std::set<std::string>& tables) {
  const os::MutexLock lock(mutex_);
  std::erase_if(seeds_, [&](const auto& seed) { return !tables.contains(seed.first); });
  bytes_ = 0;
  for (const auto& [name, seed] : seeds_) bytes_ += seed.bytes;
}

}  // namespace stator::server
