// Variables are followed one level at a time, because a file that `custom` includes usually refers to `custom` itself.
#include "server/init/serverless_service.h"

#include <algorithm>
#include <cctype>
#include <deque>
#include <filesystem>
#include <sstream>

#include "model/text.h"
#include "server/init/stack_tables.h"
#include "server/init/stream_functions.h"

namespace stator::server {
namespace {

// Whether all versions of YAML read the text as the same number, if it is unquoted.
bool is_plain_number(const std::string& text) {
  if (text.find('.') != std::string::npos) return model::to_number<double>(text).has_value();
  return std::to_string(model::to_number<int64_t>(text).value_or(0)) == text;
}

constexpr size_t kNoPosition = std::string_view::npos;

bool is_quote_mark(char c) { return c == '\'' || c == '"'; }
bool is_in_quotes(std::string_view text) { return text.size() >= 2 && is_quote_mark(text[0]) && text.back() == text[0]; }

// Whether the text after "${" begins a variable. Those of Fn::Sub, such as ${Stage} and ${AWS::Region}, do not.
bool begins_variable(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(' '), text.size()));
  const auto end = std::ranges::find_if(text, [](unsigned char c) { return std::isalnum(c) == 0; });
  if (end == text.begin()) return text.starts_with("${");
  return end != text.end() && std::islower(static_cast<unsigned char>(text[0])) != 0 && (*end == ':' || *end == '(');
}

// The position of the first `wanted` outside quotes, parentheses and braces.
size_t find_outside_brackets(std::string_view text, char wanted) {
  size_t depth = 0;
  for (size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    if (c == wanted && depth == 0) return at;
    if (c == '{' || c == '(') ++depth;
    if ((c == '}' || c == ')') && depth != 0) --depth;
    if (is_quote_mark(c) && (at = text.find(c, at + 1)) == kNoPosition) break;
  }
  return kNoPosition;
}

// The lines NAME=VALUE of a .env file.
std::map<std::string, std::string> dotenv_values(const std::string& text) {
  std::map<std::string, std::string> values;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    if (line.ends_with('\r')) line.pop_back();
    if (line.starts_with("export ")) line.erase(0, line.find(' '));
    const size_t equals = line.find('=');
    if (equals == kNoPosition) continue;
    std::string_view value = model::trimmed(std::string_view(line).substr(equals + 1));
    const size_t quote = !value.empty() && is_quote_mark(value[0]) ? value.find(value[0], 1) : kNoPosition;
    value = quote != kNoPosition ? value.substr(1, quote - 1) : model::trimmed(value.substr(0, value.find('#')));
    values[std::string(model::trimmed(std::string_view(line).substr(0, equals)))] = value;
  }
  return values;
}

class ServiceVariables {
 public:
  ServiceVariables(const TemplateNode& service, const Environment& environment, TemplateContext& context)
      : service_(service), environment_(environment), context_(context) {
    dotenv_ = dotenv_values(context_.text_beside(service_.place, ".env"));
    if (const TemplateNode& stage = at(service_, "provider.stage"); !stage.is_null()) stage_ = stage;
    if (const std::string* given = given_value("opt", "stage")) stage_ = TemplateNode::of_text(*given, service_.place);
    if (!context_.use_stage().empty()) stage_ = TemplateNode::of_text(context_.config().stage, service_.place);
    // The file of a stage replaces .env.
    const std::string of_stage = stage_.is_text() ? context_.text_beside(service_.place, ".env." + stage_.text) : "";
    if (!of_stage.empty()) dotenv_ = dotenv_values(of_stage);
    targets_.clear();  // they were found before the stage was known
    if (const TemplateNode& region = at(service_, "provider.region"); !region.is_null()) region_ = region;
    if (const std::string* given = given_value("opt", "region")) region_ = TemplateNode::of_text(*given, service_.place);
  }

  const TemplateNode& region() const { return region_; }

  // The value at a path such as "provider.stage", with all variables in it replaced.
  TemplateNode value_at(std::string_view path) { return resolve(at(service_, path)); }
  TemplateNode value_of(const std::string& text) { return resolve(keep(TemplateNode::of_text(text, service_.place))); }

 private:
  const TemplateNode& keep(TemplateNode node) {
    if (!context_.charge(node.cost(), node.place)) return context_.overrun();
    return kept_.emplace_back(std::move(node));
  }

  // A text whose variables have been replaced is not searched for more.
  const TemplateNode& keep_text(std::string text, TemplatePlace place) {
    const TemplateNode& node = keep(TemplateNode::of_text(std::move(text), place));
    return *(targets_[&node] = &node);
  }

  TemplateNode resolve(const TemplateNode& given) {
    const TemplateNode& node = follow(given);
    if (!context_.charge(node.is_map() || node.is_list() ? sizeof node : node.cost(), node.place, depth_))
      return context_.overrun();
    if (node.is_unresolved()) return node;
    TemplateNode result{node.kind, node.place, node.text, node.names};
    // The framework reads YAML 1.2, in which yes and no are text.
    if (const std::string word = node.unquoted ? model::lower_case(node.text) : ""; word == "true" || word == "false")
      result.text = word;
    result.unquoted = node.unquoted && is_plain_number(node.text);
    for (const std::string& name : node.names) context_.charge(name.size(), node.place);
    ++depth_;
    for (const TemplateNode& element : node.elements) result.elements.push_back(resolve(element));
    --depth_;
    return result;
  }

  // What a text with variables stands for. The elements of the result may have variables still.
  const TemplateNode& follow(const TemplateNode& node) {
    if (!node.is_text()) return node;
    const auto [target, is_new] = targets_.try_emplace(&node, nullptr);
    if (target->second != nullptr) return *target->second;
    if (!is_new) return keep(TemplateNode::unresolved("variables refer to each other in a circle", node.place));
    if (node.text.find("${") == kNoPosition) return *(target->second = &node);
    return *(target->second = &interpolate(node.text, node.place, false));
  }

  // `optional`: a text that is one variable without a value gives a null node.
  const TemplateNode& interpolate(std::string_view text, TemplatePlace place, bool optional) {
    if (!context_.charge(text.size(), place, depth_)) return context_.overrun();
    std::string out;
    const size_t whole = text.size();
    for (size_t open = text.find("${"); open != kNoPosition; open = text.find("${")) {
      const std::string_view rest = text.substr(open + 2);
      const bool is_escaped = open > 0 && text[open - 1] == '\\';
      if (is_escaped || !begins_variable(rest)) {
        out.append(text.substr(0, is_escaped ? open - 1 : open)).append("${");
        text = rest;
        continue;
      }
      const size_t close = find_outside_brackets(rest, '}');
      if (close == kNoPosition) return keep(TemplateNode::unresolved("a variable lacks its closing brace", place));
      const bool is_whole = close + 3 == whole;
      ++depth_;
      const TemplateNode& value = variable(rest.substr(0, close), place, optional && is_whole);
      --depth_;
      if (is_whole || value.is_unresolved()) return value;
      if (!value.is_text()) return keep(TemplateNode::unresolved("a variable within a text must not be a list or a map", place));
      if (!context_.charge(value.text.size(), place)) return context_.overrun();
      out.append(text.substr(0, open)).append(value.text);
      text = rest.substr(close + 1);
    }
    return keep_text(out.append(text), place);
  }

  // `choices`: what is between the braces: a source, and its fallbacks after commas.
  const TemplateNode& variable(std::string_view choices, TemplatePlace place, bool optional) {
    std::string first;
    for (bool more = true; more;) {
      const size_t comma = find_outside_brackets(choices, ',');
      const std::string_view choice = model::trimmed(choices.substr(0, comma));
      more = comma != kNoPosition;
      if (more) choices.remove_prefix(comma + 1);
      if (is_in_quotes(choice)) return interpolate(choice.substr(1, choice.size() - 2), place, false);
      if (choice == "null") return absent_;
      const TemplateNode& source = interpolate(choice, place, true);
      if (source.is_null()) continue;
      if (choice.starts_with("${") || !begins_variable(choice) || source.is_unresolved()) return source;
      if (first.empty()) first = source.text;
      if (const TemplateNode& value = look_up(source.text, place); !value.is_null()) return value;
    }
    if (first == "opt:stage" || first == "self:provider.stage") return optional ? absent_ : stage_;
    if (first == "opt:region" || first == "self:provider.region") return optional ? absent_ : region_;
    const char* const cause = first.starts_with("file(") ? ", whose file or member is missing" : "";
    return optional ? absent_ : keep(context_.require(first, "the variable " + imports::excerpt(first) + cause, place));
  }

  const std::string* given_value(const std::string& source, const std::string& address) {
    const std::string* value = context_.given(source + ":" + address);
    return value == nullptr && (source == "param" || source == "opt" || source == "env") ? context_.given(address) : value;
  }

  // `name`: as in "self:custom.table" or "file(a.yml):table". A null node if it has no value here, as those of AWS's services.
  const TemplateNode& look_up(const std::string& name, TemplatePlace place) {
    const size_t colon = find_outside_brackets(name, ':');
    const std::string source(model::trimmed(std::string_view(name).substr(0, colon)));
    const std::string address(colon == kNoPosition ? "" : model::trimmed(std::string_view(name).substr(colon + 1)));
    if (name == "opt:stage" && !context_.config().stage.empty()) return stage_;
    if (const std::string* given = colon == kNoPosition ? context_.given(name) : given_value(source, address))
      return keep_text(*given, place);
    if (source == "self") return self(address);
    if (name == "sls:stage") return stage_;
    if (name == "aws:region") return region_;
    if (name == "aws:accountId") return keep_text(kTemplateAccount, place);
    if (source == "param") return stage_parameter(address);
    if (source == "env") {
      if (auto value = environment_(address.c_str())) return keep_text(std::move(*value), place);
      return dotenv_.contains(address) ? keep_text(dotenv_[address], place) : absent_;
    }
    const size_t open = source.find('(');
    if (open == kNoPosition || !source.ends_with(')')) return absent_;
    std::string_view argument = model::trimmed(std::string_view(source).substr(open + 1, source.size() - open - 2));
    if (is_in_quotes(argument)) argument = argument.substr(1, argument.size() - 2);
    if (source.starts_with("strToBool(")) return keep_text(says_true(argument) ? "true" : "false", place);
    if (!source.starts_with("file(")) return absent_;
    if (!argument.ends_with(".yml") && !argument.ends_with(".yaml") && !argument.ends_with(".json"))
      return keep(context_.require(name, imports::excerpt(argument) + ", which is neither YAML nor JSON", place));
    return at(context_.load_beside(service_.place, std::string(argument)), address);
  }

  const TemplateNode& self(const std::string& address) {
    if (address != "service" && address != "service.name") return at(service_, address);
    const TemplateNode& service = at(service_, "service");
    return service.is_map() ? at(service, "name") : service;
  }

  const TemplateNode& stage_parameter(const std::string& name) {
    if (stage_.is_unresolved()) return stage_;
    for (const std::string& stage : {stage_.text, std::string("default")}) {
      for (const std::string& section : {"stages." + stage + ".params", "params." + stage}) {
        if (const TemplateNode& value = follow(at(service_, section)[name]); !value.is_null()) return value;
      }
    }
    return absent_;
  }

  const TemplateNode& at(const TemplateNode& root, std::string_view path) {
    const TemplateNode* node = &follow(root);
    while (!path.empty() && !node->is_null()) {
      const std::string step(path.substr(0, path.find('.')));
      path.remove_prefix(std::min(step.size() + 1, path.size()));
      if (!context_.charge(node->names.size(), node->place)) return context_.overrun();
      unsigned index = 0;
      const bool is_index = node->is_list() && parse_number(step, 0, UINT32_MAX, index).empty() && index < node->elements.size();
      node = &follow(is_index ? node->elements[index] : (*node)[step]);
    }
    return *node;
  }

  const TemplateNode& service_;
  const Environment& environment_;
  TemplateContext& context_;
  const TemplateNode absent_;
  TemplateNode stage_ = TemplateNode::of_text("dev"), region_ = TemplateNode::of_text(kTemplateRegion);
  std::map<std::string, std::string> dotenv_;
  std::deque<TemplateNode> kept_;
  std::map<const TemplateNode*, const TemplateNode*> targets_;  // of texts; null while one is being followed
  int depth_ = 0;
};

// Maps are merged at all depths, and other values are replaced.
void merge_service_part(TemplateNode& into, const TemplateNode& from, TemplateContext& context) {
  if (!into.is_map() || !from.is_map()) {
    if (!from.is_null()) into = from;
    return;
  }
  for (size_t i = 0; i < from.names.size() && context.charge(into.names.size(), from.place); ++i) {
    const auto known = std::ranges::find(into.names, from.names[i]);
    if (known == into.names.end()) {
      into.append(from.names[i], from.elements[i]);
    } else {
      merge_service_part(into.elements[static_cast<size_t>(known - into.names.begin())], from.elements[i], context);
    }
  }
}

// `resources` is one template or a list of parts.
TemplateNode merged_resources(const TemplateNode& resources, TemplateContext& context) {
  TemplateNode document = TemplateNode::of_members({{"Resources", {TemplateNode::Kind::kMap, resources.place}}});
  size_t failures = 0;
  for (const TemplateNode& part : resources.is_list() ? std::span(resources.elements) : std::span(&resources, 1)) {
    if (part.is_null()) continue;
    if (part.is_map() && (part["Resources"].is_map() || part["Resources"].is_null())) {
      merge_service_part(document, part, context);
    } else {
      // As a resource, it gets the error or the warning of one that cannot be read, and hides no other part.
      document.elements[0].append("resources." + std::to_string(failures++), part.is_map() ? part["Resources"] : part);
    }
  }
  const TemplateNode extensions = document["extensions"];
  for (size_t i = 0; i < extensions.names.size() && context.charge(document.elements[0].names.size(), extensions.place); ++i) {
    TemplateNode resource = document.elements[0][extensions.names[i]];
    if (!resource.is_map()) continue;
    // An extension replaces whole properties.
    const TemplateNode &extension = extensions.elements[i], &changes = extension["Properties"];
    TemplateNode properties = changes.is_unresolved() ? changes : resource["Properties"];
    for (size_t k = 0; k < changes.names.size() && context.charge(properties.names.size(), changes.place); ++k)
      properties.set(changes.names[k], changes.elements[k]);
    resource.set("Properties", std::move(properties));
    if (!extension["Condition"].is_null()) resource.set("Condition", extension["Condition"]);
    document.elements[0].set(extensions.names[i], std::move(resource));
  }
  return document;
}

TableDefinitions read_additional_stacks(const TemplateNode& stacks, const StackSettings& service, TemplateContext& context) {
  if (stacks.is_unresolved()) context.warn(stacks.place, "any tables of custom.additionalStacks are skipped: " + stacks.text);
  std::vector<TableDefinition> tables;
  for (size_t i = 0; i < stacks.names.size(); ++i) {
    const TemplateNode document = merged_resources(stacks.elements[i], context);
    StackSettings stack{service.name, service.region, {}, {}, {}};
    if (stack.name.is_text()) stack.name.text += "-" + stacks.names[i];
    if (!document["StackName"].is_null()) stack.name = document["StackName"];
    for (const TemplateNode& parameter : document["DeployParameters"].elements)
      stack.parameters[parameter["ParameterKey"].text] = parameter["ParameterValue"];
    auto found = read_stack_tables(document, stack, context);
    if (!found) return found;
    std::ranges::move(*found, std::back_inserter(tables));
  }
  return tables;
}

// `plugin` has the settings of serverless-dynamodb, whose start.seed is true, false, or a list of the categories to load.
void assign_seed_files(const TemplateNode& plugin, TemplatePlace service, std::vector<TableDefinition>& tables,
                       TemplateContext& context) {
  const TemplateNode &categories = plugin["seed"], &chosen = plugin["start"]["seed"];
  if (plugin.is_map() && categories.is_unresolved()) context.warn(categories.place, "the seed is not loaded: " + categories.text);
  for (size_t i = 0; i < categories.names.size() && context.charge(chosen.text.size(), service); ++i) {
    const auto skip = [&](const std::string& why) {
      context.warn(categories.elements[i].place, "the seed " + imports::excerpt(categories.names[i]) + " is not loaded" + why);
    };
    if (chosen.is_text() && chosen.text != "true" &&
        std::ranges::count(model::comma_separated(chosen.text), categories.names[i]) == 0) {
      skip(", since start.seed does not ask for it");
      continue;
    }
    if (const TemplateNode* unresolved = categories.elements[i].find_unresolved()) {
      skip(": " + unresolved->text);
      continue;
    }
    if (!categories.elements[i]["sources"].is_list()) skip(", since it has no list of sources");
    for (const TemplateNode& source : categories.elements[i]["sources"].elements) {
      const auto table = std::ranges::find(tables, source["table"].text, &TableDefinition::name);
      if (table == tables.end()) {
        skip(" into " + imports::excerpt(source["table"].text) + ", since the service defines no such table");
        continue;
      }
      for (const char* kind : {"sources", "rawsources"}) {
        for (const TemplateNode& file : source[kind].elements)
          table->seed_files.push_back(std::filesystem::path(context.path_beside(service, file.text)).lexically_normal());
      }
    }
  }
}

}  // namespace

bool is_serverless_service(const TemplateNode& document) {
  return !document["service"].is_null() && !document["provider"].is_null();
}

TableDefinitions read_serverless_tables(const TemplateNode& document, const Environment& environment, TemplateContext& context) {
  ServiceVariables variables(document, environment, context);
  TemplateNode resources = merged_resources(variables.value_at("resources"), context);
  add_serverless_mappings(variables.value_at("functions"), resources.elements[0], context);
  StackSettings stack;
  stack.region = variables.region();
  stack.name = context.config().stack_name.empty()
                   ? variables.value_of("${self:provider.stackName, '${self:service}-${sls:stage}'}")
                   : TemplateNode::of_text(context.config().stack_name);
  const TemplateNode parameters = variables.value_at("provider.stackParameters");
  for (const TemplateNode& parameter : parameters.elements)
    stack.parameters[parameter["ParameterKey"].text] = parameter["ParameterValue"];
  for (const TemplateNode& construct : document["constructs"].elements) {
    if (construct["type"].text.starts_with("database/dynamodb"))
      context.warn(construct.place,
                   "plugins are not run, so this table is missing: give --init the folder .serverless of `serverless package`");
  }
  TableDefinitions tables = read_stack_tables(resources, stack, context);
  if (!tables) return tables;
  auto more = read_additional_stacks(variables.value_at("custom.additionalStacks"), stack, context);
  if (!more) return more;
  std::ranges::move(*more, std::back_inserter(*tables));
  for (const char* plugin : {"custom.dynamodb", "custom.serverless-dynamodb"})
    assign_seed_files(variables.value_at(plugin), document.place, *tables, context);
  return tables;
}

}  // namespace stator::server
