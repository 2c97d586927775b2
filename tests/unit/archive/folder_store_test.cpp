// Goal: a listing of a folder on the disk is complete, or fails.
#include "archive/folder_store.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

namespace stator::archive {
namespace {

TEST(FolderStoreOnDisk, ASubfolderThatCannotBeListedFailsTheListing) {
  const std::string folder = ::testing::TempDir() + "folder-store-" + std::to_string(::getpid());
  FolderStore archive(storage::disk_file_system(), folder);
  const FolderStore bucket(storage::disk_file_system(), folder, FolderStore::Names::kAny);
  ASSERT_TRUE(archive.put("a/b/1.json", "one"));
  std::ofstream(folder + "/a/stray") << "text";
  EXPECT_THAT(*archive.list("a"), ::testing::ElementsAre("a/b/1.json"));
  EXPECT_THAT(*bucket.list("a"), ::testing::ElementsAre("a/b/1.json", "a/stray"));
  EXPECT_TRUE(bucket.list("a/stray/")->empty());

  std::filesystem::create_symlink("loop", folder + "/a/loop");  // unlike a missing right, this stops root too
  EXPECT_FALSE(archive.list("a"));
  EXPECT_FALSE(bucket.list("a"));
  EXPECT_TRUE(bucket.list("a/b"));
  std::filesystem::remove_all(folder);
}

}  // namespace
}  // namespace stator::archive
