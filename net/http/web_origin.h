// Recognizes requests that a web page made a browser send. A page runs inside the user's network, so the address that a request
// comes from says nothing about who wrote it. Pure.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "net/http/http_message.h"

namespace stator::net {

// The name or address in a Host header, without its port; an IPv6 address keeps its brackets.
std::string_view host_without_port(std::string_view authority);

// An IP address or localhost: no DNS server decides where it leads.
bool is_literal_host(std::string_view host);

// Whether a page of another origin sent the request. A link that the user follows does not count.
bool is_cross_origin(const HttpRequest& request);

// Whether a browser sent the request to a name that may belong to an attacker, who has pointed it at this server (DNS rebinding).
// `own_names` are known to be this server's. Other programs may use any name.
bool may_be_dns_rebinding(const HttpRequest& request, std::span<const std::string> own_names);

// Whether Origin names the very server that the request goes to. Browsers send it so when a page loads its ES modules.
bool is_own_origin(const HttpRequest& request);

// Where a server's console is.
struct ConsolePlace {
  uint16_t port = 0;  // the admin port; 0: there is none
  std::vector<std::string> own_names = {};
};

// Whether a request to the API comes from the console of the same server: a page from the same host, on the admin port, where
// that host cannot be a stranger's name.
bool is_from_own_console(const HttpRequest& request, const ConsolePlace& console);

// The only entry of a list of origins that allows all pages.
inline constexpr std::string_view kAnyOrigin = "*";

// Which web pages may call the API port. Requests of other programs pass every rule.
struct PageRules {
  std::vector<std::string> origins = {};  // of --cors; empty if it is not set
  bool checks_signatures = false;
  ConsolePlace console = {};

  // Whether all pages may read responses. A signature proves more than an origin, so that is the default with --auth on.
  bool is_open() const;
  // Whether the operator trusts the sender: the console, and the named origins or else those of the browser's own machine.
  // kAnyOrigin names none.
  bool trusts(const HttpRequest& request) const;
  // Whether the sender may use DynamoDB's operations and the live tail.
  bool admits(const HttpRequest& request) const { return checks_signatures || is_open() || trusts(request); }
};

}  // namespace stator::net
