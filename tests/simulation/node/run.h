// Run: one simulated life of a cluster, drawn from a seed: nodes, workloads, and what goes wrong, for some minutes; then all is
// healed, and the cluster has to be whole again; and so on. In the end everything that was asked has to be answered, and the
// workloads look at what is left.
//
// Other kinds of runs (jobs/job_run.h) derive from it, and use its clients and faults in an order of their own.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tests/simulation/node/workload.h"

namespace stator::simulated {

// The names of the rare paths, those that a few runs go through and those that take many.
std::vector<std::string> rare_paths(bool many_runs);

struct Report {
  Probes probes;
  ClientCounts clients;
  uint64_t faults = 0;
  Nanos simulated = 0;
  uint64_t trace = 0;  // equal for equal runs
  uint64_t switches = 0;
  uint64_t messages = 0;
  std::string workloads;
};

class Run {
 public:
  // `only`: of the faults that are drawn, these happen, counted from 1; none: all.
  explicit Run(uint64_t seed, std::optional<std::vector<uint64_t>> only = std::nullopt)
      : seed_(seed), only_(std::move(only)), cluster_(seed) {}
  virtual ~Run();
  // After each minute in which everything happens come `calm` minutes in which little does, for `busy` in all of the former.
  // Throws simulation::Violation.
  Report run(Nanos busy, uint64_t calm);
  // That were drawn, also where it threw.
  uint64_t faults() const { return report_.faults; }

 protected:
  // Time, chance and the network start again. `logged` hears each line of the nodes.
  void open(std::function<void(std::string_view)> logged = nullptr);
  // Checks that no answer is owed, and stops the nodes.
  Report close();
  void suffer(uint64_t calm);
  void heal();
  // Sleeps for so long, `calm_pace` times as long while it is calm; ends early where `goes_on` becomes false.
  void rest(Nanos duration, Nanos calm_pace, const bool& goes_on) const;
  // Steps of one client, until `goes_on` becomes false or something is violated.
  void work(Workload& workload, uint64_t number, const bool& goes_on);
  void violated(const std::string& what);
  void check() const;  // throws what another thread found
  std::string describe() const;

  // faults.cpp
  struct Fault {
    const char* name;
    uint32_t weight;
    std::function<void(Run&)> happen;
  };
  // `first` chooses the first fault, so that a few consecutive seeds are sure to have each.
  void happen(const std::vector<Fault>& faults, Nanos pause_max, std::optional<uint64_t> first = std::nullopt);
  void happen_to_machines();
  void happen_around_them();
  Host* victim();  // a member that runs; null: none
  void restart(Host& host, model::NodeId as = {});
  Nanos outage();  // how long something lasts

  void kill_one();
  void cut_power();
  void cut_power_of_all();
  void cut_power_and_restart(Nanos apart, bool unevenly);
  void cut_power_after_moves();
  void stop_at_an_operation();
  void restart_orderly();
  void pause_one();
  void lose_a_folder();
  void lose_a_node();
  void strike_off(Host& host, model::NodeId node);
  void add_a_node();
  void take_a_node_out();
  void exchange_two_nodes();
  void split_a_table();
  void cut_off();
  void cut_one_way();
  void deafen_for_moments();
  void cut_between_two();
  void cut_in_halves();
  void bad_weather();
  void slow_disk();
  void set_a_clock();

  const uint64_t seed_;
  const std::optional<std::vector<uint64_t>> only_;
  Report report_;
  Nanos begun_ = 0;
  Cluster cluster_;
  std::string violation_;
  bool faulty_ = false;  // until the faults end
  bool calm_ = false;
  Nanos calm_fault_pace_ = 1;
  size_t members_max_ = 7;
  bool asking_ = true;   // clients make steps
  bool working_ = true;  // until the end, or a violation
};

}  // namespace stator::simulated
