// Goal: requests are counted once, their series begin at 0, and there are few series whatever names clients send.
#include "monitoring/request_counts.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cmath>
#include <map>
#include <random>

#include "monitoring/table_capacity.h"

namespace stator::monitoring {
namespace {

class RequestCountsTest : public testing::Test {
 protected:
  void put(std::string_view table, RequestOutcome outcome = RequestOutcome::kSuccess) {
    counts_.add(put_, outcome, 0.25, {&table, 1});
  }
  void set_tables(const std::vector<std::string>& names) {
    counts_.set_tables(std::vector<std::string_view>(names.begin(), names.end()));
  }
  std::string text() {
    Scrape scrape(Scrape::Form::kText);
    counts_.collect(scrape);
    std::string text;
    scrape.append_to(text);
    return text;
  }
  std::map<std::string, double> requests_by_table() {
    Scrape scrape(Scrape::Form::kFamilies);
    counts_.collect(scrape);
    std::vector<prometheus::MetricFamily> families;
    scrape.move_to(families);
    std::map<std::string, double> requests;
    for (const auto& series : std::ranges::find(families, "stator_table_requests_total", &prometheus::MetricFamily::name)->metric)
      requests[series.label.at(1).value] += series.counter.value;
    return requests;
  }

  RequestCounts counts_;
  const RequestCounts::OperationId put_ = counts_.add_operation("PutItem", true);
};

TEST_F(RequestCountsTest, SeriesBeginAtZero) {
  counts_.add_operation("ListTables", false);
  set_tables({"orders"});
  const std::string scraped = text();
  for (const char* line : {R"(stator_requests_total{operation="ListTables"} 0)",
                           R"(stator_request_errors_total{class="system",operation="PutItem"} 0)",
                           R"(stator_table_requests_total{operation="PutItem",table="orders"} 0)",
                           R"(stator_table_errors_total{class="user",operation="PutItem",table="orders"} 0)"})
    EXPECT_THAT(scraped, testing::HasSubstr(std::string(line) + "\n"));
}

TEST_F(RequestCountsTest, EachOutcomeHasItsSeries) {
  using enum RequestOutcome;
  for (const auto outcome : {kSuccess, kSuccess, kUserError, kSystemError, kThrottled, kConditionFailed}) put("orders", outcome);
  const std::string scraped = text();
  for (const char* line : {R"(stator_table_requests_total{operation="PutItem",table="orders"} 6)",
                           R"(stator_table_errors_total{class="user",operation="PutItem",table="orders"} 1)",
                           R"(stator_table_errors_total{class="system",operation="PutItem",table="orders"} 1)",
                           R"(stator_table_throttled_requests_total{table="orders"} 1)",
                           R"(stator_table_conditional_check_failed_total{table="orders"} 1)",
                           R"(stator_table_successes_total{operation="PutItem",table="orders"} 2)",
                           R"(stator_table_success_seconds_total{operation="PutItem",table="orders"} 0.5)"})
    EXPECT_THAT(scraped, testing::HasSubstr(std::string(line) + "\n"));
}

TEST_F(RequestCountsTest, NamesOfNoTableShareOneSeries) {
  put("orders");
  put("other");
  for (size_t i = 0; i < kTablesTrackedMax + 5; ++i) put("typo" + std::to_string(i));
  set_tables({"orders", "other"});
  EXPECT_THAT(requests_by_table(),
              testing::ElementsAre(testing::Pair("orders", 1), testing::Pair("other", kTablesTrackedMax + 6)));
  set_tables({});
  EXPECT_THAT(requests_by_table(), testing::ElementsAre(testing::Key("other")));
}

TEST_F(RequestCountsTest, TheBusiestTablesAreShownAndNothingIsCountedTwice) {
  std::vector<std::string> tables;
  for (size_t i = 0; i < 3 * kTableSeriesMax; ++i) tables.push_back("t" + std::to_string(i));
  std::mt19937 random(1);
  std::map<std::string, double> last;
  double sent = 0, seen = 0;
  for (int scrape = 0; scrape < 20; ++scrape) {
    const std::string& busiest = tables[random() % tables.size()];
    for (int i = 0; i < 200; ++i, sent += 2) put(busiest), put(tables[random() % tables.size()]);
    set_tables(tables);
    const auto shown = requests_by_table();
    EXPECT_EQ(shown.size(), kTableSeriesMax + 1);
    EXPECT_TRUE(shown.contains(busiest));
    for (const auto& [table, requests] : shown) {
      EXPECT_GE(requests, last[table]);
      seen += requests - std::exchange(last[table], requests);
    }
    EXPECT_EQ(seen, sent);
  }
}

TEST(Scrape, EscapesLabelsAndWritesUnknownValues) {
  Scrape scrape(Scrape::Form::kText);
  auto& samples = scrape.gauges("x", "Help.", {"group"});
  scrape.counters("without_series", "Help.", {});
  samples.add({"a\"b\\c\nd"}, 100000);
  samples.add({"e"}, std::nan(""));
  std::string text;
  scrape.append_to(text);
  EXPECT_EQ(text, "# HELP x Help.\n# TYPE x gauge\nx{group=\"a\\\"b\\\\c\\nd\"} 100000\nx{group=\"e\"} NaN\n");
}

}  // namespace
}  // namespace stator::monitoring
