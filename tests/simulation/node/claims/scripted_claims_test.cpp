// Goal: responses stay true in the orders of events that once made them false, or that random faults rarely produce: a write is
// sent a second time while its table is throttled or splits, and a token comes again with other items.
#include <gtest/gtest.h>

#include <algorithm>
#include <thread>
#include <utility>

#include "tests/simulation/node/claims/item_histories.h"
#include "tests/simulation/node/relay/relay_run.h"
#include "tests/simulation/node/seed_loop.h"

namespace stator::simulated::claims {
namespace {

// The table Throttled has one write unit, so one large item leaves it in debt for a minute. Clients use a node that does not lead
// it.
class ScriptedClaims final : public RelayRun {
 public:
  explicit ScriptedClaims(uint64_t seed) : RelayRun(seed) {
    begin(3, 1);
    Client client(cluster_, report_.clients, 1);
    create_table(client, "Throttled", 1);
    create_table(client, "Free");
    create_table(client, "Other");
    sleep(10 * kSecond);
    leader_ = &leader_of("Throttled");
    entry_ = &host(leader_->number % 3 + 1);
  }

  // The next leader makes the first write and throttles the second. Both were once listed as unprocessed, after five seconds.
  void send_a_batch_to_a_paused_leader(WriteKind kind) {
    const WriteCall call{kind, {put("Throttled", kLargeBytes), put("Throttled"), put("Free")}};
    leader_->machine.stands_until = now() + 8 * kSecond;
    const WriteResponse response = write(*entry_, call);
    check_claims();
    require(std::ranges::count(response.claims, Claim::kUnknown) == 0,
            "an outcome stays unknown, although there is a new leader");
  }

  // The first copy has used up the capacity, which must not count against the second.
  void repeat_a_write_that_was_made(WriteKind kind) {
    const WriteCall call{kind, {put("Throttled", kLargeBytes)}};
    Request request = request_for(call);
    Network::get().cut(leader_->machine, entry_->machine);
    const std::jthread pauser([this] {
      sleep(100 * kMillisecond);
      leader_->machine.stands_until = now() + 1'300 * kMillisecond;
    });
    const auto require_success = [&](Host& node) {
      const WriteResponse response = attempt_write(node, call, request, kTimeout);
      require(response.claims.front() == Claim::kMade,
              "a write that was made gets " + response.text + " at " + node.machine.name);
    };
    require_success(*entry_);
    heal();
    use_up_capacity(kLargeBytes);  // the second leader may have had capacity of its own
    for (const auto& node : cluster_.hosts()) require_success(*node);
    check_claims();
  }

  // The connection is lost with the first copy, and the leader throttles the second.
  void repeat_a_write_that_was_not_made(WriteKind kind) {
    use_up_capacity(kLargeBytes);
    hold_up_the_entry();
    const std::jthread healer([] {
      sleep(3 * kSecond);
      Network::get().heal();
    });
    const WriteResponse response = write([this] { return entry_; }, {kind, {put("Throttled")}}, kTimeout, 1);
    check_claims();
    require(response.claims.front() == Claim::kRefused, "a throttled write gets " + response.text);
  }

  // The client gives up its first attempt, and its retry is throttled. The first one arrives when there is capacity again.
  void let_a_retry_overtake(WriteKind kind) {
    use_up_capacity(1'000);
    hold_up_the_entry();
    Host* next = entry_;
    const WriteResponse response =
        write([&] { return std::exchange(next, leader_); }, {kind, {put("Throttled")}}, 100 * kMillisecond, 2);
    require(response.claims.front() != Claim::kMade, "the retry is not throttled");
    sleep(3 * kSecond);
    Network::get().heal();
    check_claims();
  }

  // The batch is made, but its node receives nothing until the partition has split, the items are deleted and the table is in
  // debt.
  void divide_a_batch_again(WriteKind kind) {
    WriteCall call{kind, {put("Free")}};
    for (int i = 0; i < 12; ++i) call.writes.push_back(put("Throttled"));
    Host& third = host(entry_->number % 3 + 1);
    cluster_.deafen(*entry_);
    WriteResponse response;
    std::jthread sender([&] { response = write(*entry_, call); });
    sleep(100 * kMillisecond);
    for (size_t i = 1; i < call.writes.size(); ++i)
      require(read(third, call.writes[i].item).there, "the first copy was not made");
    entry_->member = false;  // so that the operator asks the other nodes
    const bool has_split = cluster_.split("Throttled", 2, 10 * kSecond);
    entry_->member = true;
    require(has_split, "the table does not split");
    for (size_t i = 1; i < call.writes.size(); i += 2)
      write(third, {WriteKind::kSingle, {{call.writes[i].item, Verb::kDelete, ++last_number_}}});
    // Retries of these would take until after the batch's deadline.
    for (int i = 0; i < 6; ++i)
      write([&third] { return &third; }, {WriteKind::kSingle, {put("Throttled", kLargeBytes)}}, kTimeout, 1);
    Network::get().heal();
    sender.join();
    check_claims();
    require(std::ranges::count(response.claims, Claim::kMade) == std::ssize(call.writes),
            "a write that was made is not reported");
  }

  // The first item of each request is another one, and often in another table.
  void reuse_a_token(WriteKind kind) {
    const auto payment = [&](const std::string& token, const std::string& home) {
      return WriteCall{kind, {put(home), put("Other")}, token};
    };
    const auto require_mismatch = [&](const std::string& when) {
      for (const auto& node : cluster_.hosts()) {
        for (const char* home : {"Free", "Other"}) {
          const WriteResponse response = write(*node, payment("used", home));
          require(response.text.starts_with("IdempotentParameterMismatch"), when + ", a used token gets " + response.text);
        }
      }
    };
    require(write(host(1), payment("used", "Free")).text == "200", "a new token is refused");
    require_mismatch("at once");
    for (const auto& node : cluster_.hosts()) node->kill(true);
    for (const auto& node : cluster_.hosts()) cluster_.start(*node);
    heal();
    sleep(8 * 60 * kSecond);
    require_mismatch("eight minutes after a power cut");
    check_claims();
  }

  void race_for_a_token(WriteKind kind) {
    Network::get().set_weather({kMillisecond, 10 * kMillisecond});
    for (int round = 0; round < 10; ++round) {
      std::vector<std::jthread> senders;
      for (const auto& node : cluster_.hosts()) {
        WriteCall call{kind, {put(chance(500) ? "Free" : "Other"), put("Other")}, "token" + std::to_string(round)};
        senders.emplace_back([this, &node, call = std::move(call)] { write(*node, call); });
      }
    }
    check_claims();
  }

  // A statement cannot update an item that does not exist.
  void reuse_the_token_of_a_cancelled_transaction(WriteKind kind) {
    Write failing = put("Other");
    failing.verb = Verb::kUpdate;
    const WriteResponse cancelled = write(host(1), {WriteKind::kStatementTransaction, {put("Free"), failing}, "token"});
    require(cancelled.text == "TransactionCanceledException", "a failed condition gets " + cancelled.text);
    const WriteResponse next = write(host(2), {kind, {put("Other"), put("Free")}, "token"});
    require(next.claims.front() == Claim::kMade, "the token of a cancelled transaction gets " + next.text);
    check_claims();
  }

 private:
  static constexpr size_t kLargeBytes = 390'000;
  static constexpr Nanos kTimeout = 7 * kSecond;

  Host& leader_of(std::string_view table) const {
    api::json::Parser parser;
    const api::json::Value status = *parser.parse(host(1).node().status_json());
    for (const api::json::Value one : api::json::array_of(*api::json::member(status, "tables"))) {
      if (api::json::text_of(*api::json::member(one, "name")) != table) continue;
      const api::json::Value partition = *api::json::array_of(*api::json::member(one, "partitions")).begin();
      return host(api::json::member(partition, "leader")->get_uint64().value_unsafe());
    }
    throw simulation::Violation("the status lacks " + std::string(table));
  }

  // Of a new item.
  Write put(const std::string& table, size_t padding_bytes = 0) {
    const int number = ++last_number_;
    return {{table, "i" + std::to_string(number)}, Verb::kPut, number, padding_bytes};
  }

  WriteResponse write(const std::function<Host*()>& next_host, const WriteCall& call, Nanos timeout, size_t attempts) {
    const uint64_t called = histories_.moment();
    WriteResponse response = write_with_retries(next_host, call, timeout, attempts);
    histories_.add_write(call, response, called);
    return response;
  }
  WriteResponse write(Host& entry, const WriteCall& call) {
    return write([&entry] { return &entry; }, call, kTimeout, 10);
  }

  // The debt that remains is at most one such item.
  void use_up_capacity(size_t item_bytes) {
    const auto is_made = [&] {
      return write([this] { return leader_; }, {WriteKind::kSingle, {put("Throttled", item_bytes)}}, kTimeout, 1)
                 .claims.front() == Claim::kMade;
    };
    for (int count = 0; is_made(); ++count) require(count < 1'000, "the table is not throttled");
  }

  void hold_up_the_entry() {
    Network::get().forbid_tunnels();
    Network::get().cut(entry_->machine, leader_->machine);
  }

  Attributes read(Host& entry, const ItemName& item) {
    const uint64_t called = histories_.moment();
    const std::optional<ItemRead> found = read_item(entry, 0, item, item, kTimeout);
    require(found.has_value(), "item " + item.key + " cannot be read");
    histories_.add_read(item, *found, called);
    return found->item;
  }

  void check_claims() {
    sleep(12 * kSecond);  // until no attempt is under way
    heal();
    check();
    for (const ItemName& item : histories_.items()) read(*entry_, item);
    const std::string violations = histories_.violations();
    require(violations.empty(), violations);
  }

  Host* leader_ = nullptr;
  Host* entry_ = nullptr;
  ItemHistories histories_;
  int last_number_ = 0;
};

void run_script(void (ScriptedClaims::*script)(WriteKind), std::initializer_list<WriteKind> kinds) {
  for (const WriteKind kind : kinds) {
    SCOPED_TRACE("WriteKind " + std::to_string(static_cast<int>(kind)));
    for_each_seed(simulation::Seeds::of_environment(2), [&](uint64_t seed) { (ScriptedClaims(seed).*script)(kind); });
  }
}

TEST(ScriptedClaimSimulation, UnprocessedItemsWereNotWritten) {
  run_script(&ScriptedClaims::send_a_batch_to_a_paused_leader, {WriteKind::kBatch});
}

TEST(ScriptedClaimSimulation, RefusedStatementsOfABatchWereNotExecuted) {
  run_script(&ScriptedClaims::send_a_batch_to_a_paused_leader, {WriteKind::kStatementBatch});
}

constexpr std::initializer_list<WriteKind> kAllKinds = {WriteKind::kSingle,      WriteKind::kStatement,
                                                        WriteKind::kBatch,       WriteKind::kStatementBatch,
                                                        WriteKind::kTransaction, WriteKind::kStatementTransaction};

TEST(ScriptedClaimSimulation, AWriteThatWasMadeIsNotThrottledWhenItIsSentAgain) {
  run_script(&ScriptedClaims::repeat_a_write_that_was_made, kAllKinds);
}

TEST(ScriptedClaimSimulation, AWriteThatWasNotMadeIsThrottledWhenItIsSentAgain) {
  run_script(&ScriptedClaims::repeat_a_write_that_was_not_made,
             {WriteKind::kSingle, WriteKind::kBatch, WriteKind::kStatementBatch});
}

TEST(ScriptedClaimSimulation, AnAttemptThatArrivesAfterItsThrottledRetryChangesNothing) {
  run_script(&ScriptedClaims::let_a_retry_overtake, kAllKinds);
}

TEST(ScriptedClaimSimulation, ABatchThatIsDividedAgainReportsWhatItsFirstCopyWrote) {
  run_script(&ScriptedClaims::divide_a_batch_again, {WriteKind::kBatch, WriteKind::kStatementBatch});
}

TEST(ScriptedClaimSimulation, AUsedTokenIsRefusedAtEveryNodeAlsoAfterAPowerCut) {
  run_script(&ScriptedClaims::reuse_a_token, {WriteKind::kTransaction, WriteKind::kStatementTransaction});
}

TEST(ScriptedClaimSimulation, OfSimultaneousRequestsWithOneTokenAtMostOneIsApplied) {
  run_script(&ScriptedClaims::race_for_a_token, {WriteKind::kTransaction});
}

TEST(ScriptedClaimSimulation, ACancelledTransactionFreesItsToken) {
  run_script(&ScriptedClaims::reuse_the_token_of_a_cancelled_transaction, {WriteKind::kTransaction});
}

}  // namespace
}  // namespace stator::simulated::claims
