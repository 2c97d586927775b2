// ListStreams: the streams that can be read, of one table or of all, in order of their tables' names and of age. Evaluated by any
// fresh replica of group 0. Source: API_streams_ListStreams. Pure.
#pragma once

#include <optional>
#include <string>

#include "api/operation.h"

namespace stator::api {

// With TableName, this member of a request asks for one of the same name in the answer: the labels of the streams that have
// expired, as far as they are remembered. It is not in the API's model, which has no name with a dash.
inline constexpr std::string_view kExpiredStreamsMember = "Stator-Expired";
// Then each stream that is turned off also has this member: since when, in microseconds.
inline constexpr std::string_view kStreamEndedMember = "Stator-Ended";

struct ListStreamsRequest : Request {
  std::string after_table;  // ExclusiveStartStreamArn; empty: from the first
  std::string after_label;
  uint32_t limit = 0;
  bool lists_expired = false;  // kExpiredStreamsMember
};

class ListStreams final : public TableOperation {
 public:
  std::string_view name() const override { return "ListStreams"; }
  bool of_streams() const override { return true; }
  const Shape& input() const override;
  bool writes() const override { return false; }
  Evaluation evaluate(const TableView& tables, const Request& request, model::Stamp stamp) const override;
  void write_answer(const Request& request, const Answer& answer, json::Writer& out) const override;

 protected:
  Result<std::shared_ptr<Request>> read(const json::Value& body) const override;
};

extern const ListStreams kListStreams;

}  // namespace stator::api
