// RegisterScalableTarget, DeregisterScalableTarget and DescribeScalableTargets.
#include <optional>

#include "api/operations/shared/common.h"
#include "api/operations/shared/record_fields.h"
#include "api/scaling/scaling_operations.h"
#include "api/scaling/scaling_request.h"

namespace stator::api {
namespace {

constexpr Shape kScalingSuspended = boolean_of("ScalingSuspended");
constexpr Member kSuspendedMembers[] = {
    {"DynamicScalingInSuspended", &kScalingSuspended},
    {"DynamicScalingOutSuspended", &kScalingSuspended},
    {"ScheduledScalingSuspended", &kScalingSuspended},
};
constexpr Shape kSuspendedState = structure_of("SuspendedState", kSuspendedMembers);
constexpr Member kRegisterMembers[] = {
    {"ServiceNamespace", &kScalingText, kRequired},
    {"ResourceId", &kScalingText, kRequired},
    {"ScalableDimension", &kScalingText, kRequired},
    {"MinCapacity", &kScalingNumber},
    {"MaxCapacity", &kScalingNumber},
    {"RoleARN", &kScalingText},  // as at the service: tables are always scaled by its own role
    {"SuspendedState", &kSuspendedState},
    {"Tags", &kScalingTags},
};
constexpr Shape kRegisterInput = structure_of("RegisterScalableTargetRequest", kRegisterMembers);
constexpr Member kDeregisterMembers[] = {
    {"ServiceNamespace", &kScalingText, kRequired},
    {"ResourceId", &kScalingText, kRequired},
    {"ScalableDimension", &kScalingText, kRequired},
};
constexpr Shape kDeregisterInput = structure_of("DeregisterScalableTargetRequest", kDeregisterMembers);
constexpr Member kDescribeTargetsMembers[] = {
    {"ServiceNamespace", &kScalingText, kRequired},
    {"ResourceIds", &kScalingTexts},
    {"ScalableDimension", &kScalingText},
    {"MaxResults", &kScalingNumber},
    {"NextToken", &kScalingToken},
};
constexpr Shape kDescribeTargetsInput = structure_of("DescribeScalableTargetsRequest", kDescribeTargetsMembers);

constexpr std::string_view kScalingRole =
    "arn:aws:iam::000000000000:role/aws-service-role/dynamodb.application-autoscaling.amazonaws.com/"
    "AWSServiceRoleForApplicationAutoScaling_DynamoDBTable";

struct RegisterRequest : ScalingRequest {
  std::optional<int64_t> min, max;
  std::optional<bool> in_suspended, out_suspended, scheduled_suspended;
};

Result<std::shared_ptr<Request>> read_register(const json::Value& body) {
  auto request = std::make_shared<RegisterRequest>();
  if (auto done = read_scaled_capacity(body, *request); !done) return Failure(done.error());
  request->min = read_integer(body, "MinCapacity");
  request->max = read_integer(body, "MaxCapacity");
  if (auto done = check_scaling_bounds(request->min, request->max); !done) return Failure(done.error());
  if (const auto suspended = json::member(body, "SuspendedState")) {
    request->in_suspended = read_scaling_boolean(*suspended, "DynamicScalingInSuspended");
    request->out_suspended = read_scaling_boolean(*suspended, "DynamicScalingOutSuspended");
    request->scheduled_suspended = read_scaling_boolean(*suspended, "ScheduledScalingSuspended");
  }
  if (const auto tags = json::member(body, "Tags")) request->tags = read_tag_map(*tags);
  return std::shared_ptr<Request>(std::move(request));
}

Result<void> check_scaled(const TableView& tables, const ScalingRequest& request) {
  const auto capacity = scaled_capacity(request.resource, request.dimension);
  const model::Table* table = tables.find(request.table_name);
  if (table == nullptr || table->hidden()) return validation_error("DynamoDB table does not exist: " + request.resource);
  if (capacity->find(*table) == nullptr) return validation_error("DynamoDB index does not exist: " + request.resource);
  return {};
}

Result<ScalableTarget> new_target(const TableView& tables, const RegisterRequest& request, model::Stamp now) {
  if (!request.min) return validation_error("Minimum capacity must be specified");
  if (!request.max) return validation_error("Maximum capacity must be specified");
  size_t others = 0;
  tables.list_documents(model::DocumentKind::kScalableTarget, {},
                        [&](const std::string&, const std::string&) { return ++others < kScalableTargetsMax; });
  if (others >= kScalableTargetsMax)
    return limit_exceeded("There are " + std::to_string(kScalableTargetsMax) +
                          " scalable targets, and there can be no more: deregister some");
  ScalableTarget target{request.resource, request.dimension, new_scaling_id(request.id().name, now)};
  target.created = now;
  return target;
}

Evaluation evaluate_register(const TableView& tables, const Request& asked, model::Stamp now) {
  const auto& request = static_cast<const RegisterRequest&>(asked);
  if (auto done = check_scaled(tables, request); !done) return std::move(done).error();
  auto target = find_scalable_target(tables, request.id());
  if (!target) {
    auto made = new_target(tables, request, now);
    if (!made) return std::move(made).error();
    target = std::move(*made);
  }
  if (request.min) target->min = static_cast<uint64_t>(*request.min);
  if (request.max) target->max = static_cast<uint64_t>(*request.max);
  if (target->max < target->min) return validation_error("Maximum capacity cannot be less than minimum capacity").error;
  target->in_suspended = request.in_suspended.value_or(target->in_suspended);
  target->out_suspended = request.out_suspended.value_or(target->out_suspended);
  target->scheduled_suspended = request.scheduled_suspended.value_or(target->scheduled_suspended);
  if (auto done = add_scaling_tags(request.tags, target->tags); !done) return std::move(done).error();
  Effects effects;
  StaticAnswer answer;
  json::Writer out(answer.json);
  out.begin_object().key("ScalableTargetARN").string(scalable_target_arn(request.region, *target)).end_object();
  effects.answer = std::move(answer);
  effects.documents.push_back(put_scalable_target(*target));
  return effects;
}

Result<std::shared_ptr<Request>> read_deregister(const json::Value& body) {
  auto request = std::make_shared<ScalingRequest>();
  if (auto done = read_scaled_capacity(body, *request); !done) return Failure(done.error());
  return std::shared_ptr<Request>(std::move(request));
}

// Its policy goes with it.
Evaluation evaluate_deregister(const TableView& tables, const Request& asked, model::Stamp) {
  const auto& request = static_cast<const ScalingRequest&>(asked);
  if (tables.document(request.id()) == nullptr) return scalable_target_not_found(request).error;
  Effects effects;
  effects.answer = StaticAnswer{"{}"};
  effects.documents.push_back({request.id(), std::nullopt});
  return effects;
}

bool write_target(std::string_view region, const ScalableTarget& target, json::Writer& out) {
  out.begin_object();
  write_scaled_capacity(target, out);
  out.key("MinCapacity").integer(target.min);
  out.key("MaxCapacity").integer(target.max);
  out.key("RoleARN").string(kScalingRole).key("CreationTime").number(seconds_of(target.created));
  out.key("SuspendedState").begin_object().key("DynamicScalingInSuspended").boolean(target.in_suspended);
  out.key("DynamicScalingOutSuspended").boolean(target.out_suspended);
  out.key("ScheduledScalingSuspended").boolean(target.scheduled_suspended).end_object();
  out.key("ScalableTargetARN").string(scalable_target_arn(region, target)).end_object();
  return true;
}

Evaluation evaluate_describe_targets(const TableView& tables, const Request& asked, model::Stamp) {
  const auto& request = static_cast<const ScalingPageRequest&>(asked);
  const auto write = [&](const ScalableTarget& target, json::Writer& out) { return write_target(request.region, target, out); };
  return Answer(scaling_page(request, "ScalableTargets", scaling_entries(tables, request, write)));
}

}  // namespace

constinit const RecordOperation kDeregisterScalableTarget("AnyScaleFrontendService.DeregisterScalableTarget", kDeregisterInput,
                                                          true, read_deregister, evaluate_deregister);
constinit const RecordOperation kDescribeScalableTargets("AnyScaleFrontendService.DescribeScalableTargets", kDescribeTargetsInput,
                                                         false, read_scaling_page, evaluate_describe_targets);
constinit const RecordOperation kRegisterScalableTarget("AnyScaleFrontendService.RegisterScalableTarget", kRegisterInput, true,
                                                        read_register, evaluate_register);

}  // namespace stator::api
