// The right that a trigger's snapshot needs. Pure.
#pragma once

#include <string>
#include <string_view>

#include "api/access/demand.h"
#include "api/operations/items/scan.h"

namespace stator::access {

// A Scan for whole items, so that a policy which allows only some attributes does not allow a snapshot.
inline Demand scanning_whole_table(std::string_view table) {
  static const api::RequestPtr scan = [] {
    api::json::Parser parser;
    return *api::kScan.parse(*parser.parse(R"({"TableName":"snapshot","ConsistentRead":true})"));
  }();
  Demand demand{"dynamodb:Scan", std::string(table)};
  demand.keys = kAttributes | kSelect | kReturnValues | kReturnConsumedCapacity;
  demand.of = scan.get();
  return demand;
}

}  // namespace stator::access
