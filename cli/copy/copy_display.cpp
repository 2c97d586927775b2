// Lines are flushed at once, because scripts wait for the lag.
#include "cli/copy/copy_display.h"

#include <cstdio>
#include <utility>

#include "api/imports/problem.h"
#include "cli/server_names.h"
#include "server/output/terminal.h"

namespace stator::cli {

void CopyDisplay::print(const std::string& line) { write(printable(line) + "\n"); }

bool CopyDisplay::write(const std::string& lines) {
  const os::MutexLock lock(mutex_);
  if (bar_) bar_->end();
  return std::fputs(lines.c_str(), stdout) >= 0 && std::fflush(stdout) == 0;
}

std::atomic<uint64_t>& CopyDisplay::begin_bar(const std::string& table, uint64_t done, uint64_t total,
                                              std::function<std::string()> suffix) {
  const os::MutexLock lock(mutex_);
  bar_.emplace(total);
  table_ = printable(table);
  suffix_ = std::move(suffix);
  done_ = done;
  return done_;
}

void CopyDisplay::draw_bar() {
  const os::MutexLock lock(mutex_);
  if (!bar_) return;
  const std::string suffix = suffix_ ? suffix_() : "";
  bar_->show(table_, done_, [&] { return imports::counted(done_, "item", "items") + suffix; });
}

void CopyDisplay::end_bar() {
  const os::MutexLock lock(mutex_);
  if (bar_) bar_->end();
  bar_.reset();
}

}  // namespace stator::cli
