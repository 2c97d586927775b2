// Finds the threads of each pool by their names, in the kernel's files.
#include "server/settings/pool_times.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <string_view>

#include "model/text.h"

namespace stator::server {
namespace {

std::optional<size_t> pool_of_thread(std::string_view name) {
  constexpr std::string_view kHttpThreadPrefix = "http-";
  if (name.starts_with(kHttpThreadPrefix) && model::to_number<unsigned>(name.substr(kHttpThreadPrefix.size()))) return 0;
  if (name == "caf.multiplexer" || name == "caf.worker") return 1;  // CAF 0.17 gives its workers the first name
  if (name == "link") return 2;
  return std::nullopt;
}

}  // namespace

double PoolTimes::busiest_seconds(double process_seconds) {
  constexpr double kProcessSecondsMin = 0.5;
  const std::optional<Means> before = std::exchange(means_, std::nullopt);
  if (process_seconds - std::exchange(process_seconds_, process_seconds) < kProcessSecondsMin) return total_;
  means_ = read_means();
  double most = 0;
  for (size_t pool = 0; before && pool < before->size(); ++pool) most = std::max(most, means_->at(pool) - before->at(pool));
  total_ += most;
  return total_;
}

PoolTimes::Means PoolTimes::read_means() const {
  Means means{};
  Means counts{};
  std::error_code error;
  for (std::filesystem::directory_iterator thread(threads_folder_, error), end; !error && thread != end;
       thread.increment(error)) {
    std::string name;
    std::ifstream(thread->path() / "comm") >> name;
    const std::optional<size_t> pool = pool_of_thread(name);
    double nanos = 0;
    if (!pool || !(std::ifstream(thread->path() / "schedstat") >> nanos)) continue;
    counts.at(*pool) += 1;
    means.at(*pool) += ((nanos / 1e9) - means.at(*pool)) / counts.at(*pool);
  }
  return means;
}

}  // namespace stator::server
