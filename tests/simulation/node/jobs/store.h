// Store: a simulated archive or bucket, which all hosts reach. Calls take time, and for a while they can be slow, fail, hang,
// give wrong answers, or find an empty place, as where a folder is not mounted.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "archive/buckets.h"
#include "tests/simulation/node/host.h"

namespace stator::simulated::jobs {

// As an ObjectStore it is what checks see: the objects, at once and without faults.
class Store final : public archive::ObjectStore {
 public:
  enum class Trouble : uint8_t {
    kNone,
    kFailing,    // half of the calls fail; a write that fails may have been made
    kHanging,    // calls wait until it is over, and are made then
    kAbsent,     // it looks empty, and takes no writes
    kFlaky,      // most reads find no object, or a damaged one
    kCongested,  // it takes manifests, but no objects of items or changes
  };

  // How that host's process reaches it. Both outlive the result.
  std::shared_ptr<archive::ObjectStore> seen_by(const Host& host);
  // The same as the only bucket, whatever its name.
  std::shared_ptr<archive::Buckets> as_bucket_of(const Host& host);

  archive::Result<void> put(const std::string& name, std::string_view bytes) override;
  archive::Result<std::string> get(const std::string& name) const override;
  archive::Result<std::vector<std::string>> list(const std::string& prefix) const override;
  archive::Result<void> remove(const std::string& name) override;

  std::map<std::string, std::string> objects;
  Trouble trouble = Trouble::kNone;
  Nanos slow_until = 0;        // calls take up to a second
  uint64_t wrong_answers = 0;  // that it gave while it was flaky
  uint64_t reads_while_absent = 0;
  // Is told of each call for an object of items or changes, which only jobs make. Must not sleep.
  std::function<void(const Host& caller)> called_by_job;
  // If set, the next write that replaces an object fails and is kept here, as if the network still had it.
  std::optional<std::pair<std::string, std::string>>* delayed_write = nullptr;
  bool labelled_while_absent = false;  // a node took the empty place for a new archive
  // On the writer's thread, after an object was stored and before the writer is told. May sleep.
  std::function<void(const std::string& name)> stored;
};

}  // namespace stator::simulated::jobs
