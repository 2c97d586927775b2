// Goal: nodes discard the table files of a half that has moved away and of a deleted table, and crash meanwhile, but every
// replica keeps exactly the acknowledged items (docs/internals/simulation.md). The other simulations have too little data to
// discard any.
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <map>
#include <string>
#include <thread>
#include <vector>

#include "model/item_record.h"
#include "model/key.h"
#include "storage/store.h"
#include "tests/simulation/node/discards/discard_watch.h"
#include "tests/simulation/node/seed_loop.h"
#include "tests/unit/storage/long_run.h"

namespace stator::simulated {
namespace {

class DiscardRun final : public Run {
 public:
  using Run::Run;
  ~DiscardRun() override { cluster_.end(); }  // The nodes use watches_.

  // Throws simulation::Violation.
  Report run() {
    open();
    cluster_.begin(3, host_options());
    Client client(cluster_, report_.clients, 1);
    create_table(client, kLarge);
    for (size_t i = 0; i < kLargeItems; ++i) put(client, kLarge, kLargeItemBytes);
    require(cluster_.split(kLarge, 2, kTimeout), "the table does not split");
    require(!report_.probes.contains(discard_probe_), "table files were discarded while all rows were in use");

    discard_probe_ = "discarded after a move";
    with_writes_and_crashes(kLarge, [this] { move_a_half(); });
    check_replicas();

    create_table(client, kNeighbour);
    discard_probe_ = keeps_stream() ? "discarded of a table that is kept for its stream" : "discarded of a dropped table";
    with_writes_and_crashes(kNeighbour, [&] { delete_large_table(client); });
    check_replicas();
    return close();
  }

 private:
  using Values = std::map<std::string, std::string>;  // by the item's key in the store

  static constexpr const char* kLarge = "Large";
  static constexpr const char* kNeighbour = "Neighbour";  // its space follows those of the large table
  // Each half must fill four table files of 2 MiB in one stripe, besides those at its edges and in the upper levels.
  static constexpr size_t kLargeItems = 96;
  static constexpr size_t kLargeItemBytes = 390'000;
  static constexpr uint64_t kLargeBytes = kLargeItems * kLargeItemBytes;
  static constexpr Nanos kTimeout = 180 * kSecond;

  // Any four consecutive seeds have all combinations of any two of these.
  size_t stripes() const { return 1 + seed_ % 2; }
  bool keeps_stream() const { return seed_ / 2 % 2 == 1; }
  bool half_returns() const { return (seed_ + seed_ / 2) % 2 == 1; }

  static void require(bool holds, const std::string& otherwise) {
    if (!holds) throw simulation::Violation(otherwise);
  }

  HostOptions host_options() {
    HostOptions options;
    options.tick = std::chrono::milliseconds(100);
    options.store.stripes.count = stripes();
    options.store.items.write_buffer_bytes = stripes() << 20U;
    options.store.items.compress = false;
    options.store.items.block_cache_bytes = 0;
    options.configure = [this](Host& host, actors::NodeOptions& node) {
      node.files = &watches_.try_emplace(host.number, host.disk, [this, &host] { on_discard(host); }).first->second;
    };
    return options;
  }

  static void create_table(Client& client, const std::string& table) {
    const auto created = client.insist("CreateTable", R"({"TableName":")" + table + R"(","BillingMode":"PAY_PER_REQUEST",
        "KeySchema":[{"AttributeName":"k","KeyType":"HASH"}],"AttributeDefinitions":[{"AttributeName":"k","AttributeType":"S"}]})");
    require(created.ok(), table + " cannot be created");
  }

  // Each item is written once, and retried until that is acknowledged, so no outcome is in doubt.
  void put(Client& client, const std::string& table, size_t bytes) {
    const std::string name = std::to_string(client.random.next());
    std::string value = name + std::string(bytes, '.');
    const std::string item = R"({"k":{"S":")" + name + R"("},"v":{"S":")" + value + R"("}})";
    require(client.call("PutItem", R"({"TableName":")" + table + R"(","Item":)" + item + "}", kTimeout).ok(), "a put fails");
    acknowledged_[table][model::partition_prefix(model::AttributeValue::s(name))] = std::move(value);
  }

  // The new node is in the zone of the first one, and so takes one of its two replicas.
  void move_a_half() {
    Host& source = *cluster_.hosts().front();
    Host& target = cluster_.add(source.zone);
    const auto has_moved = [&] { return partitions_on(source, kLarge).size() == 1; };
    require(eventually(has_moved, kTimeout), "no half moves to the new node:" + describe());
    const bool keeps_left = partitions_on(source, kLarge).front() == partitions_of(kLarge).front().id;
    ++report_.probes[keeps_left ? "right half moved" : "left half moved"];
    plan_crash(source);
    if (half_returns()) {
      require(cluster_.decommission(target, target.node().id(), kTimeout), "the half does not return:" + describe());
      ++report_.probes["half returned"];
    }
    await_free_space(source, half_returns() ? kLargeBytes : kLargeBytes / 2);
  }

  void delete_large_table(Client& client) {
    if (keeps_stream()) {
      const auto updated = client.insist(
          "UpdateTable", R"({"TableName":"Large","StreamSpecification":{"StreamEnabled":true,"StreamViewType":"KEYS_ONLY"}})");
      require(updated.ok(), "the stream cannot be turned on");
    }
    const auto is_deleted = [&] { return client.insist("DeleteTable", R"({"TableName":"Large"})").ok(); };
    require(eventually(is_deleted, kTimeout), "the table cannot be deleted");
    acknowledged_.erase(kLarge);
    for (const auto& host : cluster_.hosts()) plan_crash(*host);
    for (const auto& host : cluster_.hosts()) {
      if (host->member) await_free_space(*host, 0);
    }
  }

  // The compactor may leave some of the rows that were deleted one by one.
  static void await_free_space(Host& host, uint64_t live_bytes) {
    const auto is_free = [&] {
      if (!host.runs() || host.disk.faulty().dead()) return false;
      uint64_t stored = 0;
      for (const std::string& name : host.disk.faulty().files()) {
        uint64_t bytes = 0;
        if (name.ends_with(".ldb") && host.disk.GetFileSize(name, &bytes).ok()) stored += bytes;
      }
      return stored <= live_bytes + kLargeBytes / 4;
    };
    require(eventually(is_free, kTimeout), host.machine.name + " does not free the unused rows");
  }

  // A discard begins within about a hundred operations on the disk, and each of its compactions takes dozens.
  static void plan_crash(Host& host) {
    if (host.runs() && chance(700)) host.disk.plan({.die_at = 1 + draw(150)});
  }

  void on_discard(Host& host) {
    ++report_.probes[discard_probe_];
    // A decommission stops the new node, which must not meet a restart.
    const bool will_leave = half_returns() && host.number == 4;
    if (will_leave || !host.runs() || crashes_in_discards_ == 0 || !chance(300)) return;
    --crashes_in_discards_;
    ++report_.probes["crash while discarding"];
    host.disk.plan({.die_at = 1 + draw(20)});
  }

  void restart_crashed_hosts() {
    // By index, because a host may be added during a restart.
    for (size_t i = 0; i < cluster_.hosts().size(); ++i) {
      Host& host = *cluster_.hosts()[i];
      if (!host.runs() || !host.disk.faulty().dead()) continue;
      ++report_.probes["crash"];
      host.kill(chance(500));
      sleep(draw_between(0, kSecond));
      restart(host);
    }
  }

  // Meanwhile, a client puts small items into `table`, and hosts whose planned crash has come are restarted.
  void with_writes_and_crashes(const std::string& table, const std::function<void()>& action) {
    const auto repeat = [this](const bool& goes_on, Nanos pause, const std::function<void()>& step) {
      try {
        for (; goes_on && working_; sleep(pause)) step();
      } catch (const simulation::Violation& violation) {
        violated(violation.what());
      }
    };
    crashes_in_discards_ = 2;
    bool writes = true, restarts = true;
    Client client(cluster_, report_.clients, ++clients_);
    std::thread writer([&] { repeat(writes, 200 * kMillisecond, [&] { put(client, table, 10); }); });
    std::thread restarter([&] { repeat(restarts, 20 * kMillisecond, [this] { restart_crashed_hosts(); }); });
    try {
      action();
    } catch (const simulation::Violation& violation) {
      violated(violation.what());
    }
    crashes_in_discards_ = 0;
    writes = false;
    writer.join();
    restarts = false;
    restarter.join();
    for (const auto& host : cluster_.hosts()) host->disk.plan({});
    check();
    restart_crashed_hosts();
  }

  // In the order of their keys. The second node is asked, because the move neither concerns it nor makes it crash.
  std::vector<net::ClusterDocument::Partition> partitions_of(const std::string& table) {
    Host& host = *cluster_.hosts()[1];
    require(host.runs(), host.machine.name + " does not run");
    const std::vector<net::ClusterDocument::Table> tables = host.node().status().tables;
    const auto found = std::ranges::find(tables, table, &net::ClusterDocument::Table::name);
    require(found != tables.end(), table + " is not known");
    return found->partitions;
  }

  std::vector<std::string> partitions_on(const Host& host, const std::string& table) {
    std::vector<std::string> ids;
    for (const auto& partition : partitions_of(table)) {
      if (std::ranges::count(partition.replicas, host.number) != 0) ids.push_back(partition.id);
    }
    return ids;
  }

  // Requests would reach only some of the replicas, so the nodes are stopped and their stores are read.
  void check_replicas() {
    heal();
    check();
    sleep(2 * kSecond);  // until the followers have applied the last write
    std::map<const Host*, std::map<std::string, std::vector<std::string>>> placement;
    for (const auto& host : cluster_.hosts()) {
      if (!host->member) continue;
      for (const auto& [table, values] : acknowledged_) placement[host.get()][table] = partitions_on(*host, table);
    }
    cluster_.end();
    std::map<std::string, size_t> copies;
    for (const auto& host : cluster_.hosts()) {
      if (!host->member) continue;
      const On on(host->machine);
      storage::StoreOptions options = host->options.store;
      options.defer_changes = true;
      const auto store = storage::Store::open(host->disk, "/node", options);
      if (!store) throw simulation::Violation("the store of " + host->machine.name + " does not open: " + store.error().text());
      for (const auto& [table, partitions] : placement[host.get()]) {
        for (const std::string& partition : partitions)
          copies[table] += check_replica((*store)->items(), partition, acknowledged_.at(table));
      }
    }
    for (const auto& [table, values] : acknowledged_)
      require(copies[table] == 3 * values.size(), "the items of " + table + " do not have three copies each");
    for (const auto& host : cluster_.hosts()) {
      if (host->member) restart(*host);
    }
    heal();
    check();
  }

  // Returns the number of its items.
  static size_t check_replica(const storage::ItemStore& items, const std::string& partition, const Values& acknowledged) {
    const std::string replica = "partition " + partition + " on " + here().name;
    const auto state = items.partition_state(model::PartitionId(std::stoull(partition)));
    require(state.ok(), replica + " has no state");
    const model::KeyRange& range = state->applied.range;
    size_t found = 0;
    auto rows = items.scan(state->space, model::RowKind::kItem, range);
    for (; rows.valid(); rows.next(), ++found) {
      const auto record = model::decode_item_record(rows.key(), rows.value());
      const auto value = acknowledged.find(std::string(rows.key()));
      require(record.ok() && value != acknowledged.end() && text_of(record->item, "v") == value->second,
              replica + " has an item that was not written");
    }
    require(rows.status().ok(), replica + " cannot be read");
    const auto is_in_range = [&](const auto& item) { return range.contains(item.first); };
    const auto expected = static_cast<size_t>(std::ranges::count_if(acknowledged, is_in_range));
    require(found == expected, replica + " has " + std::to_string(found) + " of its " + std::to_string(expected) + " items");
    return found;
  }

  std::map<uint64_t, DiscardWatch> watches_;           // by host
  std::map<std::string, Values> acknowledged_;         // by table
  std::string discard_probe_ = "discarded too early";  // what the next discarded files count as
  int crashes_in_discards_ = 0;                        // that may still be planned
  uint64_t clients_ = 1;
};

TEST(DiscardSimulation, KeepsEveryLiveItem) {
  constexpr uint64_t kRuns = 4;
  const auto seeds = simulation::Seeds::of_environment(storage::long_run() ? 10 * kRuns : kRuns);
  const Probes probes = run_seeds<DiscardRun>(seeds);
  if (HasFailure() || seeds.count < kRuns) return;
  for (const char* probe : {"discarded after a move", "discarded of a dropped table",
                            "discarded of a table that is kept for its stream", "half returned", "crash while discarding"})
    EXPECT_TRUE(probes.contains(probe)) << "no run has reached this: " << probe;
}

}  // namespace
}  // namespace stator::simulated
