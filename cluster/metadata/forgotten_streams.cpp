// Compares the records of tables before and after an entry.
#include "cluster/metadata/forgotten_streams.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "api/operations/shared/past_streams.h"
#include "api/operations/shared/stream_tags.h"
#include "cluster/metadata/metadata_changes.h"

namespace stator::cluster {
namespace {

using PastStreamsByName = std::map<std::string, std::vector<api::PastStream>>;

PastStreamsByName streams_removed_by(const ClusterState& state, const std::vector<MetadataChange>& changes) {
  std::map<model::TableId, const model::Table*> changed;  // null: deleted
  for (const MetadataChange& change : changes) {
    if (change.kind == MetadataChange::Kind::kPutTable) changed[change.table.id] = &change.table;
    if (change.kind == MetadataChange::Kind::kDeleteTable) changed[change.table.id] = nullptr;
  }
  PastStreamsByName removed;
  for (const auto& [id, after] : changed) {
    const model::Table* before = state.find(id);
    if (before == nullptr || before->restore) continue;  // no client has seen the stream of an unfinished table
    for (const model::Stream& stream : before->streams) {
      if (after && std::ranges::find(after->streams, stream.created, &model::Stream::created) != after->streams.end()) continue;
      removed[std::string(model::client_name(*before))].push_back({id, stream});
    }
  }
  return removed;
}

// Deletes the names whose streams ended first, so that there is room for those of `kept`.
void make_room_for_names(const ClusterState& state, const PastStreamsByName& kept, std::vector<MetadataChange>& changes) {
  std::vector<std::pair<const std::string*, const std::string*>> others;
  state.documents.list(model::DocumentKind::kPastStreams, {}, [&](const std::string& name, const std::string& document) {
    if (!kept.contains(name)) others.emplace_back(&name, &document);
    return true;
  });
  if (others.size() + kept.size() <= api::kPastStreamNamesMax) return;
  std::vector<std::pair<model::Stamp, std::string_view>> ends;
  for (const auto& [name, document] : others) {
    const auto streams = api::decode_past_streams(*document);
    ends.emplace_back(streams.empty() ? model::Stamp{} : streams.back().stream.ended, *name);
  }
  std::ranges::sort(ends);
  ends.resize(std::min(ends.size(), others.size() + kept.size() - api::kPastStreamNamesMax));
  for (const auto& [ended, name] : ends)
    changes.push_back(put(model::DocumentChange{{model::DocumentKind::kPastStreams, std::string(name)}, std::nullopt}));
}

}  // namespace

void record_forgotten_streams(const ClusterState& state, std::vector<MetadataChange>& changes) {
  if (state.active_version < kPastStreamsFormatVersion) return;
  PastStreamsByName removed = streams_removed_by(state, changes);
  bool has_new_name = false;
  for (auto& [name, streams] : removed) {
    for (const api::PastStream& past : streams) {
      const model::DocumentId tags = api::stream_tags_document(past.table, past.stream.label());
      if (state.documents.find(tags) != nullptr) changes.push_back(put(model::DocumentChange{tags, std::nullopt}));
    }
    const model::DocumentId id{model::DocumentKind::kPastStreams, name};
    const std::string* earlier = state.documents.find(id);
    has_new_name |= earlier == nullptr;
    if (earlier) std::ranges::copy(api::decode_past_streams(*earlier), std::back_inserter(streams));
    std::ranges::sort(streams, {}, [](const api::PastStream& past) { return past.stream.created; });
    if (streams.size() > api::kPastStreamsMax) streams.erase(streams.begin(), streams.end() - api::kPastStreamsMax);
    changes.push_back(put(model::DocumentChange{id, api::encode_past_streams(streams)}));
  }
  if (has_new_name) make_room_for_names(state, removed, changes);
}

}  // namespace stator::cluster
