// RegionRun: one simulated life of a global table in three regions of whole nodes, drawn from a seed. Clients write in every
// region while regions are cut off, clocks jump, leaders die, partitions split, change logs are trimmed, data folders are put
// back, and members are added and removed. Then everything heals, and the replicas must agree on a state that the Ledger allows.
//
//   region_run.cpp      the order of a run, the clients, and the final checks
//   region_faults.cpp   faults, and changes of the members
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "api/regions/pairing.h"
#include "cluster/regions/reports.h"
#include "tests/simulation/node/regions/ledger.h"
#include "tests/simulation/node/regions/wan.h"
#include "tests/simulation/node/run.h"

namespace stator::simulated {

inline constexpr char kGlobalTableName[] = "Global";

// From now on, counts the rare paths that the nodes log. With STATOR_SIM_LOG=1 the lines are printed too.
void count_region_paths(Probes& probes);
// Puts a copy back durably, since the power may fail next.
void restore_snapshot(Disk& disk, const Disk::Copy& copy);

class RegionRun {
 public:
  explicit RegionRun(uint64_t seed) : seed_(seed) {}
  ~RegionRun();
  // Throws simulation::Violation.
  Report run();

 private:
  friend class DamageRun;
  struct Site {
    Site(uint64_t seed, size_t index, std::string region) : name(std::move(region)), cluster(seed, index) {}
    const std::string name;
    Cluster cluster;
    uint64_t replica = 0;  // the Ledger's number for the table here, or for the last one
    bool active = false;   // it is a member that serves clients, and no operator is about to change that
    bool writing = false;  // its client waits for an answer
    Nanos disturbed = 0;   // when its own machines were last made to fail; kNever: they are now
    uint32_t partitions = 1;
    cluster::LaneSummary summary;  // as it reported last
    model::Stamp complete;         // the highest that it has reported
    bool restoring = false;        // its folders are being copied or put back
    bool paused = false;           // its client begins no write
  };

  void start_regions();
  void create_table();
  // Runs `step` again and again in a thread, with pauses of up to `pause`, until the faults end.
  void repeat(Nanos pause, std::function<void()> step);
  void tap_request(const std::string& from, net::RegionMessage kind, const std::string& body);
  void tap_answer(const std::string& by, net::RegionMessage kind, const std::string& body);

  void write_once(Site& site, Client& client);
  Ledger::Write draw_write(const Site& site, uint64_t key);
  std::string item_json(const Ledger::Write& write) const;
  Client::Outcome write_alone(Client& client, Ledger::Write& write);
  Client::Outcome write_together(Client& client, const std::vector<Ledger::Write>& writes);

  void await(const std::string& what, const std::function<bool()>& condition);
  Items items_of(Site& site, const std::string& more);
  // How the active replicas differ from each other or from their indexes, or what has yet to expire; empty: nothing.
  std::string difference(Items& agreed);
  void verify();

  // region_faults.cpp
  void cut_regions();
  void set_a_clock();
  void fail_a_machine();
  void split_a_partition();
  void change_members();
  void put_folders_back(Site& site);
  void add_member(Site& site);
  void remove_member(Site& site);
  void remove_by_force(Site& site);
  void change_pairing(Site& at, api::PairingStep::Kind kind, const Site& other);
  // Until it is accepted, or `done`.
  void update_replicas(Site& by, const char* action, const Site& site, const std::function<bool()>& done);
  std::optional<model::Table> describe(Site& site);
  bool lists(Site& by, const Site& site);
  bool members_are_settled();
  std::vector<Site*> active_sites();
  Site& any_site() { return *sites_[draw(sites_.size())]; }
  Site& site_named(const std::string& name);
  Client::Outcome ask(Site& site, std::string_view operation, const std::string& json);

  const uint64_t seed_;
  Report report_;
  Nanos begun_ = 0;
  Nanos skew_max_ = 0;
  Nanos key_lifetime_ = 0;     // clients move on to other items, so the final state shows every phase of the run
  uint64_t epoch_micros_ = 0;  // the true wall clock at now() == 0
  std::optional<Ledger> ledger_;
  std::optional<Wan> wan_;
  std::vector<std::unique_ptr<Site>> sites_;
  std::vector<std::thread> threads_;
  bool faulty_ = true;
  bool puts_back_ = false;
  std::string violation_;
  uint64_t last_replica_ = 0;
  uint64_t last_value_ = 0;
  uint64_t last_client_ = 0;
  uint64_t tombstones_sent_ = 0;
};

}  // namespace stator::simulated
