// What a cluster requires of its nodes (model/protections.h), as group 0 stores it. Each node reports the protections that it
// runs with. A level becomes required once all nodes have reported it, so a rolling restart that switches one on never shuts a
// node out. It stays required until a node reports that its operator has weakened it. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "api/operations/shared/record_operation.h"
#include "model/protections.h"

namespace stator::api {

inline constexpr uint32_t kRequirementsFormatVersion = 8;

struct Requirements {
  model::Protections required;
  std::map<uint64_t, model::Protections> nodes;  // by id. A node that has no protection, or has not reported, is absent
  bool operator==(const Requirements&) const = default;
};

struct ProtectionReport {
  uint64_t node = 0;
  model::Protections protections;
  model::WeakenedProtections weakened;
  std::vector<uint64_t> members;  // all nodes of the cluster
};

Requirements find_requirements(const TableView& tables);
Requirements apply_report(Requirements stored, const ProtectionReport& report);

// Why this cluster shares no data with the region that has `offered`; empty if that has all that is required here.
std::string why_region_is_weaker(const TableView& tables, std::string_view region, const model::Protections& offered);

// Not an operation of the API.
extern const RecordOperation kReportProtections;
std::string protection_report_body(const ProtectionReport& report);

}  // namespace stator::api
