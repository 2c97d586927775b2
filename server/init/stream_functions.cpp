// SAM's events have the property names of an event source mapping, and those of Serverless Framework are translated to them.
#include "server/init/stream_functions.h"

#include <algorithm>
#include <set>
#include <span>

#include "model/text.h"
#include "server/output/terminal.h"

namespace stator::server {
namespace {

constexpr char kEventSourceMappingType[] = "AWS::Lambda::EventSourceMapping";
constexpr char kReservedConcurrency[] = "ReservedConcurrentExecutions";
constexpr char kDeployedName[] = "Stator::DeployedName";  // of the function, in a mapping that stands for a Serverless event

// Returns the logical id in a Ref, an Fn::GetAtt, or an Fn::Sub of one variable. Empty for other values.
std::string referenced_logical_id(const TemplateNode& node) {
  if (!node.is_map() || node.names.size() != 1) return {};
  const TemplateNode& argument = node.elements[0];
  std::string id = argument.is_list() && !argument.elements.empty() ? argument.elements[0].text : argument.text;
  if (node.names[0] == "Fn::Sub" && id.starts_with("${") && id.find('}') == id.size() - 1) {
    id = id.substr(2, id.size() - 3);
  } else if (node.names[0] != "Ref" && node.names[0] != "Fn::GetAtt") {
    return {};
  }
  return id.substr(0, id.find('.'));
}

// Returns the name that follows `marker` in an ARN, or an empty text.
std::string arn_name_after(const std::string& arn, std::string_view marker) {
  const size_t at = arn.find(marker);
  const std::string rest = at == std::string::npos ? "" : arn.substr(at + marker.size());
  return rest.substr(0, rest.find_first_of("/:"));
}

class StreamFunctionReader {
 public:
  StreamFunctionReader(TemplateFunctions& stack, const std::map<std::string, TableDefinition*>& tables, TemplateContext& context)
      : stack_(stack), tables_(tables), context_(context) {}

  void read_resource(const std::string& id, const TemplateNode& resource) {
    const TemplateNode& properties = resource["Properties"];
    if (resource["Type"].text == kEventSourceMappingType)
      read_binding(names_of_target(id, properties["FunctionName"]), resource, properties, properties["EventSourceArn"]);
    if (resource["Type"].text != "AWS::Serverless::Function") return;
    for (const TemplateNode& event : properties["Events"].elements) {
      if (event["Type"].text == "DynamoDB")
        read_binding(names_of(id), resource, event["Properties"], event["Properties"]["Stream"]);
    }
  }

 private:
  const TemplateNode& resource_named(const std::string& id) {
    context_.charge(stack_.resources().names.size(), stack_.resources().place);
    return stack_.resources()[id];
  }

  std::vector<std::string> names_of(const std::string& id) {
    const TemplateNode& function = resource_named(id);
    const TemplateNode stated = stack_.value_of(function["Properties"]["FunctionName"]);
    std::vector<std::string> names{construct_name(id, function), id, stated.is_text() ? stated.text : ""};
    if (names.front().empty()) names.erase(names.begin());
    return names;
  }

  std::vector<std::string> names_of_target(const std::string& mapping, const TemplateNode& target) {
    if (const TemplateNode value = stack_.value_of(target); value.is_text())
      return {value.text.starts_with("arn:") ? arn_name_after(value.text, ":function:") : value.text};
    const std::string id = referenced_logical_id(target);
    return names_of(id.empty() ? mapping : id);
  }

  // Returns the branch that conditions choose, without evaluating it.
  const TemplateNode& chosen_branch(const TemplateNode& node) {
    const TemplateNode& choice = node["Fn::If"];
    if (!choice.is_list() || choice.elements.size() != 3) return node;
    const TemplateNode holds = stack_.condition(choice.elements[0]);
    return holds.is_unresolved() ? node : chosen_branch(choice.elements[holds.text == "true" ? 1 : 2]);
  }

  bool is_callable(const std::string& id) {
    if (id.empty() || !context_.overrun().is_null()) return false;
    const std::string& type = resource_named(id)["Type"].text;
    return type.ends_with("::Function") || type == "AWS::Lambda::Alias" || type == "AWS::Lambda::Version";
  }

  // Returns the logical id of the first function, alias or version that a value is made of, or an empty text.
  std::string callable_in(const TemplateNode& given) {
    const TemplateNode& node = chosen_branch(given);
    if (!node["Fn::If"].is_null() || !context_.charge(sizeof node + node.text.size(), node.place)) return {};
    if (std::string id = referenced_logical_id(node); is_callable(id)) return id;
    for (const std::string_view part : model::split(node.text, '$')) {
      if (!part.starts_with('{')) continue;
      if (std::string id(part.substr(1, part.find_first_of(".}") - 1)); is_callable(id)) return id;
    }
    for (const TemplateNode& element : node.elements) {
      if (std::string id = callable_in(element); !id.empty()) return id;
    }
    return {};
  }

  // Returns the logical id of the function whose FunctionName a value gives, perhaps with a qualifier or as an ARN.
  std::string function_named_by(const TemplateNode& target) {
    const TemplateNode value = stack_.value_of(target);
    const std::string name = arn_name_after(value.text, value.text.starts_with("arn:") ? ":function:" : "");
    const TemplateNode& resources = stack_.resources();
    if (!value.is_text() || name.empty() || !context_.charge(resources.names.size(), target.place)) return {};
    for (size_t i = 0; i < resources.names.size(); ++i) {
      const TemplateNode& one = resources.elements[i];
      if (one["Type"].text.ends_with("::Function") && stack_.value_of(one["Properties"]["FunctionName"]).text == name)
        return resources.names[i];
    }
    return {};
  }

  // Returns the logical id of the function that a mapping calls, or an empty text. It may name an alias or a version instead.
  std::string function_behind(const TemplateNode& mapping) {
    if (mapping["Type"].text != kEventSourceMappingType || !mapping["Properties"][kDeployedName].is_null()) return {};
    const TemplateNode* resource = &mapping;
    for (int hops = 0; hops < 3; ++hops) {
      const TemplateNode& target = (*resource)["Properties"]["FunctionName"];
      std::string id = callable_in(target);
      if (id.empty()) return function_named_by(target);
      resource = &resource_named(id);
      if ((*resource)["Type"].text.ends_with("::Function")) return id;
    }
    return {};
  }

  TemplateNode reserved_concurrency(const TemplateNode& function) {
    const TemplateNode own = stack_.value_of(function["Properties"][kReservedConcurrency]);
    if (!own.is_null() || function["Type"].text != "AWS::Serverless::Function") return own;
    return stack_.value_of(stack_.globals()["Function"][kReservedConcurrency]);
  }

  void read_binding(std::vector<std::string> names, const TemplateNode& resource, const TemplateNode& properties,
                    const TemplateNode& source) {
    const std::string id = referenced_logical_id(chosen_branch(source));
    const auto table = tables_.find(id);
    const TemplateNode arn = table == tables_.end() ? stack_.value_of(source) : TemplateNode();
    const std::string foreign_table = arn.is_text() ? arn_name_after(arn.text, ":table/") : "";
    if (table == tables_.end() && foreign_table.empty()) {
      // Mappings also read from queues, which have no starting position, and from other services' streams.
      const std::string& type = resource_named(id)["Type"].text;
      if (source.is_null() || arn.text.starts_with("arn:") || properties["StartingPosition"].is_null() ||
          (!type.empty() && !is_nested_stack_type(type)))
        return;
    }
    const auto skip = [&](const std::string& why) {
      context_.warn(source.place, "the function " + imports::excerpt(names.front()) + " is not called: " + why);
    };
    const TemplateNode wanted = resource["Condition"].is_null() ? TemplateNode() : stack_.condition(resource["Condition"]);
    if (wanted.is_unresolved()) return skip(wanted.text);
    const TemplateNode enabled = wanted.text == "false" ? wanted : stack_.value_of(properties["Enabled"]);
    if (model::lower_case(enabled.text) == "false") return skip("the template disables it");
    if (!enabled.is_null() && model::lower_case(enabled.text) != "true")
      context_.warn(source.place, "the function " + imports::excerpt(names.front()) + " is taken to be enabled: " +
                                      (enabled.is_unresolved() ? enabled.text : "Enabled is neither true nor false"));
    if (table == tables_.end() && foreign_table.empty())
      return skip((arn.is_unresolved() ? arn.text + "; " : "") +
                  "its stream needs an ARN such as arn:aws:dynamodb:::table/NAME/stream");
    auto trigger = read_settings(properties);
    if (!trigger) return skip(trigger.error());
    const std::string function = function_behind(resource);
    if (properties[kDeployedName].is_text()) names.push_back(properties[kDeployedName].text);
    const TemplateNode reserved = reserved_concurrency(function.empty() ? resource : resource_named(function));
    const int64_t limit = model::to_number<int64_t>(reserved.text).value_or(-1);
    if (limit == 0) return skip(std::string(kReservedConcurrency) + " is 0");
    if (limit > 0) trigger->max_concurrency = limit;
    if (limit < 0 && !reserved.is_null())
      context_.warn(source.place, std::string(kReservedConcurrency) + " is ignored: " +
                                      (reserved.is_unresolved() ? reserved.text : "it is not a whole number of at least 0"));
    trigger->table = foreign_table;
    (table == tables_.end() ? context_.foreign_functions() : table->second->functions)
        .push_back({std::move(names), context_.where(source.place), std::move(*trigger),
                    function.empty() ? std::vector<std::string>() : names_of(function)});
  }

  model::Result<api::Trigger, std::string> read_settings(const TemplateNode& properties) {
    std::string problem;
    const auto value_of = [&](const char* name) {
      TemplateNode value = stack_.value_of(properties[name]);
      if (const TemplateNode* unresolved = value.find_unresolved()) problem = unresolved->text;
      return value;
    };
    const auto read_number = [&](const char* name, int64_t& setting) {
      const TemplateNode value = value_of(name);
      const auto number = model::to_number<int64_t>(value.text);
      if (!number && !value.is_null() && problem.empty()) problem = std::string(name) + " is not a whole number";
      setting = number.value_or(setting);
    };
    api::Trigger trigger;
    read_number("BatchSize", trigger.batch_size);
    read_number("MaximumBatchingWindowInSeconds", trigger.window_s);
    read_number("ParallelizationFactor", trigger.parallel);
    read_number("MaximumRetryAttempts", trigger.retries);
    read_number("MaximumRecordAgeInSeconds", trigger.max_age_s);
    trigger.start_ms = value_of("StartingPosition").text == "TRIM_HORIZON" ? 0 : -1;
    trigger.bisects = says_true(value_of("BisectBatchOnFunctionError").text);
    trigger.reports_failures = !value_of("FunctionResponseTypes").elements.empty();
    const TemplateNode criteria = value_of("FilterCriteria");
    for (const TemplateNode& filter : criteria["Filters"].elements) trigger.filters.push_back(filter["Pattern"].text);
    for (const std::string name : {"DestinationConfig", "TumblingWindowInSeconds"}) {
      if (!properties[name].is_null()) context_.warn(properties[name].place, name + " of a stream's function is ignored");
    }
    if (!problem.empty()) return model::Failure(problem);
    return trigger;
  }

  TemplateFunctions& stack_;
  const std::map<std::string, TableDefinition*>& tables_;
  TemplateContext& context_;
};

// A TemplateNode has every scalar as text. The field tells its type, since a stream record has text everywhere else.
void restore_pattern_literals(TemplateNode& node, std::string_view field, TemplateContext& context) {
  const bool is_boolean =
      (field == "exists" || field == "BOOL" || field == "NULL") && (node.text == "true" || node.text == "false");
  const bool is_number = (field == "numeric" || field == "SizeBytes" || field == "ApproximateCreationDateTime") &&
                         model::to_number<double>(node.text).has_value();
  if (node.is_text() && (is_boolean || is_number)) node.kind = TemplateNode::Kind::kLiteral;
  // As a number it would match nothing, and a trigger that works would silently lose its records.
  if (node.is_text() && node.unquoted)
    context.warn(node.place, "the filter's " + node.text + " is read as text here, but is deployed as a number, which matches " +
                                 "no record on AWS: write '" + node.text + "'");
  for (size_t i = 0; i < node.elements.size(); ++i)
    restore_pattern_literals(node.elements[i], node.is_map() && node.names[i] != "anything-but" ? node.names[i] : field, context);
}

TemplateNode criteria_of_patterns(const TemplateNode& patterns, TemplateContext& context) {
  if (const TemplateNode* unresolved = patterns.find_unresolved()) return *unresolved;
  TemplateNode filters{TemplateNode::Kind::kList};
  for (TemplateNode pattern : patterns.elements) {
    restore_pattern_literals(pattern, "", context);
    filters.elements.push_back(TemplateNode::of_members({{"Pattern", TemplateNode::of_text(request_json(pattern))}}));
  }
  return TemplateNode::of_members({{"Filters", filters}});
}

TemplateNode mapping_of_stream_event(const std::string& function, const TemplateNode& settings, const TemplateNode& stream,
                                     TemplateContext& context) {
  constexpr size_t kFunctionNameMax = 255;  // each event has a copy
  const auto name_node = [](const std::string& name) { return TemplateNode::of_text(name.substr(0, kFunctionNameMax)); };
  // These are the framework's defaults.
  auto properties = TemplateNode::of_members({{"FunctionName", name_node(function)},
                                              {"EventSourceArn", stream.is_map() ? stream["arn"] : stream},
                                              {"BatchSize", TemplateNode::of_text("10")},
                                              {"StartingPosition", TemplateNode::of_text("TRIM_HORIZON")}});
  for (std::string name : {"batchSize", "startingPosition", "enabled", "parallelizationFactor", "maximumRetryAttempts",
                           "maximumRecordAgeInSeconds", "bisectBatchOnFunctionError", "tumblingWindowInSeconds"}) {
    const TemplateNode& value = stream[name];
    name[0] = model::to_upper(name[0]);
    if (!value.is_null()) properties.set(name, value);
  }
  properties.set("MaximumBatchingWindowInSeconds", stream["batchWindow"]);
  // The function is no resource here, so its mapping carries its name and its limit.
  properties.set(kDeployedName, name_node(settings["name"].is_text() ? settings["name"].text : function));
  const TemplateNode& reserved = settings["reservedConcurrency"];
  if (reserved.is_text() || reserved.is_unresolved()) properties.set(kReservedConcurrency, reserved);
  properties.set("DestinationConfig", stream["destinations"]);
  properties.set("FilterCriteria", criteria_of_patterns(stream["filterPatterns"], context));
  if (const TemplateNode& type = stream["functionResponseType"]; !type.is_null())
    properties.set("FunctionResponseTypes", list_of_one(type));
  return TemplateNode::of_members({{"Type", TemplateNode::of_text(kEventSourceMappingType)}, {"Properties", properties}});
}

}  // namespace

void read_stream_functions(TemplateFunctions& stack, const std::map<std::string, TableDefinition*>& tables,
                           TemplateContext& context) {
  StreamFunctionReader reader(stack, tables, context);
  const TemplateNode& resources = stack.resources();
  for (size_t i = 0; i < resources.names.size() && context.overrun().is_null(); ++i)
    reader.read_resource(resources.names[i], resources.elements[i]);
}

void add_serverless_mappings(const TemplateNode& functions, TemplateNode& resources, TemplateContext& context) {
  for (const TemplateNode& part : functions.is_list() ? std::span(functions.elements) : std::span(&functions, 1)) {
    for (size_t i = 0; i < part.names.size(); ++i) {
      for (const TemplateNode& event : part.elements[i]["events"].elements) {
        const TemplateNode& stream = event["stream"];
        if (!event.is_map() || stream.is_null() || stream["type"].text == "kinesis") continue;
        resources.append("functions." + std::to_string(resources.names.size()),
                         mapping_of_stream_event(part.names[i], part.elements[i], stream, context));
      }
    }
  }
}

std::vector<api::Trigger> triggers_of_functions(const std::vector<StreamFunction>& functions, const InitConfig& config,
                                                std::vector<std::string>& warnings,
                                                std::multimap<std::string, std::string>& unbound) {
  std::vector<api::Trigger> triggers;
  std::set<std::string> used;
  std::map<std::string, int> counts;
  for (const StreamFunction& function : functions) {
    const auto is_given = [&](const std::string& name) { return config.functions.contains(name); };
    const bool is_direct = function.target_names.empty() || std::ranges::any_of(function.names, is_given);
    const std::vector<std::string>& names = is_direct ? function.names : function.target_names;
    const std::string& shown = names.front();
    const auto trigger_name = [&](const std::string& name) { return as_resource_name(name + "-" + function.trigger.table); };
    const auto given = std::ranges::find_if(names, is_given);
    if (given == names.end()) {
      warnings.push_back(function.origin + ": the function " + shown + " is not called for changes of " + function.trigger.table +
                         ": say where it runs with --init-function " + shell_quoted(shown + "=URL"));
      for (const std::string& name : {shown, function.names.front()}) unbound.emplace(trigger_name(name), warnings.back());
      continue;
    }
    if (!used.insert(*given).second && function.trigger.max_concurrency != 0)
      warnings.push_back(function.origin + ": the function " + shown + " has several triggers, and its " + kReservedConcurrency +
                         " limits each of them separately");
    api::Trigger& trigger = triggers.emplace_back(function.trigger);
    trigger.webhook = config.functions.at(*given);
    trigger.name = trigger_name(shown);
    if (const int count = ++counts[trigger.name]; count > 1) trigger.name += "-" + std::to_string(count);
  }
  for (const auto& [name, url] : config.functions) {
    if (!used.contains(name))
      warnings.push_back("--init-function " + name + " is not used: no such function is bound to a stream");
  }
  return triggers;
}

}  // namespace stator::server
