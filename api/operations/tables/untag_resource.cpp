// UntagResource: takes tags off a table; keys that it does not have are no error. Evaluated by group 0's
// leader. Source: API_UntagResource. Pure.
#include "api/operations/shared/tags.h"
#include "api/operations/tables/table_operations.h"

#include <algorithm>

#include "api/constraint_report.h"
#include "api/shapes/table_shapes.h"

namespace stator::api {
namespace {

using namespace shapes;

constexpr Member kMembers[] = {
    {"ResourceArn", &kResourceArnString, kRequired},
    {"TagKeys", &kTagKeyList, kRequired},
};
constexpr Shape kInput = structure_of("UntagResourceInput", kMembers);

struct UntagResourceRequest : ResourceRequest {
  std::vector<std::string> keys;

  TagChanges tag_changes() const override { return {.removed = keys}; }
};

Result<std::shared_ptr<Request>> read_untag_resource(const json::Value& body) {
  auto request = std::make_shared<UntagResourceRequest>();
  if (auto done = read_resource(body, *request); !done) return Failure(done.error());
  const auto list = *json::member(body, "TagKeys");
  if (list_size(list) == 0) return validation_error("Atleast one Tag Key needs to be provided as Input.");
  auto keys = read_tag_keys(list);
  if (!keys) return Failure(std::move(keys).error());
  request->keys = std::move(*keys);
  return std::shared_ptr<Request>(std::move(request));
}

Evaluation evaluate_untag_resource(const TableView& tables, const Request& request, model::Stamp) {
  const auto& asked = static_cast<const UntagResourceRequest&>(request);
  return change_tags(tables, asked, [&](Tags& tags) -> Result<void> {
    std::erase_if(tags, [&](const auto& tag) { return std::ranges::count(asked.keys, tag.first) > 0; });
    return {};
  });
}

}  // namespace

constinit const RecordOperation kUntagResource("UntagResource", kInput, true, read_untag_resource, evaluate_untag_resource,
                                               write_empty_response);

}  // namespace stator::api
