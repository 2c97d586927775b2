// The route of the admin port that lists slow and failed requests.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <utility>

#include "model/text.h"
#include "net/admin/admin_route.h"
#include "net/gateway/request_log.h"
#include "net/http/query_string.h"

namespace stator::net {

// /requests?since=NUMBER. The list shows what each user does, so it is protected as keys are. `log` outlives the route.
inline AdminRoute requests_route(const RequestLog& log, std::function<uint64_t()> node) {
  return get_route("/requests", AdminCaller::kKeyReader, [&log, node = std::move(node)](const HttpRequest& request) {
    const std::string_view target = request.target();
    const std::string since = query_parameter(target.substr(std::min(target.find('?'), target.size())), "since");
    return admin_json(200, log.json(node(), model::leading_number<uint64_t>(since).value_or(0)));
  });
}

}  // namespace stator::net
