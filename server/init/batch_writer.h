// BatchWriter: writes records to a table with BatchWriteItem, for --init, `stator import` and `stator restore`. Its callers form
// the batches, and decide what follows a failure. The calls block. Thread-safe.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/imports/item_source.h"
#include "consumers/cluster_api.h"

namespace stator::server {

class BatchWriter {
 public:
  static constexpr size_t kItemsMax = 25;  // the service's limit for a batch

  struct Entry {
    std::string key;   // JSON
    std::string item;  // JSON; empty: the item is to be deleted
    uint64_t line = 0;
    std::string_view file;
  };
  // A request that has left entries unwritten.
  struct Attempt {
    const api::ServiceError* error;  // null if the server has returned them as unprocessed
    const Entry& first;              // of those that are left
    bool alone;                      // the request had no other entry
    int failures;                    // in a row, including this one
  };
  // What to do with the entries that are left. Sending them one by one shows which of them the server refuses.
  enum class Next : uint8_t { kResend, kOneByOne, kSkip, kStop };
  using Decide = std::function<Next(const Attempt&)>;

  BatchWriter(std::string table, std::vector<imports::KeyColumn> keys) : table_(std::move(table)), keys_(std::move(keys)) {}

  // REQUIRES: the record has the table's key attributes, and `file` outlives the entry.
  Entry entry_of(const imports::Record& record, std::string_view file = {}) const;
  std::string request_body(std::span<const Entry> batch) const;
  // Returns false if `decide` has said to stop. REQUIRES: `batch` is not empty.
  bool write(consumers::ClusterApi& client, std::vector<Entry> batch, const Decide& decide);

  uint64_t written() const { return written_; }
  uint64_t deleted() const { return deleted_; }

 private:
  std::string key_of(const model::Item& item) const;
  // Takes out of `batch` and counts what `answer` does not list as unprocessed.
  void remove_processed(std::vector<Entry>& batch, const std::string& answer);

  const std::string table_;
  const std::vector<imports::KeyColumn> keys_;
  std::atomic<uint64_t> written_ = 0;
  std::atomic<uint64_t> deleted_ = 0;
};

}  // namespace stator::server
