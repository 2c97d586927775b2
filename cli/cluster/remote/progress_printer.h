// ProgressPrinter: prints what a command is waiting for, whenever that changes. The amount of copied data changes all the time,
// so it causes a new line only now and then.
#pragma once

#include <chrono>
#include <string>

#include "cli/cluster/local/launcher.h"
#include "cluster/wire/administer_messages.h"

namespace stator::cli {

class ProgressPrinter {
 public:
  // Returns whether it has printed the text.
  bool show(const std::string& text) {
    const auto now = std::chrono::steady_clock::now();
    const bool same_reason = cluster::without_copy_progress(text) == cluster::without_copy_progress(shown_);
    if (text == shown_ || (same_reason && now - shown_at_ < kInterval)) return false;
    say(text);
    shown_ = text;
    shown_at_ = now;
    return true;
  }

 private:
  static constexpr std::chrono::seconds kInterval{5};

  std::string shown_;
  std::chrono::steady_clock::time_point shown_at_;
};

}  // namespace stator::cli
