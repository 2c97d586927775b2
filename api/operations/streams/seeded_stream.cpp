// A partition's change log has the seed records, then those of earlier tests, and then those of the seeded stream. The view joins
// the first part to the last.
#include "api/operations/streams/seeded_stream.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace stator::api {
namespace {

// Real streams are created at whole milliseconds.
constexpr model::Stamp kSeedMarkerCreated{1};

class SeededChanges final : public ChangeView {
 public:
  // `last_seeded` and `root` are positions in the stored shards: the one that was open at `seed_end`, and the stream's first.
  SeededChanges(const ChangeView& stored, model::Stamp seed_end, size_t last_seeded, size_t root)
      : stored_(stored), seed_end_(seed_end), created_(stored.shards()[root].stream), own_first_(stored.shards()[root].first) {
    const std::vector<model::StreamShard>& all = stored.shards();
    for (size_t i = 0; i < last_seeded; ++i) {
      model::StreamShard& ancestor = shards_.emplace_back(all[i]);
      ancestor.stream = created_;
      ancestor.split_off = {};  // that partition lists its child itself, under another number than at the split
    }
    model::StreamShard& joined = shards_.emplace_back(all[root]);
    joined.schema_version = all[last_seeded].schema_version;
    joined.first = all[last_seeded].first;
    joined.parent = all[last_seeded].parent;
    joined.parent_partition = all[last_seeded].parent_partition;
    for (size_t i = root + 1; i < all.size(); ++i) shards_.push_back(all[i]);
  }

  model::PartitionId partition() const override { return stored_.partition(); }
  const std::vector<model::StreamShard>& shards() const override { return shards_; }
  uint64_t applied() const override { return stored_.applied(); }
  uint64_t begin() const override { return stored_.begin(); }
  model::Stamp horizon() const override { return stored_.horizon(); }
  model::StreamPlace complete_from() const override { return stored_.complete_from(); }
  bool has_expired_record_after(uint64_t index) const override { return stored_.has_expired_record_after(index); }
  model::Stamp applied_stamp() const override { return stored_.applied_stamp(); }
  model::Stamp opened() const override { return stored_.opened(); }
  bool trims_early() const override { return stored_.trims_early(); }
  bool may_wait() const override { return stored_.may_wait(); }

  // Seed records appear to be as old as the stream, as they would be if they had been written again.
  Result<void> read(uint64_t from, uint64_t to, const Visitor& visit) const override {
    bool wants_more = true;
    if (from < own_first_) {
      auto seeds = stored_.read(from, std::min(to, own_first_ - 1), [&](ChangeRecord record) {
        if (record.stamp > seed_end_) return false;
        record.stamp = created_;
        wants_more = visit(record);
        return wants_more;
      });
      if (!seeds) return seeds;
    }
    return wants_more && to >= own_first_ ? stored_.read(std::max(from, own_first_), to, visit) : Result<void>();
  }

  // The result may be an entry of an earlier test. A read from there skips to the stream's own records.
  Result<std::optional<uint64_t>> find(model::Stamp stamp) const override {
    return stored_.find(stamp <= created_ ? model::Stamp{} : stamp);
  }

 private:
  const ChangeView& stored_;
  const model::Stamp seed_end_;
  const model::Stamp created_;
  const uint64_t own_first_;  // the first entry that was written to the stream itself
  std::vector<model::StreamShard> shards_;
};

}  // namespace

model::Stream seed_marker(model::Stamp seed_end) {
  return {.created = kSeedMarkerCreated, .view = model::StreamView::kKeysOnly, .ended = seed_end, .own = true};
}

std::unique_ptr<ChangeView> seeded_view(const model::Table& table, std::string_view label, const ChangeView& stored) {
  if (table.streams.size() < 2 || table.streams[0].created != kSeedMarkerCreated || table.streams[1].label() != label)
    return nullptr;
  const model::Stamp seed_end = table.streams[0].ended;
  const std::vector<model::StreamShard>& shards = stored.shards();
  const auto root = std::ranges::find(shards, table.streams[1].created, &model::StreamShard::stream);
  const auto last_seeded = std::find_if(shards.begin(), root, [&](const auto& shard) { return shard.closed > seed_end; });
  // The partition has not begun the stream yet, or it was split off later and has no seed records.
  if (root == shards.end() || last_seeded == root) return nullptr;
  return std::make_unique<SeededChanges>(stored, seed_end, static_cast<size_t>(last_seeded - shards.begin()),
                                         static_cast<size_t>(root - shards.begin()));
}

}  // namespace stator::api
