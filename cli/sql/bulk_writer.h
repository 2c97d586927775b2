// BulkWriter: carries out the writes of `stator sql --all` for one page of keys, over several connections.
//
// A write that is not repeatable is sent again only if it is certain that it had no effect. Stator recognizes a retry by its
// invocation id, but forgets it sooner the busier it is, and other endpoints never do.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "cli/client/server.h"
#include "cli/copy/item_pages.h"
#include "cli/sql/bulk_state.h"

namespace stator::cli {

class BulkWriter {
 public:
  // Gets the key of an item that the statement cannot be applied to, on any thread.
  using OnRefusal = std::function<void(const std::string& key, const api::ServiceError& error)>;

  // `rate` is in items per second, and 0 means no limit. The references outlive the writer.
  BulkWriter(const Server& server, const BulkPlan& plan, uint64_t rate, CopyCancellation& cancellation, OnRefusal on_refusal);

  // Marks the outcome of each key, and returns when no request is under way. An error goes to the cancellation, after which the
  // remaining keys stay waiting. REQUIRES: the state has just been saved.
  void write_page(BulkState& state);
  // By this process. Any thread.
  uint64_t changed() const { return changed_; }

 private:
  BulkResult<> write_item(ServiceClient& client, BulkState& state, size_t index);
  BulkResult<> pause_after_unknown_outcome(const std::string& key, const api::ServiceError& error);

  const Server& server_;
  const BulkPlan& plan_;
  CopyCancellation& cancellation_;
  const OnRefusal on_refusal_;
  ReadPacer pacer_;  // a unit is an item
  std::vector<std::unique_ptr<ServiceClient>> clients_;
  std::atomic<uint64_t> changed_ = 0;
  std::atomic<uint64_t> unknown_ = 0;
};

}  // namespace stator::cli
