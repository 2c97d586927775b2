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
  // A stream begins with the records of the load, and nothing can take later records out of it.
  seed.has_all_items = state_of_definition(planned.definition).stream().empty();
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

bool LoadedSeeds::is_current(const InitTable& planned) const {
  const os::MutexLock lock(mutex_);
  const auto seed = seeds_.find(planned.definition.name);
  return seed != seeds_.end() && seed->second.source == source_of_seed(planned) && !seed->second.files.may_have_changed();
}

bool LoadedSeeds::restore(client::ClusterApi& api, const InitTable& planned, std::set<std::string> keys) const {
  const TableDefinition& table = planned.definition;
  const os::MutexLock lock(mutex_);
  const Seed& seed = seeds_.at(table.name);
  const uint64_t now = os::system_clock_micros() / 1'000'000;
  if (keys.empty() && seed.first_expiry > now) return true;
  for (auto due = seed.keys_by_expiry.begin(); due != seed.keys_by_expiry.end() && due->first <= now; ++due)
    keys.insert(due->second);
  constexpr size_t kWritesWorthNewTable = 200;
  if (!seed.has_all_items || keys.size() > seed.items.size() + kWritesWorthNewTable) return false;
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

void LoadedSeeds::keep_only(const std::set<std::string>& tables) {
  const os::MutexLock lock(mutex_);
  std::erase_if(seeds_, [&](const auto& seed) { return !tables.contains(seed.first); });
  bytes_ = 0;
  for (const auto& [name, seed] : seeds_) bytes_ += seed.bytes;
}

}  // namespace stator::server
