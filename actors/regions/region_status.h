// The members "region", "damaged_replicas" and "regions" of GET /cluster.
#pragma once

#include <string>
#include <vector>

#include "actors/regions/definition_jobs.h"
#include "api/json.h"
#include "api/view.h"

namespace stator::actors {

void write_region_status(const std::string& region, const api::TableView& tables, const std::vector<net::RegionReach>& reach,
                         const ProgressOf& progress, api::json::Writer& out);

}  // namespace stator::actors
