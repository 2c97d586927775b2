// Goal: an exception in a client's request fails only that request, and the log does not show its message. Any other exception
// ends the process with its reason.
#include <gtest/gtest.h>

#include <cstdlib>
#include <future>
#include <stdexcept>

#include "actors/replica/admission.h"
#include "actors/runtime/actor_system.h"
#include "actors/runtime/exceptions.h"
#include "tests/unit/actors/router_testing.h"

namespace stator::actors::router_testing {
namespace {

constexpr char kThrowingGet[] = R"({"TableName":"Tab","ConsistentRead":true,"Key":{"k":{"S":"a"}}})";
constexpr char kThrowingBatch[] = R"({"RequestItems":{"Tab":{"ConsistentRead":true,"Keys":[{"k":{"S":"a"}}]}}})";

// The router actor throws std::bad_variant_access when it meets a result of the wrong kind.
AnyAnswer result_of_one_item(size_t /*turn*/) { return api::Answer(api::ItemAnswer{}); }

ReadCall throwing_read(std::shared_ptr<void> held) {
  return {[held = std::move(held)](const api::Error* /*error*/) { throw std::runtime_error("in a read"); }};
}

TEST_F(RouterTest, AnExceptionInTheActorFailsOnlyItsBatch) {
  has_client_ = true;
  answer_ = result_of_one_item;
  EXPECT_EQ(cluster::text_of(execute("BatchGetItem", kThrowingBatch)), "InternalServerError");
  answer_ = [](size_t) -> AnyAnswer { return api::Answer(api::BatchAnswer{{api::ItemAnswer{}}}); };
  EXPECT_EQ(cluster::text_of(execute("BatchGetItem", kThrowingBatch)), "ok");
}

TEST_F(RouterTest, AnExceptionInARetryFailsOnlyItsCall) {
  has_client_ = true;
  answer_ = [](size_t turn) -> AnyAnswer {
    if (turn == 2) throw std::runtime_error("in a retry");
    return turn % 2 == 1 ? AnyAnswer(api::not_leading("This node does not lead")) : result_of_one_item(turn);
  };
  EXPECT_EQ(cluster::text_of(execute("GetItem", kThrowingGet)), "InternalServerError");
  EXPECT_EQ(cluster::text_of(execute("GetItem", kThrowingGet)), "ok");
}

TEST(RequestExceptions, AnExceptionOutsideRequestsEndsTheProcessAndNotOnlyTheActor) {
  testing::GTEST_FLAG(death_test_style) = "threadsafe";
  const auto throw_in_actor = [] {
    const auto system = start_actor_system(1);
    RouterActors router(nullptr);
    router.start(std::make_shared<TurnQueue>(*system), 1);
    std::make_shared<RoutedRequest>(router.next(), /*has_client=*/false, RoutedRequest::Kind::kRead)->start([] {
      throw std::runtime_error("in the router");
    });
    const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(20);
    while (std::chrono::steady_clock::now() < end) router.tick();
    std::_Exit(0);
  };
  EXPECT_DEATH(throw_in_actor(), "what..: +in the router");
}

TEST(RequestExceptions, AReadThatThrowsIsDroppedAndTheNextOneRuns) {
  storage::ReaderPool readers(1);
  auto callback = std::make_shared<int>();
  const std::weak_ptr<int> watched = callback;
  std::promise<bool> was_dropped;
  std::vector<ReadCall> reads;
  reads.push_back(throwing_read(std::move(callback)));
  reads.back().ticket.trace = std::make_shared<os::RequestTrace>(os::WorkClock::now());
  reads.push_back({[&](const api::Error* /*error*/) { was_dropped.set_value(watched.expired()); }});
  submit_reads(readers, std::move(reads));
  EXPECT_TRUE(was_dropped.get_future().get());
  readers.stop();
}

TEST(RequestExceptions, AReadWithoutAClientEndsTheProcess) {
  testing::GTEST_FLAG(death_test_style) = "threadsafe";
  storage::ReaderPool readers(1);
  ReadCall read = throwing_read(nullptr);
  EXPECT_DEATH(run_reads(readers, {&read, 1}), "what..: +in a read");
}

TEST(RequestExceptions, OnlyTheTypeIsPublic) {
  EXPECT_EQ(model::redacted(monitoring::exception_text(std::out_of_range("a key"))), "std::out_of_range: [redacted]");
}

}  // namespace
}  // namespace stator::actors::router_testing
