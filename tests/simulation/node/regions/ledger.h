// Ledger: every write that clients made to a global table, what they saw, and the versions that passed between regions. It says
// which final states are possible. Every put has a value of its own. The checks throw simulation::Violation.
//
// A replica is one life of the table in one region. A write is durable if it was acknowledged by a replica that was never removed
// by force. A durable write B defeats a write A of the same item if B replaced A's value, if both were made in the same replica
// and A was acknowledged before B began, or if A ended earlier than B began by more than clocks can differ.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "model/replication.h"
#include "tests/simulation/node/scheduler.h"

namespace stator::simulated {

class Ledger {
 public:
  // No clock is further than `skew_max` from the true time.
  explicit Ledger(Nanos skew_max) : skew_max_(skew_max) {}

  struct Write {
    std::string key;
    std::string value;  // empty: a deletion
    uint64_t replica = 0;
    Nanos began = 0;
    Nanos acknowledged = kNever;
    bool transaction = false;   // it may be stamped after it was acknowledged
    Nanos expires = kNever;     // in true time
    std::string replaced = {};  // the value that it found; empty: none, or not known
  };
  void wrote(Write write) { writes_[write.key].push_back(std::move(write)); }
  // The replica's only client found this value. One that has been replaced there must never show again.
  void saw(uint64_t replica, const std::string& key, const std::string& value);
  // A row of a batch.
  void sent(uint64_t replica, const std::string& key, model::WriteVersion version, const std::string& value);
  void removed_by_force(uint64_t replica) { lost_.insert(replica); }
  // The table has had one member, and gets a second one now.
  void was_alone() { ++period_; }

  // The values by key on which all remaining replicas agree, after everything has arrived and expired.
  void check_final(const std::map<std::string, std::string>& values) const;
  model::Stamp newest_stamp() const { return newest_; }

 private:
  struct Sent {
    uint64_t replica = 0;
    model::WriteVersion version;
    std::string value;
    uint64_t period = 0;  // when it was first sent
  };
  struct Seen {
    std::string current;
    std::set<std::string> replaced;
  };
  bool is_durable(const Write& write) const { return write.acknowledged != kNever && !lost_.contains(write.replica); }
  bool defeats(const Write& later, const Write& earlier) const;
  bool may_win(const std::vector<Write>& writes, const Write& write) const;
  bool may_be_absent(const std::vector<Write>& writes) const;
  void check_version(const std::string& key, const std::string& value) const;
  std::string history(const std::string& key) const;

  const Nanos skew_max_;
  std::map<std::string, std::vector<Write>> writes_;
  std::map<std::string, std::vector<Sent>> sent_;
  std::map<std::pair<uint64_t, std::string>, Seen> seen_;
  std::set<uint64_t> lost_;
  model::Stamp newest_;
  uint64_t period_ = 0;
};

}  // namespace stator::simulated
