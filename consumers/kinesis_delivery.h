// Brings events to a Kinesis data stream, by PutRecords of a service that speaks its API. Blocking; any thread.
#pragma once

#include <functional>
#include <memory>
#include <stop_token>
#include <string>

#include "api/signature.h"
#include "consumers/delivery.h"
#include "consumers/kinesis_records.h"
#include "model/result.h"
#include "net/client/http_client.h"

namespace stator::consumers {

// As the operator names it.
struct KinesisService {
  net::HttpEndpoint endpoint;
  std::string ca_file;  // certificates to trust; empty: the system's
  // Asked for each event, since those of a profile may change. The error says what is missing.
  std::function<model::Result<api::Credentials, std::string>()> credentials;
  HttpPost post = nullptr;  // null: net::HttpClient
};

struct KinesisTarget {
  std::shared_ptr<const KinesisService> service;
  std::string arn, name;  // of the stream
  KinesisForm form;
};

// How long put_records() may go on, with its last call.
inline constexpr std::chrono::seconds kKinesisEventTimeout{6};

// In order for each item. What was not taken within some seconds is left to the next event: Delivery::sent says what was.
Delivery put_records(const KinesisTarget& target, const std::string& event, const std::stop_token& abort);

}  // namespace stator::consumers
