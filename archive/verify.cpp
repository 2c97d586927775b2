// Every object read as a restore would read it.
#include "archive/verify.h"

#include <set>

#include "archive/archive_store.h"
#include "archive/find.h"
#include "archive/line_checker.h"
#include "archive/s3_store.h"
#include "archive/table_definition.h"

namespace stator::archive {
namespace {

// A master key that is missing is no damage.
Result<Finding> unsound(const std::string& what, const storage::Error& error) {
  if (error.code == storage::ErrorCode::kPermission) return Failure(error);
  // Nor is an object store's outage, whereas a file that cannot be read may be.
  if (is_store_failure(error) && error.path.starts_with(kS3Scheme)) return Failure(error);
  return Finding{false, what + ": " + error.text()};
}

// Returns the number of lines.
Result<uint64_t> check_snapshot(const ObjectStore& store, const Result<Snapshot>& snapshot) {
  if (!snapshot) return Failure(snapshot.error());
  if (auto sound = check_definition(snapshot->base.table); !sound) return Failure(sound.error());
  LineChecker checker(snapshot->base.table);
  uint64_t lines = 0;
  const auto read = read_lines(store, *snapshot, [&](const Line& line) -> Result<void> {
    ++lines;
    const auto key = checker.key_of(line);
    return key ? Result<void>() : Failure(key.error());
  });
  return read ? Result<uint64_t>(lines) : Failure(read.error());
}

class Verifier {
 public:
  explicit Verifier(const ObjectStore& store) : store_(store) {}

  Result<Finding> check_backup(const ListedBackup& listed) {
    const std::string name = "backup " + listed.id;
    if (!listed.has_entry && listed.bases.empty()) return Finding{true, name + ": not finished, nothing to restore"};
    const auto backup = open_listed_backup(store_, listed);
    if (!backup) return unsound(name, backup.error());
    const Base& base = backup->snapshot.base;
    const std::string what = "backup of table " + base.table.name + " (" + listed.id + ")";
    if (!base.first_format) note_owner(backup->entry.owner);
    if (!base.first_format && !listed.has_entry) return Finding{false, what + ": its " + std::string(kEntryName) + " is missing"};
    const auto lines = check_snapshot(store_, backup->snapshot);
    if (!lines) return unsound(what, lines.error());
    const auto count = [](uint64_t number, const char* noun) { return std::to_string(number) + noun + (number == 1 ? "" : "s"); };
    return Finding{true, what + ": as of " + text_of(base.time) + ", " + count(base.items, " item") + " and " +
                             count(*lines - base.items, " change")};
  }

  Result<Finding> check_recovery(const std::string& folder) {
    const auto found = read_progress(store_, folder);
    if (!found) return unsound(folder, found.error());
    const std::optional<Progress>& progress = *found;
    if (!progress) return Finding{false, folder + ": its " + std::string(kProgressName) + " is missing"};
    if (!progress->first_format) note_owner(progress->owner);
    std::string what = progress->table ? "table " + progress->table->name + " (" + timeline_id(folder) + ")" : folder;
    if (progress->earliest == model::Stamp{}) return Finding{true, what + ": its items have not been read yet"};
    if (progress->bases.empty()) return Finding{false, folder + ": its items are missing"};
    const model::Stamp last = progress->last_moment();
    // Each base with what came after it, up to the next one.
    for (auto base = progress->bases.begin(); base != progress->bases.end(); ++base) {
      const auto next = std::next(base);
      const model::Stamp until = next == progress->bases.end() ? last : std::min(next->time, last);
      if (until < base->time) continue;
      const auto snapshot = open_timeline(store_, folder, *progress, until, base->time);
      if (snapshot) what = "table " + snapshot->base.table.name + " (" + timeline_id(folder) + ")";
      if (const auto lines = check_snapshot(store_, snapshot); !lines) return unsound(what, lines.error());
    }
    what += ": to any moment from " + text_of(progress->earliest) + " to " + text_of(last);
    for (const model::TimeSpan& span : progress->repeated.all()) {
      if (span.to > progress->earliest)
        what += "; not from " + text_of(span.from) + " to " + text_of(span.to) + ", over which a clock was set back";
    }
    return Finding{true, what};
  }

  // The label, claims and keys: those that are there, and those that should be.
  Result<std::set<std::string>> other_manifests() const {
    std::set<std::string> names = expected_;
    for (const std::string_view prefix : {kOwnersFolder, kKeysFolder}) {
      const auto listed = store_.list(std::string(prefix));
      if (!listed) return Failure(listed.error());
      for (const std::string& name : *listed) {
        if (name.find('/', prefix.size()) != std::string::npos) continue;  // the copy of a claim, which is soon deleted
        names.insert(name);
        if (prefix != kKeysFolder) continue;
        for (const char* copy : {"-1.json", "-2.json"}) names.insert(name.substr(0, name.rfind('-')) + copy);
      }
    }
    return names;
  }

 private:
  void note_owner(uint64_t owner) {
    expected_.emplace(kLabelName);
    if (owner != 0) expected_.insert(claim_name(owner));
  }

  const ObjectStore& store_;
  std::set<std::string> expected_;
};

}  // namespace

Result<void> verify(const ObjectStore& store, const std::function<void(const Finding&)>& found) {
  Verifier verifier(store);
  const auto backups = list_backups(store);
  if (!backups) return Failure(backups.error());
  for (const ListedBackup& backup : *backups) {
    const auto finding = verifier.check_backup(backup);
    if (!finding) return Failure(finding.error());
    found(*finding);
  }
  const auto recoveries = list_recoveries(store);
  if (!recoveries) return Failure(recoveries.error());
  for (const std::string& folder : *recoveries) {
    const auto finding = verifier.check_recovery(folder);
    if (!finding) return Failure(finding.error());
    found(*finding);
  }
  const auto others = verifier.other_manifests();
  if (!others) return Failure(others.error());
  for (const std::string& name : *others) {
    const auto manifest = get_manifest(store, {name});
    if (!manifest && manifest.error().code != storage::ErrorCode::kPermission) found({false, manifest.error().text()});
  }
  return {};
}

}  // namespace stator::archive
