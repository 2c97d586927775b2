// What the requests of Application Auto Scaling have in common: the capacity that they name, and pages of what there is. Pure.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/clocked_request.h"
#include "api/error.h"
#include "api/json.h"
#include "api/operation.h"
#include "api/scaling/scalable_target.h"
#include "api/shapes/shape.h"

namespace stator::api {

inline constexpr std::string_view kScalingNamespace = "dynamodb";

inline constexpr Shape kScalingText = string_of("ResourceIdMaxLen1600", {1, 1600});
inline constexpr Shape kScalingTexts = list_of("ResourceIdsMaxLen1600", kScalingText, {Bounds{}.min, 50});
inline constexpr Shape kScalingNumber = integer_of("Number");
inline constexpr Shape kScalingTagKey = string_of("TagKey", {1, 128});
inline constexpr Shape kScalingTagValue = string_of("TagValue", {0, 256});
inline constexpr Shape kScalingTags = map_of("TagMap", kScalingTagKey, kScalingTagValue);
inline constexpr Shape kScalingToken = string_of("XmlString");

// ServiceNamespace, ResourceId and ScalableDimension. `table_name` is the table's, for the policies of who asks.
struct ScalingRequest : ClockedRequest {
  std::string resource;
  std::string dimension;
  ScalingTags tags;  // of RegisterScalableTarget
  model::DocumentId id() const { return scalable_target_id(resource, dimension); }

  TagChanges tag_changes() const override { return {.added = {tags.begin(), tags.end()}}; }
};
Result<void> read_scaled_capacity(const json::Value& body, ScalingRequest& request);
// MinCapacity and MaxCapacity, where they are given.
Result<void> check_scaling_bounds(const std::optional<int64_t>& min, const std::optional<int64_t>& max);
// "No scalable target registered for ...", as its service says it.
Failure scalable_target_not_found(const ScalingRequest& request);

struct ScalingTagsRequest : Request {
  std::string arn;
  ScalingTags tags;               // to be given
  std::vector<std::string> keys;  // to be taken away

  TagChanges tag_changes() const override { return {.added = {tags.begin(), tags.end()}, .removed = keys}; }
};
Result<ScalableTarget> find_tagged_target(const TableView& tables, const std::string& arn);

ScalingTags read_tag_map(const json::Value& map);
// Gives a target these tags beside those that it has.
Result<void> add_scaling_tags(const ScalingTags& added, ScalingTags& tags);

// The texts of a list; empty where it is not there.
std::vector<std::string> read_scaling_texts(const json::Value& body, std::string_view name);

// Nothing where it is not given.
std::optional<bool> read_scaling_boolean(const json::Value& body, std::string_view name);

// A list, or a part of it.
struct ScalingPageRequest : Request {
  bool of_tables = true;               // else of another service, of which nothing is here
  std::vector<std::string> resources;  // empty: all
  std::string dimension;               // the same
  std::vector<std::string> names;      // of policies; the same
  size_t limit = 0;
  std::string after;  // what the last page ended with
  // By the name of its document.
  bool include(std::string_view target) const;
};
Result<std::shared_ptr<Request>> read_scaling_page(const json::Value& body);

// An entry of a list: what it is to continue after, and itself.
struct ScalingEntry {
  std::string key;
  std::string json;
};
// {"<member>": [...], "NextToken": ...}: the first entries, up to the page's limit.
StaticAnswer scaling_page(const ScalingPageRequest& request, std::string_view member, const std::vector<ScalingEntry>& entries);
// One of each target that the page includes, in order of their documents' names; `write`: false where it has none.
std::vector<ScalingEntry> scaling_entries(const TableView& tables, const ScalingPageRequest& request,
                                          const std::function<bool(const ScalableTarget&, json::Writer&)>& write);
// Several of each, whose keys are ids that begin with a time: the newest first.
std::vector<ScalingEntry> newest_entries(const TableView& tables, const ScalingPageRequest& request,
                                         const std::function<void(const ScalableTarget&, std::vector<ScalingEntry>&)>& add);
// "ServiceNamespace", "ResourceId" and "ScalableDimension", as all entries have them.
void write_scaled_capacity(const ScalableTarget& target, json::Writer& out);

}  // namespace stator::api
