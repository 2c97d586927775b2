// The regions are read at different moments, so a difference counts only if no write on its way can explain it.
#include "cluster/regions/replica_comparison.h"

#include <algorithm>
#include <map>

#include "cluster/regions/batch.h"

namespace stator::cluster {
namespace {

// For each region. The hashes start over whenever a region ends the range earlier than the ones before it.
constexpr size_t kComparisonCallsMax = 32;

// A tombstone is as good as no row.
bool has_same_items(const ReplicaComparison::Difference& key) {
  const auto hash = [](const std::optional<api::ReplicaRow>& row) { return row ? row->hash : 0; };
  return std::ranges::all_of(key.rows, [&](const auto& row) { return hash(row) == hash(key.rows.front()); });
}

model::WriteVersion greatest_version(const ReplicaComparison::Difference& key) {
  model::WriteVersion greatest;
  for (const auto& row : key.rows) greatest = std::max(greatest, row ? row->version : model::WriteVersion{});
  return greatest;
}

bool is_same_row(const std::optional<api::ReplicaRow>& a, const std::optional<api::ReplicaRow>& b) {
  return a && b ? a->version == b->version && a->hash == b->hash : !a && !b;
}

}  // namespace

ReplicaComparison::ReplicaComparison(model::Table table, std::vector<std::string> regions, std::string from, bool repair)
    : table_(std::move(table)), regions_(std::move(regions)), repair_(repair), range_{std::move(from), {}} {}

std::optional<ReplicaComparison::Call> ReplicaComparison::next() const {
  using Detail = api::ReplicaQuery::Detail;
  if (stage_ == Stage::kDone) return std::nullopt;
  const std::string& region = regions_[pages_.size()];
  if (stage_ == Stage::kRepair) return Call{region, true, repair_batch()};
  api::ReplicaQuery query{table_.name, table_.replication->global_id, range_, Detail::kHash, calls_ == 0};
  if (stage_ != Stage::kHashes) query.detail = stage_ == Stage::kRowsAgain && repair_ ? Detail::kRecords : Detail::kRows;
  for (const Difference& difference : differences_) query.keys.push_back(difference.key);
  return Call{region, false, api::encode_replica_query(query)};
}

bool ReplicaComparison::answered(std::string_view answer) {
  auto page = stage_ == Stage::kRepair ? api::ReplicaPage{range_.to, {}, 0, 0, {}} : api::decode_replica_page(answer);
  if (!page || ++calls_ > kComparisonCallsMax * regions_.size()) return false;
  if (page->end != range_.to) {
    if (page->end <= range_.from || !range_.contains(page->end)) return false;
    range_.to = page->end;
    if (stage_ == Stage::kHashes && !pages_.empty()) {
      pages_.clear();
      return true;
    }
  }
  pages_.push_back(std::move(*page));
  if (pages_.size() == regions_.size()) end_stage();
  return true;
}

void ReplicaComparison::end_stage() {
  const Stage ended = std::exchange(stage_, Stage::kDone);
  if (ended == Stage::kHashes) {
    items_ = pages_.front().items;
    const auto differs = [this](const api::ReplicaPage& page) {
      return page.hash != pages_.front().hash || page.items != items_;
    };
    if (std::ranges::any_of(pages_, differs)) stage_ = Stage::kRows;
  } else if (ended == Stage::kRows) {
    find_differences();
    listed_ = std::move(pages_);
    if (!differences_.empty()) stage_ = Stage::kRowsAgain;
  } else if (ended == Stage::kRowsAgain) {
    confirm_differences();
    if (repair_ && !differences_.empty()) stage_ = Stage::kRepair;
  }
  pages_.clear();
  if (listed_.empty()) return;
  // The page may have become shorter since it was listed.
  const auto is_item = [this](const api::ReplicaRow& row) { return row.hash != 0 && range_.contains(row.key); };
  items_ = static_cast<uint64_t>(std::ranges::count_if(listed_.front().rows, is_item));
  in_flight_ = static_cast<uint64_t>(std::ranges::count_if(unsettled_, [this](const auto& key) { return range_.contains(key); }));
}

std::vector<ReplicaComparison::Difference> ReplicaComparison::rows_by_key() const {
  std::map<std::string_view, Difference> keys;
  for (size_t region = 0; region < pages_.size(); ++region) {
    for (const api::ReplicaRow& row : pages_[region].rows) {
      if (!range_.contains(row.key)) continue;
      Difference& key = keys[row.key];
      key.key = row.key;
      key.rows.resize(regions_.size());
      key.rows[region] = row;
    }
  }
  std::vector<Difference> sorted;
  sorted.reserve(keys.size());
  for (auto& [name, key] : keys) sorted.push_back(std::move(key));
  return sorted;
}

// Every write up to a replica's floor has arrived there. A strong table needs no such bound, since each read of it has all writes
// that any earlier read had.
void ReplicaComparison::find_differences() {
  const model::Stamp floor = std::ranges::min_element(pages_, {}, &api::ReplicaPage::floor)->floor;
  for (Difference& key : rows_by_key()) {
    if (has_same_items(key)) continue;
    if (!table_.strong() && greatest_version(key).stamp > floor) {
      unsettled_.push_back(std::move(key.key));
    } else if (differences_.size() == kPageDifferencesMax) {
      range_.to = std::move(key.key);
      return;
    } else {
      differences_.push_back(std::move(key));
    }
  }
}

// A replica may lack a row because it has collected a tombstone that came after another replica was read. That one has it now.
void ReplicaComparison::confirm_differences() {
  std::vector<Difference> again = rows_by_key();
  for (Difference& before : std::exchange(differences_, {})) {
    const auto now = std::ranges::find(again, before.key, &Difference::key);
    if (now != again.end() && std::ranges::equal(now->rows, before.rows, is_same_row)) {
      differences_.push_back(*now);
    } else {
      unsettled_.push_back(std::move(before.key));
    }
  }
}

// The rows keep their versions, so they lose to every later write. Of two rows with one version the receivers choose the same.
std::string ReplicaComparison::repair_batch() const {
  std::vector<std::pair<std::string_view, std::string_view>> rows;
  for (const Difference& key : differences_) {
    std::vector<uint64_t> taken;
    for (const auto& row : key.rows) {
      if (!row || row->version != greatest_version(key) || std::ranges::count(taken, row->hash) != 0) continue;
      taken.push_back(row->hash);
      rows.emplace_back(key.key, row->record);
    }
  }
  return encode_repair_batch(table_, listed_[pages_.size()].floor, rows);
}

}  // namespace stator::cluster
