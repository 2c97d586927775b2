// The page's Content-Security-Policy, and the types of its files.
#include "net/console/console_page.h"

#include <algorithm>

#include "net/admin/member_proof.h"
#include "net/console/console_assets.h"
#include "net/http/source_header.h"
#include "net/http/web_origin.h"

namespace stator::net {
namespace {

constexpr std::string_view kConsoleFolder = "/console/";

std::string_view console_asset_type(std::string_view name) {
  if (name.ends_with(".js")) return "text/javascript; charset=utf-8";
  if (name.ends_with(".css")) return "text/css; charset=utf-8";
  if (name.ends_with(".md")) return "text/plain; charset=utf-8";
  return name.ends_with(".svg") ? "image/svg+xml" : "text/html; charset=utf-8";
}

// The page calls the API at the host that it came from, on a port that may have been forwarded. Of other hosts it may call one
// path. The policy cannot name the nodes, because anybody may read it and nodes join while a page is open.
std::string console_connect_sources(const HttpRequest& request) {
  const std::string scheme = request.header(kSecureHeader) ? "https:" : "http:";
  const std::string_view host = host_without_port(request.header("host").value_or(""));
  constexpr std::string_view kNameCharacters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-";
  // The grammar of policies has neither IPv6 addresses nor underscores.
  if (host.empty() || host.find_first_not_of(kNameCharacters) != std::string_view::npos) return scheme;
  return scheme + "//" + std::string(host) + ":* " + scheme + "//*:*" + kMemberProofPath;
}

HttpResponse console_asset_response(const HttpRequest& request, std::string_view name) {
  const auto assets = console_assets();
  const auto asset = std::ranges::find(assets, name, &ConsoleAsset::name);
  if (asset == assets.end()) return admin_text(404, "the console has no such file\n");
  HttpResponse response;
  response.content_type = console_asset_type(name);
  response.body = asset->content;
  response.add_header("Content-Security-Policy",
                      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self' " +
                          console_connect_sources(request) +
                          "; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
                          "require-trusted-types-for 'script'; trusted-types 'none'");
  response.add_header("X-Content-Type-Options", "nosniff");
  response.add_header("Cross-Origin-Resource-Policy", "same-origin");
  response.add_header("Cache-Control", "no-cache");  // an upgrade changes the files, not their names
  return response;
}

HttpResponse console_file_response(const HttpRequest& request) {
  const std::string_view name = request.target().substr(0, request.target().find('?')).substr(kConsoleFolder.size());
  if (!name.empty() && name != "index.html") return console_asset_response(request, name);
  // The page's links are relative to /console, so that it also works below a proxy's path.
  HttpResponse response = admin_text(302, "the console is at /console\n");
  response.add_header("Location", "../console");
  return response;
}

}  // namespace

AdminRoutes console_page_routes() {
  const auto page = [](const HttpRequest& request) { return console_asset_response(request, "index.html"); };
  return {get_route("/console", AdminCaller::kAnybody, page),
          get_route(std::string(kConsoleFolder), AdminCaller::kAnybody, console_file_response)};
}

}  // namespace stator::net
