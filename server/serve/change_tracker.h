// ChangeTracker: stands before the node of a server with --dev, and notes what clients change between two resets. It also keeps
// the request ids and transaction tokens of one test from counting in the next. Thread-safe.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <stop_token>
#include <string>
#include <vector>

#include "net/gateway/dispatcher.h"
#include "os/mutex.h"

namespace stator::cluster {
struct ClusterState;
}

namespace stator::server {

inline constexpr size_t kTrackedKeyBytesMax = 16 * 1024 * 1024;

struct TableWrites {
  std::set<std::string> keys;  // that may have been written, as JSON
  uint64_t write_units = 0;    // of the requests that wrote them
  bool has_begun = false;      // a write has begun, whatever came of it
};
// By table. A table is missing if anything else may have happened to it.
using WrittenKeys = std::map<std::string, TableWrites, std::less<>>;

class ChangeTracker final : public net::Dispatcher {
 public:
  // `sees_all`: no other process takes requests for these tables, now or after a restart. Otherwise no keys are noted.
  explicit ChangeTracker(bool sees_all) : sees_all_(sees_all), period_(std::make_shared<Period>()) {}
  // Call it before the first request.
  void attach(net::Dispatcher& node) { node_ = &node; }

  void execute(api::RequestPtr request, net::CallContext context, net::Done done) override;
  std::unique_ptr<net::DispatchBatch> new_batch() override { return node_->new_batch(); }
  bool forwards() const override { return node_->forwards(); }

  void state_changed(std::shared_ptr<const cluster::ClusterState> state);
  // Null before the first change.
  std::shared_ptr<const cluster::ClusterState> state() const;

  // Begins to track `tables`. Returns the changes since the previous call, after waiting for the writes that are under way.
  WrittenKeys restart(const std::set<std::string>& tables, const std::stop_token& stop);
  // Notes a change that writing items cannot undo. An empty name means all tables.
  void give_up(const std::string& table);
  // The requests since restart() that may have changed something.
  uint64_t writes() const;
  // Whether the table is tracked, and no client has begun to change it since restart().
  bool is_untouched(const std::string& table) const;

 private:
  // The time between two resets. Its fields are protected by mutex_.
  struct Period {
    uint64_t number = 0;
    WrittenKeys keys;
    size_t key_bytes = 0;
    uint64_t writes = 0;
    uint64_t finished_writes = 0;
  };

  // The keys of one request, by table.
  using RequestKeys = std::map<std::string, std::vector<std::string>>;

  void note(const api::RequestPtr& request, RequestKeys& keys) REQUIRES(mutex_);
  void note_item(const api::Request& request, RequestKeys& keys) REQUIRES(mutex_);
  static void note_outcome(const api::Result<api::Answer>& result, const RequestKeys& keys, Period& period);
  void forget(const std::string& table) REQUIRES(mutex_);

  const bool sees_all_;
  net::Dispatcher* node_ = nullptr;
  mutable os::Mutex mutex_;
  std::shared_ptr<const cluster::ClusterState> state_ GUARDED_BY(mutex_);
  model::TableId oldest_table_ GUARDED_BY(mutex_);
  std::shared_ptr<Period> period_ GUARDED_BY(mutex_);
};

}  // namespace stator::server
