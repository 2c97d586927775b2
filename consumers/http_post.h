// HttpPost: a replacement for the HTTP client through which events reach webhooks and Kinesis. The simulator has no sockets, and
// passes its own.
#pragma once

#include <chrono>
#include <functional>
#include <stop_token>
#include <string>
#include <string_view>

#include "model/result.h"
#include "net/client/http_client.h"

namespace stator::consumers {

// As net::HttpClient::post(). Fails soon after `abort` is requested. Blocking; any thread.
using HttpPost = std::function<model::Result<net::HttpReply, std::string>(
    const net::HttpEndpoint& to, std::string_view body, std::chrono::milliseconds timeout, const std::stop_token& abort)>;

}  // namespace stator::consumers
