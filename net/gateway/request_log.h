// RequestLog keeps a node's recent slow and failed requests, and writes them to the log at a limited rate. Thread-safe.
//
// The messages of client errors quote keys, values and statements, so a record has them only under --dev, and the log never does.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>

#include "net/gateway/request_details.h"
#include "os/mutex.h"
#include "os/request_trace.h"

namespace stator::net {

// The ScannedCount and the Count of a page.
struct PageCounts {
  uint64_t read = 0;
  uint64_t returned = 0;
};

struct RequestRecord {
  std::string id;              // as in x-amzn-RequestId; empty if the request was refused before it was read
  std::string_view operation;  // static text
  std::string table;           // several are separated by commas
  std::string user;            // empty unless a signature was verified
  uint16_t status = 200;
  std::string_view error;  // static text
  bool failed = false;
  std::chrono::microseconds total{};
  model::RequestTimes times;
  uint32_t injected_micros = 0;  // the part of the time in queues that a fault added
  RequestDetails details = {};
  std::string client = {};                               // its address
  std::optional<os::RequestPlace> place = std::nullopt;  // of the slowest part
  std::string reason = {};                               // the message of a status 500 or 503
  // The ids that the client has sent. All attempts of one call have the same invocation id.
  std::string invocation_id = {};
  std::string amzn_trace_id = {};
  std::string traceparent = {};
  std::string index = {};  // empty if the request names none
  std::optional<PageCounts> items = std::nullopt;
};

class RequestLog {
 public:
  // These two limits apply to each kind of record.
  static constexpr size_t kRecordsMax = 256;
  static constexpr uint64_t kLinesMax = 10;
  static constexpr std::chrono::seconds kLinesInterval{10};

  // `mode` is a value of --log-requests. `instance` differs with each start, when the records' numbers begin again.
  RequestLog(std::string_view mode, std::chrono::milliseconds slow, std::string instance);

  // Whether it is worth making a record.
  bool wants(bool failed, os::WorkClock::duration total) const { return failed || total >= slow_ || all_; }
  void add(RequestRecord record, os::WorkClock::time_point now);
  // Reports the lines that were left out, once their interval is over.
  void tick(os::WorkClock::time_point now);

  // The records with numbers above `since`, oldest first.
  std::string json(uint64_t node, uint64_t since) const;

 private:
  struct Entry {
    uint64_t number = 0;
    int64_t time_ms = 0;
    RequestRecord record;
  };
  struct Kind {
    std::deque<Entry> entries;
    uint64_t lines = 0;  // in this interval
  };

  const bool all_;
  const bool writes_lines_;
  const std::chrono::milliseconds slow_;
  const std::string instance_;
  mutable os::Mutex mutex_;
  // Anybody can cause client errors, so they are kept apart from slow requests and server errors, and cannot displace them.
  std::array<Kind, 2> kinds_ GUARDED_BY(mutex_);
  uint64_t last_number_ GUARDED_BY(mutex_) = 0;
  uint64_t omitted_lines_ GUARDED_BY(mutex_) = 0;
  os::WorkClock::time_point interval_end_ GUARDED_BY(mutex_);
};

}  // namespace stator::net
