// TableFiller: loads the items of a table that group 0 has made for a restore or an import, and waits until its global indexes
// are built (api/operations/shared/load_state.h). Calls block.
//
// The filler keeps a checkpoint in group 0, from which the next attempt continues. It says how many items of the source are
// stored, and has a digest of every part of the source, such as a file, from which any item may have been sent. If the source has
// changed, the table may have items that do not belong there, so the load starts again from an empty table.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "actors/backup/archive_client.h"
#include "api/internal/load_rows.h"
#include "api/internal/load_steps.h"
#include "model/table.h"

namespace stator::actors {

class TableFiller {
 public:
  // `table`: with Table::restore.
  TableFiller(ArchiveClient& client, const model::Table& table);

  // Before the first item. False: the table is not empty and has no checkpoint, so nothing may be added. It has been replaced by
  // an empty one then, and the job runs again on the node that leads that one. `failed`: the job's previous run on this node did.
  ArchiveResult<bool> begin(bool failed);
  // Restore::attempt, as group 0 has it after the last step of this filler.
  uint32_t attempt() const { return attempt_; }
  bool has_resumed() const { return resumed_; }
  // So many of the source's first items are in the table.
  uint64_t stored() const { return stored_; }
  // Names the next part of the source, before its items. The same `identity` must mean the same items in the same order.
  archive::Result<void> add_source(std::string_view identity);
  // For a source that can seek: the first add() will have the item after so many, and none is skipped. REQUIRES: `items` is at
  // most stored(), and storing an item again changes nothing.
  void continue_after(uint64_t items);
  // `key`: the item's model::item_key. Of several items with one key, the last one stays. Skips those that are stored already.
  archive::Result<void> add(std::string key, model::Item item);
  // Returns once all items are stored and all global indexes are built.
  ArchiveResult<void> finish();
  // Deletes the checkpoint, so that the next attempt starts from an empty table. Returns the error with which this one ends.
  storage::Failure give_up(const std::string& reason);

 private:
  struct SentBatch;
  struct Checkpoint {
    uint64_t items = 0;
    uint64_t parts = 0;
    uint64_t digest = 0;  // of those parts
  };
  ArchiveResult<std::string> report(api::ArchiveStep step, std::string checkpoint);
  // Returns whether there is a checkpoint to continue from.
  ArchiveResult<bool> resume();
  archive::Result<void> save_checkpoint();
  // Whether parts of the checkpoint's source are still to come. Until then no item may be sent.
  bool awaits_source() const { return saved_ && parts_ < saved_->parts; }
  archive::Result<void> skip(const api::LoadRow& row);
  // Returns whether group 0 took the step.
  ArchiveResult<bool> take_step(api::LoadStep step);
  archive::Result<void> send_next();
  // Waits for the oldest batch under way, and sends it again where that may help.
  archive::Result<void> finish_first();
  archive::Result<void> finish_down_to(size_t batches);
  ArchiveResult<void> await_indexes();

  ArchiveClient& client_;
  const model::Table& table_;
  uint32_t attempt_;
  bool resumed_ = false;
  std::optional<Checkpoint> saved_;  // what group 0 has
  uint64_t parts_ = 0;               // of the source so far
  uint64_t digest_ = 0;              // of those parts
  uint64_t position_ = 0;            // the number of the source's items before the next one
  uint64_t stored_ = 0;
  uint64_t unsaved_bytes_ = 0;       // stored since the last checkpoint
  os::WorkUnits skipped_units_ = 0;  // not paid yet
  api::LoadBatch next_;
  os::WorkUnits next_units_ = 0;
  os::WorkUnits piece_ = 0;                           // bounds next_ and the batches under way
  std::deque<std::shared_ptr<SentBatch>> under_way_;  // the oldest first; no two of them have the same key
};

}  // namespace stator::actors
