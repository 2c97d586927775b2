// Every kind of write and of strong read meets on a few items of three tables, of which one is throttled. A later write could
// hide a refused one that took effect, so calls also put receipts: items that nothing else writes.
#include <algorithm>
#include <array>

#include "tests/simulation/node/claims/item_histories.h"
#include "tests/simulation/node/workload.h"
#include "tests/simulation/seeds.h"

namespace stator::simulated {
namespace claims {
namespace {

class SharedItems final : public Workload {
 public:
  SharedItems(Cluster& cluster, Probes& probes, Nanos pause) : cluster_(cluster), probes_(probes), pause_(pause) {}

  size_t clients() const override { return 6; }
  Nanos pause() const override { return pause_; }

  void prepare(Client& client) override {
    for (uint32_t i = 0; i < kTables; ++i) create_table(client, table(i), i == kThrottledTable ? kWriteUnits : 0);
    for (uint32_t i = 0; i < kSlots; ++i) slots_[i] = new_item(i % kTables);
  }

  void step(Client& client) override {
    const uint32_t dice = client.random.between(0, 99);
    if (dice < 2) return use_up_capacity();
    if (dice < 45) return read(client);
    // Half of the clients give up early, so that a retry meets its first attempt.
    const Nanos timeout = client.number() % 2 == 0 ? kFullTimeout : draw_between(20 * kMillisecond, kSecond);
    const WriteCall call = draw_call(client);
    last_written_ = call.writes.back().item;
    const uint64_t called = histories_.moment();
    WriteResponse response = write_with_retries([this] { return cluster_.any(); }, call, timeout, kAttempts);
    doubt_throttled_retry(call, response);
    histories_.add_write(call, response, called);
    const auto has = [&response](Claim claim) { return std::ranges::count(response.claims, claim) != 0; };
    if (has(Claim::kMade)) ++probes_["write of kind " + std::to_string(static_cast<int>(call.kind))];
    if (has(Claim::kMade) && has(Claim::kRefused)) ++probes_["batch refused in part"];
    ++probes_["response " + response.text];
  }

  void verify(Client& client, Cluster& /*cluster*/) override {
    sleep(kQuietTime);
    const Ask ask = [&client](std::string_view operation, const std::string& json) { return client.insist(operation, json); };
    const uint64_t called = histories_.moment();
    Items stored;
    for (uint32_t i = 0; i < kTables; ++i) stored.merge(scan(ask, table(i), R"("ConsistentRead":true,)", 500));
    for (const ItemName& item : histories_.items()) {
      const auto found = stored.find(item.key);
      histories_.add_read(item, {"the last Scan", found == stored.end() ? Attributes() : attributes_of(found->second)}, called);
    }
    if (const std::string violations = histories_.violations(); !violations.empty()) throw simulation::Violation(violations);
    probes_["history undecided"] += histories_.undecided();
  }

  std::string summary() const override { return std::to_string(histories_.items().size()) + " items with claims"; }

 private:
  static constexpr uint32_t kTables = 3;
  static constexpr uint32_t kThrottledTable = 2;
  static constexpr uint32_t kWriteUnits = 3;
  static constexpr uint32_t kSlots = 2 * kTables;
  static constexpr size_t kOperationsOfItemMax = 60;  // longer histories cost the checker too much
  static constexpr size_t kAttempts = 4;
  static constexpr Nanos kFullTimeout = 7 * kSecond;  // longer than a node's
  static constexpr Nanos kQuietTime = 12 * kSecond;   // after which no attempt is under way
  static constexpr Nanos kTokenReuseMax = 60 * kSecond;

  static std::string table(uint32_t number) { return "Shared" + std::to_string(number); }
  ItemName new_item(uint32_t of_table) { return {table(of_table), "i" + std::to_string(++last_number_)}; }

  // Only the leader that has throttled a retry refuses the earlier attempts, and leaders change all the time here
  // (docs/concepts/guarantees.md). ScriptedClaims checks it under one leader. A batch reports throttled writes with status 200.
  static void doubt_throttled_retry(const WriteCall& call, WriteResponse& response) {
    const bool is_whole = response.text == "ProvisionedThroughputExceededException after an attempt of unknown outcome";
    const bool is_partial = response.text == "200 after an attempt of unknown outcome";
    for (size_t i = 0; i < call.writes.size(); ++i) {
      const bool is_throttled = is_whole || (is_partial && call.writes[i].item.table == table(kThrottledTable));
      if (is_throttled && response.claims[i] == Claim::kRefused) response.claims[i] = Claim::kUnknown;
    }
  }

  const ItemName& shared_item(uint32_t slot) {
    ItemName& item = slots_.at(slot % kSlots);
    if (histories_.operations_on(item) >= kOperationsOfItemMax) item = new_item(slot % kTables);
    return item;
  }

  WriteCall draw_call(Client& client) {
    WriteCall call{static_cast<WriteKind>(client.random.between(0, kWriteKinds - 1)), {}};
    const bool is_transaction = call.kind == WriteKind::kTransaction || call.kind == WriteKind::kStatementTransaction;
    const bool is_single = call.kind == WriteKind::kSingle || call.kind == WriteKind::kStatement;
    const bool has_statements =
        call.kind != WriteKind::kSingle && call.kind != WriteKind::kBatch && call.kind != WriteKind::kTransaction;
    const auto add_receipt = [&] {
      call.writes.push_back({new_item(client.random.between(0, kTables - 1)), Verb::kPut, ++last_number_});
    };
    if (is_single && chance(300)) {
      add_receipt();
      return call;
    }
    const uint32_t first = client.random.between(0, kSlots - 1);
    for (uint32_t i = 0, count = is_single ? 1 : client.random.between(1, 3); i < count; ++i) {
      const bool updates = has_statements || (call.kind != WriteKind::kBatch && chance(700));
      const Verb verb = updates ? Verb::kUpdate : Verb::kPut;
      call.writes.push_back({shared_item(first + i), chance(50) ? Verb::kDelete : verb, ++last_number_});
    }
    if (is_single) return call;
    for (uint32_t count = is_transaction ? 1 : 3; count > 0; --count) add_receipt();
    std::ranges::rotate(call.writes, call.writes.begin() + static_cast<ptrdiff_t>(draw(call.writes.size())));
    if (is_transaction && chance(700)) call.token = draw_token();
    return call;
  }

  // The request that had the last token may still be under way.
  std::string draw_token() {
    if (token_.empty() || now() - token_drawn_ > kTokenReuseMax || chance(700)) {
      token_ = "token" + std::to_string(++last_number_);
      token_drawn_ = now();
    }
    return token_;
  }

  // Each read begins when the one before has returned. A GetItem is the first to see a transaction, so it often comes first.
  void read(Client& client) {
    const ItemName item =
        !last_written_.key.empty() && chance(500) ? last_written_ : shared_item(client.random.between(0, kSlots - 1));
    const ItemName other = slots_[slots_[0] == item ? 1 : 0];
    for (int turn = 0; turn < 4; ++turn) {
      Host* host = cluster_.any();
      if (host == nullptr) return;
      const uint32_t kind = turn % 2 == 0 && chance(500) ? 0 : client.random.between(0, kReadKinds - 1);
      const uint64_t called = histories_.moment();
      const std::optional<ItemRead> found = read_item(*host, kind, item, other, kFullTimeout);
      if (!found) return;
      histories_.add_read(item, *found, called);
      ++probes_["read of kind " + std::to_string(kind)];
    }
  }

  // A new leader, and a table that was idle, have saved minutes of capacity.
  void use_up_capacity() {
    WriteCall call{WriteKind::kBatch, {}};
    for (int i = 0; i < 25; ++i)
      call.writes.push_back({{table(kThrottledTable), "filler" + std::to_string(i)}, Verb::kPut, 0, 1'900});
    for (int round = 0; round < 20; ++round) {
      const WriteResponse response = write_with_retries([this] { return cluster_.any(); }, call, kSecond, 1);
      if (std::ranges::count(response.claims, Claim::kMade) != std::ssize(call.writes)) return;
    }
  }

  Cluster& cluster_;
  Probes& probes_;
  const Nanos pause_;
  ItemHistories histories_;
  std::array<ItemName, kSlots> slots_;
  ItemName last_written_;
  int last_number_ = 0;
  std::string token_;
  Nanos token_drawn_ = 0;
};

}  // namespace
}  // namespace claims

std::unique_ptr<Workload> shared_items(Cluster& cluster, Probes& probes, Nanos pause) {
  return std::make_unique<claims::SharedItems>(cluster, probes, pause);
}

}  // namespace stator::simulated
