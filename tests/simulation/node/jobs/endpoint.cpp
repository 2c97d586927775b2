// Answers of webhooks and of PutRecords.
#include "tests/simulation/node/jobs/endpoint.h"

#include "api/json_fields.h"
#include "tests/simulation/node/cluster.h"

namespace stator::simulated::jobs {

using api::json::member;
using api::json::objects_field;
using api::json::text_field;

consumers::HttpPost Endpoint::seen_by(const Host& host) {
  return [this, &host](const net::HttpEndpoint&, std::string_view body, std::chrono::milliseconds timeout,
                       const std::stop_token& abort) -> Reply {
    const auto no_answer = [] { return model::Failure(std::string("no answer")); };
    const Nanos deadline = now() + timeout.count() * kMillisecond;
    sleep(draw_between(kMillisecond, 20 * kMillisecond));
    if (host.ending() || !reachable || now() > deadline) return no_answer();
    api::json::Parser parser;
    const api::json::Value request = *parser.parse(body);
    finish_slow_events();
    std::set<std::string> keys = kind_ == Kind::kWebhook ? check_keys(request) : std::set<std::string>();
    if (!keys.empty() && chance(slow_calls)) {
      const Nanos due = deadline - kSecond / 2;
      slow_.emplace(due, SlowEvent{host.number, std::string(body), std::move(keys)});
      while (now() < due && !abort.stop_requested() && !host.ending()) sleep(50 * kMillisecond);
      finish_slow_events();
      return now() < due ? Reply(no_answer()) : Reply(net::HttpReply{200, ""});
    }
    const bool fails = chance(failures);
    if (fails && chance(100)) {
      eventually([&] { return abort.stop_requested() || host.ending(); }, timeout.count() * kMillisecond);
      return no_answer();
    }
    if (fails && chance(200)) return net::HttpReply{503, "try later"};
    Reply reply = kind_ == Kind::kWebhook ? answer_event(request, fails) : answer_put_records(request, fails);
    if (fails && chance(200)) return no_answer();
    return reply;
  };
}

void Endpoint::finish_slow_events() {
  api::json::Parser parser;
  for (; !slow_.empty() && slow_.begin()->first <= now(); slow_.erase(slow_.begin())) {
    const api::json::Value event = *parser.parse(slow_.begin()->second.body);
    for (const api::json::Value& record : objects_field(event, "Records")) take(record);
  }
}

std::set<std::string> Endpoint::check_keys(const api::json::Value& event) {
  std::set<std::string> keys;
  for (const api::json::Value& record : objects_field(event, "Records")) {
    const std::string key = key_of(*member(*member(record, "dynamodb"), "Keys"));
    for (const auto& [due, slow] : slow_) {
      if (slow.keys.contains(key) && disorder_.empty()) disorder_ = "two events with " + key + " were under way at once";
    }
    keys.insert(key);
  }
  return keys;
}

std::string Endpoint::stale_key(const std::string& prefix) {
  finish_slow_events();
  for (const auto& [key, version] : last_) {
    if (key.starts_with(prefix) && version != *versions_.at(key).rbegin()) return key;
  }
  return {};
}

Endpoint::Reply Endpoint::answer_event(const api::json::Value& event, bool fails) {
  const auto records = objects_field(event, "Records");
  for (const api::json::Value& record : records) {
    const auto image = member(*member(record, "dynamodb"), "NewImage");
    if (refused != 0 && image && version_of(*image) == refused) return net::HttpReply{500, ""};
  }
  if (fails && chance(300)) return net::HttpReply{200, R"({"errorType":"Error","errorMessage":"the function failed"})"};
  if (fails && chance(600)) return net::HttpReply{200, R"({"batchItemFailures":[{"itemIdentifier":)"};
  const size_t taken = fails ? draw(records.size()) : records.size();
  for (size_t i = 0; i < taken; ++i) take(records[i]);
  if (!fails) return net::HttpReply{200, ""};
  const std::string failed = text_field(*member(records[taken], "dynamodb"), "SequenceNumber").value_or("");
  return net::HttpReply{200, R"({"batchItemFailures":[{"itemIdentifier":")" + failed + R"("}]})"};
}

Endpoint::Reply Endpoint::answer_put_records(const api::json::Value& request, bool fails) {
  std::string results;
  api::json::Parser parser;
  for (const api::json::Value& record : objects_field(request, "Records")) {
    if (!results.empty()) results += ',';
    if (fails && chance(500)) {
      results += R"({"ErrorCode":"ProvisionedThroughputExceededException"})";
      continue;
    }
    take(*parser.parse(api::json::unbase64(text_field(record, "Data").value_or(""))));
    results += R"({"SequenceNumber":"1","ShardId":"shardId-000000000000"})";
  }
  return net::HttpReply{200, R"({"Records":[)" + results + "]}"};
}

void Endpoint::take(const api::json::Value& record) {
  ++records_;
  const api::json::Value change = *member(record, "dynamodb");
  const std::string key = key_of(*member(change, "Keys"));
  const auto image = member(change, "NewImage");
  if (!image) return (void)removed_.insert(key);
  const Version version = version_of(*image);
  last_[key] = version;
  std::set<Version>& versions = versions_[key];
  if (versions.insert(version).second && version != *versions.rbegin() && disorder_.empty())
    disorder_ = "version " + std::to_string(version) + " of " + key + " came after " + std::to_string(*versions.rbegin());
}

bool Endpoint::has(const std::string& key, Version version) const {
  const auto found = versions_.find(key);
  return found != versions_.end() && found->second.contains(version);
}

}  // namespace stator::simulated::jobs
