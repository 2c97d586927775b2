// LinkRun: one simulated life of three regions of three whole nodes, with an eventually and a strongly consistent table, drawn
// from a seed. It goes through phases, each with faults of the network that last until the checks of that phase have passed:
//
//   - a write reaches every region to which its own has a path;
//   - every region that reaches another one serves the strong table;
//   - each node calls a region connected exactly if there is a path.
//
// The last phase may start a region on older copies of its disks. The strong table's histories must be linearizable.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "tests/simulation/node/regions/wan.h"
#include "tests/simulation/node/strong/strong_run.h"

namespace stator::simulated {

class LinkRun {
 public:
  explicit LinkRun(uint64_t seed) : seed_(seed) {}
  ~LinkRun();
  // Throws simulation::Violation.
  Report run();

 private:
  struct Site {
    Site(uint64_t seed, size_t index, std::string region) : name(std::move(region)), cluster(seed, index) {}
    const std::string name;
    Cluster cluster;
    bool witness = false;
    bool restored = false;  // it may refuse both tables
  };

  void start_regions();
  void create_table(const std::string& table);
  void add_replica(const std::string& table, Site& site);
  void create_strong_table();
  void start_clients();
  void stop_clients();

  void break_the_network(uint64_t kind);
  void change_addresses();
  void copy_over_a_narrow_link();
  void restore(Site& site, const std::vector<Disk::Copy>& copies);

  void demand_replication();
  void demand_strong_service(Nanos limit);
  void demand_true_status();
  void demand_progress();
  // Of the eventual table; nothing if the replica does not answer.
  std::optional<size_t> count_items(Site& site);

  void await(const std::string& what, Nanos limit, const std::function<bool()>& condition);
  std::optional<model::Table> describe(Site& site, const std::string& table);
  Client client_of(Site& site) { return {site.cluster, report_.clients, ++last_client_}; }
  Site& any_site() { return *sites_[draw(sites_.size())]; }

  const uint64_t seed_;
  Report report_;
  StrongHistories histories_{report_.probes};
  std::optional<Wan> wan_;
  std::vector<std::unique_ptr<Site>> sites_;  // the first one creates the tables
  std::vector<std::thread> clients_;
  bool loaded_ = false;
  std::string phase_;  // for the text of a violation
  std::string violation_;
  size_t items_ = 0;  // that have been written to the eventual table
  uint64_t last_client_ = 0;
};

}  // namespace stator::simulated
