// Replacing a file leaves the old contents or the new ones, and no other file.
#include "os/durable_file.h"

#include <gtest/gtest.h>

#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>

namespace stator::os {
namespace {

class DurableFile : public testing::Test {
 protected:
  using Files = std::map<std::string, std::string>;

  void SetUp() override { ASSERT_NE(::mkdtemp(folder_.data()), nullptr); }
  void TearDown() override { std::filesystem::remove_all(folder_); }

  std::string path() const { return folder_ + "/file"; }
  Files files() const {
    Files found;
    for (const auto& entry : std::filesystem::directory_iterator(folder_))
      std::ifstream(entry.path()) >> found[entry.path().filename()];
    return found;
  }
  void die_while_writing() const {
    FileReplacement file(path());
    if (!file.open(kUsualFileMode) && !write_all(file.descriptor(), "new")) (void)std::raise(SIGKILL);
  }

 private:
  std::string folder_ = testing::TempDir() + "stator-durable-XXXXXX";
};

TEST_F(DurableFile, ReplacesContentsModeAndLeftover) {
  ASSERT_FALSE(replace_file(path(), "old"));
  std::ofstream(path() + ".unfinished") << "leftover";
  ASSERT_FALSE(replace_file(path(), "new", kOwnerOnlyMode));
  EXPECT_EQ(files(), (Files{{"file", "new"}}));
  EXPECT_EQ(static_cast<mode_t>(std::filesystem::status(path()).permissions()), kOwnerOnlyMode);
}

TEST_F(DurableFile, AKillLeavesNothingBehind) {
  ASSERT_FALSE(replace_file(path(), "old"));
  EXPECT_EXIT(die_while_writing(), testing::KilledBySignal(SIGKILL), "");
  EXPECT_EQ(files(), (Files{{"file", "old"}}));
}

TEST_F(DurableFile, AFailureNamesItsCauseAndLeavesNothingBehind) {
  EXPECT_EQ(replace_file(path() + "/below", "new"), std::errc::no_such_file_or_directory);
  std::filesystem::create_directory(path());
  EXPECT_EQ(replace_file(path(), "new"), std::errc::is_a_directory);
  EXPECT_EQ(files(), (Files{{"file", ""}}));
}

}  // namespace
}  // namespace stator::os
