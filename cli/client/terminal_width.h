// The width of the terminal that a command prints to.
#pragma once

#include <sys/ioctl.h>
#include <unistd.h>

#include <cstddef>

namespace stator::cli {

// Returns 0 if stdout is no terminal, or is one without a window, as programs make to capture a command's output.
inline size_t terminal_width() {
  winsize size{};
  return isatty(STDOUT_FILENO) != 0 && ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 ? size.ws_col : 0;
}

}  // namespace stator::cli
