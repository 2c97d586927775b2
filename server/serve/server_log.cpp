// Control characters are escaped in the formatter, so that no call of the logger can forget it.
#include "server/serve/server_log.h"

#include <spdlog/details/null_mutex.h>
#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/base_sink.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>

#include <cstdint>
#include <deque>
#include <memory>
#include <string_view>
#include <utility>

#include "model/text.h"
#include "monitoring/log.h"
#include "monitoring/standard_error.h"
#include "os/mutex.h"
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

class RecentLines final : public spdlog::sinks::base_sink<spdlog::details::null_mutex> {
 public:
  std::string text() {
    const os::MutexLock lock(lines_mutex_);
    return model::joined(lines_, "");
  }

 private:
  static constexpr size_t kBytesMax = size_t{256} * 1024;

  void sink_it_(const spdlog::details::log_msg& message) override {
    const os::MutexLock lock(lines_mutex_);
    spdlog::memory_buf_t line;
    formatter_->format(message, line);
    bytes_ += lines_.emplace_back(line.data(), line.size()).size();
    for (; bytes_ > kBytesMax; lines_.pop_front()) bytes_ -= lines_.front().size();
  }
  void flush_() override {}

  os::Mutex lines_mutex_;  // also protects the formatter
  std::deque<std::string> lines_ GUARDED_BY(lines_mutex_);
  size_t bytes_ GUARDED_BY(lines_mutex_) = 0;
};

std::string dropped_lines_notice(uint64_t lines) {
  const std::string message = fmt::format(
      "the log has dropped lines because stderr was blocked or failed; check the program or the disk that takes it lines={}",
      lines);
  spdlog::memory_buf_t line;
  new_log_formatter()->format(spdlog::details::log_msg("stator", spdlog::level::err, message), line);
  return {line.data(), line.size()};
}

}  // namespace

void start_logging(const std::string& level) {
  // This comes first, because the sink remembers the stream.
  monitoring::queue_standard_error([off = level == "off"](uint64_t lines) { return off ? "" : dropped_lines_notice(lines); });
  auto logger = spdlog::stderr_logger_mt("stator");
  logger->sinks().push_back(std::make_shared<RecentLines>());
  logger->set_formatter(new_log_formatter());
  logger->set_level(spdlog::level::from_str(level == "warn" ? "warning" : level));
  spdlog::set_default_logger(std::move(logger));
}

std::string recent_log_lines() {
  for (const spdlog::sink_ptr& sink : spdlog::default_logger()->sinks()) {
    if (auto* recent = dynamic_cast<RecentLines*>(sink.get())) return recent->text();
  }
  return {};
}

void log_build(std::string_view build) { spdlog::info("starting build={}", build); }

}  // namespace stator::server
