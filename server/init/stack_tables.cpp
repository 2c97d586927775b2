// From the properties of AWS::DynamoDB::Table, AWS::DynamoDB::GlobalTable and AWS::Serverless::SimpleTable to those of
// CreateTable.
#include "server/init/stack_tables.h"

#include <algorithm>
#include <array>
#include <map>

#include "model/text.h"
#include "server/init/stream_functions.h"
#include "server/init/table_policies.h"
#include "server/settings/config.h"

namespace stator::server {
namespace {

using StackResult = model::Result<void, std::string>;

constexpr int kNestedStacksDepthMax = 8;

// They name keys, streams, buckets or regions of an AWS account, or scale a global table.
constexpr std::array<std::string_view, 11> kIgnoredProperties{
    "SSESpecification",
    "KinesisStreamSpecification",
    "ContributorInsightsSpecification",
    "ImportSourceSpecification",
    "Replicas",
    "GlobalTableWitnesses",
    "MultiRegionConsistency",
    "ReadProvisionedThroughputSettings",
    "ReadOnDemandThroughputSettings",
    "WriteProvisionedThroughputSettings",
    "WriteOnDemandThroughputSettings",
};

bool is_among(std::string_view name, std::initializer_list<std::string_view> names) {
  return std::ranges::count(names, name) != 0;
}
bool is_local_location(const TemplateNode& location) {
  return location.is_text() && location.text.find("://") == std::string::npos;
}

// Replaces each AWS::Include of a local file by that file's content, as `sam deploy` and CloudFormation together do.
void insert_includes(TemplateNode& node, TemplateContext& context) {
  for (TemplateNode& element : node.elements) insert_includes(element, context);
  if (!node.is_map() || node["Fn::Transform"]["Name"].text != "AWS::Include") return;
  const TemplateNode location = node["Fn::Transform"]["Parameters"]["Location"];
  if (!is_local_location(location)) return;
  const TemplateNode& content = context.load_beside(location.place, location.text);
  if (!context.charge(content.cost() + content.names.size() * node.names.size(), location.place) || content.is_null()) return;
  if (node.names.size() == 1) {
    node = content;
  } else if (content.is_map()) {
    node.set("Fn::Transform", {});
    for (size_t i = 0; i < content.names.size() && context.charge(i, location.place); ++i)
      node.set(content.names[i], content.elements[i]);
  } else {
    node.set("Fn::Transform", content);
  }
}

void remove_ignored(TemplateNode& node, std::vector<std::string>& ignored) {
  if (node.is_unresolved()) return;
  for (const std::string_view name : kIgnoredProperties) {
    if (node[name].is_null()) continue;
    node.set(name, {});
    if (std::ranges::count(ignored, name) == 0) ignored.emplace_back(name);
  }
  for (TemplateNode& element : node.elements) remove_ignored(element, ignored);
}

// The CDK lists its own region last.
const TemplateNode& last_replica(const TemplateNode& table) {
  const TemplateNode& replicas = table["Replicas"];
  return replicas.is_list() && !replicas.elements.empty() ? replicas.elements.back() : replicas;
}

bool mentions_policy(const TemplateNode& node) {
  return std::ranges::contains(node.names, "ResourcePolicy") || std::ranges::any_of(node.elements, mentions_policy);
}

// `holder` is the table, its stream's specification, or a replica's part for either. Returns null if it has no policy.
TemplateNode policy_document_in(const TemplateNode& holder) {
  const TemplateNode& policy = holder["ResourcePolicy"];
  if (policy.is_null() || !policy["PolicyDocument"].is_null()) return policy["PolicyDocument"];
  return TemplateNode::unresolved("ResourcePolicy lacks PolicyDocument", policy.place);
}

void add_stack_policies(TableDefinition& table, const TemplateNode& properties, TemplateContext& context) {
  const TemplateNode& replica = last_replica(properties);
  const auto add = [&](api::PolicyOwner owner, const TemplateNode& of_table, const TemplateNode& of_replica) {
    const TemplateNode document = policy_document_in(of_replica["ResourcePolicy"].is_null() ? of_table : of_replica);
    if (!document.is_null()) add_policy(table, owner, document, context);
  };
  add(api::PolicyOwner::kTable, properties, replica);
  if (!replica.is_unresolved())
    add(api::PolicyOwner::kStream, properties["StreamSpecification"], replica["ReplicaStreamSpecification"]);
}

// A global table, which is what the CDK's TableV2 makes, has these settings in each replica.
void take_replica_settings(TemplateNode& table) {
  const TemplateNode replica = last_replica(table);
  if (!replica.is_map()) return;
  for (const std::string_view name : {"Tags", "TableClass", "DeletionProtectionEnabled", "PointInTimeRecoverySpecification"}) {
    if (!replica[name].is_null()) table.set(name, replica[name]);
  }
}

class StackReader {
 public:
  StackReader(TemplateNode document, const StackSettings& stack, TemplateContext& context, int depth)
      : document_(with_includes(std::move(document), context)),
        stack_(stack),
        context_(context),
        depth_(depth),
        functions_(document_, stack_, context_) {}

  StackResult read(std::vector<TableDefinition>& tables) {
    const TemplateNode& resources = functions_.resources();
    for (size_t i = 0; i < document_.names.size(); ++i) {
      if (document_.names[i] != "Resources") warn_of_misplaced_tables(document_.elements[i]);
    }
    if (!resources.is_map() && !resources.is_null()) return skip_unreadable("the section Resources", resources);
    for (size_t i = 0; i < resources.names.size() && context_.overrun().is_null(); ++i) {
      if (StackResult done = read_resource(resources.names[i], resources.elements[i], tables); !done) return done;
    }
    if (holds_table(resources)) warn_of_macros();
    std::map<std::string, TableDefinition*> own_tables;
    for (const auto& [id, position] : positions_) own_tables[id] = &tables[position];
    read_stream_functions(functions_, own_tables, context_);
    return {};
  }

 private:
  static TemplateNode with_includes(TemplateNode document, TemplateContext& context) {
    insert_includes(document, context);
    return document;
  }

  // It is an error only if a table is known to be in it.
  StackResult skip_unreadable(const std::string& what, const TemplateNode& node) {
    const TemplateNode* unresolved = node.is_unresolved() ? &node : node["Type"].find_unresolved();
    const TemplateNode cause = unresolved != nullptr ? *unresolved : TemplateNode::unresolved(what + " has no Type", node.place);
    if (holds_table(node)) return model::Failure(context_.message(cause));
    context_.warn(cause.place, what + " is skipped, with any tables in it" + (unresolved != nullptr ? ": " + cause.text : ""));
    return {};
  }

  StackResult read_resource(const std::string& id, const TemplateNode& resource, std::vector<TableDefinition>& tables) {
    const std::string name = imports::excerpt(id);
    if (!resource["Type"].is_text()) return skip_unreadable(name, resource);
    const std::string& type = resource["Type"].text;
    const bool is_nested = is_nested_stack_type(type);
    if (!is_nested && !is_table_type(type)) {
      warn_of_misplaced_tables(resource);
      const TemplateNode& properties = resource["Properties"];
      if (model::lower_case(type).find("dynamodb") != std::string::npos || properties["KeySchema"].is_list() ||
          properties["ServiceNamespace"].text == "dynamodb")
        context_.warn(resource.place, name + " is skipped, since its type is " + imports::excerpt(type));
      return {};
    }
    const TemplateNode& condition = resource["Condition"];
    const TemplateNode wanted = condition.is_null() ? TemplateNode::of_text("true") : functions_.condition(condition);
    if (is_nested) return read_nested_stack(id, resource, wanted, tables);
    if (wanted.is_unresolved()) return model::Failure(context_.message(wanted));
    if (wanted.text == "false") {
      context_.warn(resource.place,
                    name + " is not created, since the condition " + imports::excerpt(condition.text) + " is false");
      return {};
    }
    TemplateNode properties = functions_.value_of(resource["Properties"]);
    if (!properties["GlobalTableSourceArn"].is_null() && properties["KeySchema"].is_null()) {
      context_.warn(resource.place, name + " is skipped, since it is a replica that takes its keys from GlobalTableSourceArn");
      return {};
    }
    auto table = read_table(id, resource, std::move(properties));
    if (!table) return model::Failure(table.error());
    positions_[id] = tables.size();
    tables.push_back(std::move(*table));
    return {};
  }

  StackResult read_nested_stack(const std::string& id, const TemplateNode& resource, const TemplateNode& wanted,
                                std::vector<TableDefinition>& tables) {
    const TemplateNode& properties = resource["Properties"];
    TemplateNode location = resource["Metadata"]["aws:asset:path"];  // where the CDK has written the template
    if (!location.is_text())
      location = functions_.value_of(properties[properties["Location"].is_null() ? "TemplateURL" : "Location"]);
    const TemplateNode absent;
    const TemplateNode& nested = is_local_location(location) ? context_.load_beside(resource.place, location.text) : absent;
    if (wanted.text == "false") return {};
    const std::string what = "the nested stack " + imports::excerpt(id);
    if (nested.is_null()) {
      context_.warn(resource.place, what + " is skipped, since its template is not a local file");
      return {};
    }
    if (nested.is_unresolved()) return skip_unreadable(what, nested);
    if (wanted.is_unresolved())
      return holds_table(nested) ? model::Failure(context_.message(wanted)) : skip_unreadable(what, wanted);
    if (!context_.charge(2 * nested.cost(), resource.place, depth_ < kNestedStacksDepthMax ? 0 : kTemplateDepthMax + 1))
      return {};
    StackSettings settings{
        functions_.value_of(stack_.name), functions_.value_of(stack_.region), stack_.nested_id + id + "-", {}, {}};
    if (settings.name.is_text()) settings.name.text += "-" + id;
    const TemplateNode passed = functions_.value_of(properties["Parameters"]);
    if (passed.is_unresolved())
      return holds_table(nested) ? model::Failure(context_.message(passed)) : skip_unreadable(what, passed);
    for (size_t i = 0; i < passed.names.size(); ++i) settings.parameters[passed.names[i]] = passed.elements[i];
    return StackReader(nested, settings, context_, depth_ + 1).read(tables);
  }

  model::Result<TableDefinition, std::string> read_table(const std::string& id, const TemplateNode& resource,
                                                         TemplateNode properties) {
    for (size_t i = 0; i < resource.names.size(); ++i) {
      if (!is_among(resource.names[i], {"Type", "Properties", "Condition", "DependsOn", "Metadata", "DeletionPolicy",
                                        "UpdatePolicy", "UpdateReplacePolicy", "CreationPolicy", "Connectors", "IgnoreGlobals"}))
        context_.warn(resource.elements[i].place,
                      imports::excerpt(resource.names[i]) + " is ignored, since it is outside Properties");
    }
    const std::string& type = resource["Type"].text;
    if (properties.is_null()) properties.kind = TemplateNode::Kind::kMap;
    if (!properties.is_map()) return define_table(std::move(properties), resource.place, context_);
    const bool is_unnamed = properties["TableName"].is_null();
    properties.set("TableName", functions_.table_name(id, properties["TableName"]));
    if (type == "AWS::Serverless::SimpleTable") {
      if (StackResult expanded = expand_simple_table(properties); !expanded) return model::Failure(expanded.error());
    } else if (type == "AWS::DynamoDB::GlobalTable") {
      take_replica_settings(properties);
      properties.set("BillingMode", TemplateNode::of_text("PAY_PER_REQUEST"));
    }
    // Without a mention, a replica that cannot be resolved hides no policy.
    const TemplateNode with_policies = mentions_policy(resource) || mentions_policy(properties) ? properties : TemplateNode();
    properties.set("ResourcePolicy", {});
    std::vector<std::string> ignored;
    remove_ignored(properties, ignored);
    remove_unresolved_tags(properties);
    if (TemplateNode stream = properties["StreamSpecification"]; stream.is_map()) {
      if (!stream["Tags"].is_null()) ignored.emplace_back("StreamSpecification.Tags");
      stream.set("Tags", {});
      stream.set("ResourcePolicy", {});
      if (stream["StreamEnabled"].is_null()) stream.set("StreamEnabled", TemplateNode::of_text("true"));
      properties.set("StreamSpecification", stream["StreamEnabled"].text == "false" ? TemplateNode() : stream);
    }
    auto table = define_table(std::move(properties), resource.place, context_);
    if (!table) return table;
    add_stack_policies(*table, with_policies, context_);
    table->ignored = std::move(ignored);
    for (const std::string& alias : {id, construct_name(id, resource)}) {
      if (!alias.empty() && alias != table->name) table->aliases.push_back(alias);
    }
    table->is_named_by_id = is_unnamed && table->name == id;
    if (table->is_named_by_id && !stack_.nested_id.empty()) table->qualified_name = stack_.nested_id + id;
    return table;
  }

  // SAM's short form has one key, and tags as a map.
  StackResult expand_simple_table(TemplateNode& table) {
    TemplateNode expanded{TemplateNode::Kind::kMap, table.place};
    expanded.set("SSESpecification", document_["Globals"]["SimpleTable"]["SSESpecification"]);
    for (size_t i = 0; i < table.names.size(); ++i) {
      const std::string& name = table.names[i];
      if (is_among(name, {"TableName", "ProvisionedThroughput", "SSESpecification", "PointInTimeRecoverySpecification"})) {
        expanded.set(name, table.elements[i]);
      } else if (name != "PrimaryKey" && name != "Tags") {
        context_.warn(table.elements[i].place, imports::excerpt(name) + " is ignored, since a SimpleTable has no such property");
      }
    }
    const TemplateNode& key = table["PrimaryKey"];
    if (const TemplateNode* unresolved = key.find_unresolved()) return model::Failure(context_.message(*unresolved));
    const TemplateNode name = key.is_null() ? TemplateNode::of_text("id") : key["Name"];
    const std::string type = key.is_null() ? "String" : key["Type"].text;
    if (!name.is_text() || !is_among(type, {"String", "Number", "Binary"}))
      return model::Failure(context_.message(key.place, "PrimaryKey needs a Name, and the Type String, Number or Binary"));
    const auto attribute = [&](std::string_view member, std::string value) {
      return list_of_one(TemplateNode::of_members({{"AttributeName", name}, {member, TemplateNode::of_text(std::move(value))}}));
    };
    expanded.set("KeySchema", attribute("KeyType", "HASH"));
    expanded.set("AttributeDefinitions", attribute("AttributeType", type.substr(0, 1)));
    if (table["ProvisionedThroughput"].is_null()) expanded.set("BillingMode", TemplateNode::of_text("PAY_PER_REQUEST"));
    const TemplateNode& given = table["Tags"];
    TemplateNode tags = given.is_map() ? TemplateNode{TemplateNode::Kind::kList, given.place} : given;
    for (size_t i = 0; i < given.names.size(); ++i)
      tags.elements.push_back(
          TemplateNode::of_members({{"Key", TemplateNode::of_text(given.names[i])}, {"Value", given.elements[i]}}));
    expanded.set("Tags", std::move(tags));
    table = std::move(expanded);
    return {};
  }

  // Tags often refer to other resources, and a table works without them.
  void remove_unresolved_tags(TemplateNode& table) {
    const auto is_left_out = [&](const TemplateNode& tag) {
      const TemplateNode* unresolved = tag.find_unresolved();
      if (unresolved != nullptr) context_.warn(unresolved->place, "a tag is left out: " + unresolved->text);
      return unresolved != nullptr;
    };
    TemplateNode tags = table["Tags"];
    if (tags.is_list()) std::erase_if(tags.elements, is_left_out);
    table.set("Tags", is_left_out(tags) ? TemplateNode() : tags);
  }

  // Wrong indentation puts a table into another resource or section. Other mentions of its type have no Properties.
  void warn_of_misplaced_tables(const TemplateNode& node) {
    if (node.is_map() && is_table_type(node["Type"].text) && !node["Properties"].is_null())
      context_.warn(node.place, "this table is skipped, since it is not directly under Resources");
    for (const TemplateNode& element : node.elements) warn_of_misplaced_tables(element);
  }

  void warn_of_macros() {
    const TemplateNode& transforms = document_["Transform"];
    for (const TemplateNode& transform : transforms.is_list() ? std::span(transforms.elements) : std::span(&transforms, 1)) {
      const std::string& name = transform.is_map() ? transform["Name"].text : transform.text;
      if (!name.empty() && (!name.starts_with("AWS::") || name == "AWS::Include"))
        context_.warn(transform.place, "the macro " + imports::excerpt(name) + " is not run, so the tables lack its changes");
    }
  }

  const TemplateNode document_;
  const StackSettings& stack_;
  TemplateContext& context_;
  const int depth_;
  TemplateFunctions functions_;
  std::map<std::string, size_t> positions_;  // of this stack's tables in the result, by logical id
};

}  // namespace

bool is_stack_template(const TemplateNode& document) {
  const TemplateNode& resources = document["Resources"];
  const auto is_resource = [](const TemplateNode& node) { return node["Type"].text.find("::") != std::string::npos; };
  return holds_table(resources) || !resources["Fn::Transform"].is_null() || std::ranges::any_of(resources.names, is_loop_name) ||
         (resources.is_map() && std::ranges::any_of(resources.elements, is_resource));
}

TableDefinitions read_stack_tables(const TemplateNode& document, const StackSettings& stack, TemplateContext& context) {
  std::vector<TableDefinition> tables;
  const StackResult done = StackReader(document, stack, context, 0).read(tables);
  if (!context.overrun().is_null()) return model::Failure(context.message(context.overrun()));
  if (!done) return model::Failure(done.error());
  // Nested stacks may have the same logical ids, above all if they share a template.
  std::map<std::string, size_t> counts;
  for (const TableDefinition& table : tables) ++counts[table.name];
  for (TableDefinition& table : tables) {
    if (counts[table.name] > 1 && !table.qualified_name.empty()) rename_table(table, table.qualified_name);
  }
  return tables;
}

}  // namespace stator::server
