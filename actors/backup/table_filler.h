// TableFiller: loads the items of a table that group 0 has made for a restore or an import, and waits until its global indexes
// are built (api/operations/shared/load_state.h). Calls block.
#pragma once

#include <deque>
#include <memory>
#include <string>

#include "actors/backup/archive_client.h"
#include "api/internal/load_rows.h"
#include "api/internal/load_steps.h"
#include "model/table.h"

namespace stator::actors {

class TableFiller {
 public:
  // `table`: with Table::restore.
  TableFiller(ArchiveClient& client, const model::Table& table);

  // Before the first item. False: the table is not empty, so nothing may be added. It has been replaced by an empty one then, and
  // the job runs again on the node that leads that one. `failed`: the job's previous run on this node did.
  ArchiveResult<bool> begin(bool failed);
  // Restore::attempt, as group 0 has it after the last step of this filler.
  uint32_t attempt() const { return attempt_; }
  // `key`: the item's model::item_key. Of several items with one key, the last one stays.
  archive::Result<void> add(std::string key, model::Item item);
  // Returns once all items are stored and all global indexes are built.
  ArchiveResult<void> finish();

 private:
  struct SentBatch;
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
  api::LoadBatch next_;
  os::WorkUnits next_units_ = 0;
  os::WorkUnits piece_ = 0;                           // bounds next_ and the batches under way
  std::deque<std::shared_ptr<SentBatch>> under_way_;  // the oldest first; no two of them have the same key
};

}  // namespace stator::actors
