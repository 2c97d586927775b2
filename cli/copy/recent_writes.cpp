// Only the writes that are kept are hashed.
#include "cli/copy/recent_writes.h"

#include <algorithm>
#include <utility>

#include "model/digest.h"

namespace stator::cli {
namespace {

// Deletions have a quota of their own. That of a short-lived item proves nothing, since an earlier target lacks the item too.
class RecentWriteQuota {
 public:
  bool take(bool deletes) { return (deletes ? deletions_ : puts_)++ < kOfEachKindMax; }

 private:
  static constexpr size_t kOfEachKindMax = 50;
  size_t puts_ = 0;
  size_t deletions_ = 0;
};

}  // namespace

std::string digest_of_written(std::string_view item) {
  constexpr size_t kDigits = 16;
  return item.empty() ? "" : model::hex_of(model::view_of(model::sha256({item}))).substr(0, kDigits);
}

WrittenPage::WrittenPage(const std::vector<client::BatchWriter::Entry>& page) {
  RecentWriteQuota quota;
  keys.reserve(page.size());
  for (const client::BatchWriter::Entry& entry : page) {
    keys.push_back(std::hash<std::string>()(entry.key));
    if (quota.take(entry.item.empty())) sample.push_back({entry.key, digest_of_written(entry.item)});
  }
  std::ranges::sort(keys);
}

void RecentWrites::add(const WrittenPage& page) {
  std::vector<RecentWrite> kept = page.sample;
  RecentWriteQuota quota;
  for (const RecentWrite& write : kept) quota.take(write.digest.empty());
  for (RecentWrite& write : writes) {
    const bool is_outdated = std::ranges::binary_search(page.keys, std::hash<std::string>()(write.key));
    if (!is_outdated && quota.take(write.digest.empty())) kept.push_back(std::move(write));
  }
  writes = std::move(kept);
}

bool RecentWrites::shows_rewind(const ChangedWrites& changed) const {
  const size_t lost_min = std::min<size_t>(2, writes.size());  // a single item is more likely to have been edited
  size_t lost = 0, in_place = 0;
  for (const RecentWrite& write : writes) {
    const auto found = changed.find(write.key);
    if (found == changed.end() && !write.digest.empty()) ++in_place;
    if (found != changed.end() && !found->second.explained && ++lost >= std::max(in_place, lost_min)) return true;
  }
  return false;
}

}  // namespace stator::cli
