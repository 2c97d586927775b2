// Goal: the cases of the search that involve the default port, which tests of real processes must not call.
#include "cli/cluster/remote/server_search.h"

#include <gtest/gtest.h>

namespace stator::cli {
namespace {

LocalServer folder_server(FolderState state) { return {"./stator-data", state, "refused", {{false, "127.0.0.1", 8002}}}; }

// "PORT WARNING", or the error.
std::string search_outcome(const ServiceOptions& options, const std::vector<LocalServer>& locals) {
  const auto found = resolve_server({options}, locals);
  return found ? std::to_string(found->server.endpoints.front().port) + " " + found->warning : found.error().text;
}

TEST(ServerSearch, TheDefaultComesLast) {
  EXPECT_EQ(search_outcome({}, {folder_server(FolderState::kAbsent)}), "8000 ");
  EXPECT_EQ(search_outcome({}, {folder_server(FolderState::kRunning)}), "8002 ");
}

TEST(ServerSearch, OnlyAnAbsentCurrentFolderLeadsToTheDefault) {
  for (const FolderState state : {FolderState::kStarting, FolderState::kStopped, FolderState::kUnusable})
    EXPECT_EQ(search_outcome({}, {folder_server(state)}), "stator: refused");
  ServiceOptions named;
  named.data_dir = "./stator-data";
  EXPECT_EQ(search_outcome(named, {folder_server(FolderState::kAbsent)}), "stator: refused");
}

}  // namespace
}  // namespace stator::cli
