// ShardReader: reads the records of one shard from a group's position on, and notices where some were trimmed before it got to
// them. Blocking; one thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <string>

#include "api/json.h"
#include "api/operations/shared/stream_request.h"
#include "consumers/client_names.h"
#include "consumers/group_plan.h"
#include "consumers/record_source.h"

namespace stator::consumers {

// Between reads of a shard without new records, if the server does not wait for them.
inline constexpr std::chrono::milliseconds kIdleShardPause{250};

// The start of the log if `iterator` is none.
api::StreamPlace iterator_place(const std::string& iterator);

// Whether the server says that a sequence number or an iterator is not one of the shard.
bool is_invalid_position(const ServiceError& error);

class ShardReader final : public RecordSource {
 public:
  struct Options {
    ListedShard shard;
    ShardLease lease;
    GroupStart start;
    bool whole = false;  // both images, whatever the stream shows
    // Called once for each gap, with a description of it.
    std::function<void(const std::string& what)> on_gap;
    // Called when a page shows the shard's end. That page is read again afterwards, so the end is of the same history as what
    // this has written, or of a later one.
    std::function<model::Result<void, ServiceError>()> on_end;
    // For a caller that takes turns among shards, and stores their positions where nobody else can write. The server is not
    // asked to wait for records, and the lease's iterator may be that of any implementation.
    bool polls = false;
    // Whether there is memory for a page of this size. If not, it is dropped, and the next read gets it again. Null: always.
    std::function<bool(size_t bytes)> admits = nullptr;
  };

  // `client` outlives it.
  ShardReader(ClusterApi& client, Options options);

  // Visits one page of records; the server waits some seconds for the first. If it has no iterator, it only gets one. After an
  // error it may be called again.
  model::Result<void, ServiceError> read(size_t limit, const Visit& visit) override;
  bool ended() const override { return ended_; }
  const std::string& last() const override { return last_; }
  const std::string& iterator() const override { return iterator_; }
  // Whether the last read has found the shard's last page, which the next one visits.
  bool saw_end() const { return end_seen_; }

 private:
  using Iterator = model::Result<std::string, ServiceError>;

  // `complete`: set to whether the server confirms that no record from the group's start time on is trimmed.
  // `earlier`: seconds by which AT_TIMESTAMP precedes that time.
  Iterator get_iterator(std::string_view type, bool* complete = nullptr, double earlier = 0);
  double owed_since() const { return options_.start.time > 0 ? options_.start.time : options_.start.created; }
  Iterator first_iterator();
  Iterator resume();
  model::Result<std::string, ServiceError> get_records(size_t limit, bool tails);
  void note_gap();

  ClusterApi& client_;
  const Options options_;
  std::string last_;       // the SequenceNumber that was read last
  std::string iterator_;   // empty: one has to be requested
  bool in_gap_ = false;    // nothing was read since the last gap
  bool end_seen_ = false;  // by the previous read
  bool ended_ = false;
};

}  // namespace stator::consumers
