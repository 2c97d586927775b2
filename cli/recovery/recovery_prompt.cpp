// The report, the questions and the progress lines (recovery_prompt.h).
#include "cli/recovery/recovery_prompt.h"

#include <algorithm>
#include <iostream>
#include <utility>

#include "model/text.h"
#include "os/random.h"
#include "server/output/terminal.h"
#include "server/settings/config.h"

namespace stator::cli {
namespace {

constexpr size_t kSessionSecretBytes = 32;

// RecoveryRequest::confirm. --yes does not answer for the keys: either default would surprise somebody.
std::optional<std::string> confirm_recovery(RecoveryKind kind, const RecoveryFlags& flags, const std::string& report,
                                            bool keys_in_doubt) {
  std::cout << printable_lines(report) << '\n' << std::flush;
  std::string keys = flags.disable_keys.empty() && !keys_in_doubt ? "none" : flags.disable_keys;
  if (flags.yes) return keys;
  if (keys.empty()) keys = ask_operator("Which access keys are to be disabled? Type all, none, or their ids: ");
  const std::string answer =
      ask_operator(kind == RecoveryKind::kRepair ? "Type yes to repair: "
                                                 : "Go on only if the missing nodes will never come back. Type yes to recover: ");
  return model::lower_case(answer) == "yes" ? std::optional(keys) : std::nullopt;
}

}  // namespace

std::string ask_operator(const char* question) {
  std::cout << question << std::flush;
  std::string answer;
  std::getline(std::cin, answer);
  return answer;
}

model::Result<RecoveryOutcome, std::string> run_recovery(RecoveryKind kind, std::vector<std::string> folders,
                                                         const RecoveryFlags& flags) {
  const auto master_key = flags.master_key.empty() ? KeySource{} : parse_key_source(flags.master_key);
  if (!master_key) return model::Failure("master-key: " + master_key.error());
  cluster::ClusterId random{};
  std::ranges::copy(os::random_bytes(random.size()), random.begin());
  const auto confirm = [&](const std::string& report, bool doubt) { return confirm_recovery(kind, flags, report, doubt); };
  const auto progress = [](const std::string& line) { std::cerr << printable_lines(line) << '\n'; };
  auto outcome =
      recover_folders({std::move(folders), *master_key, random, os::random_bytes(kSessionSecretBytes), confirm, progress, kind});
  if (outcome && *outcome == RecoveryOutcome::kDeclined)
    return model::Failure(std::string("not confirmed, so nothing was changed; --yes answers for a script"));
  return outcome;
}

}  // namespace stator::cli
