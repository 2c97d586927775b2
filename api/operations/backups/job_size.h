// An export, an import or a bulk put stores its request in one metadata document, so the size of that request is limited. Pure.
#pragma once

#include <cstddef>
#include <string>

#include "api/error.h"
#include "api/json.h"
#include "api/operations/shared/common.h"

namespace stator::api {

// A lower bound for the size of the JSON text. It lets a huge request be refused before any part of it is copied.
inline size_t minimum_json_bytes(const json::Value& value) {
  size_t bytes = 1 + json::text_of(value).size();
  for (const json::Value element : json::array_of(value)) bytes += minimum_json_bytes(element);
  for (const auto field : json::object_of(value)) bytes += field.key.size() + minimum_json_bytes(field.value);
  return bytes;
}

inline Result<void> check_job_size(size_t bytes, size_t bytes_max) {
  if (bytes <= bytes_max) return {};
  return invalid_parameters("The request is too large to be stored: its record would exceed " + std::to_string(bytes_max / 1024) +
                            " KB. Shorten the ClientToken or the other parameters");
}

}  // namespace stator::api
