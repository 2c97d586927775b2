// Goal: a listing of a folder on the disk is complete, or fails.
#include "archive/folder_store.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

namespace stator::archive {
namespace {

class DiskWithOneFailedListing final : public storage::FileSystem {
 public:
  DiskWithOneFailedListing() : FileSystem(leveldb::Env::Default()) {}
  leveldb::Status sync_directory(const std::string&) override { return {}; }
  leveldb::Status GetChildren(const std::string& name, std::vector<std::string>* children) override {
    return listings_left-- == 0 ? leveldb::Status::IOError(name, "injected") : target()->GetChildren(name, children);
  }

  int listings_left = -1;
};

void expect_complete_or_failed(const std::string& folder, FolderStore::Names kind, const std::vector<std::string>& expected) {
  const auto disk = std::make_shared<DiskWithOneFailedListing>();
  for (int failing = 0; disk->listings_left < 0; ++failing) {
    disk->listings_left = failing;
    const auto names = FolderStore(disk, folder, kind).list("a");
    EXPECT_TRUE(disk->listings_left < 0 ? !names.ok() : *names == expected) << "call " << failing << " was to fail";
  }
}

TEST(FolderStoreOnDisk, EachFailedCallFailsTheListing) {
  const std::string folder = ::testing::TempDir() + "folder-store-" + std::to_string(::getpid());
  ASSERT_TRUE(FolderStore(storage::disk_file_system(), folder).put("a/b/1.json", "one"));
  std::ofstream(folder + "/a/stray") << "text";
  std::filesystem::create_symlink("loop", folder + "/a/loop");
  expect_complete_or_failed(folder, FolderStore::Names::kOfArchive, {"a/b/1.json"});
  expect_complete_or_failed(folder, FolderStore::Names::kAny, {"a/b/1.json", "a/loop", "a/stray"});
  std::filesystem::remove_all(folder);
}

}  // namespace
}  // namespace stator::archive
