// InitWarnings: keeps the warnings that --init has logged, for test runners, which do not show the log. Thread-safe.
#pragma once

#include <spdlog/sinks/base_sink.h>

#include <mutex>
#include <set>
#include <string>
#include <string_view>

namespace stator::server {

class InitWarnings final : public spdlog::sinks::base_sink<std::mutex> {
 public:
  static constexpr size_t kWarningsMax = 200;

  std::set<std::string> texts() {
    const std::lock_guard lock(mutex_);
    return texts_;
  }

 private:
  void sink_it_(const spdlog::details::log_msg& message) override {
    const std::string_view text(message.payload.data(), message.payload.size());
    if (message.level == spdlog::level::warn && text.starts_with("init: ") && texts_.size() < kWarningsMax) texts_.emplace(text);
  }
  void flush_() override {}

  std::set<std::string> texts_;
};

}  // namespace stator::server
