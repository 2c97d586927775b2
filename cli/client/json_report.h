// JSON output for commands whose only result is whether they succeeded and what they have to say.
#pragma once

#include <functional>

namespace stator::cli {

// Runs `command`, and prints {"ok":BOOL,"exit_code":N,"lines":[...]} in place of the lines that it writes to stdout. Progress and
// errors stay on stderr. Returns the command's exit code.
int run_with_json_report(const std::function<int()>& command);

}  // namespace stator::cli
