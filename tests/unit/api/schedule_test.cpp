// Goal: a schedule's times are those that the service's user guide gives to its expressions, in any time zone.
#include "api/scaling/schedule.h"

#include <gtest/gtest.h>

#include <limits>
#include <vector>

#include "api/scaling/zone_files.h"
#include "model/calendar.h"

namespace stator::api {
namespace {

constexpr int64_t kMinute = 60, kHour = 3'600, kDay = 86'400;
constexpr int64_t kThursday = 1'766'534'400 + 365 * kDay;  // 2026-12-24T00:00:00Z

// Whether it is due within the minute that ends `at` seconds after the beginning of that day.
bool due(std::string_view text, int64_t at) {
  const auto schedule = Schedule::parse(text);
  EXPECT_TRUE(schedule.ok()) << text;
  return schedule.ok() && schedule->is_due(kThursday + at - kMinute, kThursday + at);
}

TEST(Schedule, Once) {
  EXPECT_TRUE(due("at(2026-12-24T08:30:00)", 8 * kHour + 30 * kMinute));
  EXPECT_FALSE(due("at(2026-12-24T08:30:00)", 8 * kHour + 31 * kMinute));
  EXPECT_FALSE(due("at(2026-12-24T08:30:00)", 8 * kHour));
}

TEST(Schedule, EverySoOften) {
  const auto schedule = Schedule::parse("rate(5 minutes)");
  EXPECT_FALSE(schedule->is_due(1'000, 1'299));
  EXPECT_TRUE(schedule->is_due(1'000, 1'300));
  EXPECT_TRUE(Schedule::parse("rate(1 day)")->is_due(0, kDay));
}

TEST(Schedule, ByTheClock) {
  EXPECT_TRUE(due("cron(0 8 * * ? *)", 8 * kHour));
  EXPECT_FALSE(due("cron(0 8 * * ? *)", 9 * kHour));
  EXPECT_TRUE(due("cron(0/15 * ? * MON-FRI *)", 3 * kHour + 45 * kMinute));
  EXPECT_FALSE(due("cron(0/15 * ? * MON-FRI *)", 2 * kDay + 3 * kHour)) << "a Saturday";
  EXPECT_TRUE(due("cron(0 0 24 dec ? 2026)", 0));
  EXPECT_FALSE(due("cron(0 0 24 12 ? 2027)", 0));
  EXPECT_TRUE(due("cron(10,20 5-7 * * thu,sat *)", 6 * kHour + 20 * kMinute));
}

TEST(Schedule, RangesWrapAround) {
  for (int hour = 0; hour < 24; ++hour) {
    EXPECT_EQ(due("cron(0 22-3 * * ? *)", hour * kHour), hour >= 22 || hour <= 3) << hour;
    EXPECT_EQ(due("cron(0 21-3/2 * * ? *)", hour * kHour), hour == 21 || hour == 23 || hour == 1 || hour == 3) << hour;
  }
  for (int day = 0; day < 7; ++day) EXPECT_EQ(due("cron(0 0 ? * SAT-SUN *)", day * kDay), day == 2 || day == 3) << day;
  EXPECT_TRUE(due("cron(0 0 1 NOV-JAN ? *)", 8 * kDay));
}

// The minutes of a UTC day at which the schedule comes due, if it is polled every minute.
std::vector<int64_t> due_minutes(std::string_view text, std::string_view zone_name, const model::CivilTime& day) {
  const auto schedule = Schedule::parse(text);
  const TimeZone zone = TimeZone::find(zone_name).value();
  std::vector<int64_t> minutes;
  for (int64_t minute = 0; minute < kDay / kMinute; ++minute) {
    const int64_t now = model::to_unix_seconds(day) + minute * kMinute;
    if (schedule->is_due(now - kMinute, now, zone)) minutes.push_back(minute);
  }
  return minutes;
}

TEST(Schedule, TimesAreLocal) {
  using Minutes = std::vector<int64_t>;
  EXPECT_EQ(due_minutes("cron(0 8 * * ? *)", "America/New_York", {2026, 1, 15}), Minutes{13 * 60});
  EXPECT_EQ(due_minutes("cron(0 8 * * ? *)", "America/New_York", {2026, 7, 15}), Minutes{12 * 60});
  EXPECT_EQ(due_minutes("cron(0 8 * * ? *)", "America/New_York", {2100, 7, 15}), Minutes{12 * 60});
  EXPECT_EQ(due_minutes("cron(0 8 * * ? *)", "Etc/GMT+9", {2026, 7, 15}), Minutes{17 * 60});
  EXPECT_EQ(due_minutes("at(2026-12-24T08:00:00)", "Asia/Kathmandu", {2026, 12, 24}), Minutes{2 * 60 + 15});
  EXPECT_EQ(due_minutes("cron(0 8 ? * FRI *)", "Asia/Tokyo", {2026, 12, 24}), Minutes{23 * 60}) << "still Thursday in UTC";
}

TEST(Schedule, SkippedAndRepeatedTimesAreDueOnce) {
  using Minutes = std::vector<int64_t>;
  // The clocks jump from 02:00 to 03:00 at 07:00 UTC, and go back from 02:00 to 01:00 at 06:00 UTC.
  EXPECT_EQ(due_minutes("cron(30 2 * * ? *)", "America/New_York", {2026, 3, 8}), Minutes{7 * 60});
  EXPECT_EQ(due_minutes("cron(30 1 * * ? *)", "America/New_York", {2026, 11, 1}), Minutes{5 * 60 + 30});
  EXPECT_EQ(due_minutes("at(2026-11-01T01:00:00)", "America/New_York", {2026, 11, 1}), Minutes{5 * 60});
}

TEST(Schedule, ZonesAreFoundByTheirExactNamesOnly) {
  EXPECT_GT(zone_files().size(), 590u);
  for (const char* name : {"US/Eastern", "Asia/Calcutta", "EST5EDT"}) EXPECT_TRUE(TimeZone::find(name)) << name;
  for (const ZoneFile& file : zone_files()) EXPECT_TRUE(TimeZone::find(file.name)) << file.name;
  for (const char* name : {"", "Europe", "europe/lisbon", "localtime", "Etc/../UTC", "Fixed/UTC+01:00:00"})
    EXPECT_FALSE(TimeZone::find(name)) << name;
}

TEST(Schedule, TakesAnyTimes) {
  constexpr int64_t kMin = std::numeric_limits<int64_t>::min(), kMax = std::numeric_limits<int64_t>::max();
  const TimeZone zone = TimeZone::find("Pacific/Kiritimati").value();
  for (const char* text :
       {"rate(2147483647 days)", "at(9999-01-01T00:00:00)", "cron(0 0 1 1 ? 1970)", "cron(59 23 31 12 ? 2199)"}) {
    EXPECT_TRUE(Schedule::parse(text)->is_due(kMin, kMax, zone)) << text;
    EXPECT_FALSE(Schedule::parse(text)->is_due(kMax, kMin, zone)) << text;
    EXPECT_FALSE(Schedule::parse(text)->is_due(kMax - 1, kMax, zone)) << text;
    EXPECT_FALSE(Schedule::parse(text)->is_due(kMin, kMin + 1, zone)) << text;
  }
  EXPECT_FALSE(Schedule::parse("cron(* * 30 FEB ? *)")->is_due(kMin, kMax));
}

TEST(Schedule, WhatWasMissedIsDue) {
  const auto weekly = Schedule::parse("cron(0 8 ? * MON *)");
  EXPECT_TRUE(weekly->is_due(kThursday - 5 * kDay, kThursday)) << "nobody looked on Monday";
  EXPECT_FALSE(weekly->is_due(kThursday - 2 * kDay, kThursday));
}

TEST(Schedule, MistakesAreTold) {
  for (const char* text : {"", "at()", "at(2026-02-30T00:00:00)", "at(2026-12-24)", "rate(0 minutes)", "rate(5 weeks)",
                           "cron(* * * * *)", "cron(60 * * * ? *)", "cron(0 8 L * ? *)", "cron(0 8 * * MON#2 *)",
                           "every(5 minutes)", "cron(0 0 * * ? 2030-2027)", "cron(0 24-3 * * ? *)", "cron(0 0 5-0 * ? *)"})
    EXPECT_FALSE(Schedule::parse(text).ok()) << text;
}

}  // namespace
}  // namespace stator::api
