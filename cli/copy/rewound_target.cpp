// The target may be ahead of the state file, after a kill or a repair. But each value that either has written since comes from
// the source, and so is in the stream after the saved position. A value that is not there is an earlier one.
#include "cli/copy/rewound_target.h"

#include <ranges>

#include "cli/copy/item_comparison.h"
#include "cli/copy/stream_follower.h"
#include "server/output/terminal.h"

namespace stator::cli {
namespace {

struct LookedUpItem {
  std::string digest;    // empty if it is absent
  bool expired = false;  // by the target's time to live
};
using LookedUpItems = std::map<std::string, LookedUpItem>;

CopyResult<LookedUpItems> look_up_recent_keys(const CopiedTable& table, CopyClient& client, ReadPacer& pacer,
                                              std::vector<std::string> keys) {
  LookedUpItems items;
  const std::string attribute = table.target->time_to_live.value_or("");
  const ItemPages pages(table.name, table.description.keys);
  const auto done = pages.get(client, pacer, std::move(keys), [&](const BatchWriter::Entry& entry) {
    items[entry.key] = {digest_of_written(entry.item), has_item_expired(entry.item, attribute)};
  });
  if (!done) return model::Failure(done.error());
  return items;
}

// Explains the items that equal the source's, and those that the target may have deleted because they had expired.
CopyResult<> explain_by_source_items(const CopiedTable& table, const RecentWrites& recent, const RewindCheckServices& services,
                                     ChangedWrites& changed) {
  const auto keys = std::views::keys(changed);
  CopyClient& source = services.clients.source;
  auto items = look_up_recent_keys(table, source, services.source_pacer, {keys.begin(), keys.end()});
  if (!items && !source.was_denied()) return model::Failure(items.error());
  const std::optional<std::string>& attribute = table.target->time_to_live;
  for (const RecentWrite& write : recent.writes) {
    if (!changed.contains(write.key)) continue;
    ChangedWrite& change = changed.at(write.key);
    const LookedUpItem* current = items ? &(*items)[write.key] : nullptr;
    // Only the source's item shows when the written one expires, and only while the two are equal.
    const bool is_alive = attribute && (attribute->empty() || (current && current->digest == write.digest && !current->expired));
    change.explained = (current && current->digest == change.found) || (change.found.empty() && !is_alive);
  }
  return {};
}

}  // namespace

CopyResult<bool> is_copy_target_rewound(const CopiedTable& table, const CopyProgress& progress,
                                        const RewindCheckServices& services) {
  const RecentWrites& recent = progress.recent;
  CopyClient& target = services.clients.target;
  if (recent.writes.empty() || target.server().is_aws) return false;  // DynamoDB restores only into a new table
  std::vector<std::string> keys;
  for (const RecentWrite& write : recent.writes) keys.push_back(write.key);
  ReadPacer unlimited(0, 1);
  auto items = look_up_recent_keys(table, target, unlimited, std::move(keys));
  if (!items && !target.was_denied()) return model::Failure(items.error());
  if (!items) {
    print_error("warning: " + table.name + ": the target denies BatchGetItem, so a loss of copied changes would go unnoticed");
    return false;
  }
  ChangedWrites changed;
  for (const RecentWrite& write : recent.writes) {
    if (const std::string& found = (*items)[write.key].digest; found != write.digest) changed[write.key] = {found};
  }
  if (!recent.shows_rewind(changed)) return false;
  if (const auto done = explain_by_source_items(table, recent, services, changed); !done) return model::Failure(done.error());
  bool rewound = recent.shows_rewind(changed);
  if (!rewound || progress.stream.empty()) return rewound;

  StreamFollower follower(table, services.clients, services.state, services.writers, services.source_pacer);
  const auto read = follower.look_ahead(services.clients.source, [&](const BatchWriter::Entry& record) {
    if (const auto change = changed.find(record.key);
        change != changed.end() && change->second.found == digest_of_written(record.item)) {
      change->second.explained = true;
      rewound = recent.shows_rewind(changed);
    }
    return rewound;
  });
  if (!read) return model::Failure(read.error());
  return rewound;
}

}  // namespace stator::cli
