// Goal: searches of a set agree with an exact model, through changes, rebuilds and saved graphs.

#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <functional>
#include <map>

#include "model/digest.h"
#include "storage/vectors/vector_set.h"
#include "tests/unit/storage/vectors/vector_testing.h"

namespace stator::storage {
namespace {

class VectorSetTest : public testing::TestWithParam<model::DistanceFunction> {
 protected:
  struct Stored {
    std::vector<float> vector;
    model::Item attributes;
  };
  static model::Item tagged(int64_t tag) { return {{"tag", model::AttributeValue::n(tag)}}; }

  void SetUp() override { reload(); }
  // As after a restart.
  void reload() {
    set_.reset();
    space_ = std::make_unique<VectorSpace>(*test_vector_index(dimensions_, GetParam()).vector, 100);
    set_ = std::make_unique<VectorSet>(*space_);
    for (const auto& [key, stored] : model_) put(key, stored);
  }
  void put(const std::string& key, const Stored& stored, VectorPrecision precision = VectorPrecision::kBytes) {
    set_->put(key, VectorRow::of(*space_, stored.vector, stored.attributes, precision));
    model_[key] = stored;
  }
  // Like an embedding, it varies in fewer directions than it has dimensions.
  std::vector<float> draw() {
    std::vector<float> vector = random_.next(directions_);
    while (vector.size() < dimensions_) vector.push_back(-vector[vector.size() - directions_]);
    return vector;
  }
  // Tag 1 has about half of the entries, and tag 2 a hundredth.
  void put(size_t number) { put(std::to_string(number), {draw(), tagged(number % 100 == 1 ? 2 : random_.below(2))}); }
  void erase(size_t number) {
    set_->erase(std::to_string(number));
    model_.erase(std::to_string(number));
  }
  void build(size_t steps = SIZE_MAX) {
    if (set_->needs_new_graph()) set_->renew_graph(UINT64_MAX);
    for (; steps != 0 && set_->backlog() != 0; --steps) {
      set_->prepare_graph(*threads_);
      set_->change_graph(*threads_);
    }
  }
  void fill(size_t count) {
    for (size_t i = 0; i < count; ++i) put(i);
    build();
  }

  // Whatever the recall is, all results must be distinct entries that pass the filters, and there must be enough.
  double recall(const model::Item& filters = {}, int searches = 30) {
    double found = 0, expected = 0;
    model::VectorFilter filter;
    if (!filters.empty()) filter = {.kind = model::VectorFilter::Kind::kIn, .values = {filters.find("tag")}};
    by_graph_ = rows_ = 0;
    for (int i = 0; i < searches; ++i) {
      const model::VectorQuery query{query_(), 10, filter};
      const auto rank = [&](const Stored& stored) {
        return model::vector_score(GetParam(), query.vector, stored.vector) *
               (GetParam() == model::DistanceFunction::kDotProduct ? -1 : 1);
      };
      std::vector<double> ranks;
      for (const auto& [key, stored] : model_) {
        if (filters.empty() || filters == stored.attributes) ranks.push_back(rank(stored));
      }
      std::partial_sort(ranks.begin(), ranks.begin() + std::min<size_t>(ranks.size(), 10), ranks.end());
      ranks.resize(std::min<size_t>(ranks.size(), 10));
      const SetCandidates candidates = set_->search({{}, query, 10, {}});
      by_graph_ += candidates.method == VectorSearchMethod::kGraph ? 1.0 / searches : 0;
      rows_ += static_cast<double>(candidates.rows.size()) / searches;
      for (const std::string& key : candidates.crowded) put(key, model_.at(key), VectorPrecision::kFloats);
      EXPECT_GE(candidates.rows.size(), ranks.size());
      KeySet seen;
      size_t near = 0;
      for (const auto& row : candidates.rows) {
        EXPECT_TRUE(seen.insert(row.key).second && (filters.empty() || filters == model_.at(row.key).attributes));
        near += rank(model_.at(row.key)) <= ranks.at(ranks.size() - 1);
      }
      found += static_cast<double>(std::min(near, ranks.size()));
      // A checked search is exact, which would hide a bad graph.
      if (candidates.sample) found -= candidates.sample->missed * static_cast<double>(ranks.size());
      expected += static_cast<double>(ranks.size());
    }
    return expected == 0 ? 1 : found / expected;
  }

  RandomVectors random_;
  uint32_t dimensions_ = 24;
  uint32_t directions_ = 8;
  std::function<std::vector<float>()> query_ = [this] { return draw(); };
  std::optional<BuildThreads> threads_{1};
  std::map<std::string, Stored> model_;
  std::unique_ptr<VectorSpace> space_;
  std::unique_ptr<VectorSet> set_;
  // Averages over the searches of the last recall().
  double by_graph_ = 0;
  double rows_ = 0;
};

TEST_P(VectorSetTest, UsesItsGraphUnlessTheFilterIsSelective) {
  fill(3000);
  for (const model::Item& filters : {model::Item(), tagged(1)}) {
    EXPECT_GE(recall(filters), 0.97);
    EXPECT_GT(by_graph_, 0.5);
    EXPECT_LT(rows_, 15);
  }
  for (const int64_t tag : {2, 3}) {
    EXPECT_EQ(recall(tagged(tag)), 1);
    EXPECT_EQ(by_graph_, 0);
  }
}

// The order of the threads varies, so the limit leaves room.
TEST_P(VectorSetTest, BuildsItsGraphOnSeveralThreads) {
  threads_.emplace(4);
  fill(2000);
  EXPECT_GE(recall(), 0.93);
  const SavedGraph saved = set_->save_graph().value();
  reload();
  set_->restore_graph(saved);
  EXPECT_EQ(set_->backlog(), 0U);
  EXPECT_GE(recall(), 0.93);
}

TEST_P(VectorSetTest, SearchesMoreWidelyInDataWithoutStructure) {
  dimensions_ = directions_ = 96;
  reload();
  fill(2500);
  EXPECT_GE(recall(), 0.97);
}

TEST_P(VectorSetTest, KeepsItsRecallWhenLaterVectorsAreOfOneTopic) {
  dimensions_ = directions_ = 64;
  reload();
  fill(2500);
  const std::vector<float> topic = random_.next(dimensions_);
  for (int i = 0; i < 7500; ++i) {
    std::vector<float> vector = topic;
    std::ranges::copy(random_.next(3, 0.5), vector.begin());
    put("topic" + std::to_string(i), {vector, {}});
  }
  build();
  EXPECT_GE(recall(), 0.97);
}

TEST_P(VectorSetTest, KeepsItsRecallAmongNearlyEqualVectorsAndDenseTopics) {
  directions_ = dimensions_;
  for (const auto& [copies, spread] : {std::pair(40, 1e-4F), {40, 0.1F}, {200, 0.35F}, {1500, 0.05F}}) {
    SCOPED_TRACE(spread);
    model_.clear();
    reload();
    while (model_.size() < 6000) {
      const std::vector<float> topic = draw();
      for (int i = 0; i < copies; ++i) put(std::to_string(model_.size()), {random_.near(topic, spread), {}});
      build();
    }
    const auto saved = decode_saved_graphs(encode_saved_graphs({{"", *set_->save_graph()}}));
    reload();
    set_->restore_graph(saved->at(""));
    EXPECT_EQ(set_->backlog(), 0U);
    EXPECT_GE(recall({}, 40), 0.97);
    EXPECT_TRUE(copies > 40 || by_graph_ > 0.9) << by_graph_;
  }
}

TEST_P(VectorSetTest, FindsTheVariantsOfAVectorThatCannotLinkToAll) {
  dimensions_ = directions_ = 96;
  reload();
  const std::vector<float> original = draw();
  for (int i = 0; i < 20; ++i) put("copy" + std::to_string(i), {original, {}});
  fill(150);
  for (int i = 150; i < 650; ++i) put(std::to_string(i), {random_.near(original, 0.9F), {}});
  build();
  const auto missed = [this] {
    int count = 0;
    for (int i = 150; i < 650; i += 2) {
      const std::string key = std::to_string(i);
      count += set_->search({{}, {model_.at(key).vector, 1, {}}, 1, {}}).rows.front().key != key;
    }
    return count;
  };
  EXPECT_LE(missed(), 10);

  SavedGraph saved = set_->save_graph().value();
  saved.breadth = 0;  // or so small a set might be searched exactly
  reload();
  set_->restore_graph(saved);
  EXPECT_LE(missed(), 10) << "after a restart";

  put("copy0", {original, {}}, VectorPrecision::kFloats);
  build();
  EXPECT_LE(missed(), 10) << "after the original was linked again";

  for (int i = 0; i < 20; ++i) put("copy" + std::to_string(i), {draw(), {}});
  build();
  EXPECT_LE(missed(), 10) << "after the original was replaced";
}

TEST_P(VectorSetTest, FindsPointsThatBecameTwinsByChance) {
  for (const uint32_t directions : {2, 4, 6}) {
    directions_ = directions;
    model_.clear();
    reload();
    fill(3000);
    EXPECT_GE(recall({}, 60), 0.985) << directions;
  }
}

TEST_P(VectorSetTest, KeepsItsRecallForQueriesThatAreUnlikeTheData) {
  directions_ = 12;
  fill(4000);
  query_ = [this] { return random_.near(std::vector<float>(dimensions_, 5), 1); };
  EXPECT_GE(recall(), 0.97);
}

// So few vectors are often searched exactly. tests/faults/test_vector_recall.py checks that a graph serves such queries.
TEST_P(VectorSetTest, KeepsItsRecallForWeightedAndSignedQueries) {
  for (const float spread_of_lengths : {0.0F, 0.5F}) {
    model_.clear();
    reload();
    for (int i = 0; i < 4000; ++i) {
      std::vector<float> vector = draw();
      const float scale = std::exp(random_.next(1, spread_of_lengths)[0]);
      for (float& component : vector) component *= scale;
      vector.back() = random_.near({30}, 2)[0];
      put(std::to_string(i), {vector, tagged(vector.back() < 31 ? 1 : 0)});
    }
    build();
    EXPECT_GE(recall({}, 60), 0.97);
    EXPECT_GE(recall(tagged(1), 60), 0.97);
  }
}

TEST_P(VectorSetTest, SearchesExactlyIfItsGraphMissesAtAnyBreadth) {
  fill(3000);
  SavedGraph saved = set_->save_graph().value();
  for (const SavedGraph::Node& node : saved.nodes) {
    for (uint32_t& link : std::span(saved.links).subspan(node.first_link + 1, saved.links[node.first_link])) {
      if (link % 4 == 0) link = saved.entry_node;  // so a quarter of the nodes cannot be reached
    }
  }
  reload();
  set_->restore_graph(saved);
  EXPECT_LT(recall(), 1);
  EXPECT_GE(recall({}, 100), 0.98);
  EXPECT_LT(by_graph_, 0.2);
}

TEST_P(VectorSetTest, RebuildsOnlyAGraphThatWasLinkedByDotProduct) {
  fill(500);
  SavedGraph saved = decode_saved_graphs(encode_saved_graphs({{"", *set_->save_graph()}})).value().at("");
  set_->restore_graph(saved);
  EXPECT_FALSE(set_->needs_new_graph());
  saved.inverted = false;
  set_->restore_graph(saved);
  EXPECT_EQ(set_->needs_new_graph(), GetParam() == model::DistanceFunction::kDotProduct);
  build();
  EXPECT_FALSE(set_->needs_new_graph());
}

TEST_P(VectorSetTest, KeepsItsRecallWithALargeCommonOffset) {
  query_ = [this] {
    std::vector<float> vector = draw();
    for (float& component : vector) component += 1e4F;
    return vector;
  };
  for (int i = 0; i < 1000; ++i) put(std::to_string(i), {query_(), {}});
  build();
  EXPECT_GE(recall(), 0.97);
}

TEST_P(VectorSetTest, ReusesItsNodesAndKeepsItsRecallUnderSteadyReplacement) {
  fill(1500);
  const uint64_t bytes = set_->bytes() + space_->bytes();
  for (size_t i = 1; i <= 1500; ++i) {
    put(i % 1500);
    if (i % 20 == 0) build();
    if (i % 500 != 0) continue;
    // By dot product, the longest vectors are hubs, whose nodes stay.
    EXPECT_LE(set_->save_graph()->nodes.size(), GetParam() == model::DistanceFunction::kDotProduct ? 1600U : 1520U);
    EXPECT_LE(set_->bytes() + space_->bytes(), bytes + 100'000);
    EXPECT_GE(recall(), 0.97);
  }
  EXPECT_LE(set_->save_graph()->reused_nodes, 750U) << "a worn graph is rebuilt";
}

TEST_P(VectorSetTest, AsksForFloatsWhereBytesAreTooCoarse) {
  query_ = [this, center = draw()] { return random_.near(center, 0.003F); };
  for (int i = 0; i < 1000; ++i) put(std::to_string(i), {query_(), {}});
  build();
  EXPECT_EQ(recall({}, 1), 1);
  EXPECT_GT(rows_, 500);
  recall({}, 3);
  build();
  EXPECT_GE(recall(), 0.97);
  EXPECT_LT(rows_, 100);
}

TEST_P(VectorSetTest, ProposesFewOfManyEqualEntries) {
  const std::vector<float> vector = draw();
  for (int i = 1999; i >= 1000; --i) put(std::to_string(i), {vector, {}});
  KeySet keys;
  for (const auto& row : set_->search({{}, {draw(), 3, {}}, 3, {}}).rows) keys.insert(row.key);
  EXPECT_TRUE(keys.size() < 30 && keys.contains("1000") && keys.contains("1001") && keys.contains("1002"));
}

TEST(VectorSet, TellsApartVectorsWhoseSumsAreEqualAsFloats) {
  VectorSpace space{*test_vector_index(2, model::DistanceFunction::kDotProduct).vector, 1000};
  VectorSet set(space);
  for (int i = 100; i < 200; ++i)
    set.put(std::to_string(i), VectorRow::of(space, {1.7e9F, i / 8.0F}, {}, VectorPrecision::kBytes));
  EXPECT_EQ(set.search({{}, {{1, 1}, 3, {}}, 3, {}}).rows.front().key, "199");
}

TEST_P(VectorSetTest, FollowsRandomChangesAndReturnsAllMemory) {
  constexpr size_t kKeys = 1200;
  std::vector<std::vector<float>> repeated{std::vector<float>(dimensions_)};
  for (int i = 0; i < 200; ++i) repeated.push_back(i % 10 == 0 ? draw() : random_.near(repeated.back(), 0.01F));
  double recalls = 0;
  for (int round = 0; round < 60; ++round) {
    for (int i = 0; i < 300; ++i) {
      const size_t number = random_.below(kKeys);
      if (random_.below(20) < (round % 30 < 18 ? 2U : 19U)) {
        erase(number);
      } else if (random_.below(4) == 0) {
        put(std::to_string(number), {repeated[random_.below(repeated.size())], {}});
      } else {
        put(number);
      }
      build(random_.below(3) / 2);
    }
    if (set_->has_links() && random_.below(8) == 0) {
      const auto saved = set_->save_graph();
      reload();
      set_->restore_graph(*saved);
    }
    if (round % 11 == 0) set_->drop_graph();
    ASSERT_EQ(set_->size(), model_.size());
    recalls += recall({}, 1) + recall(tagged(1), 1);
  }
  EXPECT_GE(recalls / 120, 0.97);
  set_->erase_outside({"x", "y"});
  build();
  EXPECT_TRUE(set_->empty());
  EXPECT_EQ(space_->bytes(), 0U);
}

TEST_P(VectorSetTest, AWriteThatKeepsItsVectorNeedsNoNewNode) {
  fill(200);
  for (const auto& [key, stored] : model_) put(key, {stored.vector, tagged(7)});
  EXPECT_EQ(set_->backlog(), 0U);
  EXPECT_EQ(recall(tagged(7)), 1);
}

TEST_P(VectorSetTest, ASavedGraphFitsRowsThatHaveChangedSince) {
  fill(2000);
  const std::string bytes = encode_saved_graphs({{"p", *set_->save_graph()}});
  const SavedGraph saved = decode_saved_graphs(bytes).value().at("p");
  reload();
  set_->restore_graph(saved);
  EXPECT_TRUE(encode_saved_graphs({{"p", set_->save_graph().value()}}) == bytes);

  for (size_t i = 0; i < 500; ++i) erase(i);
  for (size_t i = 500; i < 550; ++i) put(i);
  reload();
  set_->restore_graph(saved);
  EXPECT_EQ(set_->backlog(), 50U);
  EXPECT_GE(recall(), 0.97);
  // Dot products need so broad a search that an exact one of this few vectors is cheaper.
  EXPECT_TRUE(by_graph_ > 0.5 || GetParam() == model::DistanceFunction::kDotProduct);
}

TEST_P(VectorSetTest, AnAlteredGraphIsRefusedOrUsable) {
  fill(120);
  const std::string whole = encode_saved_graphs({{"", *set_->save_graph()}});
  int accepted = 0;
  for (int i = 0; i < 400; ++i) {
    EXPECT_FALSE(decode_saved_graphs(whole.substr(0, 9 + random_.below(whole.size() - 9))));
    std::string bytes = whole;
    bytes[i < 40 ? i : random_.below(bytes.size())] ^= static_cast<char>(1U << random_.below(8));
    const auto saved = decode_saved_graphs(bytes);
    if (!saved) continue;
    ++accepted;
    reload();
    set_->restore_graph(saved->begin()->second);
    put(0);
    build();
    EXPECT_EQ(recall({}, 1), 1);
  }
  EXPECT_GT(accepted, 0);
}

INSTANTIATE_TEST_SUITE_P(Distances, VectorSetTest,
                         testing::Values(model::DistanceFunction::kCosine, model::DistanceFunction::kDotProduct,
                                         model::DistanceFunction::kEuclidean),
                         [](const auto& test) { return std::to_string(test.index); });

TEST(VectorPool, KeepsVectorsThatItMovesBetweenChunksOfBothSizes) {
  const VectorCodec codec(*test_vector_index(4000, model::DistanceFunction::kEuclidean).vector);
  const auto code_of = [&](uint32_t i) { return codec.encode(std::vector<float>(4000, i), VectorPrecision::kFloats, 0); };
  VectorPool pool(codec.code_bytes(VectorPrecision::kFloats));
  CodeTable codes(1000);
  for (uint32_t i = 0; i < codes.size(); ++i) pool.add(*code_of(i), codes, i);
  EXPECT_NEAR(pool.bytes(), 17e6, 1e6);
  for (uint32_t i = 0; i < codes.size(); ++i) {
    ASSERT_EQ(codec.estimate(*codes[i], *code_of(i)), 0);
    pool.remove(*codes[i]);
  }
  EXPECT_EQ(pool.bytes(), 0U);
}

TEST(SavedGraphs, KeepTheirBytes) {
  const SavedGraph graph{1, 40, {{7, 1, 0}, {9, 1, 2}}, {1, 1, 0}, {{8, 1}}, 3};
  std::string bytes = encode_saved_graphs({{"p", graph}});
  EXPECT_EQ(model::hex_of(bytes),
            "73746772617068020000000170000000010000002800000002"
            "0000000000000007000000010000000100000001"
            "00000000000000090000000100000000"
            "0000000300000001000000000000000800000001");
  SavedGraph inverted = graph;
  inverted.inverted = true;
  bytes[7] = 3;
  EXPECT_EQ(model::hex_of(encode_saved_graphs({{"p", inverted}})), model::hex_of(bytes) + "00000001");
  // Format 1 lacks the last line.
  bytes[7] = 1;
  bytes.resize(bytes.size() - 20);
  EXPECT_EQ(decode_saved_graphs(bytes).value().at("p").links, graph.links);
}

}  // namespace

}  // namespace stator::storage
