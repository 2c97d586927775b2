// Goal: requests of foreign web pages are recognized, also after DNS rebinding, and those of other programs are not.
#include "net/http/web_origin.h"

#include <gtest/gtest.h>

#include <map>
#include <vector>

namespace stator::net {
namespace {

HttpRequest request_with(const std::map<std::string, std::string>& headers) {
  HttpRequest request;
  request.set_target("/");
  for (const auto& [name, value] : headers) request.add_header(name, value);
  return request;
}

TEST(WebOrigin, OnlyLocalPagesAreTrustedByDefault) {
  EXPECT_FALSE(is_from_foreign_page(request_with({}), {}));
  for (const char* origin : {"http://localhost:3000", "https://app.localhost", "http://127.0.0.1:8000", "http://[::1]:80"})
    EXPECT_FALSE(is_from_foreign_page(request_with({{"Origin", origin}}), {})) << origin;
  for (const char* origin : {"https://a.example", "null", "", "http://localhost.a.example", "http://127.0.0.1.a.example",
                             "http://10.0.0.1", "http://[::2]", "http://["})
    EXPECT_TRUE(is_from_foreign_page(request_with({{"Origin", origin}}), {})) << origin;
}

TEST(WebOrigin, NamedOriginsReplaceTheDefault) {
  const std::vector<std::string> named{"https://a.example"};
  EXPECT_FALSE(is_from_foreign_page(request_with({{"Origin", "https://a.example"}}), named));
  EXPECT_TRUE(is_from_foreign_page(request_with({{"Origin", "http://localhost"}}), named));
}

TEST(WebOrigin, OnlyTheServersOwnConsoleCountsAsIt) {
  const ConsolePlace console{8100, {"db1"}};
  const auto is_console = [&](const std::string& origin, const std::string& host) {
    return is_from_own_console(request_with({{"Origin", origin}, {"Host", host}}), console);
  };
  EXPECT_TRUE(is_console("http://10.0.0.1:8100", "10.0.0.1:8000"));
  EXPECT_TRUE(is_console("http://[::2]:8100", "[::2]:8000"));
  EXPECT_TRUE(is_console("http://db1:8100", "db1:8000"));
  EXPECT_FALSE(is_console("http://10.0.0.2:8100", "10.0.0.1:8000"));
  EXPECT_FALSE(is_console("http://10.0.0.1:3000", "10.0.0.1:8000"));
  EXPECT_FALSE(is_console("https://10.0.0.1:8100", "10.0.0.1:8000"));
  EXPECT_FALSE(is_console("http://a.example:8100", "a.example:8000")) << "the name may have been rebound";
  EXPECT_TRUE(is_from_own_console(
      request_with({{"Origin", "https://a.example:8100"}, {"Host", "a.example:8000"}, {":secure", "1"}}), console));
}

TEST(WebOrigin, ALinkIsNotACrossOriginRequest) {
  EXPECT_FALSE(is_cross_origin(request_with({{"Sec-Fetch-Site", "cross-site"}, {"Sec-Fetch-Mode", "navigate"}})));
  EXPECT_TRUE(is_cross_origin(request_with({{"Sec-Fetch-Site", "cross-site"}, {"Sec-Fetch-Mode", "no-cors"}})));
  EXPECT_TRUE(is_cross_origin(request_with({{"Origin", "https://a.example"}})));
  EXPECT_FALSE(is_cross_origin(request_with({{"Sec-Fetch-Mode", "cors"}})));
}

TEST(WebOrigin, RebindingNeedsABrowserAndAnUnknownName) {
  const std::vector<std::string> own{"db.example"};
  const auto suspect = [&](const char* host, std::map<std::string, std::string> headers) {
    headers["Host"] = host;
    return may_be_dns_rebinding(request_with(headers), own);
  };
  EXPECT_TRUE(suspect("a.example:8100", {{"User-Agent", "Mozilla/5.0"}}));
  EXPECT_TRUE(suspect("a.example:8100", {{"User-Agent", "Prometheus/2.42"}, {"Accept-Language", "*"}})) << "a page in disguise";
  EXPECT_FALSE(suspect("a.example:8100", {{"User-Agent", "Prometheus/2.42"}}));
  EXPECT_FALSE(suspect("a.example", {{"User-Agent", "node"}, {"Accept-Language", "*"}, {"Sec-Fetch-Mode", "cors"}}));
  for (const char* host : {"localhost:8100", "10.0.0.1", "[::1]:8100", "DB.example:8100"})
    EXPECT_FALSE(suspect(host, {{"User-Agent", "Mozilla/5.0"}})) << host;
}

}  // namespace
}  // namespace stator::net
