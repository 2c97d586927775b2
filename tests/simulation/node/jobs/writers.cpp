// What applications do while the jobs run.
#include <algorithm>

#include "tests/simulation/node/jobs/checks.h"
#include "tests/simulation/node/jobs/workloads.h"

namespace stator::simulated::jobs {
namespace {

constexpr Micros kDistantExpiry = 86'400 * kWallSecond;

class Writers final : public Workload {
 public:
  explicit Writers(World& world) : world_(world) {}
  size_t clients() const override { return 2; }
  Nanos pause() const override { return 2 * kSecond; }
  void prepare(Client&) override {}

  void step(Client& client) override {
    const uint32_t dice = client.random.between(1, 100);
    if (dice <= 50) return write_accounts(client, client.random.between(2, 3));
    if (dice <= 70) return write_accounts(client, 1);
    if (dice <= 88) return insert_or_delete(client);
    write_expiring(client);
  }

  void verify(Client& client, Cluster&) override {
    std::string left;
    world_.await([&] { return (left = unexpired(world_.items(client, "Ledger"))).empty(); },
                 [&] { return "an item does not expire: " + left; });
    for (const Table* table : {&world_.ledger(), &world_.orders()}) {
      const Micros asked = wall_time();
      check_table(world_, client, table->name, *table, {asked, kForever}, "in the end");
    }
  }

  std::string summary() const override { return std::to_string(world_.history.keys().size()) + " keys"; }

 private:
  Table& any_table(Client& client) {
    return client.random.between(0, 1) == 0 && world_.orders().open ? world_.orders() : world_.ledger();
  }

  void write_accounts(Client& client, size_t count) {
    History::Write write;
    for (size_t i = 0; i < count; ++i) {
      std::string key = any_table(client).account(client.random.between(0, kAccountsOfTable - 1));
      if (taken_.insert(key).second) write.keys.push_back(std::move(key));
    }
    if (write.keys.empty()) return;
    world_.write(client, write);
    if (write.keys.size() > 1) ++world_.probes["transaction"];
    for (const std::string& key : write.keys) taken_.erase(key);
  }

  void insert_or_delete(Client& client) {
    const std::string prefix = any_table(client).prefix;
    const auto old = std::ranges::find_if(inserted_, [&](const std::string& key) { return key.starts_with(prefix); });
    if (old != inserted_.end() && client.random.between(0, 1) == 0) {
      const std::string key = *old;
      inserted_.erase(old);
      return world_.write(client, {.keys = {key}, .deletes = true});
    }
    const std::string key = prefix + "item" + std::to_string(++items_);
    world_.write(client, {{key}});
    inserted_.push_back(key);
  }

  // Two times to live, one after the other: either may be soon or distant.
  void write_expiring(Client& client) {
    const std::string key = world_.ledger().prefix + "expiring" + std::to_string(++items_);
    for (int i = 0; i < 2; ++i) {
      const Micros after = client.random.between(0, 2) == 0 ? kDistantExpiry : client.random.between(1, 8) * kWallSecond;
      world_.write(client, {.keys = {key}, .expires = (wall_time() + after) / kWallSecond * kWallSecond});
      if (i == 1 && after != kDistantExpiry) expiring_.push_back(key);
    }
  }

  std::string unexpired(const Items& items) {
    const auto left = std::ranges::find_if(expiring_, [&](const std::string& key) { return items.contains(key); });
    if (left != expiring_.end()) return *left;
    world_.probes["item expired"] += expiring_.size();
    return {};
  }

  World& world_;
  std::set<std::string> taken_;  // accounts with a write under way
  std::vector<std::string> inserted_, expiring_;
  uint64_t items_ = 0;
};

}  // namespace

std::unique_ptr<Workload> writers(World& world) { return std::make_unique<Writers>(world); }

}  // namespace stator::simulated::jobs
