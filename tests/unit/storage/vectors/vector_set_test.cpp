// Goal: searches of a set agree with an exact model, through changes, rebuilds and saved graphs.

#include <gtest/gtest.h>

#include <algorithm>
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
    space_.reset(new VectorSpace{*test_vector_index(dimensions_, GetParam()).vector, 100});
    set_ = std::make_unique<VectorSet>(*space_);
    for (const auto& [key, stored] : model_) put(key, stored);
  }
  void put(const std::string& key, const Stored& stored) {
    VectorRow row{{}, stored.vector, space_->filter_hashes(stored.attributes)};
    space_->distance.normalize(row.vector);
    set_->put(key, row);
    model_[key] = stored;
  }
  // Tag 1 has about half of the entries, and tag 2 a hundredth.
  void put(size_t number) {
    put(std::to_string(number), {random_.next(dimensions_), tagged(number % 100 == 1 ? 2 : random_.below(2))});
  }
  void erase(size_t number) {
    set_->erase(std::to_string(number));
    model_.erase(std::to_string(number));
  }
  void build(size_t steps = SIZE_MAX) {
    for (; steps != 0 && set_->backlog() != 0; --steps) {
      set_->prepare_graph();
      set_->change_graph();
    }
  }
  void fill(size_t count) {
    for (size_t i = 0; i < count; ++i) put(i);
    build();
  }

  // Whatever the recall is, all results must be distinct entries that pass the filters, and there must be enough.
  double recall(const model::Item& filters = {}, int searches = 30) {
    double found = 0, expected = 0;
    for (int i = 0; i < searches; ++i) {
      const model::VectorQuery query{random_.next(dimensions_), 10, filters};
      const auto rank = [&](const Stored& stored) {
        return model::vector_score(GetParam(), query.vector, stored.vector) *
               (GetParam() == model::DistanceFunction::kDotProduct ? -1 : 1);
      };
      std::vector<double> ranks;
      for (const auto& [key, stored] : model_) {
        if (filters.empty() || filters == stored.attributes) ranks.push_back(rank(stored));
      }
      std::ranges::sort(ranks);
      ranks.resize(std::min<size_t>(ranks.size(), 10));
      const VectorCandidates candidates = set_->search({{}, query, 10, {}});
      method_ = candidates.method;
      EXPECT_GE(candidates.rows.size(), ranks.size());
      KeySet seen;
      size_t near = 0;
      for (const auto& row : candidates.rows) {
        EXPECT_TRUE(seen.insert(row.key).second && (filters.empty() || filters == model_.at(row.key).attributes));
        near += rank(model_.at(row.key)) <= ranks.at(ranks.size() - 1);
      }
      found += static_cast<double>(std::min(near, ranks.size()));
      expected += static_cast<double>(ranks.size());
    }
    return expected == 0 ? 1 : found / expected;
  }

  RandomVectors random_;
  uint32_t dimensions_ = 8;
  std::map<std::string, Stored> model_;
  std::unique_ptr<VectorSpace> space_;
  std::unique_ptr<VectorSet> set_;
  VectorSearchMethod method_ = VectorSearchMethod::kDisk;
};

TEST_P(VectorSetTest, UsesItsGraphUnlessTheFilterIsSelective) {
  fill(3000);
  for (const model::Item& filters : {model::Item(), tagged(1)}) {
    EXPECT_GE(recall(filters), 0.97);
    EXPECT_EQ(method_, VectorSearchMethod::kGraph);
  }
  for (const int64_t tag : {2, 3}) {
    EXPECT_EQ(recall(tagged(tag)), 1);
    EXPECT_EQ(method_, VectorSearchMethod::kExact);
  }
}

TEST_P(VectorSetTest, SearchesMoreWidelyInDataWithoutStructure) {
  dimensions_ = 96;
  reload();
  fill(2500);
  EXPECT_GT(set_->save_graph()->breadth, 40U);
  EXPECT_GE(recall(), 0.97);
}

TEST_P(VectorSetTest, KeepsItsRecallWhenLaterVectorsAreOfOneTopic) {
  dimensions_ = 64;
  reload();
  fill(2500);
  const std::vector<float> topic = random_.next(dimensions_);
  for (int i = 0; i < 7500; ++i) {
    std::vector<float> vector = topic;
    std::ranges::copy(random_.next(3, 0.5), vector.begin());
    put("topic" + std::to_string(i), {vector, {}});
  }
  build();
  EXPECT_GE(recall({}, 100), 0.92);
}

TEST(VectorSet, TellsApartVectorsWhoseSumsAreEqualAsFloats) {
  VectorSpace space{*test_vector_index(2, model::DistanceFunction::kDotProduct).vector, 1000};
  VectorSet set(space);
  for (int i = 100; i < 200; ++i) set.put(std::to_string(i), {{}, {1.7e9F, i / 8.0F}, {0}});
  EXPECT_EQ(set.search({{}, {{1, 1}, 3, {}}, 3, {}}).rows.front().key, "199");
}

TEST_P(VectorSetTest, FollowsRandomChangesAndReturnsAllMemory) {
  constexpr size_t kKeys = 1200;
  std::vector<std::vector<float>> repeated{std::vector<float>(dimensions_)};
  for (int i = 0; i < 200; ++i) repeated.push_back(random_.next(dimensions_));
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
    if (const auto saved = set_->save_graph(); saved && random_.below(8) == 0) {
      reload();
      set_->restore_graph(*saved);
    }
    if (round % 3 == 0) set_->drop_sparse_graph();
    ASSERT_EQ(set_->size(), model_.size());
    recalls += recall({}, 1) + recall(tagged(1), 1);
  }
  EXPECT_GE(recalls / 120, 0.97);
  set_->erase_outside({"x", "y"});
  build();
  EXPECT_TRUE(set_->empty());
  EXPECT_LT(space_->pool.bytes(), 64U * 1024);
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
  EXPECT_TRUE(method_ == VectorSearchMethod::kGraph || GetParam() == model::DistanceFunction::kDotProduct);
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
  VectorPool pool(4000);
  std::vector<PooledVector> vectors(1000);
  for (size_t i = 0; i < vectors.size(); ++i) pool.add(vectors[i], std::vector<float>(4000, i).data());
  EXPECT_NEAR(pool.bytes(), 17e6, 1e6);
  for (size_t i = 0; i < vectors.size(); ++i) {
    ASSERT_EQ(std::count(vectors[i].components, vectors[i].components + 4000, i), 4000);
    pool.remove(vectors[i]);
  }
  EXPECT_LT(pool.bytes(), 10'000U);
}

TEST(SavedGraphs, KeepTheirBytes) {
  const SavedGraph graph{1, 40, {{7, 1, 0}, {9, 1, 2}}, {1, 1, 0}};
  EXPECT_EQ(model::hex_of(encode_saved_graphs({{"p", graph}})),
            "73746772617068010000000170000000010000002800000002"
            "0000000000000007000000010000000100000001"
            "00000000000000090000000100000000");
}

}  // namespace

}  // namespace stator::storage
