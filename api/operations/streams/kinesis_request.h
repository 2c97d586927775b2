// What EnableKinesisStreamingDestination, DisableKinesisStreamingDestination and UpdateKinesisStreamingDestination share:
// requests that name a table and a stream, and their answers. Pure.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "api/operations/shared/common.h"
#include "api/operations/shared/kinesis_destination.h"
#include "api/shapes/stream_shapes.h"
#include "api/shapes/table_shapes.h"

namespace stator::api {

inline constexpr std::string_view kPrecisionMember = "ApproximateCreationDateTimePrecision";
inline constexpr std::string_view kEnableKinesisMember = "EnableKinesisStreamingConfiguration";
inline constexpr std::string_view kUpdateKinesisMember = "UpdateKinesisStreamingConfiguration";

inline constexpr std::string_view kPrecisionValues[] = {kMillisecondPrecision, kMicrosecondPrecision};
inline constexpr Shape kKinesisPrecision = enum_of("ApproximateCreationDateTimePrecision", kPrecisionValues);
inline constexpr Member kKinesisConfigurationMembers[] = {{kPrecisionMember, &kKinesisPrecision}};
inline constexpr Shape kEnableKinesisConfiguration = structure_of(kEnableKinesisMember, kKinesisConfigurationMembers);
// Of EnableKinesisStreamingDestination and DisableKinesisStreamingDestination.
inline constexpr Member kKinesisMembers[] = {
    {"TableName", &shapes::kTableNameOrArn, kRequired},
    {"StreamArn", &shapes::kStreamArn, kRequired},
    {kEnableKinesisMember, &kEnableKinesisConfiguration},
};
inline constexpr Shape kKinesisInput = structure_of("KinesisStreamingDestinationInput", kKinesisMembers);

struct KinesisRequest : Request {
  std::string stream;
  std::string precision;  // empty: none is asked for
  std::string requester;  // api/operations/shared/requester.h, as is the next
  std::string author;
};
// `configuration`: the member that has the precision.
Result<std::shared_ptr<KinesisRequest>> read_kinesis_request(const json::Value& body, std::string_view configuration);

// The service names ENABLE here whatever was asked for.
Error wrong_kinesis_state(const std::string& why);

// `configuration`: the member that repeats the precision; empty: nothing does.
StaticAnswer kinesis_answer(const model::Table& table, const KinesisDestination& destination, std::string_view configuration);

}  // namespace stator::api
