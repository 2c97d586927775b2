// PutResourcePolicy, DeleteResourcePolicy, and what CreateTable and GetResourcePolicy share with them: a table's or stream's own
// policy. It is a document of group 0 (api/operations/shared/records.h) in the service's canonical form. Texts:
// aws-controllers-k8s' probes of the service. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "api/operation.h"
#include "api/operations/shared/records.h"
#include "api/operations/shared/tags.h"

namespace stator::api {

struct ResourcePolicyRequest : ResourceRequest {
  std::string policy;      // PutResourcePolicy: as it is stored
  std::string expected;    // ExpectedRevisionId; empty: any
  bool confirmed = false;  // ConfirmRemoveSelfResourceAccess
};
// The table or stream is there.
Result<void> find_policy_resource(const TableView& tables, const ResourcePolicyRequest& request);
// What DeleteTable does to policies. Another table may get the name, but the streams stay readable: they keep their policies, and
// the table's is kept under its name with the suffix, for its triggers and destinations. They go with their stream or table
// (cluster/metadata/forgotten_streams.h).
void end_resource_policies(const TableView& tables, const model::Table& table, std::vector<model::DocumentChange>& changes);
std::string deleted_policy_suffix(const model::Table& table);
// "table/orders", "table/orders/stream/LABEL": the document's name.
std::string policy_document_name(const ResourcePolicyRequest& request);
std::optional<access::ResourcePolicyRecord> find_resource_policy(const TableView& tables, const std::string& name);
enum class PolicyOwner : uint8_t { kTable, kStream };
// Without blanks, members in order, lists of one as their element; the service's error where the text is no policy that its owner
// may have.
Result<std::string> canonical_policy(std::string_view text, PolicyOwner owner);

// A resource's new policy, as it is stored.
model::DocumentChange resource_policy_change(const std::string& name, const std::string& policy, model::Stamp stamp);

// Whether the record holds one: of a deleted policy only the revision stays.
bool has_policy(const std::optional<access::ResourcePolicyRecord>& record);
// The request's ExpectedRevisionId against the policy that is there.
Result<void> check_policy_revision(const ResourcePolicyRequest& request,
                                   const std::optional<access::ResourcePolicyRecord>& record);
std::string policy_revision_answer(uint64_t revision);

}  // namespace stator::api
