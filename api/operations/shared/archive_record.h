// What group 0 keeps of the archive itself, and of restores that failed. Both are documents of kind kBackup under names that no
// backup has, which earlier versions skip. Plain values; pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/answer.h"
#include "api/view.h"
#include "model/document.h"

namespace stator::api {

// Whether a document of kind kBackup is a backup's, and none of these.
bool is_backup_id(std::string_view name);

// Who writes to an archive approves a random token in group 0, then stores it there. A token in the archive that group 0 does not
// know was stored by another copy of the cluster: a data folder that was copied, or the future of one that was put back.
struct ArchiveRecord {
  uint64_t owner = 0;                  // the cluster's name in the archive; rises when it finds that it is a copy
  bool copied = false;                 // it did: objects that name no owner are not its own any more
  std::vector<uint64_t> tokens;        // the latest last
  std::vector<std::string> addresses;  // where nodes have found the archive; the latest last
  model::Stamp claimed = {};           // when the latest token was approved; 0: an earlier version did that
  model::Stamp flush = {};             // when a node last began to stop (actors/backup/archive_flush.h)
};
model::DocumentId archive_record_id();
ArchiveRecord decode_archive_record(const std::string* document);  // null: there is none yet
model::DocumentChange put_archive_record(const ArchiveRecord& record);
// Keeps the latest ones, since a write to the archive may arrive after those of later tokens; and always `stored`, the one that
// is there now (0: none), since any number of writes may fail.
void remember_token(std::vector<uint64_t>& tokens, uint64_t stored, uint64_t token);

// A restore that fails takes its table with it. DescribeTable tells the reason for a week.
void note_restore_failure(const TableView& tables, const std::string& table, std::string_view reason, model::Stamp now,
                          Effects& effects);
void forget_restore_failure(const TableView& tables, const std::string& table, Effects& effects);
// A sentence, or nothing.
std::optional<std::string> find_restore_failure(const TableView& tables, const std::string& table, model::Stamp now);

// The same for a backup, whose record goes with its files. `id` is TABLE/ID. The reason is empty if there is none.
void note_backup_failure(const TableView& tables, const std::string& id, std::string_view reason, model::Stamp now,
                         Effects& effects);
std::string find_backup_failure(const TableView& tables, const std::string& id);

// Why a job waits; empty if it does not. `job` is its name in /jobs. A reason may outlast its job, so show it only while that
// runs.
void note_wait_reason(const TableView& tables, const std::string& job, std::string_view reason, model::Stamp now,
                      Effects& effects);
std::string find_wait_reason(const TableView& tables, const std::string& job);
// Adds the reason, if there is one, as FailureMessage to a response of the form {"Description":{...}}. SDKs would drop a new
// field.
std::string with_wait_reason(const TableView& tables, const std::string& job, std::string response);

// How far the job that loads a table has come, as text that only the job reads (actors/backup/table_filler.h). It is kept like
// the reasons above, so it may vanish. The load then starts again after an interruption.
void note_load_checkpoint(const TableView& tables, model::TableId table, std::string_view checkpoint, model::Stamp now,
                          Effects& effects);
void forget_load_checkpoint(const TableView& tables, model::TableId table, Effects& effects);
// Empty if there is none.
std::string find_load_checkpoint(const TableView& tables, model::TableId table);

}  // namespace stator::api
