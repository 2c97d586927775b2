// PoolTimes measures the threads that carry requests: those for HTTP, those that run replicas, and the link's. Their work waits
// in sockets and mailboxes, where it cannot be timed, so their CPU time stands for it (docs/internals/load.md). One thread at a
// time.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <utility>

namespace stator::server {

class PoolTimes {
 public:
  explicit PoolTimes(std::string threads_folder = "/proc/self/task") : threads_folder_(std::move(threads_folder)) {}

  // Is called about once a second, with the CPU time of the process. Returns a total that grows by the CPU time of an average
  // thread in the busiest pool. It stands still while the process uses too little to keep one thread busy.
  double busiest_seconds(double process_seconds);

 private:
  using Means = std::array<double, 3>;
  Means read_means() const;

  std::string threads_folder_;
  std::optional<Means> means_;
  double process_seconds_ = 0;
  double total_ = 0;
};

}  // namespace stator::server
