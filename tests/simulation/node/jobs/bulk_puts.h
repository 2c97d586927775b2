// BulkPuts: one bulk put after the other, each into a new table that clients write to meanwhile. When one has ended, its table,
// its counts, its manifest and its reports must all tell the same story, in which each line happened at most once.
#pragma once

#include <set>
#include <string>

#include "tests/simulation/node/jobs/world.h"

namespace stator::simulated::jobs {

class BulkPuts final : public Workload {
 public:
  // `seed` chooses how the first operation ends.
  BulkPuts(World& world, uint64_t seed) : world_(world), round_(seed) {}
  size_t clients() const override { return 1; }
  Nanos pause() const override { return kSecond; }
  void prepare(Client&) override {}
  void step(Client& client) override;
  void verify(Client&, Cluster&) override {}

  // Of the current operation. Its objects in the bucket begin with the same name.
  std::string table() const { return "Bulk" + std::to_string(round_); }

 private:
  enum class Ending : uint8_t { kCompleted, kCancelled, kInputChanged, kTableDeleted };
  struct Account;

  Ending ending() const { return static_cast<Ending>(round_ % 4); }
  std::string request() const { return Table{table(), {}}.request(); }
  std::string start(Client& client);
  void disturb(Client& client, const std::string& operation);
  void write_beside(Client& client, uint64_t processed);
  Account read_output() const;
  void check_counts(const Account& account, const api::json::Value& description) const;
  void check_items(const Account& account, const Items& items) const;

  World& world_;
  uint64_t round_;
  std::set<uint64_t> overwritten_;  // lines whose items a client has changed after they were written
};

}  // namespace stator::simulated::jobs
