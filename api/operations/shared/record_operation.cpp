// The answers of operations on records. Pure.
#include "api/operations/shared/record_operation.h"

#include "api/operations/shared/static_answer.h"
#include "api/operations/shared/table_description.h"

namespace stator::api {

void RecordOperation::write_answer(const Request& request, const Answer& answer, json::Writer& out) const {
  if (writer_ != nullptr) return writer_(request, answer, out);
  const auto* table = std::get_if<TableAnswer>(&answer);
  if (table == nullptr) return write_static_answer(answer, out);
  out.begin_object().key("TableDescription");
  write_table_description(request, *table, Detail::kWhole, {}, out);
  out.end_object();
}

}  // namespace stator::api
