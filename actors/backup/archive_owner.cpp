// Labels, claims, and the files of what was deleted.
#include "actors/backup/archive_owner.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <span>

#include "actors/backup/backup_maker.h"
#include "actors/runtime/clock.h"
#include "archive/backup_attempts.h"
#include "archive/cleanup.h"
#include "archive/find.h"
#include "archive/latest_manifest.h"
#include "archive/table_definition.h"
#include "os/random.h"

namespace stator::actors {
namespace {

constexpr int kClaimAttempts = 3;
constexpr int kPeriodsUntilConfirmed = 3;  // another copy may miss a turn, and needs time for its mark

// Nothing where it is damaged, or where a listing confirms that it is missing.
ArchiveResult<std::optional<archive::Progress>> find_progress_before_deleting(const archive::ObjectStore& store,
                                                                              const std::string& folder) {
  const std::string name = folder + std::string(archive::kProgressName);
  auto found = archive::find_latest<archive::Progress>(store, name);
  if (!found && found.error().code == storage::ErrorCode::kCorruption) return std::optional<archive::Progress>();
  if (!found) return archive_failure(found.error());
  if (auto absent = *found ? archive::Result<void>() : archive::confirm_absent(store, name); !absent)
    return archive_failure(absent.error());
  return std::move(*found);
}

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

// The chosen attempt of a cancelled backup may have to wait for its deletion. Without an entry it would look damaged.
ArchiveResult<void> publish_waiting_attempt(archive::ObjectStore& store, const api::BackupRecord& backup) {
  if (backup.chosen.empty()) return {};
  const auto published =
      archive::publish_attempt(store, backup.id, backup.chosen, entry_of(backup), archive::ReplaceEntry::kNever);
  return published ? ArchiveResult<void>() : archive_failure(published.error());
}

ArchiveResult<void> warn_if_clear(ArchiveClient& client) {
  if (!client.services().encrypted || client.store().must_encrypt()) return {};
  const auto label = client.store().label();
  if (!label) return archive_failure(label.error());
  if (!label->value_or(archive::Label{}).encrypted)
    spdlog::warn(
        "archive: it is not encrypted, although the data folder is, so it gets new items in the clear until all nodes "
        "encrypt their data and `stator cluster finalize-version` has ended any upgrade");
  return {};
}

}  // namespace

uint64_t random_claim_token() {
  constexpr uint64_t kExactInDouble = uint64_t{1} << 53U;
  return kUnreadableToken + 1 + os::random<uint64_t>() % (kExactInDouble - kUnreadableToken);
}

ArchiveOwner::ArchiveOwner(ArchiveClient& client)
    : client_(client), started_{wall_clock_micros()}, longest_period_(client.services().interval) {}

model::Stamp ArchiveOwner::copied_at() const {
  const api::ArchiveRecord own = record();
  return model::Stamp{own.copied ? own.owner : 0};
}

api::ArchiveRecord ArchiveOwner::record() const {
  api::ArchiveRecord record =
      api::decode_archive_record(client_.services().desired_state()->documents.find(api::archive_record_id()));
  record.owner = std::max(record.owner, answered_owner_.load());
  record.copied = record.copied || answered_copied_;
  return record;
}

bool ArchiveOwner::owns(uint64_t owner) const {
  const api::ArchiveRecord own = record();
  return owner == 0 ? !own.copied : owner == own.owner;
}

bool ArchiveOwner::expects_data() const {
  const auto state = client_.services().desired_state();
  bool found = false;
  state->documents.list(model::DocumentKind::kBackup, "", [&](const std::string& id, const std::string& document) {
    const auto backup = api::decode_backup(id, document);
    const bool stored = backup && !(backup->source.empty() && backup->chosen.empty());
    found = stored && !(backup->foreign && backup->status == api::BackupRecord::Status::kDeleted);
    return !found;
  });
  // A timeline can end before its first write, which would also have been the one to label a new archive.
  const auto was_archived = [](const api::Timeline& timeline) { return timeline.latest != model::Stamp{}; };
  state->documents.list(model::DocumentKind::kRecovery, "", [&](const std::string&, const std::string& document) {
    const auto recovery = api::decode_recovery(document);
    found = found || (recovery && (was_archived(recovery->current()) || std::ranges::any_of(recovery->earlier, was_archived)));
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

// A place with another address than the last one is the archive if that was moved there with its latest claim, if it is new, or
// if an operator has said so since. Otherwise it may be an old copy, and a flag may have been left out.
ArchiveResult<void> ArchiveOwner::check_not_left_behind(Place place) const {
  const archive::ArchiveStore& store = client_.store();
  const api::ArchiveRecord own = record();
  if (own.addresses.empty() || own.addresses.back() == store.address() || !expects_data()) return {};
  const auto label = store.label();
  if (!label) return archive_failure(label.error());
  if (label->value_or(archive::Label{}).initialized > own.claimed) return {};
  const auto claims = store.list(std::string(archive::kOwnersFolder));
  if (!claims) return archive_failure(claims.error());
  if (claims->empty() && place == Place::kLabelled) return {};
  const auto claim = archive::find_latest<archive::Claim>(store, archive::claim_name(own.owner));
  if (!claim && claim.error().code != storage::ErrorCode::kCorruption) return archive_failure(claim.error());
  // The last token may not have been stored.
  const auto latest = std::span(own.tokens).last(std::min<size_t>(2, own.tokens.size()));
  if (claim && std::ranges::count(latest, claim->value_or(archive::Claim{}).token) != 0) return {};
  return ArchiveFailure(ArchiveError{"The archive is unreachable: it was last at " + own.addresses.back() + ", and " +
                                     store.address() +
                                     " is an older copy or another archive. Start with the right --archive; or, to go on in "
                                     "this one, run `stator backup init ARCHIVE` on it"});
}

ArchiveResult<void> ArchiveOwner::attach_reader() {
  if (attached_) return {};
  const auto place = examine_place();
  if (!place.ok()) return ArchiveFailure(place.error());
  if (auto current = check_not_left_behind(*place); !current.ok()) return current;
  if (*place == Place::kLabelled) client_.store().require_label();
  return {};
}

ArchiveResult<void> ArchiveOwner::attach() {
  if (attached_) return {};
  const os::MutexLock lock(mutex_);
  if (attached_) return {};
  const auto place = examine_place();
  if (!place.ok()) return ArchiveFailure(place.error());
  if (auto current = check_not_left_behind(*place); !current.ok()) return current;
  const bool encrypted = client_.services().encrypted;
  if (*place != Place::kLabelled) {
    if (auto put = client_.store().write_label({encrypted && *place == Place::kEmpty}); !put) return archive_failure(put.error());
  }
  if (auto checked = warn_if_clear(client_); !checked.ok()) return checked;
  client_.store().require_label();
  const std::vector<std::string> addresses = record().addresses;
  auto claimed = claim_locked();
  // check_not_left_behind() accepts the last two tokens, so an archive that was left must have neither before jobs write here.
  if (claimed.ok() && !addresses.empty() && addresses.back() != client_.store().address()) claimed = claim_locked();
  attached_ = claimed.ok();
  return claimed;
}

ArchiveResult<void> ArchiveOwner::claim() {
  const os::MutexLock lock(mutex_);
  return claim_locked();
}

ArchiveResult<archive::Claim> ArchiveOwner::read_claim(uint64_t owner) {
  const archive::Claim none{}, unreadable{kUnreadableToken};
  const auto claims = client_.store().list(std::string(archive::kOwnersFolder));
  if (!claims) return archive_failure(claims.error());
  // Objects of format 1 name no owner. They belong to whoever claimed the archive first.
  if (owner == 0) return claims->empty() ? none : unreadable;
  if (std::ranges::binary_search(*claims, archive::shared_claim_name(owner))) return unreadable;
  const std::string name = archive::claim_name(owner);
  const auto found = archive::find_latest<archive::Claim>(client_.store(), name);
  if (!found) {
    // Becoming another owner ends all timelines.
    if (found.error().code != storage::ErrorCode::kCorruption || !damaged_claim_.confirm())
      return ArchiveFailure(ArchiveError{found.error().text()});
    damaged_claim_.clear();
    return unreadable;
  }
  const std::optional<archive::Claim>& stored = *found;
  if (!stored && std::ranges::binary_search(*claims, name))
    return ArchiveFailure(ArchiveError{"The archive lists " + name + ", and did not return it"});
  if (!stored) return none;
  damaged_claim_.clear();
  longest_period_ = std::max(longest_period_, std::chrono::seconds(static_cast<int64_t>(stored->period_seconds)));
  return *stored;
}

ArchiveResult<void> ArchiveOwner::store_claim(uint64_t owner, uint64_t token, uint64_t serial) {
  // A full archive must not keep deletions from making room.
  const auto failed = [](const storage::Error& error) {
    return error.code == storage::ErrorCode::kNoSpace ? ArchiveResult<void>() : archive_failure(error);
  };
  // The period of the claim that it replaces has to outlast a restart of this process.
  const bool tentative = !is_confirmed(owner);
  const std::chrono::seconds period = tentative ? longest_period_ : client_.services().interval;
  const archive::Claim claim{token, static_cast<uint64_t>(period.count()), serial, tentative};
  if (held_ != 0 && held_ != owner) {
    if (auto put = archive::put_manifest(client_.store(), archive::shared_claim_name(held_), claim); !put)
      return failed(put.error());
  }
  if (auto put = archive::put_latest(client_.store(), archive::claim_name(owner), claim); !put) return failed(put.error());
  held_ = owner;
  return {};
}

// An owner's number is the time at which it began. No copy of the folder from before this process has a later one.
bool ArchiveOwner::is_confirmed(uint64_t owner) const {
  return owner >= started_.micros || unchallenged_ >= kPeriodsUntilConfirmed * longest_period_;
}

// An outage counts as one period, because another copy could not have reached the archive either.
void ArchiveOwner::count_unchallenged_time() {
  using Clock = std::chrono::steady_clock;
  const Clock::time_point now = Clock::now();
  if (checked_ != Clock::time_point{}) unchallenged_ += std::min<Clock::duration>(now - checked_, client_.services().interval);
  checked_ = now;
}

ArchiveResult<bool> ArchiveOwner::may_delete() {
  const os::MutexLock lock(mutex_);
  const uint64_t owner = id();
  if (!is_confirmed(owner) && std::chrono::steady_clock::now() < checked_ + client_.services().interval) return false;
  const auto claims = client_.store().list(std::string(archive::kOwnersFolder));
  if (!claims) return archive_failure(claims.error());
  if (std::ranges::binary_search(*claims, archive::shared_claim_name(owner))) return false;
  count_unchallenged_time();
  if (!is_confirmed(owner)) return false;
  marked_retired_.clear();
  return true;
}

ArchiveResult<void> ArchiveOwner::claim_locked() {
  for (int attempt = 0; attempt < kClaimAttempts; ++attempt) {
    api::ArchiveNews news{api::ArchiveStep::kArchiveClaimed, client_.store().address()};
    news.since = model::Stamp{id()};
    news.token = random_claim_token();
    const model::Stamp before_read{wall_clock_micros()};
    const auto found = read_claim(news.since.micros);
    if (!found.ok()) return ArchiveFailure(found.error());
    news.found = found->token;
    // A cluster that claimed the archive a moment ago was running when the other copy started, although this process was not.
    const std::chrono::microseconds recent = (kPeriodsUntilConfirmed + 1) * longest_period_;
    if (held_ == 0 && found->tentative && before_read.micros <= record().claimed.micros + static_cast<uint64_t>(recent.count()))
      held_ = news.since.micros;
    // The claim is gone if a new archive was started in this place.
    if (auto checked = attached_ && found->token == 0 ? warn_if_clear(client_) : ArchiveResult<void>(); !checked.ok())
      return checked;
    const auto answer = client_.claim(news);
    if (!answer.ok()) return ArchiveFailure(answer.error());
    answered_owner_ = answer->owner;
    answered_copied_ = answer->copied;
    if (answer->verdict != api::ClaimVerdict::kDone) continue;
    if (news.since != model::Stamp{} && answer->owner != news.since.micros) {
      spdlog::warn(
          "archive: another copy of this data folder has written to it; earlier backups can be restored, and their files "
          "are no longer deleted from here owner={}",
          answer->owner);
    }
    auto stored = store_claim(answer->owner, news.token, archive::next_serial(found->serial, before_read));
    if (stored.ok()) count_unchallenged_time();
    return stored;
  }
  return ArchiveFailure(ArchiveError{"The archive's owner keeps changing"});
}

ArchiveResult<void> ArchiveOwner::adopt_backups() {
  if (id() != 0) {
    if (auto attached = attach(); !attached.ok()) return attached;
  }
  const auto state = client_.services().desired_state();  // before the listing: what is deleted meanwhile is still known
  const auto backups = archive::list_backups(client_.store());
  if (!backups) return archive_failure(backups.error());
  for (const archive::ListedBackup& listed : *backups) {
    if ((!listed.has_entry && listed.bases.empty()) || state->documents.find({model::DocumentKind::kBackup, listed.id})) continue;
    uint64_t owner = 0;
    const auto backup = read_foreign_backup(client_.store(), listed, owner);
    if (!backup && archive::is_store_failure(backup.error())) return archive_failure(backup.error());
    if (!backup) {
      spdlog::warn("archive: backup {} is not listed: {}", listed.id, backup.error().text());
      continue;
    }
    // An earlier one of this owner was made after the moment to which the data folder was put back.
    const bool of_this_run = owner != 0 && owner == id() && backup->created >= started_;
    if (of_this_run || (backup->system() && backup->expires.micros <= wall_clock_micros())) continue;
    auto told = tell_group_zero(client_, {api::ArchiveStep::kBackupFound, listed.id, api::encode_backup(*backup)});
    if (!told.ok()) return told;
  }
  return {};
}

ArchiveResult<void> ArchiveOwner::forget_backup(const api::BackupRecord& backup, RepeatedFinding* emptied) {
  if (const auto allowed = may_delete(); !allowed.ok() || !*allowed)
    return allowed.ok() ? publish_waiting_attempt(client_.store(), backup) : ArchiveFailure(allowed.error());
  if (auto claimed = claim(); !claimed.ok()) return claimed;
  const api::ArchiveRecord own = record();
  const auto others_remain =
      archive::remove_backup(client_.store(), backup.id, {own.owner, own.copied, backup.source}, entry_of(backup));
  if (!others_remain) return archive_failure(others_remain.error());
  if (emptied != nullptr && !emptied->confirm()) return {};
  api::ArchiveNews news{api::ArchiveStep::kBackupGone, backup.id};
  news.attempt = *others_remain ? 1 : 0;
  return tell_group_zero(client_, news);
}

// Without the mark, `stator restore` would take the timeline for a table's current history. It ceases to count as soon as
// another copy extends the timeline, because that changes the token.
ArchiveResult<void> ArchiveOwner::mark_retired(const std::string& folder) {
  const os::MutexLock lock(mutex_);
  if (marked_retired_.contains(folder)) return {};
  const auto progress = find_progress_before_deleting(client_.store(), folder);
  if (!progress.ok()) return ArchiveFailure(progress.error());
  if (const uint64_t token = progress->value_or(archive::Progress{}).token; token != 0) {
    const auto put = archive::put_manifest(client_.store(), folder + std::string(archive::kRetiredName), archive::Claim{token});
    if (!put && put.error().code != storage::ErrorCode::kNoSpace) return archive_failure(put.error());
  }
  marked_retired_.insert(folder);
  return {};
}

ArchiveResult<void> ArchiveOwner::forget_timeline(const std::string& uuid, const api::RecoveryRecord& recovery,
                                                  const api::Timeline& timeline, HistoryUse use) {
  const std::string folder = archive::recovery_folder(uuid, timeline.since);
  const auto allowed = may_delete();
  if (!allowed.ok()) return ArchiveFailure(allowed.error());
  if (!*allowed) {
    // The others that are over wait behind this one, so they need their marks, too.
    std::vector<api::Timeline> waiting = recovery.earlier;
    if (use == HistoryUse::kOver || timeline.since == recovery.current().since) waiting.push_back(recovery.current());
    for (const api::Timeline& one : waiting) {
      if (!one.owned || (use == HistoryUse::kKept && !one.retired && one.since != timeline.since)) continue;
      if (auto marked = mark_retired(archive::recovery_folder(uuid, one.since)); !marked.ok()) return marked;
    }
    return {};
  }
  if (auto claimed = claim(); !claimed.ok()) return claimed;
  const bool current = timeline.since == recovery.current().since;
  const auto found = find_progress_before_deleting(client_.store(), folder);
  if (!found.ok()) return ArchiveFailure(found.error());
  const archive::Progress progress = found->value_or(archive::Progress{});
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
