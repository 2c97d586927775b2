// Pager: reads the pages of a Scan, a Query or a listing. The calls block. One thread at a time.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "api/json.h"
#include "client/cluster_api.h"

namespace stator::client {

// Returns the fields of a consistent Scan or Query, for Pager::next().
std::string consistent_read_of(std::string_view table);

class Pager {
 public:
  // `after` is an earlier position(), or empty. `client` outlives the pager.
  Pager(ClusterApi& client, std::string operation, std::string after = {})
      : client_(client), operation_(std::move(operation)), position_(std::move(after)) {}

  // Returns the response, which is valid until the next call. It has its list, but that may be empty although more pages follow.
  // `fields` is the JSON of the request without its braces and its position. REQUIRES: !done().
  model::Result<api::json::Value, ServiceError> next(std::string_view fields);
  bool done() const { return done_; }
  // As JSON; empty after the last page.
  const std::string& position() const { return position_; }

 private:
  ClusterApi& client_;
  const std::string operation_;
  std::string position_;
  bool done_ = false;
  api::json::Parser parser_;
};

}  // namespace stator::client
