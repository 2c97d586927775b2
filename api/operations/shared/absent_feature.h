// Operations on what Stator has none of: global tables of version 2017.11.29. A request is checked as the service checks
// it; then a list is empty, and what is asked for by name is not there. Answered from the request alone.
// Texts: aws-controllers-k8s' probes of the service (DDB-BACKUP-012 and 014, DDB-EXPORT-006, DDB-IMPORT-010,
// DDB-GLOBALTABLE-004, DDB-TABLE-446). Pure.
#pragma once

#include <string>
#include <string_view>

#include "api/operation.h"

namespace stator::api {

class AbsentFeature final : public StaticOperation {
 public:
  // Of a body that fits the shape: the answer's whole JSON, a constant, or the refusal.
  using Reader = Result<std::string_view> (*)(const json::Value& body);

  constexpr AbsentFeature(std::string_view operation, const Shape& shape, Reader reader)
      : operation_(operation), shape_(&shape), reader_(reader) {}
  std::string_view name() const override { return operation_; }
  const Shape& input() const override { return *shape_; }
  Result<Answer> answer(const Request& request) const override;
  void write_answer(const Request& request, const Answer& answer, json::Writer& out) const override;

 protected:
  Result<std::shared_ptr<Request>> read(const json::Value& body) const override;

 private:
  std::string_view operation_;
  const Shape* shape_;
  Reader reader_;
};

// Of a token that no list of exports or imports has given.
Failure invalid_next_token(std::string_view token);
// "Global table with name: '<name>' does not exist."
std::string no_global_table(std::string_view name);
// The same of a global table of the version of 2017, as the calls on the table itself word it.
Failure no_old_global_table(std::string_view name);
// Of a request that would make a global table of the version of 2017, or add to one.
Failure old_global_tables_are_closed();

extern const AbsentFeature kCreateGlobalTable;
extern const AbsentFeature kDescribeGlobalTable;
extern const AbsentFeature kDescribeGlobalTableSettings;
extern const AbsentFeature kListGlobalTables;
extern const AbsentFeature kUpdateGlobalTable;
extern const AbsentFeature kUpdateGlobalTableSettings;

}  // namespace stator::api
