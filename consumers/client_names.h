// The names of client/ that consumers use without a prefix.
#pragma once

#include "client/cluster_api.h"

namespace stator::consumers {
using client::ClusterApi;
using client::Connect;
using client::ServiceError;
}  // namespace stator::consumers
