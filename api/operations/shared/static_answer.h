// Responses whose whole JSON is made by the evaluation, and the operations that need no table for that. Pure.
#pragma once

#include <variant>

#include "api/answer.h"
#include "api/json.h"
#include "api/operation.h"
#include "model/assert.h"

namespace stator::api {

// Requires a StaticAnswer.
inline void write_static_answer(const Answer& answer, json::Writer& out) {
  const auto* fixed = std::get_if<StaticAnswer>(&answer);
  STATOR_ASSERT(fixed != nullptr, "this operation gives static answers");
  out.raw(fixed->json);
}

// An operation that makes its JSON from the request alone. Without a `reader`, the request has no fields.
class StaticFunction final : public StaticOperation {
 public:
  using Responder = Result<Answer> (*)(const Request& request);
  using Reader = Result<std::shared_ptr<Request>> (*)(const json::Value& body);

  constexpr StaticFunction(std::string_view operation, const Shape& shape, Responder responder, Reader reader = nullptr)
      : operation_(operation), shape_(&shape), responder_(responder), reader_(reader) {}
  std::string_view name() const override { return operation_; }
  const Shape& input() const override { return *shape_; }
  Result<Answer> answer(const Request& request) const override { return responder_(request); }
  void write_answer(const Request&, const Answer& answer, json::Writer& out) const override { write_static_answer(answer, out); }

 protected:
  Result<std::shared_ptr<Request>> read(const json::Value& body) const override {
    if (reader_ != nullptr) return reader_(body);
    return std::make_shared<Request>();
  }

 private:
  std::string_view operation_;
  const Shape* shape_;
  Responder responder_;
  Reader reader_;
};

}  // namespace stator::api
