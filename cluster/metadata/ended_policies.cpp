// A policy stays if its name means the same table before and after the entry, or if the entry writes it.
#include "cluster/metadata/ended_policies.h"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "cluster/metadata/metadata_changes.h"

namespace stator::cluster {

void delete_ended_policies(const ClusterState& state, std::vector<MetadataChange>& changes) {
  using Kind = MetadataChange::Kind;
  constexpr std::string_view kTablePrefix = "table/";
  std::map<std::string, const model::Table*> after;  // null: deleted
  std::set<model::DocumentId> written;
  bool creates_or_deletes = false;
  for (const MetadataChange& change : changes) {
    if (change.kind == Kind::kDocument) written.insert(change.document.id);
    if (change.kind != Kind::kPutTable && change.kind != Kind::kDeleteTable) continue;
    const model::Table* known = state.find(change.table.id);
    if (change.kind == Kind::kPutTable) {
      after[change.table.name] = &change.table;
    } else if (known != nullptr) {
      after[known->name] = nullptr;
    }
    creates_or_deletes = creates_or_deletes || change.kind == Kind::kDeleteTable || known == nullptr;
  }
  if (!creates_or_deletes) return;

  std::vector<model::DocumentId> ended;
  state.documents.list(model::DocumentKind::kResourcePolicy, kTablePrefix, [&](const std::string& document, const std::string&) {
    const model::DocumentId id{model::DocumentKind::kResourcePolicy, document};
    const std::string name = document.substr(kTablePrefix.size());
    if (name.find('/') != std::string::npos || written.contains(id)) return true;  // those of streams end with their streams
    const model::Table* before = state.find(name);
    const auto changed = after.find(name);
    const model::Table* now = changed == after.end() ? before : changed->second;
    // A load that starts again gets a new id, but stays the same table to clients.
    if (before == nullptr || now == nullptr || (now->id != before->id && now->uuid != before->uuid)) ended.push_back(id);
    return true;
  });
  for (const model::DocumentId& id : ended) changes.push_back(put(model::DocumentChange{id, std::nullopt}));
}

}  // namespace stator::cluster
