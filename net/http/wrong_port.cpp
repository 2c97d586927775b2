// The other port is named with the host that the client has used.
#include "net/http/wrong_port.h"

#include <string>

#include "api/json.h"
#include "net/http/source_header.h"
#include "net/http/web_origin.h"

namespace stator::net {
namespace {

std::string url_of_other_port(const HttpRequest& request, uint16_t port) {
  const std::string scheme = request.header(kSecureHeader) ? "https://" : "http://";
  return scheme + std::string(host_without_port(request.header("host").value_or("localhost"))) + ":" + std::to_string(port);
}

}  // namespace

std::optional<HttpResponse> refer_to_admin_port(const HttpRequest& request, uint16_t admin_port) {
  std::string_view path = request.target().substr(0, request.target().find('?'));
  if (path == "/console/") path.remove_suffix(1);
  const bool is_admin_path = request.method == Method::kPost ? path == "/reset" || path == "/faults" || path == "/faults/clear"
                                                             : path == "/console" || path == "/metrics" || path == "/cluster";
  if (admin_port == 0 || !is_admin_path) return std::nullopt;
  HttpResponse response;
  response.status = 404;
  response.content_type = "text/plain";
  response.body = "This is the port of the DynamoDB API. Use the admin port: " + url_of_other_port(request, admin_port);
  response.body.append(path).append("\n");
  return response;
}

std::optional<HttpResponse> refer_to_api_port(const HttpRequest& request, uint16_t api_port) {
  if (!request.header("x-amz-target") && !request.header("x-amz-date")) return std::nullopt;
  const std::string where =
      api_port == 0 ? "on another port, which is not open yet" : "at " + url_of_other_port(request, api_port);
  HttpResponse response;
  response.status = 404;
  response.content_type = "application/x-amz-json-1.0";
  api::json::Writer out(response.body);
  out.begin_object().key("__type").string("com.amazon.coral.service#UnknownOperationException");
  out.key("message").string("This is the admin port. The DynamoDB API is " + where).end_object();
  return response;
}

}  // namespace stator::net
