// Snapshot: a table as it was at one moment: the items that were read of it, and what was written from then on. Opening one fixes
// the objects that it is made of; if one of them is missing later, that is an error, never an empty table. Both parts are read as
// lines in order; moment.h makes one of them.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "archive/catalog.h"

namespace stator::archive {

struct Snapshot {
  Base base;
  model::Stamp time;                // changes count up to here
  std::vector<ObjectInfo> changes;  // in the order in which they are read
};

// `base`: the backup's manifest.
Result<Snapshot> open_backup(const ObjectStore& store, const ObjectInfo& base);
// kNotFound where the archive does not reach to `time`, or that is a repeated time (repeated_times.h). `begin`: items from then
// or before, so that all changes since are there. `clock`: of the cluster that extends the timeline, if the caller belongs to it.
// The error is kIo while a visit is due after a jump of that clock.
Result<Snapshot> open_recovery(const ObjectStore& store, const std::string& recovery, model::Stamp time,
                               model::Stamp begin = model::Stamp{UINT64_MAX}, const std::optional<OwnClock>& clock = {});
// What is stamped up to `time`, even if that is a repeated time, with the timeline's progress at hand.
Result<Snapshot> open_timeline(const ObjectStore& store, const std::string& recovery, const Progress& progress, model::Stamp time,
                               model::Stamp begin = model::Stamp{UINT64_MAX});

// Leaves out objects that have only changes from before `time`. The rest no longer makes a state of the table.
void skip_changes_before(Snapshot& snapshot, model::Stamp time);

using LineVisitor = std::function<Result<void>(const Line& line)>;
Result<void> read_items(const ObjectStore& store, const Snapshot& snapshot, const LineVisitor& visit);
Result<void> read_changes(const ObjectStore& store, const Snapshot& snapshot, const LineVisitor& visit);
// Items, then changes: the later line of a key counts.
Result<void> read_lines(const ObjectStore& store, const Snapshot& snapshot, const LineVisitor& visit);

}  // namespace stator::archive
