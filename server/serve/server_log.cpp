// Control characters are escaped in the formatter, so that no call of the logger can forget it.
#include "server/serve/server_log.h"

#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <future>
#include <memory>
#include <string_view>
#include <system_error>
#include <thread>
#include <utility>

#include "monitoring/log.h"
#include "os/executor.h"
#include "server/output/terminal.h"

namespace stator::server {
namespace {

class EscapedMessage final : public spdlog::custom_flag_formatter {
 public:
  void format(const spdlog::details::log_msg& message, const std::tm& /*time*/, spdlog::memory_buf_t& out) override {
    const std::string text = printable(std::string_view(message.payload.data(), message.payload.size()));
    out.append(text.data(), text.data() + text.size());
  }
  std::unique_ptr<spdlog::custom_flag_formatter> clone() const override { return std::make_unique<EscapedMessage>(); }
};

// A paused terminal or a full pipe holds up whoever logs. Like a slow disk, that is no reason for the watchdog to end the
// process.
class StandardErrorSink final : public spdlog::sinks::stderr_sink_mt {
 public:
  void log(const spdlog::details::log_msg& message) override {
    const os::DiskCall call(os::DiskUse::kRead);  // A stall in writes would be left to the comparison of the peers' disks.
    spdlog::sinks::stderr_sink_mt::log(message);
  }
};

std::unique_ptr<spdlog::pattern_formatter> new_log_formatter() {
  auto formatter = std::make_unique<spdlog::pattern_formatter>();
  formatter->add_flag<EscapedMessage>('*').set_pattern("%Y-%m-%dT%H:%M:%S.%e%z %l %*");
  return formatter;
}

}  // namespace

void start_logging(const std::string& level) {
  auto logger = spdlog::default_factory::create<StandardErrorSink>("stator");
  logger->set_formatter(new_log_formatter());
  logger->set_level(spdlog::level::from_str(level == "warn" ? "warning" : level));
  spdlog::set_default_logger(std::move(logger));
}

// Nothing tells beforehand whether a write to a file will block, so another thread does it.
void log_without_waiting(spdlog::level::level_enum level, const std::string& message) {
  constexpr std::chrono::milliseconds kWriteTimeout{500};
  constexpr int kBlockedWritesMax = 4;
  static std::atomic<int> writes{0};
  if (!spdlog::should_log(level) || writes >= kBlockedWritesMax) return;
  spdlog::memory_buf_t line;
  new_log_formatter()->format(spdlog::details::log_msg("stator", level, message), line);
  std::packaged_task<void()> write([text = std::string(line.data(), line.size())] {
    ++writes;
    [[maybe_unused]] const ssize_t written = ::write(STDERR_FILENO, text.data(), text.size());
    --writes;
  });
  const std::future<void> done = write.get_future();
  try {
    std::thread(std::move(write)).detach();
  } catch (const std::system_error&) {
    return;  // The system allows no more threads.
  }
  done.wait_for(kWriteTimeout);
}

}  // namespace stator::server
