// Cluster: simulated hosts that are one cluster, and what operators do to it: nodes are started, stopped, added, taken out, and
// replaced where their folder is lost.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "cluster/wire/administer_messages.h"
#include "tests/simulation/node/host.h"

namespace stator::simulated {

class Cluster {
 public:
  // `number` tells the clusters of one run apart: each has its own id and addresses.
  explicit Cluster(uint64_t seed, size_t number = 0) : seed_(seed), number_(number) {}
  cluster::ClusterId id() const;

  // So many nodes, bootstrapped, of a version that reads these formats.
  void begin(size_t nodes, uint32_t formats_max = cluster::kLogFormatVersion);
  // The same with these options for all hosts, none of them drawn.
  void begin(size_t nodes, HostOptions options);
  // Starts a host's process. `as`: the number that it says it has; none: its folder says, or the cluster.
  void start(Host& host, model::NodeId as = {});
  // A new machine joins, and is a member once the cluster has taken it in.
  Host& add(const std::string& zone = {});
  // The node's number, as it says; none: it does not answer, or has none yet.
  model::NodeId node_of(const Host& host);
  // Asked until it holds nothing any more, for so long at most; then its process ends for good.
  bool decommission(Host& host, model::NodeId node, Nanos patience);
  // The last step of an upgrade, asked for until it is done, for so long at most.
  bool finalize_version(Nanos patience) { return administer({cluster::AdministerVerb::kFinalizeVersion}, patience); }
  // Asked until the table (TABLE or TABLE/INDEX) has so many partitions, for so long at most. False: it does not, or is not there.
  bool split(const std::string& table, uint32_t partitions, Nanos patience);
  // Asks for permission to wipe a damaged folder, until it is given or refused or the time is over. Returns the last answer.
  cluster::AdministerState condemn(model::NodeId node, const cluster::Incarnation& folder, Nanos timeout);

  const std::vector<std::unique_ptr<Host>>& hosts() const { return hosts_; }
  // One that clients can reach now; null: none.
  Host* any();
  // All that are members run, serve, and have as many up-to-date replicas as is wished.
  bool whole() const;
  // Whole, and so is what nodes lead that are still leaving: any one machine may be lost.
  bool spares_one() const;
  size_t members() const;
  // The host hears nobody, or nobody hears it, `but` aside, until the network is healed.
  void deafen(const Host& host, const Host* but = nullptr);
  void silence(const Host& host, const Host* but = nullptr);
  void end();

 private:
  class Operator;
  Host& new_host();
  std::string ask(const net::LinkAddress& to, uint16_t kind, std::string body);
  // Asks any of them again and again. Whether it was done within that time; `under_way` hears of each answer that says so.
  bool administer(const cluster::AdministerRequest& request, Nanos patience, const std::function<void()>& under_way = [] {});
  cluster::AdministerState last_answer(const cluster::AdministerRequest& request, Nanos timeout,
                                       const std::function<void()>& under_way);

  const uint64_t seed_;
  const size_t number_;
  HostOptions options_;  // of all hosts
  std::vector<std::unique_ptr<Host>> hosts_;
};

// Whether it came true within that time.
bool eventually(const std::function<bool()>& condition, Nanos patience);
inline void sleep(Nanos duration) {
  const Nanos until = now() + duration;
  while (now() < until) wait_until(until);
}

}  // namespace stator::simulated
