// RelayRun: what the simulations of broken links share. Its cluster has the shipped tick, and one table named Relayed.
#pragma once

#include <array>
#include <cstring>
#include <string>
#include <utility>
#include <vector>

#include "actors/runtime/ticker.h"
#include "api/json.h"
#include "tests/simulation/node/run.h"
#include "tests/simulation/seeds.h"

namespace stator::simulated {

// No request may take longer because of a broken link.
inline constexpr Nanos kBypassTimeMax = 3 * kSecond;

class RelayRun : public Run {
 public:
  using Run::Run;

 protected:
  struct Placement {
    uint64_t leader = 0;  // 0: none is known
    std::vector<uint64_t> replicas;
    bool operator==(const Placement&) const = default;
  };

  void begin(size_t nodes, uint32_t partitions) {
    open();
    HostOptions options;
    options.tick = actors::kTick;
    options.partitions_per_table = partitions;
    cluster_.begin(nodes, options);
    Client client(cluster_, report_.clients, 1'000);
    const Client::Outcome created = client.call("CreateTable", R"({"TableName":"Relayed","BillingMode":"PAY_PER_REQUEST",
        "KeySchema":[{"AttributeName":"k","KeyType":"HASH"}],"AttributeDefinitions":[{"AttributeName":"k","AttributeType":"S"}]})");
    require(created.ok(), "the table cannot be created");
    sleep(5 * kSecond);  // until the leaderships are balanced
  }

  static void require(bool holds, const std::string& otherwise) {
    if (!holds) throw simulation::Violation(otherwise);
  }

  Host& host(uint64_t number) const { return *cluster_.hosts().at(number - 1); }

  static void cut_both_ways(const Host& one, const Host& other) {
    Network::get().cut(one.machine, other.machine);
    Network::get().cut(other.machine, one.machine);
  }

  static Request new_request(std::string_view operation, std::string json) {
    Request request{operation, std::move(json)};
    const std::array id{draw(UINT64_MAX), draw(UINT64_MAX)};
    std::memcpy(request.id.data(), id.data(), request.id.size());
    return request;
  }
  static Request increment_of(const std::string& key) {
    return new_request("UpdateItem", R"({"TableName":"Relayed","Key":{"k":{"S":")" + key +
                                         R"("}},"UpdateExpression":"ADD n :n","ExpressionAttributeValues":{":n":{"N":"1"}}})");
  }
  static Request read_of(const std::string& key, bool consistent = true) {
    const std::string option = consistent ? R"("ConsistentRead":true,)" : "";
    return new_request("GetItem", R"({"TableName":"Relayed",)" + option + R"("Key":{"k":{"S":")" + key + R"("}}})");
  }

  // One attempt, which has to succeed in time.
  static api::Answer serve(Host& entry, const Request& request) {
    Host::Attempt attempt = entry.ask(request, kBypassTimeMax);
    const std::string what = std::string(request.operation) + " at " + entry.machine.name;
    require(attempt.result.has_value(), what + " takes too long");
    if (!attempt.result->ok()) throw simulation::Violation(what + " fails: " + attempt.result->error().message);
    return std::move(**attempt.result);
  }

  static void require_count(Host& entry, const std::string& key, uint64_t expected, const std::string& when,
                            bool consistent = true) {
    const api::Answer response = serve(entry, read_of(key, consistent));
    const auto& item = std::get<api::ItemAnswer>(response).item;
    const std::string found = item ? text_of(*item, "n") : "missing";
    require(found == std::to_string(expected), when + ", the counter is " + found + " and not " + std::to_string(expected));
  }

  // The metadata first, then the partitions of the table.
  static std::vector<Placement> placements_known_to(Host& observer) {
    const auto field = [](const api::json::Value& object, std::string_view name) { return *api::json::member(object, name); };
    const auto leader_of = [](const api::json::Value& group) -> uint64_t {
      const auto leader = api::json::member(group, "leader");
      return leader ? leader->get_uint64().value_unsafe() : 0;
    };
    api::json::Parser parser;
    const api::json::Value status = *parser.parse(observer.node().status_json());
    std::vector<Placement> placements{{leader_of(field(status, "metadata")), {}}};
    for (const api::json::Value table : api::json::array_of(field(status, "tables"))) {
      if (api::json::text_of(field(table, "name")) != "Relayed") continue;
      for (const api::json::Value partition : api::json::array_of(field(table, "partitions"))) {
        placements.push_back({leader_of(partition), {}});
        for (const api::json::Value node : api::json::array_of(field(partition, "replicas")))
          placements.back().replicas.push_back(node.get_uint64().value_unsafe());
      }
    }
    return placements;
  }

  // The relay that `observer` names for its link to `peer`; null if it does not report that link as broken.
  Host* relay_reported_by(Host& observer, const Host& peer) const {
    const std::string subject = "link between node " + std::to_string(std::min(observer.number, peer.number)) + " and node " +
                                std::to_string(std::max(observer.number, peer.number));
    for (const monitoring::Problem& problem : observer.node().problems()) {
      for (const auto& relay : cluster_.hosts()) {
        if (problem.subject == subject && problem.text.ends_with("node " + std::to_string(relay->number) + " relays"))
          return relay.get();
      }
    }
    return nullptr;
  }

  Host& await_relay(Host& one, Host& other, Nanos timeout = kBypassTimeMax) const {
    require(eventually([&] { return relay_reported_by(one, other) && relay_reported_by(other, one); }, timeout),
            "the two ends do not report the broken link");
    return *relay_reported_by(one, other);
  }
};

}  // namespace stator::simulated
