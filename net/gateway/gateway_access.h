// Translates HTTP requests into the terms of the guard (access_guard.h), and serves STS, whose calls come to the same port. Keeps
// no state; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "net/gateway/access_guard.h"
#include "net/gateway/request_id.h"
#include "net/http/http_server.h"
#include "net/http/web_origin.h"

namespace stator::net {

// Checks the signature, which must be for `service`. Returns a null caller if none is required, or if `guard` is null.
api::Result<AccessGuard::CallerPtr> identify_sender(AccessGuard* guard, const HttpRequest& request, std::string_view service);
// The result points into both arguments.
access::Circumstances circumstances_of_call(const HttpRequest& request, std::string_view region);

// Returns the error for a request of a web page that `pages` does not allow. Stator's own operations make the server call other
// hosts and run commands, so they need a page that is trusted.
std::optional<api::Error> refuse_foreign_page(const HttpRequest& request, const PageRules& pages);

bool is_sts_call(const HttpRequest& request);
HttpResponse serve_sts_call(AccessGuard& guard, const HttpRequest& request, std::string_view region, RequestIds& ids);

}  // namespace stator::net
