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

// Whether a POST comes from a page that the operator does not trust. `trusted` lists origins; if it is empty, pages served by the
// browser's own machine are trusted. Browsers send Origin with every POST, also to the page's own server, so this covers DNS
// rebinding.
bool is_from_foreign_page(const HttpRequest& request, std::span<const std::string> trusted);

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

}  // namespace stator::net
