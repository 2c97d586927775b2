// ClientCensus counts a server's open connections by the client's address, to name the one that leaks them. Thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>

#include "os/mutex.h"

namespace stator::net {

class ClientCensus {
 public:
  struct Client {
    std::string address;
    uint64_t connections = 0;
  };

  void add(const std::string& address) {
    const os::MutexLock lock(mutex_);
    ++counts_[address];
  }
  // REQUIRES: an earlier add() of this address.
  void remove(const std::string& address) {
    const os::MutexLock lock(mutex_);
    if (--counts_[address] == 0) counts_.erase(address);
  }
  Client largest() const {
    const os::MutexLock lock(mutex_);
    const auto found = std::ranges::max_element(counts_, {}, [](const auto& one) { return one.second; });
    return found == counts_.end() ? Client{} : Client{found->first, found->second};
  }

 private:
  mutable os::Mutex mutex_;
  std::map<std::string, uint64_t> counts_ GUARDED_BY(mutex_);
};

}  // namespace stator::net
