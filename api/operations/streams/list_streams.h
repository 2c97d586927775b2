// ListStreams: the streams that can be read, of one table or of all, in order of their tables' names and of age. Evaluated by any
// fresh replica of group 0. Source: API_streams_ListStreams. Pure.
#pragma once

#include <string>

#include "api/operations/shared/record_operation.h"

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

class ListStreams final : public RecordOperation {
 public:
  using RecordOperation::RecordOperation;
  bool of_streams() const override { return true; }
};
extern const ListStreams kListStreams;

}  // namespace stator::api
