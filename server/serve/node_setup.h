// Derives the options of a node from the server's settings and its resource plan.
#pragma once

#include "actors/node/node_options.h"
#include "server/settings/config.h"

namespace stator::server {

actors::NodeOptions node_options_of(const ServeConfig& config, const ResourcePlan& plan);

}  // namespace stator::server
