// Parts of a transaction, evaluated as the item operations that they are. Pure.
#include "api/operations/items/transaction_parts.h"

#include <algorithm>
#include <map>
#include <utility>

#include "api/operations/items/condition_work.h"
#include "api/operations/items/index_changes.h"
#include "model/assert.h"
#include "model/item_codec.h"

namespace stator::api {
namespace {

// No log entry holds more. A short update can make an item that takes 10 MB of memory, so the rest are dropped as they come.
constexpr size_t kKeptChangesBytesMax = size_t{16} << 20U;

// What items an item collection has with those that the parts before put there: two of them may fit one by one, and not together.
class GrowingView final : public ItemView {
 public:
  explicit GrowingView(const ItemView& items) : items_(items) {}
  Result<StoredItemPtr> get(std::string_view key) const override { return items_.get(key); }
  Result<void> scan(const model::KeyRange& range, bool forward, const Visitor& visit) const override {
    return items_.scan(range, forward, visit);
  }
  Result<void> scan_local(const model::KeyRange& range, bool forward, const Visitor& visit) const override {
    return items_.scan_local(range, forward, visit);
  }
  Result<uint64_t> collection_bytes(std::string_view prefix) const override {
    auto bytes = items_.collection_bytes(prefix);
    const auto growth = growth_.find(prefix);
    if (!bytes || growth == growth_.end()) return bytes;
    return static_cast<uint64_t>(std::max<int64_t>(0, static_cast<int64_t>(*bytes) + growth->second));
  }
  uint64_t collection_bytes_max() const override { return items_.collection_bytes_max(); }

  void add(const ItemChange& change) { growth_[collection_prefix(change.key)] += collection_growth(change); }

 private:
  const ItemView& items_;
  std::map<std::string, int64_t, std::less<>> growth_;
};

// The work of the part's condition. A part whose item cannot be read has none: its evaluation fails.
uint64_t work_of_part(const model::Table& table, const ItemView& items, const Request& part) {
  const auto* write = dynamic_cast<const WriteRequest*>(&part);
  if (write == nullptr || !write->condition || expressions::condition_cost(*write->condition).passes == 0) return 0;
  const auto key = static_cast<const ItemOperation&>(*part.operation).key(table, part);
  if (!key) return 0;
  const auto item = items.get(*key);
  return item ? condition_work(*write, *item) : 0;
}

}  // namespace

EvaluatedParts evaluate_parts(const model::Table& table, const ItemView& items, const std::vector<RequestPtr>& parts,
                              model::Stamp stamp, const std::vector<std::optional<Error>>& refusals) {
  STATOR_ASSERT(refusals.empty() || refusals.size() == parts.size(), "a refusal a part");
  EvaluatedParts done;
  GrowingView view(items);
  uint64_t work = 0;
  size_t changes_bytes = 0;
  for (size_t i = 0; i < parts.size(); ++i) {
    const Request& part = *parts[i];
    std::optional<Error> refusal = refusals.empty() ? std::nullopt : refusals[i];
    const uint64_t own_work = refusal ? 0 : work_of_part(table, items, part);
    work += own_work;
    if (own_work != 0 && work > expressions::kConditionWorkMax) refusal = too_much_condition_work();
    Evaluation evaluation = refusal ? Evaluation(std::move(*refusal))
                                    : static_cast<const ItemOperation&>(*part.operation).evaluate(table, view, part, stamp);
    if (auto* error = std::get_if<Error>(&evaluation)) {
      done.refused = true;
      done.answer.parts.emplace_back(std::move(*error));
    } else if (auto* effects = std::get_if<Effects>(&evaluation)) {
      done.answer.parts.emplace_back(std::get<ItemAnswer>(std::move(effects->answer)));
      for (ItemChange& change : effects->items) {
        if (!table.local_indexes.empty()) view.add(change);
        if (change.item) changes_bytes += model::item_payload_bytes(*change.item);
        done.too_large = changes_bytes > kKeptChangesBytesMax;
        if (done.too_large) continue;
        done.changes.push_back(std::move(change));
        done.changed_by.push_back(i);
      }
    } else {
      done.answer.parts.emplace_back(std::get<ItemAnswer>(std::get<Answer>(std::move(evaluation))));
    }
  }
  if (done.refused || done.too_large) done.changes.clear(), done.changed_by.clear();
  return done;
}

}  // namespace stator::api
