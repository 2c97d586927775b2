// Relies on the Fetch standard's forbidden request headers: a page can neither set nor remove Host, Origin and Sec-Fetch-*.
#include "net/http/web_origin.h"

#include <algorithm>

#include "model/text.h"
#include "net/http/source_header.h"

namespace stator::net {
namespace {

bool is_ipv4_host(std::string_view host) { return host.find_first_not_of("0123456789.") == std::string_view::npos; }

// RFC 6761, 6.3.
bool is_localhost_name(std::string_view host) { return host == "localhost" || host.ends_with(".localhost"); }

bool is_loopback_origin(std::string_view origin) {
  constexpr std::string_view kSeparator = "://";
  const size_t at = origin.find(kSeparator);
  if (at == std::string_view::npos) return false;  // "null": a sandboxed frame, which any page can create
  const std::string_view host = host_without_port(origin.substr(at + kSeparator.size()));
  return is_localhost_name(host) || host == "[::1]" || (host.starts_with("127.") && is_ipv4_host(host));
}

// A GET over plain HTTP to the page's own server has neither Origin nor Sec-Fetch-*, and the page can suppress Referer and, in
// some browsers, replace User-Agent. It can change Accept-Language but not remove it. Node.js sends that header too, with
// Sec-Fetch-Mode, which browsers never send without Sec-Fetch-Site.
bool is_from_browser(const HttpRequest& request) {
  return request.header("origin") || request.header("sec-fetch-site") || request.header("referer") ||
         request.header("user-agent").value_or("").starts_with("Mozilla/") ||
         (request.header("accept-language") && !request.header("sec-fetch-mode"));
}

std::string scheme_of_request(const HttpRequest& request) { return request.header(kSecureHeader) ? "https://" : "http://"; }

}  // namespace

std::string_view host_without_port(std::string_view authority) {
  if (!authority.starts_with('[')) return authority.substr(0, authority.find(':'));
  return authority.substr(0, std::min(authority.find(']'), authority.size() - 1) + 1);
}

bool is_literal_host(std::string_view host) { return host == "localhost" || host.starts_with('[') || is_ipv4_host(host); }

bool is_cross_origin(const HttpRequest& request) {
  const std::string_view site = request.header("sec-fetch-site").value_or("none");
  const bool other_site = site != "none" && site != "same-origin";
  return request.header("origin") || (other_site && request.header("sec-fetch-mode") != "navigate");
}

bool may_be_dns_rebinding(const HttpRequest& request, std::span<const std::string> own_names) {
  const std::string_view host = host_without_port(request.header("host").value_or(""));
  const auto is_host = [&](const std::string& name) { return model::equals_ignoring_case(name, host); };
  if (is_literal_host(host) || is_localhost_name(host) || std::ranges::any_of(own_names, is_host)) return false;
  return is_from_browser(request);
}

bool is_own_origin(const HttpRequest& request) {
  return request.header("origin") == scheme_of_request(request).append(request.header("host").value_or(""));
}

bool is_from_own_console(const HttpRequest& request, const ConsolePlace& console) {
  const auto origin = request.header("origin");
  if (!origin || console.port == 0) return false;
  const std::string_view host = host_without_port(request.header("host").value_or(""));
  if (*origin != scheme_of_request(request).append(host).append(":").append(std::to_string(console.port))) return false;
  // Over HTTPS the browser has checked the name against this server's certificate.
  return request.header(kSecureHeader) || !may_be_dns_rebinding(request, console.own_names);
}

bool PageRules::is_open() const { return origins.empty() ? checks_signatures : origins.front() == kAnyOrigin; }

bool PageRules::trusts(const HttpRequest& request) const {
  const auto is_named = [&](std::string_view origin) { return std::ranges::find(origins, origin) != origins.end(); };
  if (const auto origin = request.header("origin")) {
    const bool names_none = origins.empty() || origins.front() == kAnyOrigin;
    return (names_none ? is_loopback_origin(*origin) : is_named(*origin)) || is_from_own_console(request, console);
  }
  // Browsers send Origin with every POST, also to the page's own server, so DNS rebinding is left only to a GET.
  if (request.method == Method::kPost) return true;
  if (is_cross_origin(request)) return false;
  return request.header(kSecureHeader) || !may_be_dns_rebinding(request, console.own_names) ||
         is_named(scheme_of_request(request).append(request.header("host").value_or("")));
}

}  // namespace stator::net
