// The variable comes last: clients that do not know it would call AWS, and Debian 12 has such ones.
#include "server/output/client_lines.h"

#include <fmt/format.h>

#include <filesystem>

#include "api/json_fields.h"
#include "server/output/terminal.h"

namespace stator::server {
namespace {

std::string credential_lines(bool auth, const std::string& name) {
  const std::string region = fmt::format("AWS_REGION={0} AWS_DEFAULT_REGION={0}\n", name.empty() ? "us-east-1" : name);
  if (!auth) return "  export AWS_ACCESS_KEY_ID=any AWS_SECRET_ACCESS_KEY=any " + region;
  return "  # Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY to a user's key; `stator user add NAME --admin-rights` makes one.\n"
         "  export " +
         region;
}

// `stator cluster certs` puts the authority beside the certificate. Of other certificates we do not know it.
std::string ca_bundle_line(const std::string& tls_cert) {
  if (tls_cert.empty()) return {};
  std::error_code error;
  const auto authority = std::filesystem::absolute(tls_cert, error).replace_filename("authority.crt");
  if (std::filesystem::exists(authority, error)) return "  export AWS_CA_BUNDLE=" + shell_quoted(authority.string()) + "\n";
  return "  # Unless a public authority signed the certificate, set AWS_CA_BUNDLE to the file of its authority.\n";
}

}  // namespace

std::string client_lines(const std::string& endpoint, bool auth, const std::string& tls_cert, const std::string& region) {
  return fmt::format(
      "{1}{2}"
      "  aws --endpoint-url {0} dynamodb list-tables\n"
      "  boto3.client(\"dynamodb\", endpoint_url=\"{0}\")\n\n"
      "  From AWS CLI 2.13 and boto3 1.28 on, you can omit the endpoint if you set:\n"
      "  export AWS_ENDPOINT_URL_DYNAMODB={0} AWS_ENDPOINT_URL_DYNAMODB_STREAMS={0}\n",
      endpoint, credential_lines(auth, region), ca_bundle_line(tls_cert));
}

std::string dev_lines(const std::string& faults) {
  std::string text = "  dev       POST /reset resets all tables; `stator fault` injects errors\n";
  api::json::Parser parser;
  const auto body = parser.parse(faults);
  for (const api::json::Value& fault : body ? api::json::objects_field(*body, "faults") : std::vector<api::json::Value>())
    text += "  fault     " + printable(api::json::text_field(fault, "description").value_or("")) + "\n";
  return text;
}

}  // namespace stator::server
