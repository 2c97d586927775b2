// Tables change more often than users.
#include "server/serve/access_state.h"

#include <spdlog/spdlog.h>

#include "cluster/metadata/state_view.h"

namespace stator::server {
namespace {

using cluster::DocumentSet;
using model::DocumentKind;

bool speaks_of_access(DocumentKind kind) { return kind >= DocumentKind::kUser && kind <= DocumentKind::kResourcePolicy; }

// Keeps the state alive. Access control has no use for counts.
net::AccessGuard::TablesPtr tables_of(std::shared_ptr<const cluster::ClusterState> state) {
  static const cluster::PartitionCounts no_counts = [](model::PartitionId) { return model::PartitionTotals{}; };
  struct OwningView {
    explicit OwningView(std::shared_ptr<const cluster::ClusterState> owned) : state(std::move(owned)) {}
    const std::shared_ptr<const cluster::ClusterState> state;
    const cluster::StateView view{*state, no_counts, model::kStreamRetentionMicros};
  };
  const auto owner = std::make_shared<const OwningView>(std::move(state));
  return {owner, &owner->view};
}

}  // namespace

void AccessState::changed(std::shared_ptr<const cluster::ClusterState> state) {
  const os::MutexLock lock(mutex_);
  apply(std::move(state));
}

void AccessState::keys_changed() {
  const os::MutexLock lock(mutex_);
  directory_ = nullptr;  // it remembers which secrets did not open
  if (state_) apply(state_);
}

std::shared_ptr<const cluster::ClusterState> AccessState::state() const {
  const os::MutexLock lock(mutex_);
  return state_;
}

void AccessState::apply(std::shared_ptr<const cluster::ClusterState> state) {
  const bool first = directory_ == nullptr;
  bool other = first;
  if (!first) {
    DocumentSet::Map::differences(
        state_->documents.by_id(), state->documents.by_id(),
        [&](const model::DocumentId& id, const std::string*, const std::string*) { other = other || speaks_of_access(id.kind); });
  }
  state_ = std::move(state);
  if (other) {
    const auto open = [this](const std::string& sealed, const std::string& place) -> std::optional<std::string> {
      if (keys_ == nullptr) return std::nullopt;
      auto secret = keys_->open(sealed, place);
      if (secret) return std::move(*secret);
      spdlog::error("a secret cannot be opened: {} secret=\"{}\"", secret.error(), place);
      return std::nullopt;
    };
    const DocumentSet& documents = state_->documents;
    directory_ = access::Directory::read(
        [&](DocumentKind kind, const api::TableView::DocumentVisitor& visit) { documents.list(kind, {}, visit); }, open,
        directory_.get());
    if (first && guard_.required() && !directory_->has_keys())
      spdlog::warn("auth is on, and there is no access key yet make_one_with=\"stator user add NAME --admin-rights\"");
  }
  guard_.publish(directory_, tables_of(state_));
}

}  // namespace stator::server
