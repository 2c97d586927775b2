// LogKeeper: who keeps entries of the log beside items/, as they are. The log is cut only where items/ and all keepers are
// synced, so that each can take what it lost in a crash from there (docs/internals/protocols.md, protocol 1).
#pragma once

#include <span>

#include "storage/files/error.h"

namespace stator::storage {

struct ApplyBatch;

class LogKeeper {
 public:
  virtual ~LogKeeper() = default;
  // ApplyBatch::entries, before the batches' rows are in items/. After a crash some come again: what is there stays as it is.
  // On whichever thread applies, one at a time.
  virtual Result<void> keep(std::span<const ApplyBatch> batches) = 0;
  // Whether keep() would write to a file or wait for another writer, and so might wait for the disk. Any thread.
  virtual bool would_write(const ApplyBatch& batch) const = 0;
  // The rows of these batches are in items/ now: whoever reads finds both. The same thread.
  virtual void applied(std::span<const ApplyBatch> /*batches*/) {}
  // Makes all that was kept durable.
  virtual Result<void> sync() = 0;
};

}  // namespace stator::storage
