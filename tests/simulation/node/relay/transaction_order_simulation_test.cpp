// Goal: with 20 ms between whole nodes, a consistent read of one item never misses a transaction that an earlier read has seen,
// whatever its operation and its node. It needs the transaction's home only while the item is locked. Hot items keep committing.
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "tests/simulation/node/relay/relay_run.h"
#include "tests/simulation/node/seed_loop.h"

namespace stator::simulated {
namespace {

constexpr Nanos kZoneRoundTrip = 20 * kMillisecond;

// Each of four tables has one partition at first, and one counter.
class TransactionOrderRun final : public RelayRun {
 public:
  explicit TransactionOrderRun(uint64_t seed) : RelayRun(seed) {
    begin(3, 1);
    for (size_t i = 1; i < kTables; ++i) {
      serve(host(1), new_request("CreateTable", R"({"TableName":")" + table(i) + R"(","BillingMode":"PAY_PER_REQUEST",
          "KeySchema":[{"AttributeName":"k","KeyType":"HASH"}],"AttributeDefinitions":[{"AttributeName":"k","AttributeType":"S"}]})"));
    }
    sleep(5 * kSecond);
    Network::get().set_weather({kZoneRoundTrip / 2, kZoneRoundTrip / 2 + kMillisecond / 2});
  }

  void read_through_splits_and_kills() {
    read_in_order_during([this] {
      sleep(3 * kSecond);
      for (size_t i = 0; i < kTables; ++i) {
        for (int other = 0; other < 4; ++other) {  // one item cannot be split
          const std::string item = R"({"k":{"S":")" + std::to_string(draw(1'000'000)) + R"("}})";
          serve(host(1), new_request("PutItem", R"({"TableName":")" + table(i) + R"(","Item":)" + item + "}"));
        }
        require(cluster_.split(table(i), 2, 60 * kSecond), "a table does not split");
      }
      for (uint64_t number = 1; number <= 3; ++number) {
        host(number).kill(false);
        sleep(kSecond + static_cast<Nanos>(draw(kSecond)));
        cluster_.start(host(number));
        require(eventually([this] { return cluster_.whole(); }, 60 * kSecond), "the cluster does not heal");
      }
    });
  }

  void read_without_the_home() {
    cut_off_the_home();
    Nanos longest = 0;
    bool running = true;
    const std::jthread writer([&] { add_to_all_while(running); });
    for (size_t turn = 0; turn < 40; ++turn) {
      const Nanos began = now();
      const Host::Attempt attempt = coordinator_->ask(read_of_kind(0, 1 + turn % (kTables - 1)), 2 * kSecond);
      longest = std::max(longest, attempt.result && attempt.result->ok() ? now() - began : 2 * kSecond);
    }
    running = false;
    require(longest >= kSecond, "no get has waited for the home");
    require(longest < kSecond + 10 * kZoneRoundTrip, "a get fails, or waits too long for the home");
  }

  // The home's leader coordinates. When it has locked items, it loses its link to one leader of those.
  void read_without_the_outcome() {
    Host& home = host(placements_known_to(host(1)).back().leader);
    {
      const std::jthread writer([&] { home.ask(new_request("TransactWriteItems", for_all_tables(add_to)), kSecond); });
      sleep(kZoneRoundTrip * 5 / 4);
      cut_off_the_home();
    }
    size_t unavailable = 0;
    for (size_t i = 1; i < kTables; ++i) {
      const Host::Attempt get = coordinator_->ask(read_of_kind(0, i), 5 * kSecond);
      require(get.result.has_value(), "a get takes longer than five seconds");
      if (get.result->ok()) continue;
      require(get.result->error().code == api::ErrorCode::kServiceUnavailable, "a get fails: " + get.result->error().message);
      ++unavailable;
      const Host::Attempt stale = coordinator_->ask(new_request("GetItem", "{" + keyed(i) + "}"), kSecond);
      require(stale.result && stale.result->ok(), "a default read waits for the home");
    }
    require(unavailable != 0, "all gets have returned an item without knowing the outcome");
  }

  // The node dies when it has locked items. A single write waits for two seconds, so it outlasts those locks.
  void lose_the_coordinator() {
    Host& dying = host(placements_known_to(host(1)).back().leader % 3 + 1);
    const std::jthread writer([&] { dying.ask(new_request("TransactWriteItems", for_all_tables(add_to)), kSecond); });
    sleep(kZoneRoundTrip * 7 / 4);
    dying.kill(false);
    const Nanos died = now();
    for (size_t i = 0; i < kTables; ++i) serve(host(dying.number % 3 + 1), new_request("DeleteItem", "{" + keyed(i) + "}"));
    require(now() - died > kSecond / 2, "no write has met a lock");
    require(now() - died < 2 * kSecond, "the locks have outlived their coordinator by two seconds");
  }

  void read_in_two_round_trips() {
    const std::string gets = for_all_tables([](size_t i) { return R"({"Get":{)" + keyed(i) + "}}"; });
    for (uint64_t number = 1; number <= 3; ++number) {
      const Nanos began = now();
      serve(host(number), new_request("TransactGetItems", gets));
      require(now() - began < 3 * kZoneRoundTrip, "a transactional read takes three round trips or more");
    }
  }

  void contend() {
    const double moderate = commits_a_second(12);
    require(moderate >= 0.95 * 12, "of 12 transfers a second, " + std::to_string(moderate) + " commit");
    const double overloaded = commits_a_second(60);
    require(overloaded >= 18, "of 60 transfers a second, " + std::to_string(overloaded) + " commit");
  }

 private:
  static constexpr size_t kTables = 4;
  static constexpr size_t kKindsOfRead = 4;

  static std::string table(size_t i) { return i == 0 ? "Relayed" : "Other" + std::to_string(i); }
  static std::string keyed(size_t i) { return R"("TableName":")" + table(i) + R"(","Key":{"k":{"S":"a"}})"; }
  static std::string add_to(size_t i) {
    return R"({"Update":{)" + keyed(i) + R"(,"UpdateExpression":"ADD n :n","ExpressionAttributeValues":{":n":{"N":"1"}}}})";
  }
  static std::string for_all_tables(const std::function<std::string(size_t)>& action) {
    std::string json = R"({"TransactItems":[)";
    for (size_t i = 0; i < kTables; ++i) json.append(i == 0 ? "" : ",").append(action(i));
    return json + "]}";
  }

  // Separates the home's leader from one other node. All partitions keep a majority, and the third node coordinates.
  void cut_off_the_home() {
    Host& home = host(placements_known_to(host(1)).back().leader);
    Network::get().forbid_tunnels();
    coordinator_ = &host(home.number % 3 + 1);
    cut_both_ways(home, host(coordinator_->number % 3 + 1));
  }

  static Request read_of_kind(size_t kind, size_t i) {
    if (kind == 0) return new_request("GetItem", R"({"ConsistentRead":true,)" + keyed(i) + "}");
    if (kind == 1) {
      return new_request("BatchGetItem",
                         R"({"RequestItems":{")" + table(i) + R"(":{"ConsistentRead":true,"Keys":[{"k":{"S":"a"}}]}}})");
    }
    const std::string filter = kind == 2 ? "" : " AND n > 0";  // with one, the statement is planned as a Query
    return new_request("ExecuteStatement",
                       R"({"ConsistentRead":true,"Statement":"SELECT * FROM )" + table(i) + " WHERE k = 'a'" + filter + "\"}");
  }

  // Returns nothing if the read has failed.
  std::optional<uint64_t> read_counter() {
    Host* entry = cluster_.any();
    const Request request = read_of_kind(draw(kKindsOfRead), draw(kTables));
    const Host::Attempt attempt = entry->ask(request, 6 * kSecond);
    if (!attempt.result || !attempt.result->ok()) return std::nullopt;
    api::json::Parser parser;
    const api::Operation& operation = *operation_named(request.operation);
    std::string response;
    api::json::Writer writer(response);
    operation.write_answer(**operation.parse(*parser.parse(request.json)), **attempt.result, writer);
    const size_t number = response.find(R"({"N":")");
    if (number == std::string::npos) return std::nullopt;
    return std::stoull(response.substr(number + 6));
  }

  void add_to_all_while(const bool& running) {
    while (running) {
      Host* entry = coordinator_ != nullptr ? coordinator_ : cluster_.any();
      entry->ask(new_request("TransactWriteItems", for_all_tables(add_to)), 6 * kSecond);
      sleep(kMillisecond);
    }
  }

  // All counters are equal at any moment, so no read may return less than one that ended before it began.
  void read_in_order_during(const std::function<void()>& faults) {
    bool running = true;
    uint64_t highest = 0;
    uint64_t missed = 0;
    const auto read = [&] {
      for (; running; sleep(kMillisecond)) {
        const uint64_t least = highest;
        const uint64_t count = read_counter().value_or(least);
        missed += count < least ? 1 : 0;
        highest = std::max(highest, count);
      }
    };
    std::vector<std::jthread> clients;
    clients.emplace_back([&] { add_to_all_while(running); });
    for (int i = 0; i < 4; ++i) clients.emplace_back(read);
    const std::shared_ptr<void> stop(nullptr, [&running](void*) { running = false; });  // also when `faults` throws
    faults();
    require(highest >= 20, "the reads have seen only " + std::to_string(highest) + " transactions");
    require(missed == 0, std::to_string(missed) + " reads have missed a transaction that an earlier read saw");
  }

  double commits_a_second(uint64_t rate) {
    constexpr uint64_t kSeconds = 5;
    uint64_t commits = 0;
    std::vector<std::jthread> clients;
    for (uint64_t i = 0; i < rate * kSeconds; ++i) {
      clients.emplace_back([this, &commits] {
        sleep(static_cast<Nanos>(draw(kSeconds * kSecond)));
        const size_t from = draw(kTables);
        const std::string actions = add_to(from) + "," + add_to((from + 1 + draw(kTables - 1)) % kTables);
        const auto attempt =
            cluster_.any()->ask(new_request("TransactWriteItems", R"({"TransactItems":[)" + actions + "]}"), 6 * kSecond);
        commits += attempt.result && attempt.result->ok() ? 1 : 0;
      });
    }
    clients.clear();
    return static_cast<double>(commits) / kSeconds;
  }

  Host* coordinator_ = nullptr;  // null: any
};

void run_transaction_order(void (TransactionOrderRun::*scenario)()) {
  for_each_seed(simulation::Seeds::of_environment(2), [&](uint64_t seed) { (TransactionOrderRun(seed).*scenario)(); });
}

TEST(TransactionOrderSimulation, NoReadMissesWhatAnEarlierOneSaw) {
  run_transaction_order(&TransactionOrderRun::read_through_splits_and_kills);
}

TEST(TransactionOrderSimulation, AGetNeedsNoHomeOnceItsLockHasEnded) {
  run_transaction_order(&TransactionOrderRun::read_without_the_home);
}

TEST(TransactionOrderSimulation, AGetFailsIfItCannotLearnTheOutcome) {
  run_transaction_order(&TransactionOrderRun::read_without_the_outcome);
}

TEST(TransactionOrderSimulation, TheLocksOfADeadCoordinatorLastASecond) {
  run_transaction_order(&TransactionOrderRun::lose_the_coordinator);
}

TEST(TransactionOrderSimulation, AReadTakesTwoRoundTrips) {
  run_transaction_order(&TransactionOrderRun::read_in_two_round_trips);
}

TEST(TransactionOrderSimulation, HotItemsKeepCommitting) { run_transaction_order(&TransactionOrderRun::contend); }

}  // namespace
}  // namespace stator::simulated
