// JobRun: a short life of three nodes in which every background job runs, under faults of machines, network, archive and
// endpoints (docs/internals/simulation.md). The seed's remainders choose the rare parts, so that any six seeds in a row have all.
//
//   faults ─▶ power cut of all ─▶ faults ─▶ healed ─▶ checks ─▶ the folders of the power cut are put back ─▶ checks
//             odd seeds: a long stop                            every third seed; with the next, they are taken for copies
#pragma once

#include <string>
#include <vector>

#include "tests/simulation/node/jobs/world.h"

namespace stator::simulated::jobs {

class JobRun final : public Run {
 public:
  explicit JobRun(uint64_t seed) : Run(seed), world_(cluster_, report_.probes, working_) {}
  ~JobRun() override { cluster_.end(); }  // before the world, which the nodes use
  // Throws simulation::Violation.
  Report run_jobs();

 private:
  bool stops_long() const { return seed_ % 2 == 1; }
  bool puts_back() const { return seed_ % 3 == 0; }
  bool runs_as_copy() const { return seed_ % 3 == 1; }
  void logged(std::string_view line);
  void begin_cluster();
  void suffer_for(Nanos duration);
  void trouble(Store& store, Store::Trouble kind);
  void slow_archive();
  void delay_write();
  void interrupt_job();
  void refuse_events();
  std::string claims() const;
  void stop_all();
  void schedule_scaling(Client& client);
  void check_scaling(Client& client);
  void put_folders_back(Client& client);
  void clean_up_as_copy(Client& client);

  World world_;
  std::vector<Disk::Copy> folders_;  // by host, at the power cut
  std::string claims_at_stop_;
  bool put_back_ = false;
};

}  // namespace stator::simulated::jobs
