// The error of triggers, consumers and live tails for a table without a stream.
#pragma once

#include <string>

namespace stator::api {

inline std::string no_stream_message(const std::string& table) {
  return "Table " + table + " has no stream: turn one on with UpdateTable, or `stator table update " + table + " --stream on`";
}

}  // namespace stator::api
