// Writes the items of the data files of --init into a new table, read as `stator import` reads them.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "client/batch_writer.h"
#include "client/cluster_api.h"
#include "client/table_description.h"
#include "model/result.h"
#include "server/init/init_plan.h"

namespace stator::server {

// Gets each record that is loaded, and the time in seconds at which its time to live will delete it.
using SeedTaker = std::function<void(const client::BatchWriter::Entry& entry, std::optional<uint32_t> expiry)>;

// Returns the number of items. Stops at the first one that cannot be read or written; the error names its file and line.
// The requests name the table by `arn`.
model::Result<uint64_t, std::string> load_data_files(client::ClusterApi& api, const InitTable& planned, const std::string& arn,
                                                     const client::TableDescription& description, const std::stop_token& stop,
                                                     const SeedTaker& take = nullptr);

struct DataFileRemarks {
  std::vector<std::string> notes;     // conversions and skipped rows
  std::vector<std::string> warnings;  // doubtful encodings, repeated keys and expired items
};

// Fails where loading the table's files would, but writes nothing. Returns the number of items in each file.
model::Result<std::vector<uint64_t>, std::string> check_data_files(const InitTable& planned, DataFileRemarks& remarks,
                                                                   const std::stop_token& stop = {});

// Returns how many items of the data files are missing in the table, or differ there. Fails for more than 10,000 items.
model::Result<uint64_t, std::string> count_unloaded_items(client::ClusterApi& api, const InitTable& planned);

// Returns those of `names` that no CSV file of the plan has as a column.
std::vector<std::string> unused_text_columns(const InitPlan& plan, std::vector<std::string> names);

}  // namespace stator::server
