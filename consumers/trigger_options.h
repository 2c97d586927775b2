// TriggerOptions: what a node's triggers and Kinesis destinations may reach.
#pragma once

#include <memory>

#include "consumers/trigger_rules.h"
#include "model/master_key.h"
#include "os/fair_budget.h"

namespace stator::net {
class AccessGuard;
}

namespace stator::consumers {

struct KinesisService;

struct TriggerOptions {
  TriggerRules rules = {};
  std::shared_ptr<const KinesisService> kinesis = nullptr;  // null: the operator named none
  net::AccessGuard* guard = nullptr;                        // outlives the node; null: no rights are checked
  std::shared_ptr<os::FairBudget> memory = nullptr;         // for their records; null: no bound
  // They open the headers of triggers. Null if the node has none.
  std::shared_ptr<const model::MasterKeys> master_keys = nullptr;
};

}  // namespace stator::consumers
