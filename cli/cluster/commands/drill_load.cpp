// Writing and reading back.
#include "cli/cluster/commands/drill_load.h"

#include <algorithm>
#include <memory>
#include <optional>

#include "api/json_fields.h"
#include "cli/client/server.h"
#include "client/pager.h"
#include "model/text.h"

namespace stator::cli {
namespace {

using api::json::objects_field;
using api::json::text_field;


// "pk":{"S":...},"sk":{"N":...}
std::string key_of(const DrillTable& table, uint64_t number) {
  return R"("pk":{"S":")" + table.partition_key + R"("},"sk":{"N":")" + std::to_string(number) + R"("})";
}

std::optional<uint64_t> number_of(const api::json::Value& item) {
  const auto attribute = api::json::member(item, "sk");
  if (!attribute || !attribute->is_object()) return std::nullopt;
  const auto text = text_field(*attribute, "N");
  return text ? model::leading_number<uint64_t>(*text) : std::nullopt;
}

}  // namespace

Server drill_server(const LocalAddress& node) {
  const auto settings = find_aws_settings(environment_variable, read_text_file, {});
  Server server{{node.endpoint()}, node.trust(), {}, settings ? settings->region : ""};
  if (settings) use_credentials_of(*settings, server);
  return server;
}

DrillLoad::DrillLoad(DrillTable table, std::vector<LocalAddress> nodes, unsigned writes_per_second)
    : table_(std::move(table)),
      nodes_(std::move(nodes)),
      interval_(std::chrono::duration_cast<Clock::duration>(std::chrono::seconds(1)) / writes_per_second) {}

void DrillLoad::start() {
  begun_ = Clock::now();
  for (unsigned i = 0; i < kDrillThreads; ++i) threads_.emplace_back([this] { write(); });
}

void DrillLoad::stop() {
  stopping_ = true;
  for (std::thread& thread : threads_) thread.join();
  threads_.clear();
}

void DrillLoad::write() {
  std::vector<std::unique_ptr<ServiceClient>> clients;
  for (const LocalAddress& node : nodes_) clients.push_back(std::make_unique<ServiceClient>(drill_server(node)));
  while (!stopping_) {
    const uint64_t number = sent_.fetch_add(1, std::memory_order_relaxed);
    std::this_thread::sleep_until(begun_ + interval_ * static_cast<int64_t>(number));
    const std::string body = R"({"TableName":")" + table_.name + R"(","Item":{)" + key_of(table_, number) + "}}";
    ServiceClient& client = *clients[number % clients.size()];
    const auto answer = client.call_once("PutItem", body, kDrillTimeout);
    if (!answer && client.last_fault() == net::HttpFault::kUnreachable) ++unreached_;
    if (!answer || answer->status != 200) continue;
    const std::lock_guard lock(mutex_);
    acknowledged_.emplace(Clock::now(), number);
  }
}

size_t DrillLoad::acknowledged_count() const {
  const std::lock_guard lock(mutex_);
  return acknowledged_.size();
}

std::set<uint64_t> DrillLoad::acknowledged() const {
  const std::lock_guard lock(mutex_);
  std::set<uint64_t> numbers;
  for (const auto& [moment, number] : acknowledged_) numbers.insert(number);
  return numbers;
}

DrillLoad::Clock::duration DrillLoad::longest_gap(Clock::time_point since, Clock::time_point until) const {
  const std::lock_guard lock(mutex_);
  Clock::duration longest{0};
  Clock::time_point last = since;
  const auto end = acknowledged_.lower_bound(until);
  for (auto at = acknowledged_.upper_bound(since); at != end; ++at) {
    longest = std::max(longest, at->first - last);
    last = at->first;
  }
  return std::max(longest, until - last);
}

model::Result<std::set<uint64_t>, std::string> read_back(const DrillTable& table, const LocalAddress& node) {
  ServiceClient client(drill_server(node), Retries::kNone);
  const std::string fields = consistent_read_of(table.name) + R"(,"KeyConditionExpression":"pk = :pk",)" +
                             R"("ExpressionAttributeValues":{":pk":{"S":")" + table.partition_key + R"("}})";
  std::set<uint64_t> found;
  for (Pager pager(client, "Query"); !pager.done();) {
    const auto page = pager.next(fields);
    if (!page) return model::Failure(error_text(page.error()));
    for (const auto& item : objects_field(*page, "Items")) {
      if (const auto number = number_of(item)) found.insert(*number);
    }
  }
  return found;
}

}  // namespace stator::cli
