// Writes and reads the members of a problem.
#include "net/admin/problems_json.h"

namespace stator::net {

std::string problems_json(const monitoring::Problems& problems) {
  std::string text;
  api::json::Writer out(text);
  out.begin_array();
  for (const monitoring::Problem& problem : problems) {
    api::json::write_fields(problem, problem_fields, out.begin_object());
    out.end_object();
  }
  out.end_array();
  return text;
}

std::optional<monitoring::Problems> read_problems(const api::json::Value& answer) {
  if (!api::json::member(answer, "problems")) return std::nullopt;
  monitoring::Problems problems;
  api::json::Fields(answer).objects("problems", problems, problem_fields);
  return problems;
}

void problem_fields(api::json::Fields& field, monitoring::Problem& problem) {
  field("kind", problem.kind);
  field("severity", problem.severity);
  field("subject", problem.subject);
  field("text", problem.text);
  field("reason", problem.reason, api::json::kOmitEmpty);
  field("advice", problem.advice);
  field("runbook", problem.runbook);
  if (field.reading()) problem.blocks_restarts = true;
  field("blocks_restarts", problem.blocks_restarts, api::json::kKeepDefault);
}

}  // namespace stator::net
