// A stored write has two lines of JSON, `left` and `earlier`. An absent item is an empty line.
#include "cli/undo/undo_plan.h"

#include <algorithm>
#include <cstdio>
#include <set>
#include <utility>

#include "api/imports/problem.h"
#include "cli/data/progress_bar.h"
#include "model/limits.h"

namespace stator::cli {
namespace {

constexpr char kPlannedKind = 'P';
constexpr size_t kUndoWaitingBytesMax = size_t{2} << 20U;

archive::Result<ItemVersion> read_item_version(archive::LineChecker& items, std::string_view json) {
  if (json.empty()) return ItemVersion();
  auto read = items.read(json);
  if (!read) return archive::Failure(read.error());
  return ItemVersion(std::move(read->item));
}

// Carries the error of a caller through the archive's visitors.
archive::Failure interrupted_visit() { return archive::Failure(storage::Error{storage::ErrorCode::kIo, "interrupted", {}}); }

}  // namespace

CopyResult<std::map<std::string, model::Item>> read_current_items(CopyClient& client, const model::Table& table,
                                                                  std::vector<std::string> keys) {
  std::vector<imports::KeyColumn> columns{{table.key.partition_key.name, table.key.partition_key.type}};
  if (const auto& sort = table.key.sort_key) columns.push_back({sort->name, sort->type});
  ReadPacer unlimited(0, 1);
  archive::LineChecker checker(table);
  std::map<std::string, model::Item> items;
  bool readable = true;
  const auto done = ItemPages(table.name, columns).get(client, unlimited, std::move(keys), [&](const BatchWriter::Entry& entry) {
    auto item = checker.read(entry.item);
    if (item) items.emplace(std::move(item->key), std::move(item->item));
    readable = readable && item.ok();
  });
  if (!done) return model::Failure(done.error());
  if (!readable) return client.unreadable("an item");
  return items;
}

CopyResult<Reversal> decode_reversal(const model::Table& table, std::string_view stored) {
  archive::LineChecker items(table);
  const size_t end = stored.find('\n');
  auto left = read_item_version(items, stored.substr(0, end));
  auto earlier = read_item_version(items, stored.substr(end + 1));
  if (!left || !earlier) return model::Failure((left ? earlier : left).error().text());
  return Reversal{std::move(*left), std::move(*earlier)};
}

CopyResult<> UndoPlan::read(const archive::ObjectStore& store, const archive::Snapshot& snapshot, model::Stamp from) {
  ProgressBar bar(0);
  uint64_t seen = 0;
  const auto visit = [&](const archive::ItemChange& change) {
    // The bar would share its line with the first writes.
    if (++seen > shown_max_ && counts_.writes() >= shown_max_ && counts_.conflicts == 0) {
      bar.show("comparing", seen, [&] { return imports::counted(seen, "item", "items"); });
    }
    return add(change);
  };
  auto done = archive::read_window(store, snapshot, {from.micros + 1}, scratch_, archive::WindowWrites::kAll, visit);
  if (done) done = judge_waiting();
  bar.end();
  if (done) return {};
  return model::Failure(server_error_.empty() ? done.error().text() : server_error_);
}

CopyResult<> UndoPlan::for_each_write(const std::function<CopyResult<>(std::string_view stored)>& visit) const {
  CopyResult<> visited;
  const auto done = scratch_.visit(kPlannedKind, [&](const std::string& /*key*/, std::string_view stored) {
    visited = visit(stored);
    return visited ? archive::Result<void>() : interrupted_visit();
  });
  return done || !visited ? visited : model::Failure(done.error().text());
}

void UndoPlan::note_attributes(const ItemVersion& item) {
  if (!item) return;
  if (!unknown_attributes_) unknown_attributes_ = scope_.attributes;
  std::erase_if(*unknown_attributes_, [&](const std::string& name) { return item->find(name) != nullptr; });
}

archive::Result<void> UndoPlan::replay(const Entry& entry, const WriteVisitor& visit) {
  for (uint64_t number = 0; number < entry.earlier_writes; ++number) {
    const auto write = archive::read_earlier_write(scratch_, entry.item_key, number);
    const auto item = write ? read_item_version(items_, write->item) : archive::Failure(write.error());
    if (!item) return archive::Failure(item.error());
    if (auto visited = visit(write->stamp, *item); !visited) return visited;
  }
  return visit(entry.written, entry.after);
}

archive::Result<void> UndoPlan::add(const archive::ItemChange& change) {
  auto before = read_item_version(items_, change.before);
  auto after = read_item_version(items_, change.after);
  if (!before || !after) return archive::Failure((before ? after : before).error());
  Entry entry{std::string(change.item_key), std::move(*before), std::move(*after), change.written, change.earlier_writes};
  entry.period = {entry.before, entry.before};
  note_attributes(entry.before);
  bool has_expired = false;
  const auto replayed = replay(entry, [&](model::Stamp stamp, const ItemVersion& item) {
    note_attributes(item);
    has_expired = add_period_change(entry.period, scope_.table.time_to_live, stamp, item);
    return archive::Result<void>();
  });
  if (!replayed) return replayed;
  entry.wanted = entry.period;
  const UndoChoice choice = choose_reversal(scope_, entry.wanted);
  if (choice == UndoChoice::kOutOfScope) {
    ++counts_.out_of_scope;
    return note_writes(entry, {}, entry.period.left);
  }
  if (choice != UndoChoice::kChosen) {
    if (choice == UndoChoice::kExpired || has_expired) ++counts_.expired;
    return {};
  }
  waiting_.push_back(std::move(entry));
  waiting_keys_.emplace_back(change.key);
  waiting_bytes_ += change.before.size() + change.after.size();
  const bool is_full = waiting_.size() == model::kBatchGetKeysMax || waiting_bytes_ >= kUndoWaitingBytesMax;
  return is_full ? judge_waiting() : archive::Result<void>();
}

archive::Result<void> UndoPlan::judge_waiting() {
  auto items = read_current_items(client_, scope_.table, std::exchange(waiting_keys_, {}));
  if (!items) {
    server_error_ = items.error();
    return interrupted_visit();
  }
  waiting_bytes_ = 0;
  for (const Entry& entry : std::exchange(waiting_, {})) {
    const auto found = items->find(entry.item_key);
    const ItemVersion current = found == items->end() ? ItemVersion() : std::move(found->second);
    const UndoVerdict verdict = judge_reversal(scope_, entry.wanted, current);
    if (verdict.write) {
      if (auto kept = keep_write(entry.item_key, *verdict.write); !kept) return kept;
    }
    if (!verdict.conflict.empty()) {
      if (counts_.conflicts++ == 0) ProgressBar(0).end();
      std::fputs(verdict.conflict.c_str(), stdout);
    } else if (!verdict.write) {
      ++counts_.undone_before;
    }
    if (auto noted = note_writes(entry, verdict.write.value_or(Reversal{}), current); !noted) return noted;
  }
  return {};
}

archive::Result<void> UndoPlan::keep_write(const std::string& item_key, const Reversal& write) {
  if (counts_.writes() < shown_max_) std::fputs(reversal_lines(scope_.table.key, write).c_str(), stdout);
  ++(!write.earlier ? counts_.deletions : write.left ? counts_.changes : counts_.puts);
  std::string stored;
  if (write.left) api::json::Writer(stored).item(*write.left);
  stored += '\n';
  if (write.earlier) api::json::Writer(stored).item(*write.earlier);
  return scratch_.put(kPlannedKind, item_key, stored);
}

// Each of the item's writes is judged by the attributes that it changed. Undoing a price thus splits no transaction that has
// changed the stock of the same item.
archive::Result<void> UndoPlan::note_writes(const Entry& entry, const Reversal& write, const ItemVersion& current) {
  std::set<std::string_view> undone;
  for (const AttributeDifference& change : version_differences(write.left, write.earlier)) undone.insert(change.name);
  std::set<std::string_view> staying;
  const auto remaining = version_differences(current, entry.period.earlier);
  for (const AttributeDifference& change : version_differences(entry.period.left, entry.period.earlier)) {
    if (!undone.contains(change.name) && std::ranges::binary_search(remaining, change.name, {}, &AttributeDifference::name))
      staying.insert(change.name);
  }
  const std::string name = item_literal(reversal_key(scope_.table.key, entry.period));
  ItemVersion replaced;
  const ItemVersion* previous = &entry.before;
  return replay(entry, [&](model::Stamp stamp, const ItemVersion& item) {
    const auto changes = version_differences(*previous, item);
    const auto touches = [&](const std::set<std::string_view>& names) {
      return std::ranges::any_of(changes, [&](const AttributeDifference& change) { return names.contains(change.name); });
    };
    auto added = splits_.add(stamp, name, touches(undone), touches(staying));
    if (entry.earlier_writes != 0) previous = &(replaced = item);
    return added;
  });
}

}  // namespace stator::cli
