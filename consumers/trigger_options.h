// TriggerOptions: what a node's triggers and Kinesis destinations may reach.
#pragma once

#include <memory>

#include "consumers/trigger_rules.h"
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
};

}  // namespace stator::consumers
