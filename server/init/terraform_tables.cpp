// Sources: Terraform's "JSON Output Format", and the AWS provider's pages on aws_dynamodb_table and
// aws_dynamodb_resource_policy.
//
// A plan calls an argument unknown if it depends on another resource, but also if it was left out and AWS chooses it. So an
// unknown value is an error only where the table cannot do without it.
#include "server/init/terraform_tables.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <set>

#include "api/arn.h"
#include "model/text.h"
#include "server/init/shared_ids.h"
#include "server/init/table_policies.h"
#include "server/init/table_steps.h"
#include "server/output/terminal.h"

namespace stator::server {
namespace {

// A value of a resource, with what the plan says is unknown in it.
struct TerraformValue {
  const TemplateNode& known;
  const TemplateNode& unknown;  // "true", or a structure like that of `known`
  std::string path;

  bool is_unknown() const { return unknown.text == "true"; }
  TerraformValue operator[](const std::string& name) const {
    return {known[name], is_unknown() ? unknown : unknown[name], path + "." + name};
  }

  std::vector<TerraformValue> elements() const {
    static const TemplateNode kAllKnown;
    std::vector<TerraformValue> all;
    for (size_t i = 0; i < known.elements.size(); ++i)
      all.push_back(
          {known.elements[i], i < unknown.elements.size() ? unknown.elements[i] : kAllKnown, fmt::format("{}[{}]", path, i)});
    return all;
  }
};

// Translates one aws_dynamodb_table.
class TerraformTable {
 public:
  TerraformTable(const TerraformValue& table, TemplateContext& context)
      : table_(table), context_(context), place_(table.known.place) {}

  model::Result<TableDefinition, std::string> define() {
    TemplateNode properties = TemplateNode::of_members({{"TableName", needed(table_["name"])},
                                                        {"BillingMode", needed(table_["billing_mode"])},
                                                        {"KeySchema", key_schema(table_, table_)}});
    on_demand_ = properties["BillingMode"].text == "PAY_PER_REQUEST";
    add_capacity(table_, properties);
    properties.set("GlobalSecondaryIndexes", indexes(table_["global_secondary_index"], true));
    properties.set("LocalSecondaryIndexes", indexes(table_["local_secondary_index"], false));
    properties.set("AttributeDefinitions", attributes());
    add_settings(properties);
    if (!error_.empty()) return model::Failure(error_);
    auto table = define_table(std::move(properties), place_, context_);
    if (!table) return model::Failure(table.error() + " (" + table_.path + ")");
    for (const char* name : {"replica", "import_table", "server_side_encryption"}) {
      const auto& blocks = table_.known[name].elements;
      if (!blocks.empty() && blocks[0]["enabled"].text != "false") table->ignored.emplace_back(name);
    }
    return table;
  }

 private:
  // A state has an empty text for an argument that was left out.
  static TemplateNode if_known(const TerraformValue& value) { return value.known.text.empty() ? TemplateNode() : value.known; }

  void fail(const TerraformValue& value, const std::string& remedy) {
    if (error_.empty()) error_ = context_.message(place_, value.path + " is not known until the plan is applied: " + remedy);
  }

  TemplateNode needed(const TerraformValue& value) {
    if (!value.is_unknown()) return if_known(value);
    if (const std::string* given = context_.given(value.path)) return TemplateNode::of_text(*given, place_);
    fail(value, "give it with --init-parameter " + shell_quoted(value.path + "=VALUE"));
    return {};
  }

  void need_list(const TerraformValue& list) {
    if (list.is_unknown()) fail(list, "apply what it depends on and plan again, or give --init the state");
  }

  // A local index has the partition key of its table, which is then `partitioned`.
  TemplateNode key_schema(const TerraformValue& owner, const TerraformValue& partitioned) {
    TemplateNode schema{TemplateNode::Kind::kList, place_};
    const auto add = [&](const TemplateNode& name, const TemplateNode& type) {
      if (name.is_null() || !context_.charge(name.cost(), place_)) return;
      key_names_.insert(name.text);
      schema.elements.push_back(TemplateNode::of_members({{"AttributeName", name}, {"KeyType", type}}));
    };
    for (const TerraformValue& key : owner["key_schema"].elements()) add(needed(key["attribute_name"]), needed(key["key_type"]));
    if (!schema.elements.empty()) return schema;
    add(needed(partitioned["hash_key"]), TemplateNode::of_text("HASH"));
    add(needed(owner["range_key"]), TemplateNode::of_text("RANGE"));
    return schema;
  }

  void add_capacity(const TerraformValue& owner, TemplateNode& properties) {
    if (!on_demand_) {
      return properties.set("ProvisionedThroughput",
                            TemplateNode::of_members({{"ReadCapacityUnits", needed(owner["read_capacity"])},
                                                      {"WriteCapacityUnits", needed(owner["write_capacity"])}}));
    }
    TemplateNode limits;
    for (const TerraformValue& block : owner["on_demand_throughput"].elements()) {
      for (const auto& [ours, theirs] :
           {std::pair{"MaxReadRequestUnits", "max_read_request_units"}, {"MaxWriteRequestUnits", "max_write_request_units"}}) {
        if (block.known[theirs].text != "0") limits.set(ours, if_known(block[theirs]));
      }
    }
    properties.set("OnDemandThroughput", std::move(limits));
  }

  TemplateNode indexes(const TerraformValue& blocks, bool are_global) {
    TemplateNode all{TemplateNode::Kind::kList, place_};
    for (const TerraformValue& block : blocks.elements()) {
      TemplateNode projected{TemplateNode::Kind::kList, place_};
      need_list(block["non_key_attributes"]);
      for (const TerraformValue& name : block["non_key_attributes"].elements()) projected.elements.push_back(needed(name));
      const auto projection =
          TemplateNode::of_members({{"ProjectionType", needed(block["projection_type"])}, {"NonKeyAttributes", projected}});
      all.elements.push_back(TemplateNode::of_members({{"IndexName", needed(block["name"])},
                                                       {"KeySchema", key_schema(block, are_global ? block : table_)},
                                                       {"Projection", projection}}));
      if (are_global) add_capacity(block, all.elements.back());
    }
    return all;
  }

  // Requires that all keys have been read.
  TemplateNode attributes() {
    TemplateNode all{TemplateNode::Kind::kList, place_};
    need_list(table_["attribute"]);
    need_list(table_["local_secondary_index"]);
    for (const TerraformValue& block : table_["attribute"].elements()) {
      const TemplateNode name = needed(block["name"]);
      // Only an attribute that is no known key shows that unknown indexes were not simply left out.
      if (!key_names_.contains(name.text)) need_list(table_["global_secondary_index"]);
      all.elements.push_back(TemplateNode::of_members({{"AttributeName", name}, {"AttributeType", needed(block["type"])}}));
    }
    return all;
  }

  void add_settings(TemplateNode& properties) {
    const TemplateNode on = TemplateNode::of_text("true", place_);
    properties.set("TableClass", if_known(table_["table_class"]));
    properties.set("DeletionProtectionEnabled", needed(table_["deletion_protection_enabled"]));
    if (needed(table_["stream_enabled"]).text == on.text)
      properties.set("StreamSpecification",
                     TemplateNode::of_members({{"StreamEnabled", on}, {"StreamViewType", needed(table_["stream_view_type"])}}));
    for (const TerraformValue& block : table_["ttl"].elements()) {
      if (needed(block["enabled"]).text != on.text) continue;
      properties.set("TimeToLiveSpecification",
                     TemplateNode::of_members({{"Enabled", on}, {"AttributeName", needed(block["attribute_name"])}}));
    }
    for (const TerraformValue& block : table_["point_in_time_recovery"].elements()) {
      if (needed(block["enabled"]).text != on.text) continue;
      properties.set("PointInTimeRecoverySpecification",
                     TemplateNode::of_members({{"PointInTimeRecoveryEnabled", on},
                                               {"RecoveryPeriodInDays", if_known(block["recovery_period_in_days"])}}));
    }
    // tags_all includes the provider's default tags.
    const TemplateNode& given = table_.known[table_.known["tags_all"].names.empty() ? "tags" : "tags_all"];
    TemplateNode tags{TemplateNode::Kind::kList, place_};
    for (size_t i = 0; i < given.names.size(); ++i) {
      if (given.elements[i].is_text())
        tags.elements.push_back(
            TemplateNode::of_members({{"Key", TemplateNode::of_text(given.names[i])}, {"Value", given.elements[i]}}));
    }
    properties.set("Tags", std::move(tags));
  }

  const TerraformValue& table_;
  TemplateContext& context_;
  const TemplatePlace place_;
  bool on_demand_ = false;
  std::set<std::string> key_names_;
  std::string error_;  // the first
};

struct TerraformResource {
  const TemplateNode& header;  // has the mode, the type and the name
  const TemplateNode& values;
  std::string address;
};

// The depth is bounded by kTemplateDepthMax.
void add_module_resources(const TemplateNode& parent, std::vector<TerraformResource>& resources) {
  for (const TemplateNode& resource : parent["resources"].elements) {
    if (resource["deposed_key"].is_null()) resources.push_back({resource, resource["values"], resource["address"].text});
  }
  for (const TemplateNode& child : parent["child_modules"].elements) add_module_resources(child, resources);
}

std::vector<TerraformResource> terraform_resources(const TemplateNode& document) {
  std::vector<TerraformResource> resources;
  for (const char* field : {"planned_values", "values"}) add_module_resources(document[field]["root_module"], resources);
  for (const TemplateNode& resource : document["resources"].elements) {
    const std::string& parent = resource["module"].text;
    // Each instance copies the address, so its length is limited.
    const std::string address =
        fmt::format("{:.200}{}{:.100}.{:.100}", parent, parent.empty() ? "" : ".", resource["type"].text, resource["name"].text);
    for (const TemplateNode& instance : resource["instances"].elements) {
      const std::string& key = instance["index_key"].text;
      const char* quote = std::ranges::all_of(key, model::is_digit) ? "" : "\"";
      const std::string index = key.empty() ? "" : fmt::format("[{0}{1}{0}]", quote, key);
      if (instance["deposed"].is_null()) resources.push_back({resource, instance["attributes"], address + index});
    }
  }
  return resources;
}

// Modules tend to call their table "this", so the innermost module's name counts too. For
// module.shop.module.queue["mail"].aws_dynamodb_table.this[0], that makes this and queue.
std::vector<std::string> names_in_address(const TerraformResource& resource) {
  std::vector<std::string> names{resource.header["name"].text};
  std::string_view previous_word, innermost;
  bool is_key = true;
  for (const std::string_view part : model::split(resource.address, '"')) {
    is_key = !is_key;
    if (is_key) continue;
    for (const std::string_view word : model::split(part, '.')) {
      if (std::exchange(previous_word, word) == "module") innermost = word.substr(0, word.find('['));
    }
  }
  if (!innermost.empty() && innermost != names.front()) names.emplace_back(innermost);
  return names;
}

// A plan also calls tags_all unknown if there are no tags at all.
bool lacks_unknown_tags(const TemplateNode& document, const TerraformValue& table) {
  const auto is_unknown = [](const TemplateNode& tag) { return tag.text == "true"; };
  const auto has_default_tags = [](const TemplateNode& provider) { return !provider["expressions"]["default_tags"].is_null(); };
  return table["tags"].is_unknown() || std::ranges::any_of(table.unknown["tags"].elements, is_unknown) ||
         (table["tags_all"].is_unknown() &&
          std::ranges::any_of(document["configuration"]["provider_config"].elements, has_default_tags));
}

// A restored table takes its keys from its source, so only its state has them.
bool lacks_restored_keys(const TerraformValue& table) {
  constexpr std::array kSources{"restore_source_name", "restore_source_table_arn", "restore_backup_arn"};
  const auto is_given = [&](const char* name) { return table[name].is_unknown() || !table.known[name].text.empty(); };
  return table.known["attribute"].elements.empty() && std::ranges::any_of(kSources, is_given);
}

// The resources of the type aws_dynamodb_resource_policy. Each names its table or stream by an ARN.
class TerraformPolicies {
 public:
  static constexpr std::string_view kType = "aws_dynamodb_resource_policy";

  explicit TerraformPolicies(TemplateContext& context) : context_(context) {}

  void add(const TerraformValue& resource, TemplatePlace place) {
    const TemplateNode arn = argument(resource["resource_arn"], place);
    const auto parsed = api::parse_table_arn(arn.text);
    if (arn.is_unresolved() || !parsed) {
      // It may belong to any table.
      const std::string why = resource.path + ".resource_arn is not the ARN of a table or a stream";
      if (unplaced_.is_null()) unplaced_ = arn.is_unresolved() ? arn : TemplateNode::unresolved(why, place);
      return;
    }
    const auto owner = parsed->is_table() ? api::PolicyOwner::kTable : api::PolicyOwner::kStream;
    by_table_.emplace(parsed->table, Policy{resource.path, arn.text, owner, argument(resource["policy"], place)});
  }

  // `arn` is the table's, which tells tables of one name apart. It is empty in the plan of a new table.
  void apply(TableDefinition& table, const std::string& arn) {
    if (!unplaced_.is_null()) add_policy(table, api::PolicyOwner::kTable, unplaced_, context_);
    for (auto [entry, end] = by_table_.equal_range(table.name); entry != end; ++entry) {
      Policy& policy = entry->second;
      if (!context_.charge(policy.document.cost(), policy.document.place)) return;
      if (!policy.arn.starts_with(arn)) continue;
      add_policy(table, policy.owner, policy.document, context_);
      policy.is_used = true;
    }
  }

  void warn_of_unused() {
    for (const auto& [table, policy] : by_table_) {
      if (!policy.is_used) context_.warn(policy.document.place, policy.address + " is ignored: its table is not in this file");
    }
  }

 private:
  struct Policy {
    std::string address;
    std::string arn;
    api::PolicyOwner owner;
    TemplateNode document;
    bool is_used = false;
  };

  TemplateNode argument(const TerraformValue& value, TemplatePlace place) {
    if (!value.is_unknown()) return TemplateNode::of_text(value.known.text, place);
    return context_.require(value.path, value.path + ", which is not known until the plan is applied", place);
  }

  TemplateContext& context_;
  std::multimap<std::string, Policy> by_table_;
  TemplateNode unplaced_;  // unresolved if a policy's table is not known
};

// A name is unique only in a region and an account, and a plan can span several. Tables of one name become one.
class TerraformTableList {
 public:
  explicit TerraformTableList(TemplateContext& context) : context_(context) {}

  model::Result<void, std::string> add(TableDefinition table, const TerraformValue& resource) {
    const std::string parameter = resource.path + ".name";
    if (const std::string* name = firsts_.contains(table.name) ? context_.given(parameter) : nullptr) rename_table(table, *name);
    const auto [entry, is_new] = firsts_.try_emplace(table.name, First{tables_.size(), resource.path});
    if (is_new) return tables_.push_back(std::move(table)), model::Result<void, std::string>();
    TableDefinition& first = tables_[entry->second.position];
    const auto keys = [](const TableDefinition& one) { return state_of_definition(one).keys_of(one.request); };
    const std::string both = fmt::format("{} and {} are both named {}", entry->second.address, resource.path, table.name);
    const std::string remedy = "rename the second with --init-parameter " + shell_quoted(parameter + "=NAME");
    if (keys(first) != keys(table))
      return model::Failure(context_.message(resource.known.place, both + ", and have different keys: " + remedy));
    if (!have_same_settings(first, table))
      context_.warn(resource.known.place, both + ", and the settings of the first are used. To have both, " + remedy);
    for (std::string& alias : table.aliases) {
      if (std::ranges::count(first.aliases, alias) == 0) first.aliases.push_back(std::move(alias));
    }
    return {};
  }

  bool empty() const { return tables_.empty(); }
  std::vector<TableDefinition> take() { return std::move(tables_); }

 private:
  struct First {
    size_t position = 0;
    std::string address;
  };

  TemplateContext& context_;
  std::vector<TableDefinition> tables_;
  std::map<std::string, First> firsts_;  // by name
};

}  // namespace

bool mentions_terraform_json(std::string_view text) {
  return text.find("\"terraform_version\"") != text.npos && text.find("\"aws_dynamodb_table\"") != text.npos;
}

bool is_terraform_json(const TemplateNode& document) { return document["terraform_version"].is_text(); }

TableDefinitions read_terraform_tables(const TemplateNode& document, TemplateContext& context) {
  if (const TemplateNode* broken = document.find_unresolved()) return model::Failure(context.message(*broken));
  if (document["errored"].text == "true")
    return model::Failure(context.message(document.place, "this plan has failed, so it may lack tables: plan again"));
  std::map<std::string, TemplateNode> unknown;
  for (const TemplateNode& change : document["resource_changes"].elements) {
    if (change["deposed"].is_null()) unknown[change["address"].text] = change["change"]["after_unknown"];
  }
  TerraformTableList tables(context);
  const std::vector<TerraformResource> resources = terraform_resources(document);
  TerraformPolicies policies(context);
  for (const TerraformResource& resource : resources) {
    if (resource.header["mode"].text == "managed" && resource.header["type"].text == TerraformPolicies::kType)
      policies.add({resource.values, unknown[resource.address], resource.address}, resource.header.place);
  }
  bool has_skipped = false;
  for (const TerraformResource& resource : resources) {
    const std::string& type = resource.header["type"].text;
    if (resource.header["mode"].text != "managed" || !type.starts_with("aws_dynamodb_")) continue;
    if (type == TerraformPolicies::kType) continue;
    if (type != "aws_dynamodb_table") {
      context.warn(resource.header.place, resource.address + " is ignored: only tables and their resource policies are read");
      continue;
    }
    if (!resource.values.is_map()) {
      const char* remedy = " has no attributes, as in a state of Terraform 0.11: run `terraform refresh`, or make a plan";
      return model::Failure(context.message(resource.header.place, resource.address + remedy));
    }
    const TerraformValue values{resource.values, unknown[resource.address], resource.address};
    if (lacks_restored_keys(values)) {
      context.warn(resource.header.place,
                   resource.address + " is skipped, since it takes its keys from the table that it restores");
      has_skipped = true;
      continue;
    }
    auto table = TerraformTable(values, context).define();
    if (table) policies.apply(*table, resource.values["arn"].text);
    if (!context.charge(resource.header["name"].cost() + resource.address.size(), resource.header.place))
      return model::Failure(context.message(context.overrun()));
    if (!table) return model::Failure(table.error());
    if (lacks_unknown_tags(document, values))
      context.warn(resource.values.place, resource.address + " lacks the tags that are not known until the plan is applied");
    table->aliases = names_in_address(resource);
    if (auto added = tables.add(std::move(*table), values); !added) return model::Failure(added.error());
  }
  policies.warn_of_unused();
  if (tables.empty() && !has_skipped) context.warn({document.place.file}, kNoTerraformTable);
  return tables.take();
}

bool declares_terraform_table(std::string_view text) {
  return text.find("resource \"aws_dynamodb_table\"") != text.npos || text.find("\"aws_dynamodb_table\":") != text.npos ||
         text.find("/dynamodb-table/aws\"") != text.npos;
}

bool may_declare_terraform_table(std::string_view text) {
  return text.find("\"aws_dynamodb_table\"") != text.npos || text.starts_with("module \"") ||
         text.find("\nmodule \"") != text.npos;
}

}  // namespace stator::server
