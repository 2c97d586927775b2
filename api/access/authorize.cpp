// What conditions ask for is found out when they ask: most policies have none.
#include "api/access/authorize.h"

#include <algorithm>
#include <optional>

#include "api/access/group_demands.h"
#include "api/access/policy/timestamps.h"
#include "api/access/request_demands.h"
#include "api/internal/groups_table.h"
#include "api/operations/shared/resource_policy.h"
#include "api/operations/shared/table_state.h"
#include "api/operations/shared/tags.h"
#include "model/text.h"

namespace stator::access {
namespace {

using policy::ContextValues;

constexpr std::string_view kService = "dynamodb:";

ContextValues one(std::string_view value) { return {{std::string(value)}, false}; }
ContextValues one_or_none(std::string_view value) { return value.empty() ? ContextValues{} : one(value); }
ContextValues boolean_value(bool value) { return one(value ? "true" : "false"); }

// The rest of a key such as "aws:resourcetag/team"; nothing where it is another.
std::optional<std::string_view> after(std::string_view prefix, std::string_view key) {
  if (!key.starts_with(prefix)) return std::nullopt;
  return key.substr(prefix.size());
}

ContextValues tag_of(const Tags& tags, std::string_view name, policy::Work& work) {
  const auto found = std::ranges::find_if(
      tags, [&](const auto& tag) { return work.add(16 + tag.first.size()) && model::lower_case(tag.first) == name; });
  return found == tags.end() ? ContextValues{} : one(found->second);
}

// One demand of a request.
class DemandContext final : public policy::Context {
 public:
  DemandContext(const CallerContext& caller, const api::Request* request, const Demand& demand, const api::TableView& tables)
      : caller_(caller), request_(request), demand_(demand), tables_(tables) {}

  ContextValues find(std::string_view key) const override {
    if (const auto name = after("aws:resourcetag/", key)) {
      if (demand_.tags) return tag_of(*demand_.tags, *name, work());
      const model::Table* table = table_of(tables_, demand_);
      return table == nullptr ? ContextValues{} : tag_of(table->tags, *name, work());
    }
    if (const auto name = after("aws:requesttag/", key)) return tag_of(facts(kRequestTags).tags, *name, work());
    // A replica is changed by a request to its own region. The tables of a restore, which have their own tags, are not.
    if (key == "aws:requestedregion" && !demand_.region.empty() && !demand_.tags) return one(demand_.region);
    if (key == "aws:tagkeys") return {facts(kRequestTags).tag_keys, true};
    const auto own = after(kService, key);
    return own ? find_own(*own) : caller_.find(key);
  }
  policy::Work& work() const override { return caller_.work(); }

 private:
  ContextValues find_own(std::string_view key) const {
    static constexpr std::string_view kPartitionKeys[] = {"firstpartitionkeyvalues", "secondpartitionkeyvalues",
                                                          "thirdpartitionkeyvalues", "fourthpartitionkeyvalues"};
    const auto* place = key == "leadingkeys" ? kPartitionKeys : std::ranges::find(kPartitionKeys, key);
    if (place != std::end(kPartitionKeys))
      return {facts(kLeadingKeys).partition_keys[static_cast<size_t>(place - kPartitionKeys)], true};
    if (key == "attributes") return {facts(kAttributes).attributes, true};
    if (key == "select") return one_or_none(facts(kSelect).select);
    if (key == "returnvalues") return one_or_none(facts(kReturnValues).return_values);
    if (key == "returnconsumedcapacity") return one_or_none(facts(kReturnConsumedCapacity).return_consumed_capacity);
    if (key == "enclosingoperation") return one_or_none(facts(kEnclosingOperation).enclosing_operation);
    const auto scans = key == "fulltablescan" ? facts(kFullTableScan).full_table_scan : std::nullopt;
    return scans ? boolean_value(*scans) : ContextValues{};
  }

  // Empty ones where the action does not have the key.
  const Facts& facts(ConditionKeys key) const {
    static const Facts none;
    const api::Request* request = demand_.of != nullptr ? demand_.of : request_;
    if (request == nullptr || (demand_.keys & key) == 0) return none;
    if (!facts_) facts_ = facts_of(*request, demand_, [this](std::string_view name) { return tables_.find(name); });
    return *facts_;
  }

  const CallerContext& caller_;
  const api::Request* const request_;
  const Demand& demand_;
  const api::TableView& tables_;
  mutable std::optional<Facts> facts_;
};

// A demand on a stream. The stream's own tags take precedence, and its table's supply the other keys.
class StreamTagContext final : public policy::Context {
 public:
  StreamTagContext(const policy::Context& of_table, const Demand& demand, const api::TableView& tables)
      : of_table_(of_table), demand_(demand), tables_(tables) {}

  ContextValues find(std::string_view key) const override {
    const auto name = after("aws:resourcetag/", key);
    if (name && !tags_) tags_.emplace(read_own_tags());
    ContextValues own = name && *tags_ ? tag_of(**tags_, *name, work()) : ContextValues{};
    if (own.values.empty()) return of_table_.find(key);
    used_own_tag_ = true;
    return own;
  }
  policy::Work& work() const override { return of_table_.work(); }

  bool used_own_tag() const { return used_own_tag_; }
  bool is_unreadable() const { return tags_ && !*tags_; }

 private:
  api::Result<Tags> read_own_tags() const {
    if (api::find_stream_table(tables_, demand_.table, demand_.name) == nullptr) return Tags();
    api::ResourceRequest stream;
    stream.table_name = demand_.table;
    stream.label = demand_.name;
    return api::find_tags(tables_, stream);
  }

  const policy::Context& of_table_;
  const Demand& demand_;
  const api::TableView& tables_;
  mutable std::optional<api::Result<Tags>> tags_;
  mutable bool used_own_tag_ = false;
};

// A Deny that matches the table's tags holds for its streams too, so tagging a stream never lifts it.
Decision decide_on_stream(const Caller& caller, const policy::Question& question, const NamedPolicy* attached,
                          const Demand& demand, const api::TableView& tables) {
  const StreamTagContext context(question.context, demand, tables);
  const Decision own = decide(caller, {question.action, question.resource, context, nullptr, question.other_region}, attached);
  if (context.is_unreadable()) return {Decision::Reason::kUnreadable, Decision::Kind::kResource};
  if (!own.allowed() || !context.used_own_tag()) return own;
  const Decision by_table = decide(caller, question, attached);
  return by_table.allowed() || by_table.reason == Decision::Reason::kNotAllowed ? own : by_table;
}

void write_arn(std::string& out, std::string_view region, const Demand& demand) {
  if (!demand.arn.empty()) {
    out = demand.arn;
    return;
  }
  out.assign("arn:aws:dynamodb:").append(region).append(":").append(kAccount).append(":table/").append(demand.table);
  if (!demand.below.empty()) out.append("/").append(demand.below).append("/").append(demand.name);
}

api::Result<void> authorize_one(const Directory& directory, const api::TableView& tables, const Caller& caller,
                                const Demand& demand, std::string_view region, const policy::Context& context,
                                const OnDecision& told) {
  thread_local std::string resource;  // used again: a decision needs no memory of its own
  write_arn(resource, demand.region.empty() ? region : demand.region, demand);
  // The account's own user can always take a policy away.
  const bool exempt = caller.identity->root && demand.action.ends_with("ResourcePolicy");
  const NamedPolicy* attached = exempt || !demand.region.empty() ? nullptr : directory.resource_policy(resource);
  if (const model::Table* table = demand.uuid.empty() ? nullptr : table_of(tables, demand); table && table->hidden())
    attached = directory.resource_policy(resource + api::deleted_policy_suffix(*table));
  const bool on_none = demand.table.empty() && demand.arn.empty();
  const policy::Question question{demand.action, on_none ? std::string_view("*") : resource, context, nullptr, demand.region};
  const Decision decision = demand.below == "stream" ? decide_on_stream(caller, question, attached, demand, tables)
                                                     : decide(caller, question, attached);
  if (on_none) resource += "*";  // as refusals name it
  if (told) told(demand.action, resource, decision);
  if (decision.allowed()) return {};
  return api::Failure(
      api::Error{api::ErrorCode::kAccessDenied, refusal_text(caller, demand.action, resource, decision), nullptr, 0});
}

// Only a refusal is audited: the request itself reads no stream.
api::Result<void> authorize_groups(const Directory& directory, const api::TableView& tables, const Caller& caller,
                                   const Demands& streams, std::string_view region, const CallerContext& general,
                                   const OnDecision& told) {
  const OnDecision on_refusal = [&](std::string_view action, std::string_view resource, const Decision& decision) {
    if (told && !decision.allowed()) told(action, resource, decision);
  };
  for (const Demand& stream : streams) {
    const DemandContext context(general, nullptr, stream, tables);
    auto may = authorize_one(directory, tables, caller, stream, region, context, on_refusal);
    if (may) continue;
    api::Error error = std::move(may).error();
    error.message.append(". A request on ").append(api::kGroupsTable).append(" needs that for each group that it can reach");
    return api::Failure(std::move(error));
  }
  return {};
}

// Whoever puts a policy that keeps him from putting another one has to say that he means it.
api::Result<void> check_lockout(const Caller& caller, const api::Request* request, const Demand& demand,
                                const policy::Context& context, std::string_view region) {
  if (demand.action != "dynamodb:PutResourcePolicy") return {};
  const auto* put = dynamic_cast<const api::ResourcePolicyRequest*>(request);
  if (put == nullptr || put->policy.empty() || put->confirmed || caller.identity->root) return {};
  const auto policy = policy::Policy::parse_stored(put->policy, policy::PolicyUse::kResource);
  if (!policy) return {};
  std::string resource;
  write_arn(resource, region, demand);
  const std::string_view role = caller.identity->role ? std::string_view(caller.identity->arn) : std::string_view();
  const policy::Caller named{kAccount, caller.arn, role};
  const policy::Finding finding = (*policy)->examine({demand.action, resource, context, &named});
  if (finding.denied == nullptr && !context.work().is_over_limit()) return {};
  return api::Failure(api::Error{api::ErrorCode::kAccessDenied,
                                 "The new resource policy will not allow you to update the resource policy in the future.",
                                 nullptr, 0});
}

}  // namespace

ContextValues CallerContext::find(std::string_view key) const {
  const Identity& identity = *caller_.identity;
  const bool session = caller_.is_temporary();
  if (key == "aws:username") return identity.role || identity.root ? ContextValues{} : one(identity.name);
  if (key == "aws:userid") return one(caller_.user_id);
  if (key == "aws:principalarn") return one(identity.arn);
  if (key == "aws:principalaccount" || key == "aws:resourceaccount") return one(kAccount);
  if (key == "aws:principaltype") return one(identity.root ? "Account" : identity.role ? "AssumedRole" : "User");
  if (key == "aws:sourceip") return one_or_none(circumstances_.source);
  if (key == "aws:useragent") return one_or_none(circumstances_.user_agent);
  if (key == "aws:securetransport") return boolean_value(circumstances_.tls);
  if (key == "aws:currenttime") return one(policy::iso_time(circumstances_.now));
  if (key == "aws:epochtime") return one(std::to_string(circumstances_.now));
  if (key == "aws:requestedregion") return one(circumstances_.region);
  if (key == "aws:viaawsservice") return boolean_value(false);
  if (key == "aws:tokenissuetime" && session) return one(policy::iso_time(caller_.origin.issued));
  if (key == "aws:multifactorauthpresent" && session) return boolean_value(false);
  return {};
}

api::Result<void> authorize(const Directory& directory, const api::TableView& tables, const Caller& caller,
                            const Circumstances& circumstances, const Demands& demands, const api::Request* request,
                            const OnDecision& told) {
  const CallerContext general(caller, circumstances);
  for (const Demand& demand : demands) {
    const DemandContext context(general, request, demand, tables);
    if (auto may = authorize_one(directory, tables, caller, demand, circumstances.region, context, told); !may) return may;
    if (auto may = check_lockout(caller, request, demand, general, circumstances.region); !may) return may;
    if (demand.table != api::kGroupsTable) continue;
    const Demands streams = group_demands(tables, demand, request);
    if (auto may = authorize_groups(directory, tables, caller, streams, circumstances.region, general, told); !may) return may;
  }
  return {};
}

const model::Table* table_of(const api::TableView& tables, const Demand& demand) {
  if (demand.table.empty()) return nullptr;
  if (!demand.uuid.empty()) return api::find_table_by_uuid(tables, demand.table, demand.uuid);
  const model::Table* table = demand.below == "stream" ? api::find_stream_table(tables, demand.table, demand.name) : nullptr;
  return table != nullptr ? table : tables.find(demand.table);
}

}  // namespace stator::access
