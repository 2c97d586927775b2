// AWS Lambda's rules for events and for the answers to them. Only a clear success counts as one. Sources: API_Invoke, and the
// guide on partial batch responses for DynamoDB. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/json.h"
#include "model/result.h"
#include "net/client/http_client.h"

namespace stator::consumers {

inline constexpr size_t kEventBytesMax = 6 * 1024 * 1024;
inline constexpr std::string_view kEventBegin = R"({"Records":[)", kEventEnd = "]}";
// What is left for the records and the commas between them.
inline constexpr size_t kEventRecordsBytesMax = kEventBytesMax - kEventBegin.size() - kEventEnd.size();

// For a record that fits no event; one image always does. Requires an object.
std::string without_old_image(const api::json::Value& record);

// Why a webhook's reply is a failure, as one line. Nothing: it is a success.
std::optional<std::string> webhook_failure(const net::HttpReply& reply);

// The sequence numbers that {"batchItemFailures":[{"itemIdentifier":"..."}]} names. `among_logs`: the text is a command's output,
// in which a report may be one line among others. After an error, which says what is wrong, the whole event has failed.
model::Result<std::vector<std::string>, std::string> read_failure_report(std::string_view text, bool among_logs);

}  // namespace stator::consumers
