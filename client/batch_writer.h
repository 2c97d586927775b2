// BatchWriter: writes records to a table with BatchWriteItem. Its callers form the batches. The calls block. Thread-safe.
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
#include "client/cluster_api.h"

namespace stator::client {

// Whether the error of a write is about its item, so that other items may still succeed.
bool refuses_item(const ServiceError& error);

class BatchWriter {
 public:
  static constexpr size_t kItemsMax = 25;  // the service's limit for a batch

  struct Entry {
    std::string key;   // JSON
    std::string item;  // JSON; empty: the item is to be deleted
    uint64_t line = 0;
    std::string_view file;
  };
  // Gets an entry that the server refuses, or the first of those that another error has left unwritten. Returns whether to go on.
  using OnFailure = std::function<bool(const Entry&, const ServiceError&)>;

  BatchWriter(std::string table, std::vector<imports::KeyColumn> keys) : table_(std::move(table)), keys_(std::move(keys)) {}

  // REQUIRES: the record has the table's key attributes, and `file` outlives the entry.
  Entry entry_of(const imports::Record& record, std::string_view file = {}) const;
  std::string request_body(std::span<const Entry> batch) const;
  // Sends unprocessed entries again. Returns false if `on_failure` has said to stop. REQUIRES: `batch` is not empty.
  bool write(ClusterApi& client, std::vector<Entry> batch, const OnFailure& on_failure);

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

}  // namespace stator::client
