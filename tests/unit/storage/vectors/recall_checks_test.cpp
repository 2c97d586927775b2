// Goal: few searches are checked, yet the breadth follows what each kind of query needs, and the recall is measured truly.

#include "storage/vectors/recall_checks.h"

#include <gtest/gtest.h>

#include "storage/vectors/measured_recall.h"

namespace stator::storage {
namespace {

struct CheckedSearches {
  // Returns the recall that the clients receive.
  double run(int searches, const RecallChecks::Query& query, const RecallChecks::Misses& misses) {
    double missed = 0;
    for (int i = 0; i < searches; ++i) {
      last = checks.plan(query, vectors);
      if (last.checks) {
        ++checked;
        checks.record(query, misses);
        measured.add({misses.at(last.doublings), last.unchecked});
      } else {
        missed += misses.at(last.doublings);
      }
    }
    return 1 - (missed / searches);
  }

  uint64_t vectors = 10'000;
  RecallChecks checks;
  RecallChecks::Plan last;
  MeasuredRecall measured;
  uint64_t checked = 0;
};

TEST(RecallChecks, AddFewDistancesToASearchOfAnySize) {
  constexpr int kSearches = 2'000'000;
  for (const uint64_t vectors : {10'000, 300'000}) {
    CheckedSearches searches;
    searches.vectors = vectors;
    const double recall = searches.run(kSearches, {}, {0.01});
    EXPECT_LT(searches.checked * vectors / kSearches, 64U);
    EXPECT_EQ(searches.last.doublings, 0U);
    EXPECT_NEAR(searches.measured.value().value_or(0), recall, 0.001);
  }
}

TEST(RecallChecks, WidenANewKindOfQueryAtOnceAndNoOther) {
  CheckedSearches searches;
  searches.run(10'000, {}, {});
  for (const RecallChecks::Query query : {RecallChecks::Query{.remoteness = 10}, {.filtered = true}}) {
    EXPECT_EQ(searches.run(100, query, {0.5, 0.1}), 1);
    EXPECT_EQ(searches.last.doublings, 2U);
  }
  searches.run(1, {}, {});
  EXPECT_EQ(searches.last.doublings, 0U);
}

TEST(RecallChecks, FallBackWhenQueriesChangeAndReturnLater) {
  CheckedSearches searches;
  searches.run(10'000, {}, {});
  RecallChecks::Misses hopeless;
  hopeless.fill(0.3);
  hopeless.back() = 0;
  searches.run(700, {}, hopeless);
  EXPECT_EQ(searches.last.doublings, RecallChecks::kExact);
  EXPECT_LT(searches.measured.value().value_or(1), 1);
  searches.run(100'000, {}, {});
  EXPECT_EQ(searches.last.doublings, 0U);

  searches.checks.restart();
  EXPECT_EQ(searches.run(100, {}, hopeless), 1);
}

}  // namespace
}  // namespace stator::storage
