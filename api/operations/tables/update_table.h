// UpdateTable: one thing a request, in all its forms: billing mode and throughput, on-demand limits, warm throughput, global
// indexes, table class, deletion protection, replicas. Evaluated by group 0's leader. Source: API_UpdateTable. Pure.
#pragma once

#include <optional>
#include <vector>

#include "api/operations/shared/record_operation.h"
#include "api/operations/tables/index_updates.h"
#include "api/operations/shared/specifications.h"
#include "api/operations/shared/throughput.h"
#include "api/regions/replica_updates.h"

namespace stator::api {

struct UpdateTableRequest : Request {
  std::optional<model::BillingMode> billing_mode;
  std::optional<AskedThroughput> throughput;
  AskedUnits on_demand;
  AskedUnits warm;
  std::vector<IndexUpdate> indexes;
  std::optional<model::TableClass> table_class;
  std::optional<bool> deletion_protection;
  std::optional<std::string> kms_key;  // SSESpecification; empty: the default encryption
  std::optional<AskedStream> stream;   // StreamSpecification
  ReplicaUpdates replicas;
  bool this_region_only = false;  // settings that other replicas would follow change here alone

  bool switches_stream() const override { return stream.has_value(); }
};

// Evaluates the request with `this_region_only`.
Evaluation update_this_region(const TableView& tables, UpdateTableRequest request, model::Stamp stamp);
// The body of the same request with `this_region_only`. REQUIRES: `body` is an object with members.
std::string for_this_region(std::string body);

extern const RecordOperation kUpdateTable;

}  // namespace stator::api
