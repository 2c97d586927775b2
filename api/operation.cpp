// Operation: what all operations do the same way on the way in. Pure.
#include "api/operation.h"

#include "api/foreign_fields.h"
#include "api/validation.h"

namespace stator::api {

Result<RequestPtr> Operation::parse(const json::Value& body, const RequestContext& context) const {
  const Quoting quoting = of_streams() ? Quoting::kNone : Quoting::kValues;
  bool has_foreign_fields = false;
  if (auto valid = validate(input(), body, quoting, &has_foreign_fields); !valid) return Failure(std::move(valid).error());
  if (has_foreign_fields) {
    json::Parser parser;
    const auto known = parser.parse(without_nested_foreign_fields(input(), body));
    return known ? parse(*known, context) : Failure(known.error());
  }
  auto request = read(body);
  if (!request) return Failure(std::move(request).error());
  (*request)->operation = this;
  (*request)->region = context.region;
  (*request)->host = context.host;
  return RequestPtr(std::move(request).value());
}

}  // namespace stator::api
