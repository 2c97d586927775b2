// Endpoint: a simulated webhook or Kinesis service. It notes the records that it takes, and fails in the ways that real ones do.
#pragma once

#include <map>
#include <set>
#include <string>

#include "consumers/http_post.h"
#include "tests/simulation/node/host.h"
#include "tests/simulation/node/jobs/history.h"

namespace stator::simulated::jobs {

class Endpoint {
 public:
  enum class Kind : uint8_t { kWebhook, kKinesis };
  explicit Endpoint(Kind kind) : kind_(kind) {}

  // How that host's process calls it. Both outlive the result.
  consumers::HttpPost seen_by(const Host& host);

  bool has(const std::string& key, Version version) const;
  bool has_removal(const std::string& key) const { return removed_.contains(key); }
  size_t records() const { return records_; }
  // The first record that came for the first time after a later one of its key; empty: none did. Or the first that came while
  // the handler was still at work on another one of its key.
  const std::string& disorder() const { return disorder_; }
  // A key whose last record is older than one before it; empty: there is none. Duplicates may cause that only for a while.
  std::string stale_key(const std::string& prefix);
  // The host whose event a slow handler is working on; 0: none.
  uint64_t slow_caller() const { return slow_.empty() ? 0 : slow_.begin()->second.host; }

  static constexpr uint64_t kUsualFailures = 150;
  uint64_t failures = kUsualFailures;  // of 1,000 calls
  bool reachable = true;
  uint64_t slow_calls = 10;  // of 1,000 to a webhook: they take nearly the whole timeout, even if their caller is gone
  Version refused = 0;       // the webhook fails every event that has this version

 private:
  using Reply = model::Result<net::HttpReply, std::string>;
  struct SlowEvent {
    uint64_t host = 0;
    std::string body;
    std::set<std::string> keys;
  };
  void finish_slow_events();
  // Notes a key that a slow event has too.
  std::set<std::string> check_keys(const api::json::Value& event);
  Reply answer_event(const api::json::Value& event, bool fails);
  Reply answer_put_records(const api::json::Value& request, bool fails);
  void take(const api::json::Value& record);

  const Kind kind_;
  std::map<std::string, std::set<Version>> versions_;
  std::map<std::string, Version> last_;
  std::multimap<Nanos, SlowEvent> slow_;  // by the time at which they take effect
  std::set<std::string> removed_;
  size_t records_ = 0;
  std::string disorder_;
};

}  // namespace stator::simulated::jobs
