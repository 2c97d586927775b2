// Goal: a write to the store waits while the disk is full, until it is told to give up. /dev/full is such a disk.
#include "storage/files/env_waiting.h"

#include <gtest/gtest.h>

namespace stator::storage {
namespace {

int waits_of_a_write(const std::string& prefix, bool waiting) {
  int waits = 0;
  WaitingDisk disk(prefix, [&] { disk.set_waiting(++waits < 2); });
  disk.set_waiting(waiting);
  leveldb::WritableFile* opened = nullptr;
  if (!disk.NewAppendableFile("/dev/full", &opened).ok()) return -1;
  const std::unique_ptr<leveldb::WritableFile> file(opened);
  EXPECT_TRUE(file->Append("buffered").ok());
  EXPECT_NE(file->Flush().ToString().find("No space left"), std::string::npos);
  return waits;
}

TEST(WaitingDisk, OnlyTheStoreOfARunningNodeWaits) {
  EXPECT_EQ(waits_of_a_write("/dev/", true), 2);
  EXPECT_EQ(waits_of_a_write("/dev/", false), 0);
  EXPECT_EQ(waits_of_a_write("/data/", true), 0);
}

}  // namespace
}  // namespace stator::storage
