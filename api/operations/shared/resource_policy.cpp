// A document keeps the id of its last change after it was deleted: a deletion that is repeated names it.
#include "api/operations/shared/resource_policy.h"

#include "api/operations/shared/common.h"
#include "api/operations/shared/stream_request.h"
#include "api/operations/shared/table_description.h"
#include "api/operations/shared/table_state.h"

namespace stator::api {
namespace {

using model::DocumentId;
using model::DocumentKind;

constexpr std::string_view kNoPolicy = "NO_POLICY";

}  // namespace

bool has_policy(const std::optional<access::ResourcePolicyRecord>& record) { return record && !record->text.empty(); }

Result<void> check_policy_revision(const ResourcePolicyRequest& request,
                                   const std::optional<access::ResourcePolicyRecord>& record) {
  if (request.expected.empty()) return {};
  const std::string now = has_policy(record) ? std::to_string(record->revision) : std::string(kNoPolicy);
  if (request.expected == now) return {};
  Failure refused = policy_not_found(request.arn);
  refused.error.message =
      "Resource-based policy not found for the provided ResourceArn: Requested update for policy with revision id " +
      request.expected + ", but ";
  refused.error.message += has_policy(record)
                               ? "the policy associated to target table " + request.table_name + " has revision id " + now
                               : "table " + request.table_name + " has no associated policy";
  return refused;
}

std::string policy_revision_answer(uint64_t revision) {
  std::string text;
  json::Writer(text).begin_object().key("RevisionId").string(std::to_string(revision)).end_object();
  return text;
}

Result<void> find_policy_resource(const TableView& tables, const ResourcePolicyRequest& request) {
  if (!request.label.empty() && find_stream_table(tables, request.table_name, request.label) != nullptr) return {};
  if (find_table(tables, request) == nullptr) return table_not_found(request.table_name);
  return request.label.empty() ? Result<void>() : stream_not_found(request.arn);
}

std::string deleted_policy_suffix(const model::Table& table) { return "/deleted/" + table.uuid; }

void end_resource_policies(const TableView& tables, const model::Table& table, std::vector<model::DocumentChange>& changes) {
  const std::string own = "table/" + table.name;
  const std::string* policy = tables.document({DocumentKind::kResourcePolicy, own});
  if (policy == nullptr) return;
  changes.push_back({{DocumentKind::kResourcePolicy, own}, std::nullopt});
  if (!table.streams.empty()) changes.push_back({{DocumentKind::kResourcePolicy, own + deleted_policy_suffix(table)}, *policy});
}

std::string policy_document_name(const ResourcePolicyRequest& request) {
  return "table/" + request.table_name + (request.label.empty() ? "" : "/stream/" + request.label);
}

std::optional<access::ResourcePolicyRecord> find_resource_policy(const TableView& tables, const std::string& name) {
  const std::string* text = tables.document({DocumentKind::kResourcePolicy, name});
  return text == nullptr ? std::nullopt : access::decode_resource_policy(*text);
}

model::DocumentChange resource_policy_change(const std::string& name, const std::string& policy, model::Stamp stamp) {
  return {DocumentId{DocumentKind::kResourcePolicy, name},
          access::encode(access::ResourcePolicyRecord{policy, stamp.micros / 1'000})};
}

}  // namespace stator::api
