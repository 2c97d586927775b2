// What the list of requests says about a request under --dev, beyond its operation and the type of its error. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace stator::net {

// A larger body is neither kept until the response nor parsed a second time.
inline constexpr size_t kExplainedBodyBytesMax = size_t{1024} * 1024;

struct RequestDetails {
  struct Field {
    std::string name;  // its path in the request, as in TransactItems[1].Put.ConditionExpression
    std::string text;
  };
  std::string message;
  std::string table;  // as the client wrote it
  std::vector<Field> fields;
};

enum class DetailScope : uint8_t {
  kAll,
  kWithoutData,  // only the index and the expressions, which have placeholders for all values once they are valid
};

// `body` and `message` may be any bytes. The result is valid UTF-8, and has a bounded size.
RequestDetails read_request_details(std::string_view body, std::string_view message, DetailScope scope);

}  // namespace stator::net
