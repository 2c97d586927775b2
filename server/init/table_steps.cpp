// A description has the field names of the request that created its table, so the same functions read both.
#include "server/init/table_steps.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "model/text.h"
#include "server/output/terminal.h"

namespace stator::server {
namespace {

// Returns what cannot be changed in an index, as a text that is equal for equal indexes.
std::string fixed_index_settings(const TableState& state, const TemplateNode& index) {
  std::set<std::string> attributes;
  for (const TemplateNode& name : index["Projection"]["NonKeyAttributes"].elements) attributes.insert(name.text);
  for (const TemplateNode& element : index["SearchSchema"].elements)
    attributes.insert(element["AttributeName"].text + " " + element["SearchSchemaElementType"].text);
  return fmt::format("{}|{}|{}|{}|{}|{}", state.keys_of(index), index["Projection"]["ProjectionType"].text,
                     model::joined(attributes, ","), index["VectorAttribute"]["AttributeName"].text, index["Dimensions"].text,
                     index["DistanceFunction"].text);
}

std::string table_command_text(const char* verb, const TableState& state, const std::string& flags = "") {
  return fmt::format("`stator table {} {}{}`", verb, state.name(), flags);
}

void compare_table_indexes(std::string_view kind, const TableState& wanted, const TableState& state, TableDifferences& found) {
  const bool is_local = kind == "LocalSecondaryIndexes";
  const auto needs_deletion = [&](const std::string& index, const char* difference) {
    const std::string command =
        is_local ? table_command_text("delete", state) : table_command_text("update", state, " --drop-index " + index);
    found.other.push_back(fmt::format("the {}index {} {}, which needs {}", is_local ? "local " : "", index, difference, command));
  };
  for (const TemplateNode& index : wanted.table[kind].elements) {
    const std::string& name = index["IndexName"].text;
    if (const TemplateNode* existing = state.find_index(kind, name)) {
      if (fixed_index_settings(wanted, index) != fixed_index_settings(state, *existing))
        needs_deletion(name, "differs from its definition");
    } else if (is_local) {
      needs_deletion(name, "is new");
    } else {
      found.steps.push_back(new_index_step(state, index, wanted.table["AttributeDefinitions"]));
    }
  }
  for (const TemplateNode& index : state.table[kind].elements) {
    if (wanted.find_index(kind, index["IndexName"].text) == nullptr)
      needs_deletion(index["IndexName"].text, "is not in the definition");
  }
}

}  // namespace

std::string TableState::stream() const {
  const TemplateNode& specification = table["StreamSpecification"];
  return specification["StreamEnabled"].text == "true" ? specification["StreamViewType"].text : "";
}

std::string TableState::keys_of(const TemplateNode& owner) const {
  std::vector<std::string> keys;
  for (const TemplateNode& key : owner["KeySchema"].elements) {
    for (const TemplateNode& attribute : table["AttributeDefinitions"].elements) {
      if (attribute["AttributeName"].text == key["AttributeName"].text)
        keys.push_back(fmt::format("{} ({})", key["AttributeName"].text, attribute["AttributeType"].text));
    }
  }
  return model::joined(keys, ", ");
}

bool TableState::is_on_demand() const {
  const std::string& reads = table["ProvisionedThroughput"]["ReadCapacityUnits"].text;
  return reads.empty() || reads == "0";
}

std::string TableState::capacity() const {
  if (is_on_demand()) return "on demand";
  const TemplateNode& units = table["ProvisionedThroughput"];
  return fmt::format("{} read and {} write units", units["ReadCapacityUnits"].text, units["WriteCapacityUnits"].text);
}

const TemplateNode* TableState::find_index(std::string_view kind, const std::string& index) const {
  for (const TemplateNode& one : table[kind].elements) {
    if (one["IndexName"].text == index) return &one;
  }
  return nullptr;
}

TableState state_of_definition(const TableDefinition& definition) {
  return {definition.request, definition.time_to_live["TimeToLiveSpecification"]["AttributeName"].text,
          !definition.recovery.is_null()};
}

TemplateNode boolean_node(bool value) { return {TemplateNode::Kind::kLiteral, {}, value ? "true" : "false"}; }

TableStep table_step(const TableState& state, std::string operation, std::string_view field, TemplateNode value,
                     std::string result) {
  const auto request = TemplateNode::of_members({{"TableName", state.table["TableName"]}, {field, std::move(value)}});
  return {std::move(operation), request_json(request), std::move(result)};
}

TableStep stream_step(const TableState& state, const std::string& view_type) {
  auto specification = TemplateNode::of_members({{"StreamEnabled", boolean_node(!view_type.empty())}});
  if (!view_type.empty()) specification.set("StreamViewType", TemplateNode::of_text(view_type));
  return table_step(state, "UpdateTable", "StreamSpecification", std::move(specification),
                    view_type.empty() ? "turned the stream off" : "turned the stream on");
}

TableStep new_index_step(const TableState& state, TemplateNode index, TemplateNode attributes) {
  const bool is_vector = !index["VectorAttribute"].is_null();
  std::erase_if(attributes.elements, [&](const TemplateNode& attribute) {
    return std::ranges::none_of(index[is_vector ? "SearchSchema" : "KeySchema"].elements, [&](const TemplateNode& key) {
      return key["AttributeName"].text == attribute["AttributeName"].text;
    });
  });
  // An index must have the billing mode that its table has now.
  if (state.is_on_demand()) {
    index.set("ProvisionedThroughput", {});
  } else if (!is_vector && index["ProvisionedThroughput"].is_null()) {
    TemplateNode units;
    for (const char* name : {"ReadCapacityUnits", "WriteCapacityUnits"})
      units.set(name, {TemplateNode::Kind::kLiteral, {}, state.table["ProvisionedThroughput"][name].text});
    index.set("ProvisionedThroughput", std::move(units));
  }
  auto request = TemplateNode::of_members({{"TableName", state.table["TableName"]}});
  if (!attributes.elements.empty()) request.set("AttributeDefinitions", std::move(attributes));
  request.set(is_vector ? "VectorIndexUpdates" : "GlobalSecondaryIndexUpdates",
              list_of_one(TemplateNode::of_members({{"Create", index}})));
  return {"UpdateTable", request_json(request), "added the index " + index["IndexName"].text};
}

TableDifferences compare_table(const TableDefinition& definition, const TableState& state) {
  const TableState wanted = state_of_definition(definition);
  TableDifferences found;
  const auto compare = [&](const char* what, const std::string& is, const std::string& defined, const std::string& remedy) {
    if (is == defined) return;
    found.other.push_back(fmt::format("{} is {} but is defined as {}, which needs {}", what, is.empty() ? "off" : is,
                                      defined.empty() ? "off" : defined, remedy));
  };
  const auto update = [&](const std::string& flags) { return table_command_text("update", state, " " + flags); };
  compare("the key", state.keys_of(state.table), wanted.keys_of(wanted.table), table_command_text("delete", state));
  if (!found.other.empty()) return found;  // it may be another project's table

  if (!state.stream().empty()) {
    compare("the stream", state.stream(), wanted.stream(), update("--stream off"));
  } else if (!wanted.stream().empty()) {
    found.steps.push_back(stream_step(state, wanted.stream()));
  }
  if (state.recovery == true) {
    compare("recovery", "on", *wanted.recovery ? "on" : "", update("--recovery off"));
  } else if (*wanted.recovery) {
    found.steps.push_back({"UpdateContinuousBackups", request_json(definition.recovery), "turned recovery on"});
  }
  for (const char* kind : {"GlobalSecondaryIndexes", "VectorIndexes", "LocalSecondaryIndexes"})
    compare_table_indexes(kind, wanted, state, found);
  // Turning it on would delete the items that have expired.
  const std::string& expiry = *wanted.time_to_live;
  compare("time to live", state.time_to_live.value_or(expiry), expiry,
          update("--ttl " + (expiry.empty() ? "off" : shell_quoted(expiry))));
  const auto protection = [](const TableState& one) -> std::string {
    return one.table["DeletionProtectionEnabled"].text == "true" ? "on" : "off";
  };
  compare("deletion protection", protection(state), protection(wanted), update("--deletion-protection " + protection(wanted)));
  compare("the capacity", state.capacity(), wanted.capacity(), "an UpdateTable request");
  return found;
}

}  // namespace stator::server
