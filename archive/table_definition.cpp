// CreateTable and UpdateTable bodies.
#include "archive/table_definition.h"

#include <algorithm>

#include "api/json.h"
#include "api/operations/backups/stored_definition.h"
#include "api/operations/shared/schema_json.h"
#include "api/operations/shared/throughput.h"
#include "archive/lines.h"
#include "model/server_tags.h"

namespace stator::archive {
namespace {

using KeyAttributes = std::vector<model::KeyAttribute>;

// Only those in use: CreateTable refuses others.
KeyAttributes used_attributes(const model::Table& table) {
  KeyAttributes used;
  const auto add = [&](const model::KeyAttribute& one) {
    if (!std::ranges::contains(used, one)) used.push_back(one);
  };
  add(table.key.partition_key);
  if (table.key.sort_key) add(*table.key.sort_key);
  for (const model::LocalIndex& index : table.local_indexes) add(index.sort_key);
  for (const model::GlobalIndex& index : table.global_indexes) std::ranges::for_each(index.defined_attributes(), add);
  return used;
}

std::string_view updates_member(const model::GlobalIndex& index) {
  return index.vector ? "VectorIndexUpdates" : "GlobalSecondaryIndexUpdates";
}

class DefinitionWriter {
 public:
  DefinitionWriter(const model::Table& table, std::string& text) : table_(table), out_(text) {
    out_.begin_object().key("TableName").string(table.name);
    api::write_attribute_definitions(used_attributes(table), out_);
  }

  void create_table() {
    api::write_key_schema(table_.key, out_);
    out_.key("BillingMode").string(model::billing_mode_name(table_.billing_mode));
    capacity(table_.throughput, table_.on_demand, table_.warm);
    list("LocalSecondaryIndexes", table_.local_indexes);
    api::write_global_indexes(table_, out_, [this](const model::GlobalIndex& index) { capacity(index); });
    list("Tags", model::without_loader_tags(table_.tags));
    if (table_.table_class != model::TableClass::kUnset)
      out_.key("TableClass").string(model::table_class_name(table_.table_class));
    if (!table_.kms_key.empty()) {
      out_.key("SSESpecification").begin_object().key("Enabled").boolean(true).key("SSEType").string("KMS");
      out_.key("KMSMasterKeyId").string(table_.kms_key).end_object();
    }
    out_.end_object();
  }
  void create_index(const model::GlobalIndex& index) {
    out_.key(updates_member(index)).begin_array().begin_object().key("Create").begin_object();
    api::write_index_schema(index, out_);
    capacity(index);
    out_.end_object().end_object().end_array().end_object();
  }

 private:
  template <class Element>
  void list(std::string_view name, const std::vector<Element>& elements) {
    if (elements.empty()) return;
    out_.key(name).begin_array();
    for (const Element& element : elements) {
      out_.begin_object();
      members(element);
      out_.end_object();
    }
    out_.end_array();
  }
  void members(const std::pair<std::string, std::string>& tag) {
    out_.key("Key").string(tag.first).key("Value").string(tag.second);
  }
  void members(const model::LocalIndex& index) { api::write_index_schema(table_, index, out_); }
  void capacity(const model::GlobalIndex& index) {
    if (!index.vector) capacity(index.throughput, index.on_demand, index.warm);
  }
  // Units of 0 are not set.
  void units(std::string_view name, std::string_view read, uint64_t reads, std::string_view write, uint64_t writes) {
    if (reads == 0 && writes == 0) return;
    out_.key(name).begin_object();
    if (reads != 0) out_.key(read).integer(reads);
    if (writes != 0) out_.key(write).integer(writes);
    out_.end_object();
  }
  void capacity(const model::Throughput& throughput, const model::OnDemandLimits& limits, const model::WarmThroughput& warm) {
    if (table_.billing_mode == model::BillingMode::kProvisioned) {
      units("ProvisionedThroughput", "ReadCapacityUnits", throughput.read_units, "WriteCapacityUnits", throughput.write_units);
    } else {
      api::write_on_demand(limits, out_);
    }
    // The stored values may be below what the table has had since it was updated, and CreateTable refuses those.
    const model::WarmThroughput least = api::effective_warm(table_.billing_mode, throughput, {});
    units("WarmThroughput", "ReadUnitsPerSecond", warm.read_units > least.read_units ? warm.read_units : 0, "WriteUnitsPerSecond",
          warm.write_units > least.write_units ? warm.write_units : 0);
  }

  const model::Table& table_;
  api::json::Writer out_;
};

}  // namespace

std::string create_table_body(const model::Table& table) {
  std::string text;
  DefinitionWriter(table, text).create_table();
  return text;
}

std::string create_index_body(const model::Table& table, const model::GlobalIndex& index) {
  model::Table with_index;
  with_index.name = table.name;
  with_index.key = table.key;
  with_index.billing_mode = table.billing_mode;
  with_index.global_indexes = {index};
  std::string text;
  DefinitionWriter(with_index, text).create_index(index);
  return text;
}

std::string delete_index_body(const model::Table& table, const model::GlobalIndex& index) {
  std::string text;
  api::json::Writer out(text);
  out.begin_object().key("TableName").string(table.name).key(updates_member(index)).begin_array();
  out.begin_object().key("Delete").begin_object().key("IndexName").string(index.name).end_object().end_object();
  out.end_array().end_object();
  return text;
}

Result<void> check_definition(const model::Table& table) {
  const auto sound = api::check_stored_definition(table);
  return sound ? Result<void>() : damaged_object({}, "its table cannot be created: " + sound.error().message);
}

}  // namespace stator::archive
