// The demands of a group that runs. Deleted tables are judged by the tags and the policy that they had.
#include "consumers/requester_rights.h"

#include "api/access/authorize.h"
#include "api/access/request_demands.h"
#include "api/access/snapshot_demand.h"
#include "api/operations/shared/encryption_keys.h"
#include "api/operations/shared/table_state.h"

namespace stator::consumers {

api::Adoption adoption_of(const net::AccessGuard* guard, const Subscription& subscription) {
  if (guard == nullptr || !guard->required() || !subscription.author.empty()) return api::Adoption::kNone;
  const auto tables = guard->tables();
  return api::adoption_with_auth(subscription, tables ? api::find_requirements(*tables) : api::Requirements());
}

RequesterRights::RequesterRights(net::AccessGuard* guard, net::Dispatcher& node, Subscription subscription)
    : guard_(guard),
      node_(node),
      subscription_(std::move(subscription)),
      requester_(access::decode_requester(subscription_.requester)) {
  if (guard_ != nullptr && !subscription_.requester.empty() && subscription_.kinesis_arn.empty())
    streams_.emplace(node_, *guard_, requester_);
}

access::Demands RequesterRights::demands(const api::TableView& tables) {
  const std::string& name = subscription_.table;
  if (!subscription_.kinesis_arn.empty()) {
    access::Demands demands = access::delivering_to_kinesis(name, subscription_.kinesis_arn);
    demands.front().uuid = subscription_.uuid;
    return demands;
  }
  constexpr std::string_view kAction = "dynamodb:CreateTrigger";
  access::Demands demands;
  if (tables.find(name) != nullptr) demands.push_back({kAction, name});
  if (!streams_) return demands;
  const auto table_of = [&](const std::string& label) { return api::find_stream_table(tables, name, label); };
  for (const std::string& label : streams_->labels(table_of)) {
    demands.push_back({kAction, name});
    demands.back().uuid = table_of(label)->uuid;
    demands.push_back(access::reading_stream(name, label));
  }
  return demands;
}

std::optional<std::string> RequesterRights::refusal() {
  const auto tables = guard_ == nullptr ? nullptr : guard_->tables();
  const bool awaits_adoption = adoption_of(guard_, subscription_) == api::Adoption::kRequired;
  if (tables == nullptr && (guard_ == nullptr || (subscription_.requester.empty() && !awaits_adoption))) return std::nullopt;
  if (tables == nullptr) return "this node does not know the users yet";
  if (awaits_adoption) return "it was defined before --auth on; `stator cluster status` says how to adopt it";
  const access::Demands needed = demands(*tables);
  for (const access::Demand& demand : needed) {
    const model::Table* table = access::table_of(*tables, demand);
    if (table != nullptr && api::locked_by(*tables, *table)) return "the key of table " + demand.table + " is disabled";
  }
  if (subscription_.requester.empty()) return std::nullopt;
  const auto may = guard_->authorize_again(requester_, needed);
  return may ? std::nullopt : std::optional(may.error().message);
}

std::optional<std::string> RequesterRights::scan_refusal() const {
  if (guard_ == nullptr || subscription_.requester.empty()) return std::nullopt;
  const auto may = guard_->authorize_again(requester_, {access::scanning_whole_table(subscription_.table)});
  return may ? std::nullopt : std::optional(may.error().message);
}

}  // namespace stator::consumers
