// Goal: scrapers and health checkers get what they expect, nobody else anything.
#include "net/admin/admin_server.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>

#include "monitoring/metrics.h"
#include "tests/unit/net/raw_client.h"

namespace stator::net {
namespace {

TEST(AdminServer, AnswersItsThreePaths) {
  monitoring::Metrics metrics("1.2.3");
  std::atomic<bool> ready{false};
  auto admin = AdminServer::start("127.0.0.1", 0, health_routes(metrics, [&] { return ready.load(); }));
  ASSERT_TRUE(admin.ok());
  RawClient c((*admin)->port());
  const auto get = [&](std::string_view target, std::string_view method = "GET") {
    EXPECT_TRUE(c.send(http_request(method, target)));
    const auto response = c.read_response();
    EXPECT_TRUE(response);
    return response ? *response : RawResponse{};
  };
  EXPECT_EQ(get("/livez").status, 200);
  EXPECT_EQ(get("/readyz").status, 503);
  ready = true;
  EXPECT_EQ(get("/readyz?verbose").status, 200);
  const auto exposition = get("/metrics");
  EXPECT_EQ(exposition.headers.at("content-type"), "text/plain; version=0.0.4; charset=utf-8");
  EXPECT_THAT(exposition.body, testing::HasSubstr("version=\"1.2.3\"} 1\n"));
  EXPECT_EQ(get("/").status, 404);
  const auto refused = get("/metrics", "POST");
  EXPECT_EQ(refused.status, 405);
  EXPECT_EQ(refused.headers.at("allow"), "GET, HEAD");  // RFC 9110, 15.5.6
  (*admin)->stop();
  EXPECT_TRUE(c.closed_by_server());
}

TEST(AdminServer, ShowsKeysOfOneTableByName) {
  const auto counts = [](const std::string& table, const std::string& index) -> std::optional<std::string> {
    return table == "or.ders" ? std::optional("{\"index\":\"" + index + "\"}") : std::nullopt;
  };
  auto admin = AdminServer::start("127.0.0.1", 0, {insights_route(counts)});
  ASSERT_TRUE(admin.ok());
  RawClient c((*admin)->port());
  const auto get = [&](std::string_view target, std::string_view host) {
    EXPECT_TRUE(c.send("GET " + std::string(target) + " HTTP/1.1\r\nHost: " + std::string(host) + "\r\n\r\n"));
    const auto response = c.read_response();
    return response ? *response : RawResponse{};
  };
  EXPECT_EQ(get("/insights?table=or%2Eders&index=by-date", "127.0.0.1:8100").body, R"({"index":"by-date"})");
  EXPECT_EQ(get("/insights?table=or.ders", "localhost").body, R"({"index":""})");
  EXPECT_EQ(get("/insights?table=other", "localhost").status, 404);
  EXPECT_EQ(get("/insights", "localhost").status, 400);
  // A page in a browser on this machine, whose name has come to lead here.
  EXPECT_EQ(get("/insights?table=or.ders", "evil.example").status, 403);
}

TEST(AdminServer, TakesNoBodies) {
  monitoring::Metrics metrics("1");
  auto admin = AdminServer::start("127.0.0.1", 0, health_routes(metrics, [] { return true; }));
  ASSERT_TRUE(admin.ok());
  RawClient c((*admin)->port());
  ASSERT_TRUE(c.send(http_request("GET", "/livez", "x")));
  EXPECT_EQ(c.read_response()->status, 413);
}

}  // namespace
}  // namespace stator::net
