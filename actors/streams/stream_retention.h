// StreamRetention: deletes the change records that nobody may read any more, and the deleted tables that were kept for their
// streams. Part of the streams actor's state.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "actors/router/table_drain.h"
#include "actors/runtime/job.h"
#include "actors/runtime/node_context.h"
#include "actors/streams/local_discards.h"
#include "storage/engine/reader_pool.h"
#include "storage/items/change_log.h"

namespace stator::actors {

inline constexpr std::chrono::seconds kTrimIntervalMin{1};

class StreamRetention {
 public:
  // The references outlive it.
  StreamRetention(NodeContext& context, storage::ChangeLog& changes, storage::ReaderPool& readers, uint64_t retention_micros,
                  TableDrain::Ask ask_drained, std::shared_ptr<LocalDiscards> local_discards)
      : context_(context),
        changes_(changes),
        readers_(readers),
        retention_micros_(retention_micros),
        drain_(std::make_shared<TableDrain>(std::move(ask_drained))),
        local_discards_(std::move(local_discards)) {}

  JobDuration trim_interval() const;
  // On every node.
  void trim(const JobStep& step);
  // On group 0's leader.
  void forget_deleted_tables(const JobStep& step);
  // On group 0's leader. Otherwise a discard from before the clocks were set back would count again once they have caught up.
  void withdraw_future_discards(const JobStep& step);
  void state_changed();
  // Whether somebody is waiting for the next trim: writes on a full disk, or an operator who has discarded records.
  bool is_urgent() const { return urgent_trims_ > 0 || context_.short_of_disk(); }

 private:
  NodeContext& context_;
  storage::ChangeLog& changes_;
  storage::ReaderPool& readers_;
  const uint64_t retention_micros_;
  const std::shared_ptr<TableDrain> drain_;
  const std::shared_ptr<LocalDiscards> local_discards_;
  uint64_t next_check_micros_ = 0;                                     // no deleted table can go before this time
  std::optional<std::map<std::string, std::string>> space_documents_;  // of the last state
  model::Stamp latest_discard_;                                        // among them
  int urgent_trims_ = 0;
  // Of deleted tables, while the disk is full. Group 0 forgets such a table at once, but removing its replicas takes room.
  std::map<model::PartitionId, model::Stamp> discarded_partitions_;
};

}  // namespace stator::actors
