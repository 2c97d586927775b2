// Goal: a node that wipes its damaged folder comes back as the one it was, wherever its process is killed meanwhile.
#include "server/serve/replace_store.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "storage/files/cluster_file.h"
#include "storage/files/layout.h"
#include "tests/faulty_files/env_faulty.h"

namespace stator::server {
namespace {

const std::string kFolder = "/data";

storage::ClusterFile cluster_of_three() {
  storage::ClusterFile file;
  file.node = model::NodeId(2);
  file.metadata_replica = model::ReplicaId(2);
  for (uint64_t id = 1; id <= 3; ++id) {
    model::NodeIdentity& member = file.members.emplace_back();
    member.id = model::NodeId(id);
    member.metadata_replica = model::ReplicaId(id);
    member.link_address = "127.0.0.1:820" + std::to_string(id);
  }
  return file;
}

// As the next process begins; it was told of no node, and not who it is.
StoreReplaced start(storage::FileSystem& files, ServeConfig& config) {
  config = ServeConfig();
  config.data_dir = kFolder;
  config.cluster.emplace();
  std::vector<model::ReplicaId> replaced;
  return replace_damaged_store(files, config, "test", nullptr, replaced);
}

TEST(ReplaceStore, ItsNumberAndTheOthersOutliveAWipeThatIsInterruptedAnywhere) {
  for (uint64_t die_at = 1;; ++die_at) {
    SCOPED_TRACE("operation " + std::to_string(die_at));
    storage::FaultyFileSystem files(die_at);
    bool done = false;
    {
      auto folder = storage::DataFolder::open(files, kFolder);
      ASSERT_TRUE(folder.ok()) << folder.error().text();
      ASSERT_TRUE(storage::write_cluster_file(files, kFolder, cluster_of_three()).ok());
      ASSERT_TRUE(storage::keep_former_cluster(files, kFolder, cluster_of_three()).ok());
      files.plan({.die_at = die_at});
      done = (*folder)->wipe().ok();
    }
    files.crash(die_at % 2 ? storage::CrashKind::kDropAll : storage::CrashKind::kTorn);
    ServeConfig config;
    const StoreReplaced outcome = start(files, config);
    auto current = storage::read_cluster_file(files, kFolder);
    ASSERT_TRUE(current.ok()) << current.error().text();
    if (current->has_value()) {
      ASSERT_FALSE(done);
      EXPECT_EQ(outcome, StoreReplaced::kSound) << "the wipe had not begun";
      continue;
    }
    EXPECT_EQ(outcome, StoreReplaced::kWiped);
    EXPECT_EQ(config.cluster->node_id, 2u);
    EXPECT_EQ(config.cluster->join, (std::vector<std::string>{"127.0.0.1:8201", "127.0.0.1:8203"}));
    if (!done) continue;
    ASSERT_TRUE(storage::write_cluster_file(files, kFolder, cluster_of_three()).ok());  // it is back
    EXPECT_EQ(start(files, config), StoreReplaced::kSound);
    EXPECT_FALSE(storage::read_former_cluster(files, kFolder)->has_value());
    break;
  }
}

}  // namespace
}  // namespace stator::server
