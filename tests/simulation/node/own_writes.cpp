// Checks the guarantee of default reads: a read through a node sees every write that this node has acknowledged, whatever has
// happened since. Each client has its own items, and writes rising versions to them.
#include <cstring>
#include <set>

#include "tests/simulation/node/workload.h"
#include "tests/simulation/seeds.h"

namespace stator::simulated {
namespace {

class OwnWrites final : public Workload {
 public:
  explicit OwnWrites(Cluster& cluster) : cluster_(cluster) {}

  size_t clients() const override { return 2; }
  Nanos pause() const override { return 2 * kSecond; }

  void prepare(Client& client) override {
    (void)client.insist("CreateTable", R"({"TableName":"OwnWrites","BillingMode":"PAY_PER_REQUEST",
      "KeySchema":[{"AttributeName":"k","KeyType":"HASH"}],"AttributeDefinitions":[{"AttributeName":"k","AttributeType":"S"}]})");
  }

  // The first read finds what the node acknowledged in earlier steps, perhaps before a restart, a split or a move.
  void step(Client& client) override {
    Host* host = cluster_.any();
    if (host == nullptr) return;
    const uint32_t first = client.random.between(0, kItemsOfClient - 1);
    Keys keys;
    for (uint32_t i = 0; i < kItemsOfStep; ++i)
      keys.push_back(std::to_string(client.number()) + "-" + std::to_string((first + i) % kItemsOfClient));
    read(client, *host, keys);
    write(client, *host, keys);
    read(client, *host, keys);
  }

  void verify(Client&, Cluster&) override {
    if (checks_ == 0) throw simulation::Violation("no default read followed a write through the same node");
  }

  std::string summary() const override { return std::to_string(checks_) + " own writes read"; }

 private:
  using Keys = std::vector<std::string>;

  static constexpr uint32_t kItemsOfClient = 6;
  static constexpr uint32_t kItemsOfStep = 3;

  struct ItemHistory {
    std::map<const Host*, uint64_t> acknowledged;  // the last version, by the node that acknowledged it
    std::set<uint64_t> in_doubt;                   // these may still overwrite a later version
  };

  static std::string key_json(const std::string& key) { return R"({"k":{"S":")" + key + R"("}})"; }

  template <class ToJson>
  static std::string json_list(const Keys& keys, const ToJson& to_json) {
    std::string list;
    for (const std::string& key : keys) list += (list.empty() ? "[" : ",") + to_json(key);
    return list + "]";
  }

  // Makes one attempt, because a retry would go to another node. Returns nothing unless it has succeeded.
  static std::optional<api::Answer> send(Client& client, Host& host, std::string_view operation, std::string json) {
    Request request{operation, std::move(json)};
    const std::array id{client.random.next(), client.random.next()};
    std::memcpy(request.id.data(), id.data(), request.id.size());
    auto result = host.ask(request, 7 * kSecond).result;
    if (!result || !result->ok()) return std::nullopt;
    return std::move(**result);
  }

  void write(Client& client, Host& host, Keys keys) {
    const uint64_t version = ++last_version_;
    const auto item = [&](const std::string& key) {
      return R"("Item":{"k":{"S":")" + key + R"("},"v":{"N":")" + std::to_string(version) + R"("}})";
    };
    const auto put = [&](const std::string& key) { return R"({"TableName":"OwnWrites",)" + item(key) + "}"; };
    std::optional<api::Answer> response;
    const api::BatchAnswer* batch = nullptr;
    switch (client.random.between(0, 2)) {
      case 0:
        keys.resize(1);
        response = send(client, host, "PutItem", put(keys[0]));
        break;
      case 1: {
        const auto part = [&](const std::string& key) { return R"({"PutRequest":{)" + item(key) + "}}"; };
        response = send(client, host, "BatchWriteItem", R"({"RequestItems":{"OwnWrites":)" + json_list(keys, part) + "}}");
        if (response) batch = &std::get<api::BatchAnswer>(*response);
        break;
      }
      default: {
        const auto action = [&](const std::string& key) { return R"({"Put":)" + put(key) + "}"; };
        response = send(client, host, "TransactWriteItems", R"({"TransactItems":)" + json_list(keys, action) + "}");
      }
    }
    for (size_t i = 0; i < keys.size(); ++i) {
      if (response && (batch == nullptr || std::holds_alternative<api::ItemAnswer>(batch->parts[i]))) {
        items_[keys[i]].acknowledged[&host] = version;
      } else {
        items_[keys[i]].in_doubt.insert(version);
      }
    }
  }

  void read(Client& client, Host& host, const Keys& keys) {
    const std::string table = R"({"TableName":"OwnWrites")";
    switch (client.random.between(0, 3)) {
      case 0:
        if (const auto got = send(client, host, "GetItem", table + R"(,"Key":)" + key_json(keys[0]) + "}"))
          check(host, keys[0], version_in(std::get<api::ItemAnswer>(*got)));
        break;
      case 1: {
        const auto got =
            send(client, host, "BatchGetItem", R"({"RequestItems":{"OwnWrites":{"Keys":)" + json_list(keys, key_json) + "}}}");
        for (size_t i = 0; got && i < keys.size(); ++i) {
          if (const auto* part = std::get_if<api::ItemAnswer>(&std::get<api::BatchAnswer>(*got).parts[i]))
            check(host, keys[i], version_in(*part));
        }
        break;
      }
      case 2: {
        const std::string condition = R"(,"KeyConditionExpression":"k = :k","ExpressionAttributeValues":{":k":{"S":")";
        if (const auto got = send(client, host, "Query", table + condition + keys[0] + R"("}}})"))
          check(host, keys[0], version_in(std::get<api::PageAnswer>(*got), keys[0]));
        break;
      }
      default:  // the table fits into one page
        if (const auto got = send(client, host, "Scan", table + "}")) {
          for (const std::string& key : keys) check(host, key, version_in(std::get<api::PageAnswer>(*got), key));
        }
    }
  }

  // A missing item has version 0.
  static uint64_t version_in(const api::ItemAnswer& got) { return got.item ? std::stoull(text_of(*got.item, "v")) : 0; }
  static uint64_t version_in(const api::PageAnswer& page, const std::string& key) {
    for (const api::PageItem& found : page.items) {
      const model::Item item = api::unpacked(found);
      if (text_of(item, "k") == key) return std::stoull(text_of(item, "v"));
    }
    return 0;
  }

  void check(const Host& host, const std::string& key, uint64_t version) {
    ItemHistory& item = items_[key];
    const uint64_t acknowledged = item.acknowledged[&host];
    if (acknowledged != 0) ++checks_;
    if (version >= acknowledged || item.in_doubt.contains(version)) return;
    throw simulation::Violation("a default read through " + host.machine.name + " shows version " + std::to_string(version) +
                                " of item " + key + ", but that node has acknowledged " + std::to_string(acknowledged));
  }

  Cluster& cluster_;
  std::map<std::string, ItemHistory> items_;
  uint64_t last_version_ = 0;
  uint64_t checks_ = 0;
};

}  // namespace

std::unique_ptr<Workload> own_writes(Cluster& cluster) { return std::make_unique<OwnWrites>(cluster); }

}  // namespace stator::simulated
