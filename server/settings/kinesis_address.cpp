// A URL to a service.
#include "server/settings/kinesis_address.h"

#include "server/settings/credential_provider.h"

namespace stator::server {

std::shared_ptr<const consumers::KinesisService> find_kinesis_service(const std::string& endpoint, const Environment& environment,
                                                                      const ReadFile& read) {
  auto url = net::parse_endpoint(endpoint);
  if (endpoint.empty() || !url) return nullptr;
  const auto settings = find_aws_settings(environment, read, {});
  return std::make_shared<const consumers::KinesisService>(consumers::KinesisService{
      std::move(*url), settings ? settings->ca_file : std::string(), credential_provider(environment, read, "Kinesis")});
}

}  // namespace stator::server
