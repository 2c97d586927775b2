// ListTagsForResource, TagResource and UntagResource of scalable targets.
#include <algorithm>

#include "api/json_fields.h"
#include "api/operations/shared/common.h"
#include "api/scaling/scaling_operations.h"
#include "api/scaling/scaling_request.h"

namespace stator::api {
namespace {

constexpr Shape kScalableTargetArn = string_of("AmazonResourceName", {1, 1011});
constexpr Shape kScalingTagKeys = list_of("TagKeyList", kScalingTagKey, {0, 200});
constexpr Member kListScalingTagsMembers[] = {{"ResourceARN", &kScalableTargetArn, kRequired}};
constexpr Shape kListScalingTagsInput = structure_of("ListTagsForResourceRequest", kListScalingTagsMembers);
constexpr Member kTagTargetMembers[] = {{"ResourceARN", &kScalableTargetArn, kRequired}, {"Tags", &kScalingTags, kRequired}};
constexpr Shape kTagTargetInput = structure_of("TagResourceRequest", kTagTargetMembers);
constexpr Member kUntagTargetMembers[] = {{"ResourceARN", &kScalableTargetArn, kRequired},
                                          {"TagKeys", &kScalingTagKeys, kRequired}};
constexpr Shape kUntagTargetInput = structure_of("UntagResourceRequest", kUntagTargetMembers);

Result<std::shared_ptr<Request>> read_scaling_tags(const json::Value& body) {
  auto request = std::make_shared<ScalingTagsRequest>();
  request->arn = read_text(body, "ResourceARN").value_or("");
  if (const auto tags = json::member(body, "Tags")) request->tags = read_tag_map(*tags);
  request->keys = read_scaling_texts(body, "TagKeys");
  return std::shared_ptr<Request>(std::move(request));
}

Evaluation evaluate_list_tags(const TableView& tables, const Request& asked, model::Stamp) {
  const auto target = find_tagged_target(tables, static_cast<const ScalingTagsRequest&>(asked).arn);
  if (!target) return target.error();
  StaticAnswer answer;
  json::Writer out(answer.json);
  out.begin_object().key("Tags").begin_object();
  for (const auto& [key, value] : target->tags) out.key(key).string(value);
  out.end_object().end_object();
  return Answer(std::move(answer));
}

Evaluation evaluate_change_tags(const TableView& tables, const Request& asked, model::Stamp) {
  const auto& request = static_cast<const ScalingTagsRequest&>(asked);
  auto target = find_tagged_target(tables, request.arn);
  if (!target) return target.error();
  std::erase_if(target->tags, [&](const auto& tag) { return std::ranges::find(request.keys, tag.first) != request.keys.end(); });
  if (auto done = add_scaling_tags(request.tags, target->tags); !done) return std::move(done).error();
  Effects effects;
  effects.answer = StaticAnswer{"{}"};
  effects.documents.push_back(put_scalable_target(*target));
  return effects;
}

}  // namespace

Result<ScalableTarget> find_tagged_target(const TableView& tables, const std::string& arn) {
  constexpr std::string_view kPrefix = "scalable-target/";
  const auto parsed = parse_arn(arn);
  const bool is_target = parsed && parsed->service == "application-autoscaling" && parsed->resource.starts_with(kPrefix);
  const std::string id(is_target ? parsed->resource.substr(kPrefix.size()) : "-");
  std::optional<ScalableTarget> found;
  json::Parser parser;
  tables.list_documents(model::DocumentKind::kScalableTarget, {}, [&](const std::string& name, const std::string& document) {
    const auto body = parser.parse(document);
    if (body && json::text_field(*body, "Id") == id) found = decode_scalable_target(name, document);
    return !found;
  });
  if (!found) return resource_not_found("Scalable target: " + arn + " not found");
  return std::move(*found);
}

constinit const RecordOperation kListTagsForScalableTarget("AnyScaleFrontendService.ListTagsForResource", kListScalingTagsInput,
                                                           false, read_scaling_tags, evaluate_list_tags);
constinit const RecordOperation kTagScalableTarget("AnyScaleFrontendService.TagResource", kTagTargetInput, true,
                                                   read_scaling_tags, evaluate_change_tags);
constinit const RecordOperation kUntagScalableTarget("AnyScaleFrontendService.UntagResource", kUntagTargetInput, true,
                                                     read_scaling_tags, evaluate_change_tags);

}  // namespace stator::api
