// Records operations, and checks them.
#include "tests/simulation/node/claims/item_histories.h"

#include <algorithm>

#include "tests/simulation/replica/workload.h"

namespace stator::simulated::claims {

uint64_t ItemHistories::moment() { return last_moment_ = std::max(last_moment_ + 1, static_cast<uint64_t>(now())); }

void ItemHistories::add_write(const WriteCall& call, const WriteResponse& response, uint64_t called) {
  constexpr const char* kKindNames[kWriteKinds] = {"a single write",        "ExecuteStatement",   "BatchWriteItem",
                                                   "BatchExecuteStatement", "TransactWriteItems", "ExecuteTransaction"};
  const uint64_t returned = moment();
  std::vector<Event> events;
  for (size_t i = 0; i < call.writes.size(); ++i) {
    Event& event = events.emplace_back();
    event.claim = response.claims[i];
    event.text = kKindNames[static_cast<size_t>(call.kind)] + (" got " + response.text);
    event.operation.op.verb = call.writes[i].verb;
    event.operation.op.value = call.writes[i].number;
    event.operation.called = std::max(called, static_cast<uint64_t>(response.refused_at));
    if (event.claim != Claim::kUnknown) event.operation.returned = returned;
    events_[call.writes[i].item].push_back(event);
  }
  if (!call.token.empty()) tokens_[call.token].push_back(std::move(events));
}

void ItemHistories::add_read(const ItemName& item, const ItemRead& read, uint64_t called) {
  events_[item].push_back({{{}, called, moment(), {true, read.item}}, Claim::kMade, read.kind});
  if (read.item.v) returned_.insert(*read.item.v);
  if (read.item.l) returned_.insert(read.item.l->begin(), read.item.l->end());
}

std::vector<ItemName> ItemHistories::items() const {
  std::vector<ItemName> names;
  for (const auto& [name, events] : events_) names.push_back(name);
  return names;
}

size_t ItemHistories::operations_on(const ItemName& item) const {
  const auto found = events_.find(item);
  return found == events_.end() ? 0 : found->second.size();
}

bool ItemHistories::took_effect(const Event& event) const {
  return event.claim == Claim::kMade || returned_.contains(event.operation.op.value);
}

void ItemHistories::check_item(const ItemName& item, const std::vector<Event>& events, Findings& findings) {
  const std::string name = "item " + item.key + " of " + item.table;
  std::vector<replica_simulation::Operation> history;
  std::string lines;
  for (const Event& event : events) {
    replica_simulation::Operation operation = event.operation;
    // No write has a condition, so a put or an update that no read has shown is as good as never made.
    const bool may_have_deleted = event.claim == Claim::kUnknown && operation.op.verb == Verb::kDelete;
    if (!took_effect(event) && !may_have_deleted) continue;
    if (event.claim == Claim::kRefused) {
      findings["a refused write took effect: " + event.text].push_back("write " + std::to_string(operation.op.value) + " to " +
                                                                       name + ", sent at " +
                                                                       std::to_string(operation.called / 1000) + " us");
      operation.returned = replica_simulation::kNever;  // so that it is reported once
    }
    history.push_back(operation);
    const bool is_open = operation.returned == replica_simulation::kNever;
    lines += "\n  " + std::to_string(operation.called / 1000) + " to " +
             (is_open ? "?" : std::to_string(operation.returned / 1000)) + " us: " + event.text + ": " +
             (operation.op.verb == Verb::kGet ? replica_simulation::text_of(operation.outcome.shown)
                                              : replica_simulation::text_of(operation.op));
  }
  const replica_simulation::Verdict verdict = replica_simulation::check(history);
  if (verdict == replica_simulation::Verdict::kNot) findings["a history is not linearizable"].push_back(name + lines);
  if (verdict == replica_simulation::Verdict::kUndecided) ++undecided_;
}

void ItemHistories::check_tokens(Findings& findings) const {
  for (const auto& [token, requests] : tokens_) {
    const auto applied = std::ranges::count_if(requests, [this](const std::vector<Event>& writes) {
      return std::ranges::any_of(writes, [this](const Event& write) { return took_effect(write); });
    });
    if (applied > 1) findings["a token was applied for several requests"].push_back(token);
    if (requests.size() == 1 && requests[0][0].text.find("IdempotentParameterMismatch") != std::string::npos)
      findings["a token was refused for its only request"].push_back(token);
  }
}

std::string ItemHistories::violations() {
  Findings findings;
  for (const auto& [item, events] : events_) check_item(item, events, findings);
  check_tokens(findings);
  std::string text;
  for (const auto& [kind, examples] : findings) {
    const std::string& shortest = *std::ranges::min_element(examples, {}, [](const std::string& one) { return one.size(); });
    text += "\n" + kind + " (" + std::to_string(examples.size()) + " times), such as " + shortest;
  }
  return text;
}

}  // namespace stator::simulated::claims
