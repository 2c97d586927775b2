// The input objects of a bulk put. Lines are known by their numbers, so no line is ever taken from bytes that differ from those
// that were measured when the operation began. One thread at a time; calls block.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/imports/bulk_lines.h"
#include "api/internal/bulk_window.h"
#include "archive/object_store.h"

namespace stator::archive {

// Asked now and then. If it returns true, the call fails with kClosed.
using BulkInterrupted = std::function<bool()>;

// Reads the object to its end, or until it has more than `bytes_max`.
Result<api::BulkObject> measure_bulk_object(const ObjectStore& bucket, const std::string& key, uint64_t bytes_max,
                                            const BulkInterrupted& interrupted);

class BulkReader {
 public:
  // `bucket` outlives it.
  BulkReader(const ObjectStore& bucket, api::BulkObject object, imports::Syntax syntax, model::KeySchema schema,
             BulkInterrupted interrupted);

  // Returns the next line that is not in `done`, or null at the end. What is wrong with the object's content comes as a line with
  // an error. Fails as the bucket does, and with kNotFound if the object has changed; no call may follow then.
  Result<api::BulkLinePtr> next(const api::DoneLines& done);

  bool at_end() const { return at_end_; }
  uint64_t bytes_read() const { return bytes_read_; }
  // With the number of its lines, once at_end().
  const api::BulkObject& object() const { return object_; }

 private:
  class CheckedInput;
  imports::Result<bool> read_text(std::string& text);
  api::BulkLine parse(uint64_t index, std::string text);

  const ObjectStore& bucket_;
  api::BulkObject object_;
  const imports::Syntax syntax_;
  const model::KeySchema schema_;
  const BulkInterrupted interrupted_;
  std::vector<uint64_t> block_checksums_;  // from the first pass
  std::optional<storage::Error> failure_;
  uint64_t bytes_read_ = 0;
  bool at_end_ = false;
  api::json::Parser parser_;
  std::unique_ptr<imports::BulkLines> lines_;  // last: its streams use the other members
};

}  // namespace stator::archive
