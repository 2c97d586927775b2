// DiskRun: three whole nodes whose files fail and are damaged (docs/internals/simulation.md).
//
//   fill ─▶ a fault of one node ─▶ the cluster recovers ─▶ that node leads and is read ─▶ ... ─▶ each node leads and is read
//
// One node has a fault at a time, since three replicas promise no more. It is read after each fault, because a later rebuild
// would hide what it has lost.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "tests/simulation/node/disks/journal.h"
#include "tests/simulation/node/disks/supervisor.h"

namespace stator::simulated::disks {

class DiskRun final : public Run {
 public:
  explicit DiskRun(uint64_t seed) : Run(seed) {}
  // Throws simulation::Violation.
  Report run_disks();

 private:
  void logged(std::string_view line);
  void begin_cluster();
  void fill(Workload& reader, Client& client);
  void suffer_faults(Client& client);
  void write_in_background();
  void write_some(Client& client);
  void announce(const std::string& fault);

  void fail_calls(Supervisor& node, Client& client);
  void provoke(Supervisor& node, const FailingCalls& calls, Client& client);
  void damage_file(Supervisor& node, Client& client);

  bool wait_for(const std::function<bool()>& condition, Nanos timeout);
  void expect_writes(Supervisor& failing, Client& client);
  void recover();
  void inspect(Supervisor& node, Client& client);
  std::string read_as_leader(Supervisor& node, Client& client);

  Journal journal_;
  std::string journal_partition_;
  std::string fault_ = "no fault";  // the last one, for messages
  bool operator_may_wipe_ = false;
  bool writing_ = false;  // the background client is in Journal::write()
  std::vector<std::unique_ptr<Supervisor>> nodes_;
};

}  // namespace stator::simulated::disks
