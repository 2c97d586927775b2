// The clients of a strongly consistent table, and the check of what they have seen.
#include <algorithm>

#include "tests/simulation/node/strong/strong_run.h"
#include "tests/simulation/replica/workload.h"
#include "tests/simulation/seeds.h"

namespace stator::simulated {
namespace {

namespace checker = replica_simulation;

// Clients move on to other items, so that histories stay short enough for the checker.
constexpr Nanos kStrongEra = 12 * kSecond;
constexpr Nanos kStrongCallTimeout = 12 * kSecond;

struct StrongCall {
  std::string_view operation;
  std::string json;
};

// The same operation as a batch, a page or a statement, where it can be one.
StrongCall draw_strong_call(raft::Random& random, uint32_t item, const checker::Op& op) {
  const std::string name = R"({"S":"item)" + std::to_string(item) + R"("})";
  const std::string key = R"({"k":)" + name + "}";
  const std::string page = R"({"TableName":"Tab","ConsistentRead":true,"ExpressionAttributeValues":{":k":)" + name + "},";
  const bool plain = op.condition == checker::Condition::kNone && op.returns == checker::Returns::kNone;
  const uint32_t way = random.between(0, 5);
  if (op.verb == checker::Verb::kGet) {
    if (way == 0) return {"BatchGetItem", R"({"RequestItems":{"Tab":{"ConsistentRead":true,"Keys":[)" + key + "]}}}"};
    if (way == 1) return {"Query", page + R"("KeyConditionExpression":"k = :k"})"};
    if (way == 2) return {"Scan", page + R"("FilterExpression":"k = :k"})"};
    if (way == 3)
      return {"ExecuteStatement",
              R"({"Statement":"SELECT * FROM Tab WHERE k = ?","ConsistentRead":true,"Parameters":[)" + name + "]}"};
  }
  if (op.verb == checker::Verb::kPut && plain && way < 3) {
    return {"BatchWriteItem", R"({"RequestItems":{"Tab":[{"PutRequest":{"Item":{"k":)" + name + R"(,"v":{"S":")" +
                                  std::to_string(op.value) + R"("}}}}]}})"};
  }
  if (op.verb == checker::Verb::kDelete && plain && way < 3)
    return {"ExecuteStatement", R"({"Statement":"DELETE FROM Tab WHERE k = ?","Parameters":[)" + name + "]}"};
  auto [operation, json] = checker::json_of(item, op);
  return {operation, std::move(json)};
}

// As the item operation would have answered.
api::Result<api::Answer> as_item_answer(api::Result<api::Answer> result) {
  if (!result.ok()) return result;
  if (const auto* batch = std::get_if<api::BatchAnswer>(&*result)) {
    if (const auto* error = std::get_if<api::Error>(&batch->parts.at(0))) return api::Failure(*error);
    return api::Answer(std::get<api::ItemAnswer>(batch->parts.front()));
  }
  const auto* page = std::get_if<api::PageAnswer>(&*result);
  if (page == nullptr) return result;
  api::ItemAnswer answer;
  if (!page->items.empty()) answer.item = std::make_shared<const model::Item>(api::unpacked(page->items.front()));
  return api::Answer(std::move(answer));
}

std::string strong_history_text(uint32_t item, const std::vector<checker::Operation>& history) {
  std::string text = "item " + std::to_string(item) + " is not linearizable:\n";
  for (const checker::Operation& operation : history) {
    const bool open = operation.returned == checker::kNever;
    text += "  " + std::to_string(operation.called / 1000) + " to " + (open ? "?" : std::to_string(operation.returned / 1000)) +
            " us: " + checker::text_of(operation.op);
    if (!open) text += (operation.outcome.ok ? " -> " : " -> failed ") + checker::text_of(operation.outcome.shown);
    text += "\n";
  }
  return text;
}

}  // namespace

uint32_t StrongHistories::list_item() const { return static_cast<uint32_t>(now() / kStrongEra) * checker::kKeys; }

checker::Op StrongHistories::new_append() {
  checker::Op op;
  op.verb = checker::Verb::kUpdate;
  op.value = ++last_value_;
  op.add = 1;
  return op;
}

void StrongHistories::step(Client& client) {
  const uint32_t key = client.random.between(0, checker::kKeys - 1);
  perform(client, list_item() + key, checker::draw_op(client.random, key, ++last_value_, seen_), kStrongCallTimeout);
}

bool StrongHistories::perform(Client& client, uint32_t item, const checker::Op& op, Nanos timeout) {
  const StrongCall call = draw_strong_call(client.random, item, op);
  checker::Operation operation{op, static_cast<uint64_t>(now()), checker::kNever, {}};
  const Client::Outcome outcome = client.call(call.operation, call.json, timeout);
  const api::Result<api::Answer> result = as_item_answer(outcome.result);
  const api::ErrorCode code = result.ok() ? api::ErrorCode{} : result.error().code;
  // It is left out of the history, so the check fails if it takes effect.
  if (outcome.known && code == api::ErrorCode::kReplicatedWriteConflict) {
    ++probes_["conflict"];
    return false;
  }
  // A replica may be gone after an earlier attempt has been carried out.
  const bool known = outcome.known && code != api::ErrorCode::kResourceNotFound && checker::is_outcome(result);
  if (known) {
    operation.returned = static_cast<uint64_t>(now());
    operation.outcome = checker::outcome_of(result);
    seen_ = operation.outcome.shown.v.value_or(seen_);
    ++probes_[!operation.outcome.ok ? "condition failed" : op.verb == checker::Verb::kGet ? "read" : "write"];
  }
  if (known || op.verb != checker::Verb::kGet) histories_[item].push_back(std::move(operation));
  if (code == api::ErrorCode::kResourceNotFound) sleep(5 * kSecond);  // each unknown outcome slows the check
  return known;
}

void StrongHistories::verify(Client& client) {
  for (auto& [item, history] : histories_) {
    if (!perform(client, item, {}, 60 * kSecond)) throw simulation::Violation("item " + std::to_string(item) + " cannot be read");
    std::ranges::stable_sort(history, {}, &checker::Operation::called);
    const checker::Verdict verdict = checker::check(history);
    if (verdict == checker::Verdict::kNot) throw simulation::Violation(strong_history_text(item, history));
    ++probes_[verdict == checker::Verdict::kUndecided ? "history undecided" : "history linearizable"];
  }
}

}  // namespace stator::simulated
