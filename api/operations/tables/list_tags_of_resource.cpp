// ListTagsOfResource: a table's tags, all in one page. Evaluated by any fresh replica of group 0.
// Source: API_ListTagsOfResource. Pure.
#include "api/operations/shared/tags.h"
#include "api/operations/tables/table_operations.h"

#include "api/operations/shared/table_description.h"
#include "api/shapes/table_shapes.h"

namespace stator::api {
namespace {

using namespace shapes;

constexpr Member kMembers[] = {
    {"ResourceArn", &kResourceArnString, kRequired},
    {"NextToken", &kNextTokenString},  // none is ever given, and the service does not look at it
};
constexpr Shape kInput = structure_of("ListTagsOfResourceInput", kMembers);

Result<std::shared_ptr<Request>> read_list_tags_of_resource(const json::Value& body) {
  auto request = std::make_shared<ResourceRequest>();
  if (auto done = read_resource(body, *request); !done) return Failure(done.error());
  return std::shared_ptr<Request>(std::move(request));
}

Evaluation evaluate_list_tags_of_resource(const TableView& tables, const Request& request, model::Stamp) {
  const auto tags = find_tags(tables, static_cast<const ResourceRequest&>(request));
  if (!tags) return tags.error();
  return Answer(StaticAnswer{tag_list_json(*tags)});
}

}  // namespace

constinit const RecordOperation kListTagsOfResource("ListTagsOfResource", kInput, false, read_list_tags_of_resource,
                                                    evaluate_list_tags_of_resource);

}  // namespace stator::api
