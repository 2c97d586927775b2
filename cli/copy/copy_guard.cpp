// Tags have no conditional write. So a copy looks for marks, sets its own, waits until a simultaneous one would show, and looks
// again, as in Fischer's mutual exclusion.
#include "cli/copy/copy_guard.h"

#include <chrono>

#include "cli/copy/copy_hazards.h"
#include "model/text.h"
#include "os/retry.h"
#include "server/output/terminal.h"

namespace stator::cli {
namespace {

constexpr std::chrono::milliseconds kPromptMarkWait{100};
constexpr std::chrono::milliseconds kDelayedMarkWait{5'000};  // DynamoDB shows a tag after a few seconds (API_TagResource)
constexpr std::chrono::milliseconds kMarkPollInterval{250};
constexpr std::chrono::seconds kMarkVisibleTimeout{15};

// `from` is the source of the other copy, and `flag` names its target.
std::string harm_and_remedy(const std::string& mark, const TableState& from, const char* flag) {
  return " (" + mark +
         "), and the two would overwrite new values with old ones: stop it first. If it was killed, remove the tag " +
         copy_mark_key(from) + " from the table at " + flag;
}

std::string opposite_copy_text(const CopiedTable& table, const std::string& mark) {
  return table.name + ": a copy in the opposite direction is running" + harm_and_remedy(mark, *table.target, "--from");
}

std::string second_copy_text(const CopiedTable& table, const std::string& mark) {
  return table.name + (is_repair_mark(mark) ? ": --repair is running" : ": the same copy is already running") +
         harm_and_remedy(mark, table.source, "--to");
}

// A copy that resumes in a new container cannot tell from the mark alone that its earlier process has ended.
bool is_mark_of_earlier_run(const std::string& mark, const CopyProgress& saved) {
  if (saved.mark.empty()) return !saved.target.empty() && !is_repair_mark(mark);  // earlier releases record no marks
  return mark == saved.mark || mark == saved.previous_mark;
}

// A job that was killed on another machine leaves a mark that looks like a running one, and must be able to start over
// unattended. Such a mark shows a mistake only if another copy has taken over from the one in the state file.
bool is_inconclusive_mark(const std::string& mark, const CopyProgress& saved) {
  return !is_local_copy_mark(mark) && (saved.mark.empty() || is_repair_mark(mark));
}

}  // namespace

CopyGuard::Marks CopyGuard::read_marks(const CopiedTable& table) {
  if (!table.target) return {};
  const auto at_source = find_copy_mark(clients_.source, *table.target, table.source);
  if (!at_source && !accepted_.contains(table.name))
    print_error("warning: " + table.name +
                ": cannot check for a copy in the opposite direction: " + clients_.source.failure(at_source.error()).error);
  const auto at_target = find_copy_mark(clients_.target, table.source, *table.target);
  return {at_source ? *at_source : "", at_target ? *at_target : ""};
}

CopyResult<> CopyGuard::check_history(const CopiedTable& table, const CopyProgress& saved) {
  if (saved.target.empty()) return {};
  const std::string source = identity_of(table.source.table), target = table.target ? identity_of(table.target->table) : "";
  const std::string recorded = command_.state_file + " is that of a copy to " + saved.target_address;
  if (saved.target == source || saved.source == target)
    return model::Failure(recorded + ", so --from and --to seem to be swapped; a reverse copy needs its own --state-file");
  if (saved.target != target) {
    if (saved.target_address != copy_target_address(command_))
      return model::Failure(recorded + "; delete the file, or name another with --state-file");
    if (!table.target || (command_.overwrite && !command_.repair)) return {};  // deleting the target is the way to start over
    const auto filled = target_has_items(clients_.target, table.name);
    if (!filled) return model::Failure(filled.error());
    if (!*filled) return {};
    return model::Failure("the target's table has been created again since the last run, and already has items: check --to");
  }
  if (saved.source != source)
    return model::Failure(std::string("the source is not the table with which this copy began: check --from") + kCopyAgainAdvice);
  // Tables may also be moved one after another, which looks like a pause. A repair would then delete the application's items.
  const bool was_left_out = saved.paused && !saved.stream.empty() && saved.is_scanned();
  if (!(command_.repair ? was_left_out : saved.is_switched_over())) return {};
  // Even resuming is unsafe: items may have expired at the source, or it may have been emptied.
  return model::Failure(command_.state_file + " shows that the copy went on without this table, as it does after a switch" +
                        ", so the target may have newer items than the source: leave the table out" +
                        ", or add --force once if it was only paused");
}

CopyResult<> CopyGuard::check(const CopyState& state) {
  std::vector<std::string> mistakes;
  for (const CopiedTable& table : tables_) {
    const CopyProgress saved = state.get(table.name);
    const Marks marks = read_marks(table);
    if (!marks.at_source.empty()) mistakes.push_back(opposite_copy_text(table, marks.at_source));
    if (!marks.at_target.empty() && (command_.repair || !is_mark_of_earlier_run(marks.at_target, saved))) {
      if (!command_.repair && is_inconclusive_mark(marks.at_target, saved)) {
        print_error("warning: " + second_copy_text(table, marks.at_target));
      } else {
        mistakes.push_back(second_copy_text(table, marks.at_target));
      }
    }
    if (const auto fits = check_history(table, saved); !fits) mistakes.push_back(table.name + ": " + fits.error());
    accepted_[table.name] = marks;
  }
  if (!mistakes.empty() && !command_.force)
    return model::Failure(model::joined(mistakes, ". ") + ". Nothing was written; if this is no mistake, add --force");
  for (const std::string& mistake : mistakes) print_error("warning: overridden by --force: " + mistake);
  return {};
}

void CopyGuard::record_marks(const std::string& table, CopyProgress& progress) const {
  progress.mark = own_copy_mark(command_.repair);
  progress.previous_mark = accepted_.at(table).at_target;
}

CopyResult<> CopyGuard::check_no_new_marks(const CopiedTable& table) {
  const Marks marks = read_marks(table);
  const Marks& accepted = accepted_.at(table.name);
  if (!marks.at_source.empty() && marks.at_source != accepted.at_source)
    return model::Failure(opposite_copy_text(table, marks.at_source));
  if (!marks.at_target.empty() && marks.at_target != accepted.at_target)
    return model::Failure(second_copy_text(table, marks.at_target));
  return {};
}

void CopyGuard::await_marks() const {
  bool delayed = clients_.target.server().is_aws;
  const auto deadline = std::chrono::steady_clock::now() + kMarkVisibleTimeout;
  for (const CopiedTable* table : marked_) {
    while (is_copy_mark_pending(clients_.target, *table, command_.repair, accepted_.at(table->name).at_target)) {
      delayed = true;
      if (std::chrono::steady_clock::now() > deadline) {
        print_error("warning: " + table->name + ": the target does not show this copy's tag, so another copy may not notice it");
        break;
      }
      if (!os::sleep_for(kMarkPollInterval, clients_.target.stop())) return;
    }
  }
  if (!marked_.empty()) os::sleep_for(delayed ? kDelayedMarkWait : kPromptMarkWait, clients_.target.stop());
}

CopyResult<> CopyGuard::claim() {
  for (const CopiedTable& table : tables_) {
    if (!table.target) continue;
    // Creating the tables may have taken minutes, and the new mark would hide one that was set meanwhile.
    if (auto alone = check_no_new_marks(table); !alone) return alone;
    if (const auto marked = mark_copy_target(clients_.target, table, command_.repair)) {
      marked_.push_back(&table);
    } else if (command_.follow) {
      print_error("warning: " + table.name + ": a copy in the opposite direction would not notice this one: " + marked.error());
    } else if (command_.repair) {
      print_error("warning: " + table.name + ": make sure that no copy with another state file is running: " + marked.error());
    }
  }
  await_marks();
  for (const CopiedTable& table : tables_) {
    if (auto alone = check_no_new_marks(table); !alone) return alone;
  }
  return {};
}

void CopyGuard::release() {
  for (const CopiedTable* table : marked_)
    unmark_copy_target(clients_.target.server(), *table, accepted_.at(table->name).at_target);
  marked_.clear();
}

}  // namespace stator::cli
