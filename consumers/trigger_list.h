// ListTriggers as a typed call, for commands and --init. The call blocks.
#pragma once

#include <vector>

#include "api/internal/trigger.h"
#include "api/json_fields.h"
#include "consumers/client_names.h"

namespace stator::consumers {

inline model::Result<std::vector<api::Trigger>, ServiceError> list_triggers(ClusterApi& client) {
  const auto response = client.call("ListTriggers", "{}");
  if (!response) return model::Failure(response.error());
  api::json::Parser parser;
  const auto body = parser.parse(*response);
  if (!body) return model::Failure(ServiceError{"UnknownError", "the response is not JSON"});
  std::vector<api::Trigger> triggers;
  for (const api::json::Value& one : api::json::objects_field(*body, "Triggers")) triggers.push_back(api::read_trigger(one));
  return triggers;
}

}  // namespace stator::consumers
