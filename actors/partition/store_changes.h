// StoreChanges: what a replica has applied, for those who read streams (api/change_view.h) and for backups (api/archive_view.h):
// its state, shards and items in items/, as of one moment, and the entries of its change log. Reads block: reader threads only.
#pragma once

#include <prometheus/counter.h>
#include <atomic>

#include <memory>
#include <vector>

#include "api/archive_view.h"
#include "api/change_view.h"
#include "model/ids.h"
#include "storage/engine/reader_pool.h"
#include "storage/items/change_log.h"
#include "storage/items/item_store.h"

namespace stator::actors {

// What reads of streams need of the node. All outlive it.
struct StreamServices {
  storage::ChangeLog* changes = nullptr;
  storage::ReaderPool* readers = nullptr;
  uint64_t retention_micros = 0;
  prometheus::Counter* returned = nullptr;  // records that were read; null: nobody counts
  model::Stamp opened = {};                 // api::ChangeView::opened()
  bool trims_early = false;                 // the change logs have a limit on their size
  // The longest retention of another node. Readers get that, so that a wrong setting here hides no shard from them.
  const std::atomic<uint64_t>* peer_retention_micros = nullptr;
};

class StoreChanges final : public api::ChangeView, public api::ArchiveView {
 public:
  static api::Result<std::unique_ptr<StoreChanges>> open(const storage::ItemStore& items, const StreamServices& services,
                                                         model::PartitionId partition, model::Stamp now, bool may_wait);

  storage::ChangesId id() const { return storage::changes_of(state_); }
  model::PartitionId partition() const override { return state_.partition; }
  const std::vector<model::StreamShard>& shards() const override { return shards_; }
  uint64_t applied() const override { return state_.applied.index; }
  uint64_t begin() const override { return services_.changes->begin(storage::changes_of(state_)); }
  model::StreamPlace complete_from() const override { return services_.changes->complete_from(id()); }
  bool has_expired_record_after(uint64_t index) const override;
  model::Stamp horizon() const override { return horizon_; }
  model::Stamp applied_stamp() const override { return state_.applied.stamp; }
  model::Stamp opened() const override { return services_.opened; }
  bool trims_early() const override {
    // Once the log begins later than a repair left it, what that dropped has passed the retention too.
    return services_.trims_early || (state_.trim_index != 0 && begin() <= state_.trim_index);
  }
  bool may_wait() const override { return may_wait_; }
  api::Result<void> read(uint64_t from, uint64_t to, const Visitor& visit) const override;
  api::Result<std::optional<uint64_t>> find(model::Stamp stamp) const override;

  const api::ArchiveView* archive() const override { return this; }
  Position position() const override;
  api::Result<void> read_items(std::string_view from, const ItemVisitor& visit) const override;
  api::Result<void> read_rows(const model::KeyRange& range, const ItemVisitor& visit) const override;
  api::Result<model::Stamp> floor() const override;
  api::Result<void> read_writes(uint64_t from, const WriteVisitor& visit) const override;
  api::Result<model::Stamp> oldest_lock() const override;

 private:
  StoreChanges(const storage::ItemStore& items, storage::Snapshot snapshot, const StreamServices& services,
               storage::PartitionState state, model::Stamp horizon, bool may_wait)
      : items_(items),
        snapshot_(std::move(snapshot)),
        services_(services),
        state_(std::move(state)),
        horizon_(horizon),
        may_wait_(may_wait) {}
  template <class Iterator>
  api::Result<void> visit_records(Iterator& rows, const ItemVisitor& visit) const;
  using EntryVisitor = std::function<api::Result<bool>(const std::string& entry)>;
  api::Result<void> read_entries(uint64_t from, uint64_t to, bool archives, const EntryVisitor& visit) const;
  api::Failure failure_of(const storage::Error& error, bool archives) const;

  const storage::ItemStore& items_;
  const storage::Snapshot snapshot_;
  const StreamServices services_;
  const storage::PartitionState state_;
  const model::Stamp horizon_;
  const bool may_wait_;
  std::vector<model::StreamShard> shards_;
};

}  // namespace stator::actors
