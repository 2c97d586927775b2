// Goal: waiting vector searches are refused before they take the memory of other requests, and are admitted again afterwards.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "api/registry/registry.h"
#include "net/gateway/gateway.h"
#include "tests/unit/net/fake_operations.h"
#include "tests/unit/net/raw_client.h"

namespace stator::net {
namespace {

TEST(SearchAdmission, SearchesLeaveMemoryToOtherRequests) {
  FakeDispatcher dispatcher;
  dispatcher.answer_at_once = false;
  monitoring::Metrics metrics("test");
  GatewayOptions options;
  options.operations = api::operations();
  options.request_deadline = std::chrono::minutes(1);
  Gateway gateway(options, dispatcher, metrics);
  HttpServerOptions http;
  http.limits.memory_bytes_max = size_t{8} << 20U;
  const auto server = HttpServer::start(http, gateway).value();
  const auto send = [&](const std::string& operation, const std::string& body) {
    auto client = std::make_unique<RawClient>(server->port());
    EXPECT_TRUE(client->send(http_request("POST", "/", body, "X-Amz-Target: DynamoDB_20120810." + operation + "\r\n")));
    return client;
  };
  const auto search = [&](int dimensions) {
    std::string body = R"({"TableName":"Tab","IndexName":"near","TopK":1,"SearchVector":[{"N":"1"})";
    for (int i = 1; i < dimensions; ++i) body += R"(,{"N":"1"})";
    return send("SearchVectors", body + "]}");
  };

  std::vector<std::unique_ptr<RawClient>> clients;
  std::vector<FakeDispatcher::Execution> waiting;
  while (server->memory_bytes() < http.limits.memory_bytes_max / 3 && !HasFailure()) {
    clients.push_back(search(4096));
    waiting.push_back(dispatcher.take());
  }
  EXPECT_THAT(search(1)->read_response().value_or(RawResponse{}).body, testing::HasSubstr("Too many vector searches"));
  clients.push_back(send("GetItem", R"({"TableName":"Tab","Key":{"k":{"S":"a"}}})"));
  waiting.push_back(dispatcher.take());

  waiting.clear();  // which answers them with an error
  for (const auto& client : clients) EXPECT_TRUE(client->read_response());
  clients.push_back(search(1));
  EXPECT_NE(dispatcher.take().request, nullptr);
  server->stop(std::chrono::milliseconds(0));
}

}  // namespace
}  // namespace stator::net
