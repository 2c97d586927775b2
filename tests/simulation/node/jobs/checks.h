// What has to be true of tables, of the archive and of consumers. All throw simulation::Violation.
#pragma once

#include <optional>
#include <string>

#include "tests/simulation/node/jobs/world.h"

namespace stator::simulated::jobs {

// Waits for a table that is being restored or imported. Returns why that failed; nothing: it is active.
std::optional<std::string> await_filled(World& world, Client& client, const std::string& name);
// Table `name` is what `source` was at one moment of the span, and its indexes match it. `what`: for the message.
void check_table(World& world, Client& client, const std::string& name, const Table& source, Span moment,
                 const std::string& what);
// Reads the archive as `stator restore` does: all tables as of the moment that --all reports, and each timeline at its latest
// moment and at so many others that are next to changes.
void check_timelines(World& world, size_t moments);
// `stator backup verify` finds nothing wrong, at the latest once deletions have ended.
void check_archive(World& world);
// Each consumer gets each record in order, unless it has passed the retention and a gap was counted. A key's events do not
// overlap, and its newest version comes last.
void check_consumers(World& world, Client& client);

}  // namespace stator::simulated::jobs
