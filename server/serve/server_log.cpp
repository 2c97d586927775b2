// Control characters are escaped in the formatter, so that no call of the logger can forget it.
#include "server/serve/server_log.h"

#include <poll.h>
#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <unistd.h>

#include <memory>
#include <string_view>
#include <utility>

#include "monitoring/log.h"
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

std::unique_ptr<spdlog::pattern_formatter> new_log_formatter() {
  auto formatter = std::make_unique<spdlog::pattern_formatter>();
  formatter->add_flag<EscapedMessage>('*').set_pattern("%Y-%m-%dT%H:%M:%S.%e%z %l %*");
  return formatter;
}

}  // namespace

void start_logging(const std::string& level) {
  auto logger = spdlog::stderr_logger_mt("stator");
  logger->set_formatter(new_log_formatter());
  logger->set_level(spdlog::level::from_str(level == "warn" ? "warning" : level));
  spdlog::set_default_logger(std::move(logger));
}

void log_without_waiting(spdlog::level::level_enum level, const std::string& message) {
  constexpr int kFullPipeTimeoutMs = 100;
  if (!spdlog::should_log(level)) return;
  spdlog::memory_buf_t line;
  new_log_formatter()->format(spdlog::details::log_msg("stator", level, message), line);
  pollfd output{STDERR_FILENO, POLLOUT, 0};
  if (::poll(&output, 1, kFullPipeTimeoutMs) != 1 || output.revents != POLLOUT) return;
  [[maybe_unused]] const ssize_t written = ::write(STDERR_FILENO, line.data(), line.size());
}

}  // namespace stator::server
