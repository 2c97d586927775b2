// Goal: staged changes read like real ones, leave the disk alone until the commit, and give it the same files then.
#include "storage/files/env_staged.h"

#include <algorithm>
#include <random>

#include "storage/files/durable_file.h"
#include "tests/unit/storage/fixtures.h"

namespace stator::storage {
namespace {

std::map<std::string, std::string> folder_contents(FileSystem& files, const std::string& folder) {
  std::vector<std::string> names;
  EXPECT_TRUE(files.GetChildren(folder, &names).ok());
  std::map<std::string, std::string> contents;
  for (const std::string& name : names) {
    if (name.starts_with('.')) continue;
    EXPECT_TRUE(leveldb::ReadFileToString(&files, std::string(folder).append("/").append(name), &contents[name]).ok());
  }
  return contents;
}

// Returns which of the calls succeeded.
std::string change_at_random(FileSystem& files, uint64_t seed) {
  std::mt19937_64 random(seed);
  const auto name = [&] { return "/d/" + std::to_string(random() % 5); };
  std::string outcomes;
  for (int step = 0; step < 12; ++step) {
    const std::string first = name();
    const std::string second = name();
    const uint64_t kind = random() % 3;
    bool done = true;
    if (kind == 0) done = write_durably(files, first, std::to_string(random())).ok();
    if (kind == 1) done = files.RemoveFile(first).ok();
    if (kind == 2 && first != second) done = files.RenameFile(first, second).ok();
    outcomes += done ? 'y' : 'n';
  }
  return outcomes;
}

TEST(StagedFiles, BehaveAsTheDiskDoesAndChangeItOnlyAtTheCommit) {
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    SCOPED_TRACE(seed);
    FaultyFileSystem direct;
    FaultyFileSystem disk;
    for (FileSystem* files : {&direct, &disk}) {
      ASSERT_TRUE(files->CreateDir("/d").ok());
      change_at_random(*files, seed + 1000);
    }
    const auto before = folder_contents(disk, "/d");
    StagedFiles staged(disk);
    ASSERT_EQ(change_at_random(direct, seed), change_at_random(staged, seed));
    ASSERT_EQ(folder_contents(direct, "/d"), folder_contents(staged, "/d"));
    ASSERT_EQ(before, folder_contents(disk, "/d"));
    ASSERT_TRUE(staged.commit().ok());
    ASSERT_EQ(folder_contents(direct, "/d"), folder_contents(disk, "/d"));
  }
}

TEST(StagedFiles, OpenFilesGoOnAfterTheBoundForcesTheCommit) {
  FaultyFileSystem disk;
  StagedFiles staged(disk);
  staged.commit_after(6);
  leveldb::WritableFile* raw_out = nullptr;
  leveldb::RandomAccessFile* raw_in = nullptr;
  ASSERT_TRUE(staged.CreateDir("/d").ok() && staged.NewWritableFile("/d/log", &raw_out).ok());
  const std::unique_ptr<leveldb::WritableFile> out(raw_out);
  ASSERT_TRUE(out->Append("one").ok() && out->Sync().ok() && staged.NewRandomAccessFile("/d/log", &raw_in).ok());
  const std::unique_ptr<leveldb::RandomAccessFile> in(raw_in);
  EXPECT_TRUE(disk.files().empty());
  ASSERT_TRUE(out->Append("two").ok() && out->Append("three").ok() && out->Flush().ok());
  EXPECT_EQ("onetwothree", disk.contents("/d/log"));
  std::string scratch(8, '\0');
  leveldb::Slice read;
  ASSERT_TRUE(in->Read(3, scratch.size(), &read, scratch.data()).ok());
  EXPECT_EQ("twothree", read.ToString());
}

TEST(StagedFiles, LargeFilesWaitOnTheDiskAndLeaveNothingWithoutACommit) {
  const std::string large(1'000'000, 'x');
  for (const bool commits : {false, true}) {
    FaultyFileSystem disk;
    ASSERT_TRUE(disk.CreateDir("/d").ok());
    const std::map<std::string, std::string> expected{{"000005.ldb", large}, {"replaced", large}};
    {
      StagedFiles staged(disk);
      staged.spill_large_files();
      ASSERT_OK(write_durably(staged, "/d/replaced", large));
      ASSERT_TRUE(leveldb::WriteStringToFile(&staged, large, "/d/000005.ldb").ok());
      EXPECT_EQ(2U, disk.files().size());
      EXPECT_TRUE(expected == folder_contents(staged, "/d"));
      ASSERT_TRUE(!commits || (staged.commit().ok() && disk.sync_directory("/d").ok() && disk.sync_directory("/").ok()));
    }
    if (commits) disk.crash(CrashKind::kDropAll);
    EXPECT_TRUE(commits ? expected == folder_contents(disk, "/d") : disk.files().empty());
  }
}

TEST(StagedFiles, StartsThatAreKilledDoNotFillTheDisk) {
  FaultyFileSystem disk;
  ASSERT_TRUE(disk.CreateDir("/d").ok());
  for (int start = 0; start < 3; ++start) {
    {
      StagedFiles staged(disk);
      staged.spill_large_files();
      ASSERT_OK(write_durably(staged, "/d/file", std::string(1'000'000, 'x')));
      disk.plan({.die_at = 1});
    }
    disk.crash(CrashKind::kProcess);
    EXPECT_EQ(1U, disk.files().size());
  }
}

TEST(StagedFiles, NothingCountsAsSyncedAfterAFailedCommit) {
  FaultyFileSystem disk;
  ASSERT_TRUE(disk.CreateDir("/d").ok());
  StagedFiles staged(disk);
  ASSERT_OK(write_durably(staged, "/d/file", "contents"));
  disk.plan({.capacity_bytes = 1});
  EXPECT_FALSE(staged.commit().ok());
  disk.plan({});
  EXPECT_FALSE(staged.commit().ok());
  EXPECT_CODE(ErrorCode::kNoSpace, write_durably(staged, "/d/other", "contents"));
}

}  // namespace
}  // namespace stator::storage
