// Goal: each event is a whole line in one of the audit log's files, or is counted as dropped.
#include "monitoring/audit_log.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>

namespace stator::monitoring {
namespace {

class AuditLogTest : public ::testing::Test {
 protected:
  AuditLogTest() { std::filesystem::create_directories(folder_); }
  ~AuditLogTest() override { std::filesystem::remove_all(folder_); }

  size_t lines_with(const std::string& text, const std::string& suffix = "") const {
    std::ifstream file(path_ + suffix);
    size_t count = 0;
    for (std::string line; std::getline(file, line);) count += line.find(text) != std::string::npos ? 1 : 0;
    return count;
  }

  const std::filesystem::path folder_ = std::filesystem::temp_directory_path() / ("stator-audit-" + std::to_string(getpid()));
  const std::string path_ = folder_ / "audit.log";
  AuditOptions options_{.level = AuditOptions::Level::kAll, .path = path_};
};

TEST_F(AuditLogTest, AFullBufferDropsRequestsButTakesCommands) {
  constexpr size_t kSent = 100;
  options_.buffer_bytes_max = 1000;
  AuditLog log(options_);
  for (size_t i = 0; i < kSent; ++i) log.allowed({.action = "put"});
  log.command({.action = "remove"});
  ASSERT_TRUE(log.start(false).ok());
  log.stop();
  const uint64_t dropped = log.dropped(AuditLog::Drop::kBufferFull);
  EXPECT_GT(dropped, 0U);
  EXPECT_EQ(lines_with("put") + dropped, kSent);
  EXPECT_EQ(lines_with("remove"), 1U);
  EXPECT_EQ(lines_with(R"("reason":"buffer_full","dropped":)" + std::to_string(dropped) + "}"), 1U);
}

TEST_F(AuditLogTest, WhatCannotBeWrittenIsCountedInTheFileLater) {
  AuditLog log(options_);
  std::filesystem::remove(folder_);
  log.allowed({.action = "put"});
  ASSERT_TRUE(log.start(false).ok());
  log.stop();
  EXPECT_EQ(log.dropped(AuditLog::Drop::kWriteFailed), 1U);
  std::filesystem::create_directories(folder_);
  ASSERT_TRUE(log.start(false).ok());
  log.stop();
  EXPECT_EQ(lines_with(R"("reason":"write_failed","dropped":1})"), 1U);
}

TEST_F(AuditLogTest, AClientCannotForgeALine) {
  AuditLog log(options_);
  log.allowed({.resource = "a\"\n\xff"});
  ASSERT_TRUE(log.start(false).ok());
  log.stop();
  EXPECT_EQ(lines_with(R"("resource":"a\u0022\u000a\u00ff","outcome":"allowed"})"), 1U);
}

TEST_F(AuditLogTest, StrangersGetShortLinesAndFewBytesAndHideNoUser) {
  constexpr size_t kSent = 50;
  options_.refusal_burst_bytes = 2000;
  options_.stranger_bytes_per_second = 0;
  AuditLog log(options_);
  const std::string quotes(10'000, '"');
  for (size_t i = 0; i < kSent; ++i)
    log.refused(AuditLog::Refused::kStranger, {.key = quotes, .action = quotes, .error = "Stranger"});
  log.refused(AuditLog::Refused::kUser, {.user = "alice"});
  ASSERT_TRUE(log.start(false).ok());
  log.stop();
  EXPECT_LT(std::filesystem::file_size(path_), 3000U);
  EXPECT_GT(lines_with("Stranger"), 1U);
  EXPECT_EQ(lines_with("Stranger") + log.dropped(AuditLog::Drop::kRateLimit), kSent);
  EXPECT_EQ(lines_with("alice"), 1U);
}

TEST_F(AuditLogTest, FilesAreRotatedAndTheOldestGoes) {
  RotatedFile file(path_, 10, 2);
  for (const char* line : {"first\n", "second\n", "third\n", "fourth\n"}) ASSERT_TRUE(file.append(line, false).ok());
  EXPECT_EQ(lines_with("fourth") + lines_with("third", ".1") + lines_with("second", ".2"), 3U);
  EXPECT_FALSE(std::filesystem::exists(path_ + ".3"));
}

TEST_F(AuditLogTest, AFileThatWasMovedAwayIsReplacedAndHalfALineIsEnded) {
  RotatedFile file(path_, 1000, 2);
  ASSERT_TRUE(file.append("first\n", false).ok());
  std::filesystem::rename(path_, path_ + ".moved");
  std::ofstream(path_) << "half";
  ASSERT_TRUE(file.append("second\n", true).ok());
  EXPECT_EQ(lines_with("second"), 1U);
  EXPECT_EQ(lines_with("halfsecond"), 0U);
}

}  // namespace
}  // namespace stator::monitoring
