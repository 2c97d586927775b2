// TriggerRunner: a node's part in the cluster's triggers and Kinesis destinations. For each that group 0 knows and the node's
// operator allows, it is a member of its consumer group (member.h): the nodes share the table's shards, and take over from one
// that dies. One node also measures how far all consumer groups are behind, and brings destinations to their next state.
//
//   group 0's documents ─▶ supervise() ─▶ a thread for each group ─▶ Member
//
// Its calls block, and one runs at a time: the streams actor schedules them.
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "consumers/group_metrics.h"
#include "consumers/kinesis_group.h"
#include "consumers/member.h"
#include "consumers/requester_rights.h"
#include "consumers/silent_members.h"
#include "consumers/trigger_rules.h"
#include "monitoring/metrics.h"
#include "net/gateway/access_guard.h"
#include "net/gateway/dispatcher.h"
#include "os/mutex.h"

namespace stator::consumers {

class TriggerRunner {
 public:
  // All outlive it.
  struct Services {
    net::Dispatcher& node;
    monitoring::Metrics& metrics;
    TriggerRules rules = {};
    std::function<std::vector<std::string>()> triggers;           // the documents
    std::function<bool()> measures;                               // this node measures for all
    std::shared_ptr<const KinesisService> kinesis = nullptr;      // null: the operator named none
    std::function<std::vector<std::string>()> destinations = {};  // in Kinesis: the documents
    std::function<bool()> leads = {};                             // this node leads group 0
    net::AccessGuard* guard = nullptr;                            // null: no rights are checked
    std::function<std::string(const std::string& name)> trigger;  // one document; empty: there is none
    std::function<uint64_t()> node_id;                            // 0: it has none yet
    IdleMembers* idle_members = nullptr;
    std::shared_ptr<os::FairBudget> memory = nullptr;  // null: no bound
    // Opens the headers of a trigger that has some.
    std::function<model::Result<api::TriggerHeaders, std::string>(const api::Trigger&)> headers = {};
  };
  explicit TriggerRunner(Services services);
  ~TriggerRunner();

  struct Status {
    size_t running = 0;              // groups
    std::set<std::string> refusals;  // what does not run here, and why
  };
  // Starts and stops groups as group 0's documents say.
  Status supervise();
  model::Result<void, std::string> measure();
  // Ends a call of the two above early, and all later ones. Any thread, at any time.
  void interrupt() { stop_.request_stop(); }
  // Any thread. Failing groups are reported only by the node that measures.
  monitoring::Problems problems() const;
  // While the node still serves. Events under way have `timeout` to end, then they are given up and come again at another node.
  void stop(std::chrono::milliseconds timeout);

 private:
  // A group that this node is to be a member of.
  struct Wanted {
    GroupOptions group;
    double start = 0;
    std::string title;  // for people
    decltype(MemberServices::streams) streams = nullptr;
    Subscription subscription = {};
    bool allowed = true;  // by this node's operator, and not paused; if not, the node only watches for gaps
    std::string region = {};
    decltype(MemberServices::is_current) is_current = nullptr;
    std::string process = {};
    std::function<bool()> is_deleted = [] { return false; };  // as far as this node knows; any thread
    IdleMembers* idle_members = nullptr;
    std::shared_ptr<os::FairBudget> memory = nullptr;
    std::string adoption_advice = {};  // empty: it cannot be adopted
  };
  class Running;
  void add_triggers(std::map<std::string, Wanted>& wanted);
  void add_destinations(std::map<std::string, Wanted>& wanted);
  void note_unadopted(const std::map<std::string, Wanted>& wanted);

  const Services services_;
  const uint32_t process_;  // random
  SilentMembers silent_;
  std::stop_source stop_, abort_;
  // By group, with what it cannot change while it runs.
  std::map<std::string, std::unique_ptr<Running>> running_;
  std::set<std::string> refusals_;  // what does not run here, and why; each line is logged once
  GroupMetrics group_metrics_{services_.metrics};
  mutable os::Mutex mutex_;
  monitoring::Problems unadopted_ GUARDED_BY(mutex_);
};

}  // namespace stator::consumers
