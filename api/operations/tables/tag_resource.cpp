// TagResource: gives a table tags; those that it has already get new values. Evaluated by group 0's leader.
// Source: API_TagResource. Pure.
#include "api/operations/shared/tags.h"
#include "api/operations/tables/table_operations.h"

#include <algorithm>

#include "api/constraint_report.h"
#include "api/shapes/table_shapes.h"
#include "model/limits.h"

namespace stator::api {
namespace {

using namespace shapes;

constexpr Member kMembers[] = {
    {"ResourceArn", &kResourceArnString, kRequired},
    {"Tags", &kTagList, kRequired},
};
constexpr Shape kInput = structure_of("TagResourceInput", kMembers);

struct TagResourceRequest : ResourceRequest {
  Tags tags;

  TagChanges tag_changes() const override { return {.added = tags}; }
};

Result<std::shared_ptr<Request>> read_tag_resource(const json::Value& body) {
  auto request = std::make_shared<TagResourceRequest>();
  if (auto done = read_resource(body, *request); !done) return Failure(done.error());
  const auto list = *json::member(body, "Tags");
  if (list_size(list) == 0) return validation_error("Atleast one Tag needs to be provided as Input.");
  auto tags = read_tags(list);
  if (!tags) return Failure(std::move(tags).error());
  request->tags = std::move(*tags);
  return std::shared_ptr<Request>(std::move(request));
}

Evaluation evaluate_tag_resource(const TableView& tables, const Request& request, model::Stamp) {
  const auto& asked = static_cast<const TagResourceRequest&>(request);
  return change_tags(tables, asked, [&](Tags& tags) -> Result<void> {
    for (const auto& tag : asked.tags) {
      const auto same = std::ranges::find(tags, tag.first, &Tags::value_type::first);
      if (same != tags.end())
        same->second = tag.second;
      else
        tags.push_back(tag);
    }
    if (tags.size() > model::kTagsMax) return too_many_tags();
    return {};
  });
}

}  // namespace

constinit const RecordOperation kTagResource("TagResource", kInput, true, read_tag_resource, evaluate_tag_resource,
                                             write_empty_response);

}  // namespace stator::api
