// A key attribute on the command line: NAME, or NAME:TYPE. Pure.
#pragma once

#include <optional>
#include <string>

#include "model/attribute_value.h"
#include "model/result.h"
#include "model/text.h"

namespace stator::cli {

struct KeyOption {
  std::string name;
  std::optional<model::AttributeType> type;
};

inline model::Result<KeyOption, std::string> read_key_option(const std::string& text) {
  const size_t colon = text.rfind(':');
  KeyOption key{text.substr(0, colon), std::nullopt};
  if (colon == std::string::npos) return key;
  const std::string type = model::upper_case(text.substr(colon + 1));
  if (type != "S" && type != "N" && type != "B")
    return model::Failure(text + ": the type of a key is S (text), N (number) or B (binary)");
  model::parse_type_name(type, key.type.emplace());
  return key;
}

}  // namespace stator::cli
