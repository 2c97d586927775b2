// Journal: a table with a stream and a global index, in which each write has a version of its own. So it is known which items,
// index rows and stream records a replica must hold, and a single node can be asked for all of them.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "tests/simulation/node/versions.h"

namespace stator::simulated::disks {

class Journal {
 public:
  void create(Client& client);
  // Puts `count` items, at most 25, with about `bytes` each. Returns whether all were acknowledged before the timeout.
  bool write(Client& client, uint32_t count, size_t bytes, Nanos timeout = 20 * kSecond);

  // The id, as nodes log it.
  static std::string first_partition(Host& host);
  // Whether the host says that it leads every partition of the table.
  static bool is_led_by(Host& host);
  // Reads the table, its index and its whole stream through the host. Returns what kept it from reading them, or nothing if all
  // is there. Throws simulation::Violation if the host answers without an error and something is missing. Requires that no
  // write() is under way.
  std::string check(Host& host) const;

  size_t records() const { return acknowledged_.size(); }

 private:
  void check_stream(const Ask& ask) const;

  uint64_t version_ = 0;
  Versions versions_;
  std::set<uint64_t> acknowledged_;
};

}  // namespace stator::simulated::disks
