// AccessChange: what `stator user`, `key`, `group`, `role`, `policy` and `kms` change: documents of group 0
// (api/operations/shared/records.h). Not an operation of the API: it comes by the admin port (net/admin/access_commands.h), and
// goes the way of a table operation. Pure.
#pragma once

#include "api/operation.h"

namespace stator::api {

class AccessChange final : public TableOperation {
 public:
  std::string_view name() const override { return "AccessChange"; }
  const Shape& input() const override;
  bool writes() const override { return true; }
  Evaluation evaluate(const TableView& tables, const Request& request, model::Stamp stamp) const override;
  void write_answer(const Request& request, const Answer& answer, json::Writer& out) const override;

 protected:
  Result<std::shared_ptr<Request>> read(const json::Value& body) const override;
};
extern const AccessChange kAccessChange;

}  // namespace stator::api
