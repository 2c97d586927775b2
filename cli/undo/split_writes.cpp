// Each timestamp has a row with two lines: an item whose write is undone, and one whose write stays. Either may be empty.
#include "cli/undo/split_writes.h"

#include "api/imports/problem.h"
#include "archive/catalog.h"

namespace stator::cli {
namespace {

constexpr char kSplitKind = 'S';
constexpr uint64_t kSplitExamplesMax = 5;

}  // namespace

archive::Result<void> SplitWrites::add(model::Stamp stamp, const std::string& item, bool undone, bool stays) {
  return undone || stays ? note(stamp, item, undone, stays, /*may_be_first=*/true) : archive::Result<void>();
}

archive::Result<void> SplitWrites::add_foreign(model::Stamp stamp, const std::string& table) {
  return note(stamp, "an item of table " + table, /*undone=*/false, /*stays=*/true, /*may_be_first=*/false);
}

archive::Result<void> SplitWrites::note(model::Stamp stamp, const std::string& name, bool undone, bool stays, bool may_be_first) {
  const std::string key = archive::padded_digits(stamp.micros);
  const auto found = scratch_.get(kSplitKind, key);
  if (!found) return archive::Failure(found.error());
  if (!*found && !may_be_first) return {};
  const std::string row = found->value_or("\n");
  std::string reverted = row.substr(0, row.find('\n'));
  std::string kept = row.substr(reverted.size() + 1);
  const auto is_split = [&] { return !reverted.empty() && !kept.empty() && reverted != kept; };
  if (is_split()) return {};
  if (undone && (reverted.empty() || reverted == kept)) reverted = name;
  if (stays && (kept.empty() || kept == reverted)) kept = name;
  if (is_split() && ++count_ <= kSplitExamplesMax)
    examples_ +=
        "    at " + archive::text_of(stamp) + ", the write to " + reverted + " is undone, but not that to " + kept + "\n";
  const std::string updated = reverted + "\n" + kept;
  return updated == row ? archive::Result<void>() : scratch_.put(kSplitKind, key, updated);
}

std::string SplitWrites::lines() const {
  if (count_ == 0) return {};
  return "warning: this may undo only part of " + imports::counted(count_, "transaction", "transactions") +
         ", because writes of the same instant stay:\n" + examples_ + (count_ > kSplitExamplesMax ? "    ...\n" : "");
}

}  // namespace stator::cli
