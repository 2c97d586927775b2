// World: what the clients, the operators and the checks of a JobRun share: the services around the cluster, its tables and their
// history. Two tables have every feature on. Ledger stays; Orders is deleted and created again.
#pragma once

#include <deque>
#include <functional>
#include <initializer_list>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "archive/manifest.h"
#include "tests/simulation/node/jobs/endpoint.h"
#include "tests/simulation/node/jobs/history.h"
#include "tests/simulation/node/jobs/store.h"
#include "tests/simulation/node/run.h"

namespace stator::simulated::jobs {

inline constexpr Micros kRetention = 180 * kWallSecond;
inline constexpr std::chrono::seconds kArchiveInterval{10};
inline constexpr size_t kAccountsOfTable = 5;

// A table from its creation to its deletion.
struct Table {
  std::string name;
  std::string prefix;  // of its keys, and of no other table's
  std::string uuid = {};
  bool open = false;   // clients may write
  size_t writing = 0;  // writes under way
  bool deleted = false;
  std::vector<Span> without_stream = {};
  Micros in_kinesis_from = kForever;

  std::string account(size_t number) const { return prefix + "account" + std::to_string(number); }
  // The beginning of a request, to be closed with '}'.
  std::string request() const { return R"({"TableName":")" + name + "\""; }
};

// Its calls throw simulation::Violation where the cluster refuses them for good, or takes too long.
class World {
 public:
  // `working`: false ends all waiting.
  World(Cluster& of, Probes& counted, const bool& working) : cluster(of), probes(counted), working_(working) {}

  // For Cluster::begin().
  HostOptions host_options();

  // Asks `condition` twice a second until it holds. `missing` says what did not happen. Long stops do not count.
  void await(const std::function<bool()>& condition, const std::function<std::string()>& missing) const;
  void await(const std::function<bool()>& condition, const std::string& missing) const;
  // Repeats a call until it succeeds or fails with one of `expected`, such as what a second attempt is told.
  api::Result<api::Answer> call(Client& client, std::string_view operation, const std::string& json,
                                std::initializer_list<api::ErrorCode> expected = {}) const;
  // The same where the answer does not matter.
  void perform(Client& client, std::string_view operation, const std::string& json,
               std::initializer_list<api::ErrorCode> expected = {}) const {
    (void)call(client, operation, json, expected);
  }
  // The text at that path of the answer's JSON; empty: there is none.
  std::string ask(Client& client, std::string_view operation, const std::string& json, std::string_view path) const;
  Items items(Client& client, const std::string& table, const std::string& more = R"("ConsistentRead":true,)") const;

  // Ledger and the first Orders, with their consumers.
  void prepare(Client& client);
  // With stream, recovery, Kinesis destination and its first items.
  Table& create_table(Client& client, const std::string& name);
  Table& ledger() { return tables.front(); }
  Table& orders() { return tables.back(); }
  // Makes the write exactly once. `group`: the JSON of the attribute that indexes have as their key.
  void write(Client& client, History::Write write, const std::string& group = {});

  // The table's only timeline, if it can be restored yet.
  struct Timeline {
    std::string folder;
    archive::Progress progress;
  };
  std::optional<Timeline> timeline(const Table& table) const;

  Cluster& cluster;
  Probes& probes;
  Store backup_store, bucket;
  Endpoint webhook{Endpoint::Kind::kWebhook}, kinesis{Endpoint::Kind::kKinesis};
  History history;
  std::deque<Table> tables;
  std::string trigger_table = "Ledger", kinesis_table = "Ledger";
  int trigger_timeout_s = 5;
  std::set<std::string> backups;  // ARNs of those that were available, and are not deleted
  Nanos stopped = 0;              // for how long all nodes were down
  Micros healed = kForever;       // when the last fault ended

 private:
  Table& table_of(const std::string& key);
  void enable_kinesis(Client& client, Table& table) const;

  const bool& working_;
};

State state_of(const Items& items);

}  // namespace stator::simulated::jobs
