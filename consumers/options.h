// What a consumer group is asked to do: whose records it takes, and who gets them. Plain values.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "consumers/http_post.h"
#include "net/client/http_client.h"

namespace stator::consumers {

struct KinesisTarget;

// Who takes the events: a command, or a webhook where that is empty.
struct Recipient {
  std::string command;  // for /bin/sh
  net::HttpEndpoint webhook;
  std::chrono::seconds timeout{60};
  std::shared_ptr<const KinesisTarget> kinesis = nullptr;  // set: neither of them, but this (kinesis_delivery.h)
  // The command's variables, as NAME=VALUE; it then inherits no open file either, and its stderr is captured. Not set: it
  // inherits all three from this process.
  std::optional<std::vector<std::string>> environment = std::nullopt;
  HttpPost post = nullptr;                // null: net::HttpClient
  net::HttpClient::Headers headers = {};  // secrets, for `webhook` alone
};

// As an event source mapping of AWS Lambda has them.
struct ConsumerOptions {
  Recipient recipient;
  size_t batch_size = 100;
  std::chrono::seconds window{0};  // a batch is waited for so long
  size_t parallel = 1;             // batches of a shard at a time; records of one partition key are in one
  size_t max_concurrency = 0;      // calls at a time, across all shards and members; 0: no limit
  std::vector<std::string> filters;
  bool bisects = false;
  bool reports_failures = false;
  int64_t retries = -1;  // -1: until the records are gone, as is the next
  std::chrono::seconds max_age{-1};
  // What is given up is appended to the file, or sent to the webhook. Neither: it is only told.
  std::string failures_file;
  net::HttpEndpoint failures_webhook;
};

struct GroupOptions {
  std::string table;
  std::string group;  // as its rows name it
  std::string shown;  // as its recipients see it
  ConsumerOptions consumer;
  uint64_t created_micros = 0;  // of a trigger or Kinesis destination; 0: the group is created by its first member
  bool from_snapshot = false;   // a new group begins with the table's items
};

// A URL that events can be sent to: a query is allowed. The error is one line.
model::Result<net::HttpEndpoint, std::string> parse_webhook(const std::string& url);

}  // namespace stator::consumers
