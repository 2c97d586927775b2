// The tags of a table, as typed calls. The calls block.
#pragma once

#include <map>
#include <string>

#include "cli/copy/copy_client.h"

namespace stator::cli {

using TableTags = std::map<std::string, std::string>;

// The result is empty for a server without tags, such as DynamoDB Local.
model::Result<TableTags, ServiceError> list_tags(ClusterApi& client, const std::string& arn);
model::Result<void, ServiceError> add_tags(ClusterApi& client, const std::string& arn, const TableTags& tags);
model::Result<void, ServiceError> remove_tag(ClusterApi& client, const std::string& arn, const std::string& key);

}  // namespace stator::cli
