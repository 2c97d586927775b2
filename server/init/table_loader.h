// Writes the items of the data files of --init into a new table, read as `stator import` reads them.
#pragma once

#include <cstdint>
#include <stop_token>
#include <string>
#include <vector>

#include "client/cluster_api.h"
#include "client/table_description.h"
#include "model/result.h"
#include "server/init/init_plan.h"

namespace stator::server {

// Returns the number of items. Stops at the first one that cannot be read or written; the error names its file and line.
model::Result<uint64_t, std::string> load_data_files(client::ClusterApi& api, const std::string& table,
                                                     const client::TableDescription& description,
                                                     const std::vector<std::string>& files, const std::stop_token& stop);

struct DataFileRemarks {
  std::vector<std::string> notes;     // conversions and skipped rows
  std::vector<std::string> warnings;  // doubtful encodings and repeated keys
};

// Fails where loading the table's files would, but writes nothing. Returns the number of items in each file.
model::Result<std::vector<uint64_t>, std::string> check_data_files(const InitTable& planned, DataFileRemarks& remarks,
                                                                   const std::stop_token& stop = {});

// Whether the table holds just what an interrupted load of `files` leaves. If not, clients have written to it, or the files are
// others. Keeps the table's items in memory.
model::Result<bool, std::string> holds_partial_load(client::ClusterApi& api, const std::string& table,
                                                    const client::TableDescription& description,
                                                    const std::vector<std::string>& files, const std::stop_token& stop);

}  // namespace stator::server
