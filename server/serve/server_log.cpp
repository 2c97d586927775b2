// The formatter escapes control characters and omits marked text, so that no call of the logger can forget it.
#include "server/serve/server_log.h"

#include <spdlog/details/null_mutex.h>
#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/base_sink.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string_view>
#include <utility>

#include "model/outside_text.h"
#include "model/text.h"
#include "monitoring/log.h"
#include "monitoring/standard_error.h"
#include "os/mutex.h"
#include "server/output/terminal.h"
#include "server/settings/config.h"
#include "server/settings/secret_values.h"

namespace stator::server {
namespace {

using LogFilter = std::function<std::string(std::string_view message)>;

// A file keeps the marks, because `stator bug-report` reads it.
LogFilter stderr_filter(const ServeConfig& config) {
  return [dev = config.dev, is_terminal = ::isatty(STDERR_FILENO) != 0](std::string_view message) {
    const std::string shown =
        dev ? std::string(message) : model::replace_marked(message, model::kConfidentialMarks, "[shown only with --dev]");
    return is_terminal ? model::unmarked(shown) : shown;
  };
}

class EscapedMessage final : public spdlog::custom_flag_formatter {
 public:
  explicit EscapedMessage(LogFilter filter) : filter_(std::move(filter)) {}

  void format(const spdlog::details::log_msg& message, const std::tm& /*time*/, spdlog::memory_buf_t& out) override {
    const std::string text = printable(filter_(std::string_view(message.payload.data(), message.payload.size())));
    out.append(text.data(), text.data() + text.size());
  }
  std::unique_ptr<spdlog::custom_flag_formatter> clone() const override { return std::make_unique<EscapedMessage>(filter_); }

 private:
  LogFilter filter_;
};

// server/serve/redaction.cpp recognizes these lines by the form of their time.
std::unique_ptr<spdlog::pattern_formatter> new_log_formatter(const LogFilter& filter) {
  auto formatter = std::make_unique<spdlog::pattern_formatter>();
  formatter->add_flag<EscapedMessage>('*', filter).set_pattern("%Y-%m-%dT%H:%M:%S.%f%z %l %*");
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
  new_log_formatter(model::redacted)->format(spdlog::details::log_msg("stator", spdlog::level::err, message), line);
  return {line.data(), line.size()};
}

}  // namespace

void start_logging(const ServeConfig& config) {
  const std::string& level = config.log_level;
  // This comes first, because the sink remembers the stream.
  monitoring::queue_standard_error([off = level == "off"](uint64_t lines) { return off ? "" : dropped_lines_notice(lines); });
  auto logger = spdlog::stderr_logger_mt("stator");
  logger->set_formatter(new_log_formatter(stderr_filter(config)));
  logger->sinks().emplace_back(std::make_shared<RecentLines>())->set_formatter(new_log_formatter(model::redacted));
  logger->set_level(spdlog::level::from_str(level == "warn" ? "warning" : level));
  spdlog::set_default_logger(std::move(logger));
}

int print_server_error(std::string_view error, const ServeConfig& config) {
  return print_error(without_missing_names(stderr_filter(config)(error), config.given));
}

std::string recent_log_lines() {
  for (const spdlog::sink_ptr& sink : spdlog::default_logger()->sinks()) {
    if (auto* recent = dynamic_cast<RecentLines*>(sink.get())) return recent->text();
  }
  return {};
}

void log_build(std::string_view build) { spdlog::info("starting build={}", build); }

}  // namespace stator::server
