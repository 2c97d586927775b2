// The key is checked with the requester's rights, which is before each object and each piece of one.
#include "actors/backup/locked_tables.h"

#include <utility>

#include "api/operations/shared/encryption_keys.h"
#include "api/operations/shared/table_state.h"
#include "cluster/metadata/state_view.h"

namespace stator::actors {

std::optional<JobFailure> failure_if_locked(const cluster::ClusterState& state, const std::string& table,
                                            const std::string& uuid) {
  const cluster::StateView tables(state);
  const model::Table* found = api::find_table_by_uuid(tables, table, uuid);
  if (found == nullptr || !api::locked_by(tables, *found)) return std::nullopt;
  return JobFailure{"KmsDisabledException", "The encryption key of table " + table + " is not enabled"};
}

archive::Result<std::shared_ptr<archive::ObjectStore>> open_while_unlocked(ArchiveClient& client, archive::Transfer transfer,
                                                                           std::string uuid) {
  archive::BucketRules rules = client.services().bucket_rules;
  rules.authorize = [&client, uuid = std::move(uuid), has_rights = std::move(rules.authorize)](
                        const archive::Transfer& use, const std::string& key) -> archive::Result<void> {
    if (const auto locked = failure_if_locked(*client.node().state(), use.table, uuid))
      return archive::Failure(storage::Error{storage::ErrorCode::kPermission, locked->message, {}});
    return has_rights ? has_rights(use, key) : archive::Result<void>();
  };
  return archive::open_restricted(*client.services().buckets, std::move(rules), std::move(transfer));
}

}  // namespace stator::actors
