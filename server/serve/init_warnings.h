// InitWarnings: keeps the warnings that --init has logged, for test runners, which do not show the log. Thread-safe.
#pragma once

#include <spdlog/details/null_mutex.h>
#include <spdlog/sinks/base_sink.h>

#include <set>
#include <string>
#include <string_view>

#include "os/mutex.h"

namespace stator::server {

class InitWarnings final : public spdlog::sinks::base_sink<spdlog::details::null_mutex> {
 public:
  static constexpr size_t kWarningsMax = 200;

  std::set<std::string> texts() {
    const os::MutexLock lock(texts_mutex_);
    return texts_;
  }

 private:
  void sink_it_(const spdlog::details::log_msg& message) override {
    const std::string_view text(message.payload.data(), message.payload.size());
    const os::MutexLock lock(texts_mutex_);
    if (message.level == spdlog::level::warn && text.starts_with("init: ") && texts_.size() < kWarningsMax) texts_.emplace(text);
  }
  void flush_() override {}

  os::Mutex texts_mutex_;
  std::set<std::string> texts_ GUARDED_BY(texts_mutex_);
};

}  // namespace stator::server
