// Combines JSON objects without parsing them again. No other file takes JSON apart as text. Pure.
#pragma once

#include <string>
#include <string_view>

#include "api/json.h"

namespace stator::api::json {

// Returns what is between the braces, for Writer::raw(). REQUIRES: `object` is a JSON object.
inline std::string_view members_of(std::string_view object) {
  const size_t begin = object.find('{') + 1;
  return object.substr(begin, object.rfind('}') - begin);
}

// The first member is the one that counts if the client sent one of that name too. REQUIRES: `object` has members.
inline void prepend_member(std::string_view name, std::string_view value, std::string& object) {
  std::string member;
  Writer(member).key(name).string(value);
  object.insert(object.find('{') + 1, member + ",");
}

}  // namespace stator::api::json
