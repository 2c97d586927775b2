// A Kinesis destination as the consumer group that it is, and what brings it from one state to the next.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "api/operations/shared/kinesis_destination.h"
#include "consumers/client_names.h"
#include "consumers/group_health.h"
#include "consumers/kinesis_delivery.h"
#include "consumers/options.h"

namespace stator::consumers {

// "kinesis/STREAM/TIME". Requires a destination that group 0 has.
std::string kinesis_group_name(const api::KinesisDestination& destination);
bool is_kinesis_group(std::string_view group);
GroupOptions kinesis_group(const api::KinesisDestinations& of, const api::KinesisDestination& destination,
                           std::shared_ptr<const KinesisService> service);

// The ARNs of the streams that have its changes, the newest first.
model::Result<std::vector<std::string>, ServiceError> kinesis_streams(ClusterApi& client, const api::KinesisDestinations& of,
                                                                      const api::KinesisDestination& destination);

// Tells group 0 what has become of those that are on their way to another state. `service`: null: the operator named none.
// `delivers`: whether this node still works for the group. For one node at a time, which asks again soon. Blocking.
// Returns the destinations of a deleted table that end with gaps: their rows go with them, so the caller keeps the count.
std::vector<GroupHealth> advance(ClusterApi& client, const api::KinesisDestinations& of, const KinesisService* service,
                                 const std::function<bool(const std::string& group)>& delivers);

}  // namespace stator::consumers
