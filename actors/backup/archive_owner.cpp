// Labels, claims, and the files of what was deleted.
#include "actors/backup/archive_owner.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <random>
#include <set>

#include "actors/runtime/clock.h"
#include "archive/cleanup.h"
#include "archive/find.h"
#include "archive/table_definition.h"

namespace stator::actors {
namespace {

constexpr int kClaimAttempts = 3;

ArchiveResult<void> tell_group_zero(ArchiveClient& client, const api::ArchiveNews& news) {
  const auto told = client.report(news);
  return told.ok() ? ArchiveResult<void>() : ArchiveFailure(told.error());
}

archive::Result<api::BackupRecord> read_foreign_backup(const archive::ObjectStore& store, const archive::ListedBackup& listed,
                                                       uint64_t& owner) {
  if (listed.id.size() > archive::kNumberDigits * 2 || listed.id.find_first_not_of("0123456789abcdef-") != std::string::npos)
    return archive::damaged_object({}, "its folder is not named as a backup's");
  auto found = archive::open_listed_backup(store, listed);
  if (!found) return archive::Failure(found.error());
  if (auto sound = archive::check_definition(found->snapshot.base.table); !sound) return archive::Failure(sound.error());
  const archive::BackupEntry& entry = found->entry;
  owner = entry.owner;
  return api::BackupRecord{listed.id,
                           entry.name,
                           api::BackupRecord::Status::kAvailable,
                           std::move(found->snapshot.base.table),
                           entry.counts,
                           entry.created,
                           found->snapshot.time,
                           entry.expires,
                           entry.base.name,
                           true};
}

// Earlier versions cannot read an encrypted archive, and would take it for a damaged one.
bool runs_several_versions(const cluster::ClusterState& state) {
  std::set<std::string_view> versions;
  for (const auto& [id, node] : state.nodes) {
    if (node.phase == cluster::NodePhase::kMember && !node.version.empty()) versions.insert(node.version);
  }
  return versions.size() > 1;
}

}  // namespace

uint64_t random_claim_token() {
  constexpr uint64_t kExactInDouble = uint64_t{1} << 53U;
  std::random_device source;
  return std::uniform_int_distribution<uint64_t>(kUnreadableToken + 1, kExactInDouble)(source);
}

api::ArchiveRecord ArchiveOwner::record() const {
  api::ArchiveRecord record = api::decode_archive_record(client_.services().wish()->documents.find(api::archive_record_id()));
  record.owner = std::max(record.owner, answered_owner_.load());
  record.copied = record.copied || answered_copied_;
  return record;
}

bool ArchiveOwner::owns(uint64_t owner) const {
  const api::ArchiveRecord own = record();
  return owner == 0 ? !own.copied : owner == own.owner;
}

bool ArchiveOwner::expects_data() const {
  const auto state = client_.services().wish();
  bool found = false;
  state->documents.list(model::DocumentKind::kBackup, "", [&](const std::string& id, const std::string& document) {
    const auto backup = api::decode_backup(id, document);
    found = found || (backup && backup->status == api::BackupRecord::Status::kAvailable);
    return !found;
  });
  state->documents.list(model::DocumentKind::kRecovery, "", [&](const std::string&, const std::string& document) {
    const auto recovery = api::decode_recovery(document);
    found = found || (recovery && recovery->on() && recovery->latest != model::Stamp{});
    return !found;
  });
  return found;
}

// An archive of format 1 has no label, and group 0 no address of it: there its objects show that it is present.
ArchiveResult<ArchiveOwner::Place> ArchiveOwner::examine_place() const {
  if (!client_.services().store)
    return ArchiveFailure(ArchiveError{"This node has no archive: start all nodes with the same --archive"});
  const archive::ArchiveStore& store = client_.store();
  auto label = store.get(std::string(archive::kLabelName));
  if (label) return Place::kLabelled;
  if (label.error().code != storage::ErrorCode::kNotFound) return ArchiveFailure(ArchiveError{label.error().text()});
  const std::vector<std::string> known = record().addresses;
  const bool expected = expects_data();  // also at a new address: --archive may have been left out
  const auto has_data = store.has_data();
  if (!has_data) return archive_failure(has_data.error());
  label = store.get(std::string(archive::kLabelName));  // another node may have been first, and the data its own
  if (label) return Place::kLabelled;
  if (label.error().code != storage::ErrorCode::kNotFound) return ArchiveFailure(ArchiveError{label.error().text()});
  if (std::ranges::find(known, store.address()) != known.end() || (expected && !*has_data))
    return archive_failure(store.absent().error);
  return *has_data ? Place::kFirstFormat : Place::kEmpty;
}

ArchiveResult<void> ArchiveOwner::attach_reader() {
  if (attached_) return {};
  const auto place = examine_place();
  if (!place.ok()) return ArchiveFailure(place.error());
  if (*place == Place::kLabelled) client_.store().require_label();
  return {};
}

ArchiveResult<void> ArchiveOwner::attach() {
  if (attached_) return {};
  const std::lock_guard lock(mutex_);
  if (attached_) return {};
  const auto place = examine_place();
  if (!place.ok()) return ArchiveFailure(place.error());
  const bool encrypted = client_.services().encrypted;
  if (encrypted && *place == Place::kEmpty && runs_several_versions(*client_.services().wish()))
    return ArchiveFailure(ArchiveError{"A new encrypted archive waits until all nodes run the same version"});
  if (*place != Place::kLabelled) {
    if (auto put = client_.store().write_label({encrypted && *place == Place::kEmpty}); !put) return archive_failure(put.error());
  }
  if (encrypted) {
    const auto label = client_.store().label();
    if (!label) return archive_failure(label.error());
    if (!label->value_or(archive::Label{}).encrypted)
      spdlog::warn(
          "archive: it is not encrypted, although the data folder is, so it gets new items in the clear; run "
          "`stator backup init ARCHIVE --encrypt`");
  }
  client_.store().require_label();
  auto claimed = claim_locked();
  attached_ = claimed.ok();
  return claimed;
}

ArchiveResult<void> ArchiveOwner::claim() {
  const std::lock_guard lock(mutex_);
  return claim_locked();
}

ArchiveResult<void> ArchiveOwner::claim_locked() {
  for (int attempt = 0; attempt < kClaimAttempts; ++attempt) {
    api::ArchiveNews news{api::ArchiveStep::kArchiveClaimed, client_.store().address()};
    news.since = model::Stamp{id()};
    news.token = random_claim_token();
    const auto stored = archive::find_manifest<archive::Claim>(client_.store(), archive::claim_name(news.since.micros));
    if (!stored && stored.error().code != storage::ErrorCode::kCorruption) return archive_failure(stored.error());
    news.found = stored ? stored->value_or(archive::Claim{}).token : kUnreadableToken;
    if (news.since == model::Stamp{}) {
      // Objects of format 1 name no owner. They belong to whoever claimed the archive first.
      const std::string name = archive::claim_name(0);
      const auto others = client_.store().list(name.substr(0, name.find('/') + 1));
      if (!others) return archive_failure(others.error());
      if (!others->empty()) news.found = kUnreadableToken;
    }
    const auto answer = client_.claim(news);
    if (!answer.ok()) return ArchiveFailure(answer.error());
    if (answer->verdict == api::ClaimVerdict::kNotUnderstood) return {};
    answered_owner_ = answer->owner;
    answered_copied_ = answer->copied;
    if (answer->verdict != api::ClaimVerdict::kDone) continue;
    if (news.since != model::Stamp{} && answer->owner != news.since.micros) {
      spdlog::warn(
          "archive: another copy of this data folder has written to it; earlier backups can be restored, and their files "
          "are no longer deleted from here owner={}",
          answer->owner);
    }
    const auto put = archive::put_manifest(client_.store(), archive::claim_name(answer->owner), archive::Claim{news.token});
    // A full archive must not keep deletions from making room.
    if (!put && put.error().code != storage::ErrorCode::kNoSpace) return archive_failure(put.error());
    return {};
  }
  return ArchiveFailure(ArchiveError{"The archive's owner keeps changing"});
}

ArchiveResult<void> ArchiveOwner::adopt_backups() {
  if (id() != 0) {
    if (auto attached = attach(); !attached.ok()) return attached;
  }
  const auto state = client_.services().wish();  // before the listing: what is deleted meanwhile is still known
  const auto backups = archive::list_backups(client_.store());
  if (!backups) return archive_failure(backups.error());
  for (const archive::ListedBackup& listed : *backups) {
    if ((!listed.has_entry && listed.bases.empty()) || state->documents.find({model::DocumentKind::kBackup, listed.id})) continue;
    uint64_t owner = 0;
    const auto backup = read_foreign_backup(client_.store(), listed, owner);
    if (!backup && backup.error().code == storage::ErrorCode::kIo) return archive_failure(backup.error());
    if (!backup) {
      spdlog::warn("archive: backup {} is not listed: {}", listed.id, backup.error().text());
      continue;
    }
    if ((owner != 0 && owner == id()) || (backup->system() && backup->expires.micros <= wall_clock_micros())) continue;
    auto told = tell_group_zero(client_, {api::ArchiveStep::kBackupFound, listed.id, api::encode_backup(*backup)});
    if (!told.ok()) return told;
  }
  return {};
}

ArchiveResult<void> ArchiveOwner::forget_backup(const std::string& id) {
  if (auto claimed = claim(); !claimed.ok()) return claimed;
  const auto entry = archive::find_manifest<archive::BackupEntry>(client_.store(),
                                                                  archive::backup_folder(id) + std::string(archive::kEntryName));
  if (!entry && entry.error().code != storage::ErrorCode::kCorruption) return archive_failure(entry.error());
  api::ArchiveNews news{api::ArchiveStep::kBackupGone, id};
  if (!owns(entry ? entry->value_or(archive::BackupEntry{}).owner : 0)) {
    news.attempt = 1;
  } else if (auto removed = archive::remove_backup(client_.store(), id); !removed) {
    return archive_failure(removed.error());
  }
  return tell_group_zero(client_, news);
}

ArchiveResult<void> ArchiveOwner::forget_timeline(const std::string& uuid, const api::RecoveryRecord& recovery,
                                                  const api::Timeline& timeline) {
  if (auto claimed = claim(); !claimed.ok()) return claimed;
  const bool current = timeline.since == recovery.current().since;
  const std::string folder = archive::recovery_folder(uuid, timeline.since);
  const auto found = archive::find_manifest<archive::Progress>(client_.store(), folder + std::string(archive::kProgressName));
  if (!found && found.error().code != storage::ErrorCode::kCorruption) return archive_failure(found.error());
  const archive::Progress progress = found ? found->value_or(archive::Progress{}) : archive::Progress{};
  const bool extended = current && progress.token != 0 && !recovery.approved(progress.token, progress.time);
  if (timeline.owned && owns(progress.owner) && !extended) {
    if (auto removed = archive::remove_timeline(client_.store(), folder, progress); !removed)
      return archive_failure(removed.error());
  } else {
    spdlog::info("archive: {} stays: it is not this cluster's alone", folder);
  }
  api::ArchiveNews news{current ? api::ArchiveStep::kRecoveryGone : api::ArchiveStep::kTimelineGone, uuid};
  news.enabled = recovery.enabled;
  news.since = timeline.since;
  return tell_group_zero(client_, news);
}

}  // namespace stator::actors
