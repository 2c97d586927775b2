// Workloads: what clients do during a run, each with tables of its own, and what has to be true of them once all is healed. A step
// is a few calls; several clients make steps at once.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "tests/simulation/node/client.h"

namespace stator::simulated {

// How often something happened: faults by their name, and rare paths by what the nodes log of them.
using Probes = std::map<std::string, uint64_t>;

class Workload {
 public:
  virtual ~Workload() = default;
  // Makes its tables and what they begin with, while nothing is wrong yet.
  virtual void prepare(Client& client) = 0;
  virtual void step(Client& client) = 0;
  // Throws simulation::Violation. All steps are over, and nothing is wrong any more.
  virtual void verify(Client& client, Cluster& cluster) = 0;
  virtual size_t clients() const = 0;
  // Between two steps of a client, at most.
  virtual Nanos pause() const = 0;
  // So much longer are these in calm minutes.
  virtual Nanos calm_pace() const { return 60; }
  // What is worth a line at the end.
  virtual std::string summary() const { return {}; }
};

// Puts, updates, deletes, conditions and strong reads on few items at a time: linearizable; lists and counters have what was
// acknowledged once.
std::unique_ptr<Workload> registers();
// Transfers between accounts, by conditional writes that are made once: the sum stays.
std::unique_ptr<Workload> bank();
// The same by transactions, over two tables: each read of all accounts sees the sum.
std::unique_ptr<Workload> transfers();
// A table with a global index that shows what the table holds, and scans that miss nothing that was there all along.
std::unique_ptr<Workload> indexed();
// A table whose stream is read while everything happens: it misses nothing, and gives nothing twice.
std::unique_ptr<Workload> followed();
// Puts, batches and transactions, and default reads of all kinds: a node's reads see the writes that it has acknowledged.
std::unique_ptr<Workload> own_writes(Cluster& cluster);
// All kinds of writes and strong reads on the same items, with throttling and reused tokens: each item's history is linearizable,
// and no response misstates what was written. `pause`: see Workload::pause.
std::unique_ptr<Workload> shared_items(Cluster& cluster, Probes& probes, Nanos pause);

// Large items, for what only happens with them: logs that are cut, and snapshots.
std::unique_ptr<Workload> bulk();
// Most of a run's writes, in batches: a strong read shows the last version of each item.
std::unique_ptr<Workload> batches();
// Tables and indexes that come and go: what was dropped does not come back, and an index that is made shows what is there.
std::unique_ptr<Workload> tables();

// All items that Scan gives, page by page, by their attribute `k`; of an index where it is named. Throws where one comes twice.
using Items = std::map<std::string, model::Item>;
// `ask` makes one call.
using Ask = std::function<api::Result<api::Answer>(std::string_view operation, const std::string& json)>;
Items scan(const Ask& ask, const std::string& table, const std::string& more, size_t limit = 40);
std::string text_of(const model::Item& item, std::string_view attribute);

}  // namespace stator::simulated
