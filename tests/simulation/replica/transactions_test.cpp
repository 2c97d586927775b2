// Goal: transactions over three partitions are serializable with single writes and consistent gets, with real time, and each is
// done once or never, while messages are lost, late and doubled, coordinators vanish and leaders crash. What runs is what ships:
// coordinators (cluster/transactions/transaction.h), and a cluster::Replica with its disk for each partition; only the way
// between them is the test's. Each write appends its transaction's number to lists, and each read says how long they were:
// serializability.h finds what no order explains. The partitions' clocks differ, and in the end their logs must show each
// transaction whole as of any stamp. Most transactions have a token, which a fourth partition keeps. Their clients send them
// again as new calls while the first may still be under way, and use tokens for other requests too.
//
//   STATOR_SIM_RUNS=n, STATOR_SEED=s   as in replica_simulation_test.cpp
#include <gtest/gtest.h>

#include <functional>
#include <list>
#include <set>

#include "cluster/items/item_machine.h"
#include "cluster/transactions/locked_read.h"
#include "cluster/transactions/token_claims.h"
#include "cluster/transactions/transaction.h"
#include "raft/random.h"
#include "tests/simulation/replica/archived_log.h"
#include "tests/simulation/replica/serializability.h"
#include "tests/simulation/seeds.h"
#include "tests/unit/cluster/carrier.h"
#include "tests/unit/cluster/transactions/stored_rows.h"

namespace stator::transaction_simulation {
namespace {

using namespace cluster;
using api::TransactionPhase;
using Outcome = SeenTransaction::Outcome;

constexpr size_t kPartitions = 3;
constexpr size_t kTokens = kPartitions;  // the index of the partition that keeps the tokens
constexpr size_t kKeys = 6;              // key i lies in partition i % 3
constexpr size_t kEventsOfRun = 1'500;
constexpr uint64_t kRunsDefault = 150;
constexpr uint64_t kSkewMicros = 60'000;  // at most, between two clocks: the time of several steps

struct Probes {
  uint64_t done = 0, canceled = 0, unknown = 0, reads = 0, repeated = 0, recovered = 0, crashes = 0, orphans = 0, conflicts = 0;
  uint64_t gets = 0, inquiries = 0, commits_by_gets = 0, confirmations = 0, mismatches = 0, freed_tokens = 0;
};

std::string table_name(size_t partition) { return "Tab" + std::to_string(partition); }
std::string key_name(size_t key) { return "k" + std::to_string(key); }
std::string keyed(size_t key) {
  return R"("TableName":")" + table_name(key % kPartitions) + R"(","Key":{"k":{"S":")" + key_name(key) + R"("}})";
}
std::string append_to(size_t key, uint64_t number) {
  return keyed(key) + R"x(,"UpdateExpression":"SET l = list_append(if_not_exists(l, :e), :n)")x" +
         R"(,"ExpressionAttributeValues":{":e":{"L":[]},":n":{"L":[{"N":")" + std::to_string(number) + R"("}]}})";
}

class World {
 public:
  World(uint64_t seed, Probes& probes) : random_(seed), probes_(probes) {
    for (size_t i = 0; i <= kTokens; ++i) {
      Carrier& partition = *partitions_.emplace_back(std::make_unique<Carrier>());
      partition.config.partition = model::PartitionId(i + 1);
      lead(i);
      skew_[i] = seed % 2 * ((seed / 2 + i) % kPartitions) * kSkewMicros / 2;
    }
    const double kinds[] = {0, 0.02, 0.1};
    loss_ = kinds[random_.between(0, 2)];
    impatience_micros_ = random_.between(0, 1) == 0 ? 1'000'000 : 20'000;
  }

  void run() {
    for (size_t i = 0; i < kEventsOfRun; ++i) {
      const uint32_t draw = random_.between(0, 99);
      if (draw < 5) begin_writing();
      if (draw >= 5 && draw < 8) begin_reading();
      if (draw >= 8 && draw < 11) begin_plain_write();
      if (draw >= 80) begin_get(random_.between(0, kKeys - 1));
      if (draw == 11) settle_old_locks(impatience_micros_);
      if (draw == 12 && chance(0.1)) crash(random_.between(0, kTokens));
      pass(random_.between(0, 3'000));
      deliver();
      if (i % 16 == 0) archives_[i % kPartitions].close_time(*partitions_[i % kPartitions]);
    }
    heal();
    if (auto wrong = anomaly(seen_, lists())) throw simulation::Violation(*wrong);
    check_tokens();
    ArchivedLog::Stamps of_writes;
    for (size_t i = 0; i < kPartitions; ++i) archives_[i].check(*partitions_[i], of_writes);
  }

 private:
  using Answer = std::function<void(api::Result<api::Answer>)>;
  // A request of a client, with the coordinator that has it.
  struct Client {
    size_t seen = 0;
    std::vector<size_t> keys;
    std::vector<api::RequestPtr> parts;
    std::vector<LockName> items;
    std::vector<std::vector<uint32_t>> groups;
    api::TransactionId transaction{}, call{}, digest{};
    std::optional<RequestToken> token;
    model::Stamp begun;
    std::shared_ptr<const api::TransactionNames> names;
    std::optional<TransactionAttempt> writing;
    std::optional<TransactionReading> reading;
    bool repeated = false;
    bool gone = false;       // its node died: nobody receives its answers
    bool abandoned = false;  // its client has timed out, but its coordinator goes on
    int tries = 0;
  };
  using ClientPtr = std::shared_ptr<Client>;

  bool chance(double likely) { return random_.between(0, 999'999) < likely * 1'000'000; }
  void later(std::function<void()> event) { events_.push_back(std::move(event)); }

  // --- partitions

  void lead(size_t i) {
    model::Table table = test_table();
    table.name = table_name(i);
    Carrier& partition = *partitions_[i];
    partition.start();
    partition.replica->write_version(kLogFormatVersion);
    partition.lead(table);
  }
  void crash(size_t i) {
    ++probes_.crashes;
    lead(i);
    for (auto& [token, answer] : std::exchange(waiting_[i], {})) answer(std::nullopt);
  }
  void pass(uint64_t micros) {
    now_ += micros;
    for (size_t i = 0; i <= kTokens; ++i) {
      Carrier& partition = *partitions_[i];
      partition.now = now_ + skew_[i];
      if (chance(0.1)) partition.replica->end_waits(partition.now);
      if (chance(0.5)) partition.settle();
      collect_answers(i);
    }
  }
  void collect_answers(size_t i) {
    Carrier& partition = *partitions_[i];
    partition.take();
    for (auto waiting = waiting_[i].begin(); waiting != waiting_[i].end();) {
      const auto answer = partition.answers.find(waiting->first);
      if (answer == partition.answers.end()) {
        ++waiting;
        continue;
      }
      later([on_reply = std::move(waiting->second), result = answer->second] { on_reply(result); });
      waiting = waiting_[i].erase(waiting);
    }
  }
  ItemMachine& machine(size_t i) { return static_cast<ItemMachine&>(partitions_[i]->replica->machine()); }

  // --- the way between them: as the router's, which asks again where no answer comes, and then cannot know

  void ask(size_t partition, std::shared_ptr<const api::TransactionStepRequest> step, std::vector<std::string> keys,
           Answer answer, int tries = 0) {
    if (tries == 4) return later([answer] { answer(api::internal_error("nobody answered")); });
    auto open = std::make_shared<bool>(true);  // one answer counts, however many copies are on their way
    const auto again = [this, partition, step, keys, answer, tries, open] {
      if (!std::exchange(*open, false)) return;
      ask(partition, step, keys, answer, tries + 1);
    };
    later([this, partition, step, keys, answer, tries, open, again] {
      if (chance(loss_)) return later(again);  // lost on its way there
      Command command;
      command.action = step_action(step, rows_of_step(*step, keys));
      command.repeated = tries > 0;
      const Token token = partitions_[partition]->submit(std::move(command));
      const bool deaf = chance(loss_);
      if (deaf) later(again);  // the answer will be lost, or only late
      waiting_[partition][token] = [answer, open, again, deaf](std::optional<api::Result<api::Answer>> result) {
        if (!result) return again();
        if (!deaf && std::exchange(*open, false)) answer(std::move(*result));
      };
    });
    if (chance(loss_ / 2)) later(again);  // the connection breaks, and the request arrives all the same
  }

  // A step about items by their keys: done where all partitions did it.
  void ask_items(const TransactionSend& send, std::shared_ptr<const api::TransactionNames> names, Answer answer) {
    std::map<size_t, std::vector<LockName>> groups;
    for (const LockName& lock : send.locks) groups[static_cast<size_t>(lock.table.back() - '0')].push_back(lock);
    struct Gathered {
      size_t waiting;
      api::Result<api::Answer> result;
    };
    auto gathered = std::make_shared<Gathered>(Gathered{groups.size(), api::Answer(api::BatchAnswer{})});
    for (auto& [partition, own] : groups) {
      std::vector<std::string> keys;
      for (const LockName& lock : own) keys.push_back(lock.key);
      ask(partition, step_of_items(send, names, own), std::move(keys), [gathered, answer](api::Result<api::Answer> result) {
        if (!result.ok() || gathered->result.ok()) gathered->result = std::move(result);
        if (--gathered->waiting == 0) answer(std::move(gathered->result));
      });
    }
  }

  // --- coordinators

  void send(const ClientPtr& client, std::vector<TransactionSend> sends) {
    for (TransactionSend& one : sends) {
      const auto on_reply = [this, client, one](api::Result<api::Answer> result) {
        this->on_reply(client, one, std::move(result));
      };
      const bool of_actions = one.phase <= TransactionPhase::kDecide || one.phase == TransactionPhase::kRead ||
                              one.phase == TransactionPhase::kReadAgain;
      if (!of_actions) {
        ask_items(one, names_of_send(one, *client->names), on_reply);
        continue;
      }
      const std::vector<uint32_t>& members = client->groups[one.group];
      auto step = step_of_actions(one, client->names, client->parts, members);
      step->digest = client->digest;
      std::vector<std::string> keys;
      for (const uint32_t i : members) keys.push_back(client->items[i].key);
      ask(client->keys[members.front()] % kPartitions, step, std::move(keys), on_reply);
    }
  }

  void on_reply(const ClientPtr& client, const TransactionSend& sent, api::Result<api::Answer> result) {
    if (client->gone) return;
    std::vector<TransactionSend> sends;
    std::optional<TransactionEnd> end;
    const auto deliver = [&](auto& coordinator) {
      const bool open = !coordinator.end();
      sends = coordinator.on_reply(sent, std::move(result));
      if (open) end = coordinator.end();
    };
    client->writing ? deliver(*client->writing) : deliver(*client->reading);
    send(client, std::move(sends));
    if (end) this->end(client, *end);
  }

  api::TransactionId new_id() {
    api::TransactionId id{};
    const uint64_t number = ++ids_;
    std::memcpy(id.data(), &number, sizeof number);
    return id;
  }

  ClientPtr new_client(std::string_view operation, const std::vector<std::string>& actions, std::vector<size_t> keys) {
    auto client = std::make_shared<Client>();
    std::string json = R"({"TransactItems":[)";
    for (size_t i = 0; i < actions.size(); ++i) json += (i ? "," : "") + actions[i];
    const api::RequestPtr request = request_of(operation, json + "]}");
    client->parts = static_cast<const api::BatchOperation&>(*request->operation).parts(*request);
    std::map<size_t, size_t> groups;
    for (uint32_t i = 0; i < keys.size(); ++i) {
      client->items.push_back({table_name(keys[i] % kPartitions), key_of(key_name(keys[i])), {}, model::TableId(1)});
      const auto [group, is_new] = groups.try_emplace(keys[i] % kPartitions, groups.size());
      if (is_new) client->groups.emplace_back();
      client->groups[group->second].push_back(i);
    }
    client->keys = std::move(keys);
    client->transaction = client->call = new_id();
    client->begun = {now_};
    client->seen = seen_.size();
    seen_.push_back({.number = ++numbers_, .begun = ++moment_});
    return client;
  }

  void attempt(const ClientPtr& client) {
    auto names = std::make_shared<api::TransactionNames>();
    names->transaction = client->transaction;
    names->call = client->call;
    names->attempt = new_id();
    names->begun = client->begun;
    names->home_table = client->items.front().table;
    names->home_key = client->items.front().key;
    client->names = std::move(names);
    ++client->tries;
    if (client->reading) {
      TransactionReading::Marks earlier = client->reading->marks();
      client->reading.emplace(client->groups, std::move(earlier));
      return send(client, client->reading->begin());
    }
    auto token = client->writing ? client->writing->token() : client->token;
    client->writing.emplace(client->names, client->items, client->groups, client->repeated, client->tries < 4 && chance(0.5),
                            std::move(token));
    send(client, client->writing->begin());
  }

  void end(const ClientPtr& client, TransactionEnd end) {
    SeenTransaction& seen = seen_[client->seen];
    if (end == TransactionEnd::kAgain && client->tries < 8) return attempt(client);
    if (client->abandoned) return;
    api::Result<api::BatchAnswer> answer = client->writing ? client->writing->take_answer() : client->reading->take_answer();
    if (client->reading) {
      if (end != TransactionEnd::kDone) return;
      ++probes_.reads;
      for (size_t i = 0; i < client->keys.size(); ++i) {
        const auto& item = std::get<api::ItemAnswer>(answer->parts[i]).item;
        const model::AttributeValue* list = item ? item->find("l") : nullptr;
        note_read(seen, client->keys[i], list ? list->as_l()->size() : 0);
      }
      seen.outcome = Outcome::kDone;
      seen.ended = ++moment_;
      return;
    }
    if (!answer.ok() && (api::is_retriable(answer.error()) || answer.error().code == api::ErrorCode::kTransactionInProgress))
      return try_again(client);
    if (!answer.ok() && answer.error().code == api::ErrorCode::kIdempotentParameterMismatch) {
      ++probes_.mismatches;
      mismatched_.insert(client->transaction);
    }
    const bool done = end == TransactionEnd::kDone || end == TransactionEnd::kRepeated;
    seen.outcome = done ? Outcome::kDone : Outcome::kCanceled;
    seen.ended = ++moment_;
    ++(done ? probes_.done : probes_.canceled);
    if (end == TransactionEnd::kRepeated) ++probes_.repeated;
  }

  // Where the outcome is unknown, an SDK sends the same call to another node. A program may also make a new call with the token.
  void try_again(const ClientPtr& before) {
    if (before->tries > 6) {
      ++probes_.unknown;
      return;
    }
    auto client = std::make_shared<Client>(*before);
    client->repeated = !client->token || chance(0.5);
    if (!client->repeated) client->call = new_id();
    client->gone = client->abandoned = false;
    client->writing.reset();
    later([this, client] {
      client->begun = {now_};
      attempt(client);
    });
  }

  // A Query returns the stored item, and may come next.
  void note_read(SeenTransaction& seen, size_t key, size_t length) {
    if (length > list_of(key).size())
      throw simulation::Violation("a Query would return less of " + key_name(key) + " than a read");
    seen.reads[key_name(key)] = length;
  }

  // Of the requests with one token at most one is done, and only then is another refused for it.
  void check_tokens() {
    const Lists all = lists();
    for (const auto& [token, requests] : by_token_) {
      const auto is_done = [&](size_t i) { return std::ranges::count(all.at(seen_[i].writes.front()), seen_[i].number) != 0; };
      const auto done = std::ranges::count_if(requests, is_done);
      const std::string name = "the token of " + std::to_string(seen_[requests.front()].number);
      if (done > 1) throw simulation::Violation(name + " was used for several transactions");
      if (done == 0 && mismatched_.contains(token)) throw simulation::Violation(name + " was not freed");
      if (done == 1 && !is_done(requests.front())) ++probes_.freed_tokens;
    }
  }

  // --- clients

  std::vector<size_t> some_keys() {
    std::vector<size_t> all{0, 1, 2, 3, 4, 5}, keys;
    for (uint32_t count = random_.between(1, 4); count > 0; --count) {
      const size_t at = random_.between(0, static_cast<uint32_t>(all.size()) - 1);
      keys.push_back(all[at]);
      all.erase(all.begin() + static_cast<ptrdiff_t>(at));
    }
    return keys;
  }

  void begin_writing() {
    const std::vector<size_t> keys = some_keys();
    const uint64_t number = numbers_ + 1;
    std::vector<std::string> actions;
    std::vector<std::string> writes;
    std::map<std::string, size_t> reads;
    for (size_t i = 0; i < keys.size(); ++i) {
      const size_t key = keys[i];
      if (i == 0 || random_.between(0, 3) != 0) {
        actions.push_back(R"({"Update":{)" + append_to(key, number) + "}}");
        writes.push_back(key_name(key));
        continue;
      }
      const size_t length = list_of(key).size();  // as it is now: by the time it is checked it may be longer
      reads[key_name(key)] = length;
      actions.push_back(R"({"ConditionCheck":{)" + keyed(key) +
                        (length == 0 ? R"x(,"ConditionExpression":"attribute_not_exists(l)"}})x"
                                     : R"x(,"ConditionExpression":"size(l) = :n","ExpressionAttributeValues":{":n":{"N":")x" +
                                           std::to_string(length) + R"("}}}})"));
    }
    const ClientPtr client = new_client("TransactWriteItems", actions, keys);
    seen_[client->seen].writes = std::move(writes);
    seen_[client->seen].reads = std::move(reads);
    if (chance(0.8)) {
      if (!by_token_.empty() && chance(0.3)) client->transaction = last_token_;
      last_token_ = client->transaction;
      client->digest = client->call;
      client->token = {{table_name(kTokens), token_key(client->transaction)}, client->digest};
      by_token_[client->transaction].push_back(client->seen);
    }
    attempt(client);
    if (!chance(0.2)) return;
    later([this, client] {  // its node dies or is slow, and the client tries another one
      if (client->writing->end() || client->gone) return;
      const bool is_ordered = client->token && (client->writing->token()->claim != model::Stamp{} ||
                                                client->begun.micros + kClaimOrderMicrosMin < now_);
      (is_ordered ? client->abandoned : client->gone) = true;
      ++probes_.orphans;
      try_again(client);
    });
  }

  void begin_reading() {
    const std::vector<size_t> keys = some_keys();
    std::vector<std::string> actions;
    for (const size_t key : keys) actions.push_back(R"({"Get":{)" + keyed(key) + "}}");
    const ClientPtr client = new_client("TransactGetItems", actions, keys);
    client->reading.emplace(client->groups);
    attempt(client);
  }

  void begin_plain_write() {
    const size_t key = random_.between(0, kKeys - 1);
    const size_t seen = seen_.size();
    seen_.push_back({.number = ++numbers_, .begun = ++moment_, .writes = {key_name(key)}});
    const size_t partition = key % kPartitions;
    Command command = item_command(0, "UpdateItem", "{" + append_to(key, numbers_) + "}");
    waiting_[partition][partitions_[partition]->submit(std::move(command))] =
        [this, seen](std::optional<api::Result<api::Answer>> result) {
          if (!result || (!result->ok() && result->error().code == api::ErrorCode::kInternalServerError)) return;
          if (!result->ok() && result->error().code == api::ErrorCode::kTransactionConflict) ++probes_.conflicts;
          seen_[seen].outcome = result->ok() ? Outcome::kDone : Outcome::kCanceled;
          seen_[seen].ended = ++moment_;
        };
  }

  // A consistent get, as actors/partition/partition_server.cpp carries it.
  struct Get {
    size_t seen = 0;
    size_t key = 0;
    LockedRead locked;
    std::optional<Rows> deposed;  // the rows of its replica, if that has lost the leadership since, and applies nothing more
  };

  // Returns the partition's rows once its leader has confirmed a read.
  const Rows& confirm_read(size_t key) {
    Carrier& partition = *partitions_[key % kPartitions];
    const Token token = partition.read();
    partition.take();
    if (std::ranges::count(partition.reads, token) == 0) partition.settle();
    if (std::erase(partition.reads, token) != 1) throw simulation::Violation("a get waits for more than the disk");
    return partition.rows;
  }

  void begin_get(size_t key) {
    const auto get = std::make_shared<Get>(Get{seen_.size(), key, {}, {}});
    seen_.push_back({.number = ++numbers_, .begun = ++moment_});
    const StoredRows stored(confirm_read(key));
    const model::Table& table = *machine(key % kPartitions).table();
    const std::string row = key_of(key_name(key));
    if ((machine(key % kPartitions).locks().filter() & Locks::filter_bit(row)) != 0) {
      EXPECT_TRUE(get->locked.find_lock(table, row, stored.lock_rows()).ok());
    }
    if (get->locked.steps().empty()) return end_get(*get);
    ++probes_.inquiries;
    if (chance(0.3)) get->deposed = partitions_[key % kPartitions]->rows;
    send_step(get);
    deliver();  // so that the gets do not slow everything else down
    deliver();
  }

  void send_step(const std::shared_ptr<Get>& get) {
    const LockedRead::Step step = get->locked.steps().front();
    if (step.phase == TransactionPhase::kCommit) ++probes_.commits_by_gets;
    ask_items({step.phase, 0, step.items}, step.names, [this, get](const api::Result<api::Answer>& result) {
      if (!get->locked.on_responses({result}).ok()) return;
      if (!get->locked.steps().empty()) return send_step(get);
      if (get->locked.needs_confirmation()) {
        ++probes_.confirmations;
        get->deposed.reset();
        confirm_read(get->key);
      }
      end_get(*get);
    });
  }

  void end_get(const Get& get) {
    const StoredRows stored(get.deposed ? *get.deposed : partitions_[get.key % kPartitions]->rows);
    const api::StoredItemPtr item = stored.item(key_of(key_name(get.key)));
    ++probes_.gets;
    SeenTransaction& seen = seen_[get.seen];
    note_read(seen, get.key, item ? item->item.find("l")->as_l()->size() : 0);
    seen.outcome = Outcome::kDone;
    seen.ended = ++moment_;
  }

  std::vector<uint64_t> list_of(size_t key) const {
    std::vector<uint64_t> numbers;
    const api::StoredItemPtr item = partitions_[key % kPartitions]->stored(key_of(key_name(key)));
    const model::AttributeValue* list = item ? item->item.find("l") : nullptr;
    for (size_t i = 0; list && i < list->as_l()->size(); ++i)
      numbers.push_back(std::stoull((*list->as_l())[i].as_n()->to_string()));
    return numbers;
  }
  Lists lists() const {
    Lists all;
    for (size_t key = 0; key < kKeys; ++key) all[key_name(key)] = list_of(key);
    return all;
  }

  // --- what partitions do by themselves (actors/upkeep/transaction_keeper.cpp)

  void settle_old_locks(uint64_t age_micros) {
    for (size_t i = 0; i < kPartitions; ++i) {
      machine(i).locks().visit([&](const std::string& key, const Lock& lock) {
        if (lock.at.micros + age_micros > now_) return;
        const auto names = std::make_shared<const api::TransactionNames>(names_of_lock(lock));
        const LockName name{table_name(i), key, lock.at};
        ask_items({TransactionPhase::kGiveUp, 0, {names->home()}}, names, [this, names, name](api::Result<api::Answer> result) {
          const auto note = result.ok() ? decode_step_note(std::get<api::BatchAnswer>(*result).note) : std::nullopt;
          if (!note) return;
          ++probes_.recovered;
          const auto phase = is_committed(*note, names->attempt, name) ? TransactionPhase::kCommit : TransactionPhase::kCancel;
          const auto told = names_of_send({phase, 0, {}, names->attempt, note->decided}, *names);
          ask_items({phase, 0, {name}}, told, [](api::Result<api::Answer>) {});
        });
      });
    }
  }

  void deliver() {
    if (events_.empty()) return;
    auto event = events_.begin();
    std::advance(event, random_.between(0, static_cast<uint32_t>(std::min<size_t>(events_.size(), 40)) - 1));
    const std::function<void()> run = std::move(*event);
    events_.erase(event);
    run();
  }

  // No more faults: everything comes to rest.
  void heal() {
    loss_ = 0;
    for (size_t rounds = 0; rounds < 20'000; ++rounds) {
      pass(20'000);
      for (size_t i = 0; i < 4; ++i) deliver();
      if (rounds % 64 == 0) settle_old_locks(1'000'000);
      bool rests = events_.empty();
      for (size_t i = 0; i <= kTokens; ++i) rests = rests && waiting_[i].empty() && machine(i).locks().empty();
      if (rests) return;
    }
    throw simulation::Violation("it does not come to rest");
  }

  raft::Random random_;
  Probes& probes_;
  double loss_ = 0;
  uint64_t impatience_micros_ = 0;
  uint64_t now_ = kNow;
  std::array<uint64_t, kTokens + 1> skew_{};  // how far each clock is ahead
  std::array<ArchivedLog, kPartitions> archives_;
  uint64_t moment_ = 0, numbers_ = 0, ids_ = 0;
  std::vector<std::unique_ptr<Carrier>> partitions_;
  std::array<std::map<Token, std::function<void(std::optional<api::Result<api::Answer>>)>>, kTokens + 1> waiting_;
  std::list<std::function<void()>> events_;
  std::vector<SeenTransaction> seen_;
  std::map<api::TransactionId, std::vector<size_t>> by_token_;  // indexes into seen_
  std::set<api::TransactionId> mismatched_;
  api::TransactionId last_token_{};
};

TEST(TransactionSimulation, IsSerializable) {
  const auto [first, runs] = simulation::Seeds::of_environment(kRunsDefault);
  simulation::ReplayCommand replay("simulation_replica", "TransactionSimulation.IsSerializable");
  Probes probes;
  for (uint64_t seed = first; seed < first + runs; ++seed) {
    const char* command = replay.set(seed);
    try {
      World(seed, probes).run();
    } catch (const simulation::Violation& violation) {
      FAIL() << "seed " << seed << ": " << violation.what() << "\n" << command;
    }
  }
  const auto n = [](uint64_t value) { return static_cast<unsigned long long>(value); };
  std::printf(
      "%llu done, %llu of them repeated, %llu cancelled, %llu unknown, %llu reads, %llu locks recovered, %llu crashes, "
      "%llu coordinators lost, %llu conflicts of plain writes\n",
      n(probes.done), n(probes.repeated), n(probes.canceled), n(probes.unknown), n(probes.reads), n(probes.recovered),
      n(probes.crashes), n(probes.orphans), n(probes.conflicts));
  std::printf("%llu gets: %llu met a lock, %llu committed it, %llu were confirmed twice\n", n(probes.gets), n(probes.inquiries),
              n(probes.commits_by_gets), n(probes.confirmations));
  std::printf("%llu requests met a used token, %llu a freed one\n", n(probes.mismatches), n(probes.freed_tokens));
  if (runs < kRunsDefault) return;
  EXPECT_GT(probes.commits_by_gets, 0u);
  EXPECT_GT(probes.mismatches, 0u);
  EXPECT_GT(probes.freed_tokens, 0u);
  EXPECT_GT(probes.confirmations, 0u);
  EXPECT_GT(probes.done, 0u);
  EXPECT_GT(probes.canceled, 0u);
  EXPECT_GT(probes.reads, 0u);
  EXPECT_GT(probes.repeated, 0u);
  EXPECT_GT(probes.recovered, 0u);
  EXPECT_GT(probes.orphans, 0u);
}

}  // namespace
}  // namespace stator::transaction_simulation
