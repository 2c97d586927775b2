// The shop's requests. Its artists and songs are invented.
#include "cli/demo/sample_shop.h"

#include <fmt/format.h>

#include <array>
#include <chrono>
#include <cmath>
#include <random>
#include <thread>
#include <vector>

#include "os/wall_clock.h"

namespace stator::cli {
namespace {

struct SampleAlbum {
  std::string_view artist;
  std::string_view title;
  std::string_view genre;
  int year;
  std::array<std::string_view, 4> songs;
};

constexpr SampleAlbum kSampleAlbums[] = {
    {"The Quorums", "Two of Three", "Rock", 2021, {"Majority Rules", "Split Vote", "New Term", "Heartbeat"}},
    {"Copper Coil", "Induction", "Electronic", 2024, {"Standing Still", "Three Phase", "Air Gap", "Flux"}},
    {"Late Replica", "Catching Up", "Jazz", 2019, {"Eventually", "Snapshot Blues", "Behind the Log", "Slow Follower"}},
    {"Hash and Range", "In Order", "Folk", 2022, {"Begins With You", "Between Us", "Last Evaluated", "Next Page"}},
    {"Nine Nines", "Always On", "Pop", 2025, {"Call Me Anytime", "Back in a Second", "Try Again", "Still Here"}},
    {"Tombstone Trio", "Time to Live", "Jazz", 2018, {"Expired", "Sweep", "Compaction", "Gone by Morning"}},
};
constexpr size_t kSampleSongs = std::size(kSampleAlbums) * 4;
constexpr unsigned kSampleCustomers = 40;
constexpr unsigned kSampleOrdersMax = 2'000;  // older ones are deleted

constexpr std::string_view kSampleTables[] = {
    R"({"TableName":"Music","BillingMode":"PAY_PER_REQUEST",
        "AttributeDefinitions":[{"AttributeName":"Artist","AttributeType":"S"},{"AttributeName":"SongTitle","AttributeType":"S"},
                                {"AttributeName":"Genre","AttributeType":"S"},{"AttributeName":"Year","AttributeType":"N"}],
        "KeySchema":[{"AttributeName":"Artist","KeyType":"HASH"},{"AttributeName":"SongTitle","KeyType":"RANGE"}],
        "GlobalSecondaryIndexes":[{"IndexName":"ByGenre","Projection":{"ProjectionType":"KEYS_ONLY"},
          "KeySchema":[{"AttributeName":"Genre","KeyType":"HASH"},{"AttributeName":"Year","KeyType":"RANGE"}]}],
        "StreamSpecification":{"StreamEnabled":true,"StreamViewType":"NEW_AND_OLD_IMAGES"}})",
    R"({"TableName":"Orders","BillingMode":"PAY_PER_REQUEST",
        "AttributeDefinitions":[{"AttributeName":"Customer","AttributeType":"S"},{"AttributeName":"OrderId","AttributeType":"N"}],
        "KeySchema":[{"AttributeName":"Customer","KeyType":"HASH"},{"AttributeName":"OrderId","KeyType":"RANGE"}],
        "StreamSpecification":{"StreamEnabled":true,"StreamViewType":"NEW_AND_OLD_IMAGES"}})",
    R"({"TableName":"Sessions","ProvisionedThroughput":{"ReadCapacityUnits":50,"WriteCapacityUnits":25},
        "AttributeDefinitions":[{"AttributeName":"Customer","AttributeType":"S"}],
        "KeySchema":[{"AttributeName":"Customer","KeyType":"HASH"}]})",
};

using SampleCall = std::pair<std::string_view, std::string>;  // an operation and its body

std::string sample_song_key(size_t song) {
  const SampleAlbum& album = kSampleAlbums[song / 4];
  return fmt::format(R"("Artist":{{"S":"{}"}},"SongTitle":{{"S":"{}"}})", album.artist, album.songs[song % 4]);
}

std::string sample_order_key(unsigned order) {
  return fmt::format(R"("Customer":{{"S":"customer-{}"}},"OrderId":{{"N":"{}"}})", order * 7 % kSampleCustomers, order);
}

SampleCall sample_songs() {
  static_assert(kSampleSongs <= 25, "one batch");
  std::string puts;
  for (size_t song = 0; song < kSampleSongs; ++song) {
    const SampleAlbum& album = kSampleAlbums[song / 4];
    puts += fmt::format(R"({}{{"PutRequest":{{"Item":{{{},"Album":{{"S":"{}"}},"Genre":{{"S":"{}"}},"Year":{{"N":"{}"}},)"
                        R"("Price":{{"N":"{}"}},"Plays":{{"N":"0"}}}}}}}})",
                        song == 0 ? "" : ",", sample_song_key(song), album.title, album.genre, album.year,
                        song % 3 == 0 ? "1.29" : "0.99");
  }
  return {"BatchWriteItem", R"({"RequestItems":{"Music":[)" + puts + "]}}"};
}

// What the customers do next.
class SampleCustomers {
 public:
  std::vector<SampleCall> next() {
    const size_t song = std::geometric_distribution<size_t>(0.2)(random_) % kSampleSongs;  // a few songs are hits
    const std::string key = R"({"TableName":"Music","Key":{)" + sample_song_key(song) + "}";
    const unsigned choice = random_() % 100;
    if (choice < 50) return {{"GetItem", key + "}"}};
    if (choice < 70) {
      return {{"Query", fmt::format(R"({{"TableName":"Music","KeyConditionExpression":"Artist = :artist",)"
                                    R"("ExpressionAttributeValues":{{":artist":{{"S":"{}"}}}}}})",
                                    kSampleAlbums[song / 4].artist)}};
    }
    if (choice < 86)
      return {{"UpdateItem", key + R"(,"UpdateExpression":"ADD Plays :one","ExpressionAttributeValues":{":one":{"N":"1"}}})"}};
    return choice < 94 ? std::vector{visit()} : order(song);
  }

 private:
  SampleCall visit() {
    const auto expires = std::chrono::system_clock::to_time_t(os::system_clock_now() + std::chrono::minutes(1));
    return {"PutItem",
            fmt::format(R"({{"TableName":"Sessions","Item":{{"Customer":{{"S":"customer-{}"}},"Expires":{{"N":"{}"}}}}}})",
                        random_() % kSampleCustomers, expires)};
  }

  // Places an order, and ships an earlier one.
  std::vector<SampleCall> order(size_t song) {
    constexpr unsigned kShippedAfter = 3;
    const auto key = [](unsigned order) { return R"({"TableName":"Orders","Key":{)" + sample_order_key(order) + "}"; };
    std::vector<SampleCall> calls;
    calls.emplace_back("PutItem", fmt::format(R"({{"TableName":"Orders","Item":{{{},{},"Stage":{{"S":"paid"}}}}}})",
                                              sample_order_key(++orders_), sample_song_key(song)));
    if (orders_ > kShippedAfter) {
      calls.emplace_back(
          "UpdateItem",
          key(orders_ - kShippedAfter) +
              R"(,"UpdateExpression":"SET Stage = :stage","ExpressionAttributeValues":{":stage":{"S":"shipped"}}})");
    }
    if (orders_ > kSampleOrdersMax) calls.emplace_back("DeleteItem", key(orders_ - kSampleOrdersMax) + "}");
    return calls;
  }

  std::minstd_rand random_;
  unsigned orders_ = 0;
};

}  // namespace

model::Result<void, std::string> open_sample_shop(client::ClusterApi& client, const std::string& webhook) {
  std::vector<SampleCall> calls;
  for (const std::string_view table : kSampleTables) calls.emplace_back("CreateTable", table);
  calls.push_back(sample_songs());
  calls.emplace_back("UpdateContributorInsights", R"({"TableName":"Music","ContributorInsightsAction":"ENABLE"})");
  calls.emplace_back("UpdateTimeToLive",
                     R"({"TableName":"Sessions","TimeToLiveSpecification":{"Enabled":true,"AttributeName":"Expires"}})");
  calls.emplace_back("UpdateContinuousBackups",
                     R"({"TableName":"Orders","PointInTimeRecoverySpecification":{"PointInTimeRecoveryEnabled":true}})");
  calls.emplace_back("CreateBackup", R"({"TableName":"Music","BackupName":"opening-day"})");
  calls.emplace_back("CreateTrigger", R"({"TriggerName":"send-receipts","TableName":"Orders","Webhook":")" + webhook + "\"}");
  for (const auto& [operation, body] : calls) {
    const auto answer = client.call(operation, body);
    if (!answer) return model::Failure(fmt::format("{} failed: {}", operation, answer.error().message));
  }
  return {};
}

void visit_sample_shop(const std::vector<std::unique_ptr<client::ClusterApi>>& clients, const std::stop_token& stop) {
  SampleCustomers customers;
  const auto begin = std::chrono::steady_clock::now();
  for (size_t turn = 0; !stop.stop_requested(); ++turn) {
    client::ClusterApi& client = *clients[turn % clients.size()];
    const auto now = std::chrono::steady_clock::now();
    // The user is invited to kill nodes, and may delete the tables; the console shows what fails.
    for (const auto& [operation, body] : customers.next()) (void)client.call(operation, body);
    const double tide = std::sin(std::chrono::duration<double>(now - begin).count() / 10);
    std::this_thread::sleep_until(now + std::chrono::duration<double>(1 / (50 + 15 * tide)));
  }
}

}  // namespace stator::cli
