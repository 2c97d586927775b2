// Tables are recognised by what they say about themselves, since one server can have many URLs.
#include "cli/copy/copied_table.h"

#include <algorithm>
#include <array>
#include <set>

#include "api/json_fields.h"
#include "api/operations/shared/throughput.h"
#include "cli/copy/copy_hazards.h"
#include "cli/copy/table_protections.h"
#include "cli/copy/table_tags.h"
#include "client/new_table.h"
#include "client/pager.h"
#include "model/text.h"
#include "server/init/table_calls.h"
#include "server/output/terminal.h"

namespace stator::cli {
namespace {

std::string region_of_described(const TableState& state) {
  const auto parts = model::split(state.table["TableArn"].text, ':');
  return parts.size() > 3 ? std::string(parts[3]) : "";
}

bool replicates_to(const TableState& from, const TableState& to) {
  const std::string region = region_of_described(to);
  const auto is_there = [&](const TemplateNode& replica) { return replica["RegionName"].text == region; };
  return region != region_of_described(from) && std::ranges::any_of(from.table["Replicas"].elements, is_there);
}

CopyResult<> check_followed_stream(const TableState& source) {
  const std::string view = source.stream();
  if (view == "NEW_IMAGE" || view == "NEW_AND_OLD_IMAGES") return {};
  const std::string problem =
      view.empty() ? "the source has no stream: turn one on" : "the source's stream is " + view + ": turn it off, and on again";
  return model::Failure("--follow needs the new items, but " + problem + " with the view type NEW_IMAGE or NEW_AND_OLD_IMAGES");
}

// Every description has a warm throughput, so only one that exceeds what `owner` gets in any case counts as a setting.
// `owner` is a table or a global index.
bool has_raised_warm_throughput(const TemplateNode& owner) {
  const model::WarmThroughput initial = api::effective_warm(model::BillingMode::kPayPerRequest, {}, {});
  const auto units = [&](const char* group, const char* field) {
    return model::to_number<uint64_t>(owner[group][field].text).value_or(0);
  };
  const auto exceeds = [&](const char* field, const char* provisioned, uint64_t least) {
    return units("WarmThroughput", field) > std::max<uint64_t>(least, units("ProvisionedThroughput", provisioned));
  };
  return exceeds("ReadUnitsPerSecond", "ReadCapacityUnits", initial.read_units) ||
         exceeds("WriteUnitsPerSecond", "WriteCapacityUnits", initial.write_units);
}

// Settings that cost money, or name things that exist only at the source.
std::vector<std::string> settings_left_behind(const TableState& source) {
  const TemplateNode& table = source.table;
  std::vector<std::string> left;
  if (!source.is_on_demand()) left.push_back("provisioned capacity (" + source.capacity() + ")");
  if (!table["OnDemandThroughput"].is_null()) left.emplace_back("maximum throughput");
  if (has_raised_warm_throughput(table) ||
      std::ranges::any_of(table["GlobalSecondaryIndexes"].elements, has_raised_warm_throughput))
    left.emplace_back("warm throughput");
  if (!source.stream().empty()) left.emplace_back("the stream");
  if (!table["Replicas"].elements.empty()) left.emplace_back("replicas");
  if (!table["SSEDescription"]["KMSMasterKeyArn"].is_null()) left.emplace_back("the encryption key");
  if (table["TableClassSummary"]["TableClass"].text == "STANDARD_INFREQUENT_ACCESS") left.emplace_back("the table class");
  return left;
}

// Tags that only AWS may set are added to `left`.
CopyResult<> copy_table_tags(CopyClients& clients, const CopiedTable& table, std::vector<std::string>& left) {
  auto tags = list_tags(clients.source, table.source.table["TableArn"].text);
  if (!tags) return clients.source.failure(tags.error());
  std::erase_if(*tags, [&](const auto& tag) {
    const bool reserved = tag.first.starts_with("aws:");
    if (reserved) left.push_back("the tag " + tag.first);
    return reserved || tag.first.starts_with(kCopyMarkPrefix);
  });
  if (const auto added = add_tags(clients.target, table.target->table["TableArn"].text, *tags); !added)
    return clients.target.failure(added.error());
  return {};
}

CopyResult<> copy_time_to_live(CopyClient& target, CopiedTable& table) {
  const std::optional<std::string>& attribute = table.source.time_to_live;
  if (!attribute) return model::Failure("the source refuses DescribeTimeToLive");
  if (attribute->empty() || attribute == table.target->time_to_live) return {};
  std::string request;
  api::json::Writer out(request);
  out.begin_object().key("TableName").string(table.name).key("TimeToLiveSpecification").begin_object();
  out.key("Enabled").boolean(true).key("AttributeName").string(*attribute).end_object().end_object();
  if (const auto response = target.call("UpdateTimeToLive", request); !response) return target.failure(response.error());
  table.target->time_to_live = attribute;
  return {};
}

std::string index_fingerprint(const TableState& state, const TemplateNode& index) {
  std::set<std::string> included;
  for (const TemplateNode& name : index["Projection"]["NonKeyAttributes"].elements) included.insert(name.text);
  std::set<std::string> searched;
  for (const TemplateNode& one : index["SearchSchema"].elements)
    searched.insert(one["AttributeName"].text + " " + one["SearchSchemaElementType"].text);
  return model::joined(std::array{state.keys_of(index), index["Projection"]["ProjectionType"].text, model::joined(included, ","),
                                  index["VectorAttribute"]["AttributeName"].text, index["Dimensions"].text,
                                  index["DistanceFunction"].text, model::joined(searched, ",")},
                       "\n");
}

}  // namespace

std::string identity_of(const TemplateNode& table) { return table["TableId"].text + "@" + table["CreationDateTime"].text; }

uint64_t estimated_items(const TableState& state) {
  return model::to_number<uint64_t>(state.table["ItemCount"].text).value_or(0);
}

// A connection moves to the next URL after a failure, so a stray one could make the copy write to the source, or
// scan the target.
CopyResult<> check_urls_agree(const CopyClient& side, const std::string& name, const std::string& identity) {
  if (side.server().endpoints.size() == 1) return {};
  Server node = side.server();
  for (const net::HttpEndpoint& endpoint : side.server().endpoints) {
    node.endpoints = {endpoint};
    node.health = std::make_shared<client::ServerHealth>();
    ServiceClient client(node, Retries::kNone, side.stop());
    const auto table = describe_table(client, name);
    if (table && table->identity != identity)
      return model::Failure("the URLs of " + (node.side_flag.empty() ? "--endpoint-url" : node.side_flag) +
                            " must be nodes of one cluster, but " + origin_url(endpoint) + " has another table of this name");
  }
  return {};
}

CopyResult<CopiedTable> inspect_copied_table(CopyClients& clients, const std::string& name) {
  auto source = read_table_state(clients.source, name);
  if (!source) return clients.source.failure(source.error());
  auto description = describe_table(clients.source, name);
  if (!description) return clients.source.failure(description.error());
  if (description->keys.empty()) return clients.source.unreadable("a description");
  CopiedTable table{name, std::move(*description), std::move(*source), std::nullopt};
  auto target = read_table_state(clients.target, name);
  if (!target && target.error().type != "ResourceNotFoundException") return clients.target.failure(target.error());
  auto agreed = check_urls_agree(clients.source, name, identity_of(table.source.table));
  if (agreed) agreed = check_urls_agree(clients.target, name, target ? identity_of(target->table) : "");
  if (!agreed) return model::Failure(agreed.error());
  if (!target) return table;
  if (identity_of(target->table) == identity_of(table.source.table))
    return model::Failure("--from and --to lead to the same table: both have the same ID and creation time");
  if (replicates_to(*target, table.source) && replicates_to(table.source, *target))
    return model::Failure("--from and --to lead to replicas of the same global table");
  const std::string wanted = table.source.keys_of(table.source.table), found = target->keys_of(target->table);
  if (wanted != found) return model::Failure("the key is " + wanted + " at the source, but " + found + " at the target");
  table.target = std::move(*target);
  return table;
}

std::string copy_target_address(const CopyCommand& command) {
  std::string address = command.to.endpoint;
  if (!command.to.region.empty()) address += " in " + command.to.region;
  if (!command.to.profile.empty()) address += " as " + command.to.profile;
  return address;
}

// ItemCount may be hours old, and a page may be empty although more follow.
CopyResult<bool> target_has_items(CopyClient& target, const std::string& name) {
  for (Pager pager(target, "Scan"); !pager.done();) {
    const auto page = pager.next(consistent_read_of(name) + R"(,"Limit":1)");
    if (!page) return target.failure(page.error());
    if (!api::json::objects_field(*page, "Items").empty()) return true;
  }
  return false;
}

CopyResult<CopyProgress> plan_table_copy(CopyClients& clients, const CopiedTable& table, const CopyCommand& command,
                                         const CopyProgress& saved) {
  CopyProgress fresh;
  fresh.source = identity_of(table.source.table);
  fresh.creates = !table.target || (saved.creates && saved.target.empty() && saved.source == fresh.source);
  fresh.target_address = copy_target_address(command);
  fresh.limit = command.limit;
  if (command.follow) {
    if (const auto checked = check_followed_stream(table.source); !checked) return model::Failure(checked.error());
    fresh.stream = consumers::stream_label(table.source.table["LatestStreamArn"].text);
    if (fresh.stream.empty()) return clients.source.unreadable("a description");
  }
  if (table.target && saved.target == identity_of(table.target->table) && saved.source == fresh.source) {
    const auto refuse = [](const std::string& cause) { return model::Failure(cause + kCopyAgainAdvice); };
    if (saved.stream.empty() == command.follow)
      return refuse(std::string("this copy began ") + (command.follow ? "without" : "with") + " --follow, and resumes only so");
    if (saved.stream != fresh.stream) return refuse("the source's stream has been replaced, so changes may be missing");
    if (saved.limit != fresh.limit) return refuse("this copy began with another --limit");
    return saved;
  }
  // A table that is being created has no items, and cannot be scanned.
  if (table.target && !command.overwrite && !(fresh.creates && table.target->table["TableStatus"].text == "CREATING")) {
    const auto filled = target_has_items(clients.target, table.name);
    if (!filled) return model::Failure(filled.error());
    if (*filled)
      return model::Failure(
          "the target already has items: check --from and --to. For an exact copy, delete the table at the target; "
          "--overwrite writes over its items, but keeps those that the source lacks or has deleted");
  }
  if (fresh.creates && !command.allow_unprotected) {
    if (const auto checked = check_protections(clients.source, table.source); !checked) return model::Failure(checked.error());
  }
  if (!saved.target.empty()) print_error(table.name + ": the tables are not those of the last run, so the copy starts over");
  return fresh;
}

CopyResult<> prepare_copy_target(CopyClients& clients, CopiedTable& table, const CopyCommand& command, CopyState& state) {
  const CopyProgress progress = state.get(table.name);
  if (!progress.target.empty()) return {};
  if (progress.creates) {
    const auto created =
        create_missing_table(clients.target, table.name, table.description, has_deletion_protection(table.source));
    if (!created) return model::Failure("the target cannot create the table: " + created.error() + "; create it there yourself");
  }
  auto current = inspect_copied_table(clients, table.name);
  if (!current) return model::Failure(current.error());
  if (!current->target) return model::Failure("the table has just been deleted at the target");
  if (progress.creates) {
    std::vector<std::string> left = settings_left_behind(current->source);
    if (auto done = copy_protections(clients, *current, command.allow_unprotected, left); !done) return done;
    if (const auto done = copy_time_to_live(clients.target, *current); !done)
      left.push_back("time to live (" + done.error() + ")");
    if (const auto done = copy_table_tags(clients, *current, left); !done) left.push_back("tags (" + done.error() + ")");
    if (clients.target.stop().stop_requested()) return model::Failure("cancelled");
    if (command.allow_unprotected) left.emplace_back("any policy");
    left.emplace_back("any auto scaling, trigger or Kinesis destination");
    print_error(table.name + ": created on demand; not copied: " + model::joined(left, "; "));
  } else {
    print_error(table.name + ": exists at the target, and keeps its indexes, settings and tags");
  }
  warn_of_other_definition(*current);
  state.update(table.name, [&](CopyProgress& next) { next.target = identity_of(current->target->table); });
  table.target = std::move(current->target);
  return {};
}

void warn_of_other_definition(const CopiedTable& table) {
  const auto warn = [&](const std::string& text) { print_error("warning: " + table.name + ": " + text + " at the target"); };
  for (const char* kind : {"LocalSecondaryIndexes", "GlobalSecondaryIndexes", "VectorIndexes"}) {
    for (const TemplateNode& index : table.source.table[kind].elements) {
      const TemplateNode* other = table.target->find_index(kind, index["IndexName"].text);
      if (other == nullptr || index_fingerprint(*table.target, *other) != index_fingerprint(table.source, index))
        warn("the index " + index["IndexName"].text + (other == nullptr ? " is missing" : " is different"));
    }
  }
  const std::optional<std::string>& attribute = table.target->time_to_live;
  if (attribute && table.source.time_to_live && attribute != table.source.time_to_live)
    warn(attribute->empty() ? "time to live is off" : "items expire by the attribute " + *attribute + " only");
}

CopyResult<> check_copied_identities(CopyClients& clients, const std::string& name, const CopyProgress& progress) {
  for (const bool is_source : {true, false}) {
    CopyClient& client = is_source ? clients.source : clients.target;
    const auto description = describe_table(client, name);
    if (!description) return client.failure(description.error());
    if (description->identity != (is_source ? progress.source : progress.target))
      return client.failure({{}, std::string("the table has been deleted and created again") + kCopyAgainAdvice});
  }
  return {};
}

}  // namespace stator::cli
