// Served: a new simulated cluster and a client of it, for tests that script their own faults.
#pragma once

#include <optional>

#include "tests/simulation/node/client.h"
#include "tests/simulation/node/run.h"

namespace stator::simulated {

struct Served : Cluster {
  explicit Served(size_t nodes, uint32_t formats_max = cluster::kLogFormatVersion) : Cluster(1) {
    begin_run(1);
    Network::get().reset();
    begin(nodes, formats_max);
    client.emplace(*this, counts, 1);
  }
  ~Served() {
    end();
    Network::get().reset();
  }
  ClientCounts counts;
  std::optional<Client> client;
};

}  // namespace stator::simulated
