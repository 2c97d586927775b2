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

HttpRequest post_from(const std::string& origin) {
  HttpRequest request = request_with({{"Origin", origin}});
  request.method = Method::kPost;
  return request;
}

TEST(WebOrigin, OnlyLocalPagesAreAdmittedByDefault) {
  const PageRules pages;
  EXPECT_TRUE(pages.admits(request_with({})));
  for (const char* origin : {"http://localhost:3000", "https://app.localhost", "http://127.0.0.1:8000", "http://[::1]:80"})
    EXPECT_TRUE(pages.admits(post_from(origin))) << origin;
  for (const char* origin : {"https://a.example", "null", "", "http://localhost.a.example", "http://127.0.0.1.a.example",
                             "http://10.0.0.1", "http://[::2]", "http://["})
    EXPECT_FALSE(pages.admits(post_from(origin))) << origin;
}

TEST(WebOrigin, NamedOriginsReplaceTheDefault) {
  const PageRules pages{.origins = {"https://a.example"}};
  EXPECT_TRUE(pages.trusts(post_from("https://a.example")));
  EXPECT_FALSE(pages.admits(post_from("http://localhost")));
}

TEST(WebOrigin, AnOpenServerTrustsNoMorePages) {
  for (const PageRules& pages : {PageRules{.origins = {"*"}}, PageRules{.checks_signatures = true}}) {
    EXPECT_TRUE(pages.is_open());
    EXPECT_TRUE(pages.admits(post_from("https://a.example")));
    EXPECT_FALSE(pages.trusts(post_from("https://a.example")));
    EXPECT_TRUE(pages.trusts(post_from("http://localhost")));
  }
}

TEST(WebOrigin, AGetUnderAnUnknownNameIsAdmittedOnlyFromOtherPrograms) {
  const auto admits = [](const PageRules& pages, const char* agent) {
    HttpRequest request = request_with({{"Host", "a.example:8000"}, {"User-Agent", agent}});
    request.method = Method::kGet;
    return pages.admits(request);
  };
  EXPECT_FALSE(admits({}, "Mozilla/5.0"));
  EXPECT_TRUE(admits({}, "curl/7.88"));
  EXPECT_TRUE(admits({.origins = {"http://a.example:8000"}}, "Mozilla/5.0"));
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
