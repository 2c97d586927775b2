// Goal: a forwarded call goes to a later leader as soon as that is known, in a form that cannot apply twice, and its client gets
// one response, which is no refusal while the first copy may have been carried out.
#include <gtest/gtest.h>

#include <chrono>
#include <deque>
#include <future>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include "os/mutex.h"
#include "tests/unit/actors/router_testing.h"

namespace stator::actors::router_testing {
namespace {

class LaterLeaderTest : public RouterTest {
 public:
  struct Sent {
    model::NodeId to;
    PartitionCall call;
    Forwarded respond;
  };

  void forward(model::NodeId node, const PartitionCall& call, Forwarded done) override {
    const os::MutexLock lock(mutex_);
    sent_.push_back({node, call, std::move(done)});
  }
  // The router asks for this between choosing a leader and sending to it.
  model::NodeId self() const override {
    if (const auto hook = std::exchange(before_sending_, nullptr)) hook();
    return RouterTest::self();
  }

 protected:
  static constexpr cluster::RequestId kId{1, 2, 3};
  static constexpr PartitionId kPartition{7};

  static net::CallContext new_context() {
    net::CallContext context;
    context.deadline = std::chrono::steady_clock::now() + std::chrono::minutes(1);
    context.request_id = kId;
    return context;
  }
  // A second response throws.
  net::Done new_client() {
    auto promise = std::make_shared<std::promise<AnyAnswer>>();
    response_ = promise->get_future();
    return [promise](AnyAnswer result) { promise->set_value(std::move(result)); };
  }
  void begin(std::string_view operation = "PutItem", const std::string& json = cluster::put("a", "1")) {
    router_->execute(cluster::request_of(operation, json), new_context(), new_client());
  }

  void report_leader(uint64_t node, PartitionId partition = kPartition) {
    router_->routes()->route(partition)->leader = node;
    router_->leaders_changed({partition});
  }

  bool has_sent() {
    const os::MutexLock lock(mutex_);
    return !sent_.empty();
  }
  Sent next_sent() {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(30);
    while (!has_sent()) {
      if (std::chrono::steady_clock::now() > deadline) throw std::runtime_error("nothing is sent");
      router_->tick();
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
    const os::MutexLock lock(mutex_);
    Sent next = std::move(sent_.front());
    sent_.pop_front();
    return next;
  }

  bool has_response() const { return response_.wait_for(std::chrono::seconds(0)) == std::future_status::ready; }
  std::string response() {
    if (response_.wait_for(std::chrono::seconds(30)) != std::future_status::ready) return "no response";
    return cluster::text_of(response_.get());
  }
  static cluster::ForwardAnswer success() { return {api::Answer(api::ItemAnswer{})}; }

  static inline thread_local std::function<void()> before_sending_;

 private:
  std::future<AnyAnswer> response_;
  os::Mutex mutex_;
  std::deque<Sent> sent_ GUARDED_BY(mutex_);
};

TEST_F(LaterLeaderTest, AWriteIsSentAgainUnderItsIdAndTheFirstCopyIsIgnored) {
  const std::vector<AnyAnswer> late_responses{api::not_leading("It was deposed"), api::service_unavailable("It is busy", 50),
                                              api::validation_error("It refuses"), api::Answer(api::ItemAnswer{})};
  for (const AnyAnswer& late : late_responses) {
    report_leader(2);
    begin();
    Sent first = next_sent();
    EXPECT_FALSE(first.call.repeated);
    report_leader(3);
    Sent second = next_sent();
    EXPECT_EQ(second.to, model::NodeId(3));
    EXPECT_EQ(second.call.id, kId);
    EXPECT_TRUE(second.call.remember && second.call.repeated);
    first.respond({late});
    EXPECT_FALSE(has_response());
    second.respond(success());
    EXPECT_EQ(response(), "ok");
  }
}

TEST_F(LaterLeaderTest, TheLaterLeaderCannotSayThatNothingWasDone) {
  begin();
  Sent first = next_sent();
  report_leader(3);
  next_sent().respond({api::service_unavailable("It is busy", 50)});
  EXPECT_FALSE(has_response());
  next_sent().respond(success());
  EXPECT_EQ(response(), "ok");
  first.respond(success());
}

TEST_F(LaterLeaderTest, NorCanItSayThatOfAPartOfABatch) {
  begin("BatchWriteItem", R"({"RequestItems":{"Tab":[{"PutRequest":{"Item":{"k":{"S":"a"}}}}]}})");
  const Sent first = next_sent();
  report_leader(3);
  next_sent().respond({api::Answer(api::BatchAnswer{{api::service_unavailable("It is busy", 50).error}})});
  next_sent().respond({api::Answer(api::BatchAnswer{{api::ItemAnswer{}}})});
  EXPECT_EQ(response(), "ok");
}

TEST_F(LaterLeaderTest, NorCanANodeThatStops) {
  begin();
  const Sent first = next_sent();
  router_->stop();
  report_leader(3);
  EXPECT_EQ(response(), "InternalServerError");
}

TEST_F(LaterLeaderTest, ReadsAreSentAgain) {
  for (const std::string consistent : {"true", "false"}) {
    report_leader(2);
    begin("GetItem", R"({"TableName":"Tab","Key":{"k":{"S":"a"}},"ConsistentRead":)" + consistent + "}");
    const Sent first = next_sent();
    report_leader(3);
    Sent second = next_sent();
    EXPECT_EQ(second.to, model::NodeId(3));
    second.respond(success());
    EXPECT_EQ(response(), "ok");
  }
}

TEST_F(LaterLeaderTest, ACallWaitsWhileNoOtherNodeLeadsItsPartition) {
  router_->publish(routes_of(7, AttributeType::kS, 2));
  begin();
  Sent first = next_sent();
  report_leader(0, first.call.partition);
  report_leader(2, first.call.partition);
  report_leader(3, first.call.partition == kPartition ? PartitionId(8) : kPartition);
  first.respond({api::service_unavailable("It is busy", 50)});
  EXPECT_TRUE(has_response());
}

TEST_F(LaterLeaderTest, ALeaderThatIsReportedWhileTheCallIsBeingSentIsNotMissed) {
  before_sending_ = [this] { report_leader(3); };
  begin();
  const Sent first = next_sent();
  EXPECT_EQ(first.to, model::NodeId(2));
  next_sent().respond(success());
  EXPECT_EQ(response(), "ok");
}

TEST_F(LaterLeaderTest, AnOperationOnTablesWaitsForItsFirstCopy) {
  Routes routes = *router_->routes();
  routes.routes.insert_or_assign(PartitionId(), std::make_shared<PartitionRoute>());
  router_->publish(std::make_shared<const Routes>(routes));
  report_leader(2, PartitionId());
  router_->execute_tables(cluster::request_of("DeleteTable", R"({"TableName":"Tab"})"), new_context(), new_client());
  Sent first = next_sent();
  report_leader(3, PartitionId());
  first.respond({api::validation_error("It refuses")});
  EXPECT_TRUE(has_response());
}

}  // namespace
}  // namespace stator::actors::router_testing
