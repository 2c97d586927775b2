// The sources in the order in which the SDKs look at them.
#include "server/settings/aws_settings.h"

#include <cstdlib>
#include <fstream>
#include <sstream>

#include "model/text.h"
#include "server/settings/profile_file.h"

namespace stator::server {
namespace {

std::string first_of(const Environment& environment, std::initializer_list<const char*> names) {
  for (const char* name : names) {
    if (auto value = environment(name); value && !value->empty()) return std::move(*value);
  }
  return {};
}

// The file that `variable` names, else that of the name in ~/.aws.
ProfileFile read_shared_file(const Environment& environment, const ReadFile& read, const char* variable,
                             const std::string& name) {
  std::string path = first_of(environment, {variable});
  if (path.empty()) path = "~/.aws/" + name;
  if (path.starts_with("~/")) path.replace(0, 1, first_of(environment, {"HOME"}));
  return read_profile_file(read(path).value_or(std::string()));
}

bool is_true_in_profile(const std::string& value) { return model::equals_ignoring_case(value, "true"); }

}  // namespace

std::string region_of_host(std::string_view host, std::string_view service) {
  const std::string prefix = std::string(service) + ".";
  const size_t end = host.find(".amazonaws.com");
  if (!host.starts_with(prefix) || end == host.npos || end <= prefix.size()) return {};
  return std::string(host.substr(prefix.size(), end - prefix.size()));
}

std::optional<std::string> read_text_file(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  if (!file) return std::nullopt;
  std::stringstream text;
  text << file.rdbuf();
  return text.str();
}

model::Result<AwsSettings, std::string> find_aws_settings(const Environment& environment, const ReadFile& read,
                                                          const std::string& profile) {
  AwsSettings settings;
  settings.region = first_of(environment, {"AWS_REGION", "AWS_DEFAULT_REGION"});
  settings.ca_file = first_of(environment, {"AWS_CA_BUNDLE"});
  std::string wanted = profile.empty() ? first_of(environment, {"AWS_DEFAULT_PROFILE", "AWS_PROFILE"}) : profile;
  const bool named = !wanted.empty();
  if (!named) wanted = "default";
  const SharedAwsFiles files{read_shared_file(environment, read, "AWS_SHARED_CREDENTIALS_FILE", "credentials"),
                             read_shared_file(environment, read, "AWS_CONFIG_FILE", "config")};
  const AwsProfile chosen(files, wanted);
  if (named && !chosen.exists())
    return model::Failure("there is no profile '" + wanted + "' in ~/.aws/credentials or ~/.aws/config");
  const auto setting = [&](const std::string& name) { return chosen.setting(name); };
  if (auto source = find_credential_source(environment, files, wanted, !profile.empty())) {
    settings.source = std::move(*source);
    if (settings.source.is_static()) settings.credentials = settings.source.keys;
  } else {
    settings.credentials_problem = source.error();
  }
  if (settings.region.empty()) settings.region = setting("region");
  if (settings.ca_file.empty()) settings.ca_file = setting("ca_bundle");
  settings.s3_virtual_hosts = setting("s3.addressing_style") == "virtual";

  const std::string ignores = first_of(environment, {"AWS_IGNORE_CONFIGURED_ENDPOINT_URLS"});
  if (is_true_in_profile(ignores.empty() ? setting("ignore_configured_endpoint_urls") : ignores)) return settings;
  const std::string services_name = setting("services");
  const ProfileSection* services = find_profile_section(files.config, "services", services_name);
  const auto in_profile = [&](const std::string& of_service) {
    std::string url = services != nullptr && services->contains(of_service) ? services->at(of_service) : "";
    return url.empty() ? setting("endpoint_url") : url;
  };
  const auto variable_or = [&](const char* variable, const std::string& otherwise) {
    std::string url = first_of(environment, {variable, "AWS_ENDPOINT_URL"});
    return url.empty() ? otherwise : url;
  };
  settings.profile_endpoint = in_profile("dynamodb.endpoint_url");
  settings.endpoint = variable_or("AWS_ENDPOINT_URL_DYNAMODB", settings.profile_endpoint);
  settings.s3_endpoint = variable_or("AWS_ENDPOINT_URL_S3", in_profile("s3.endpoint_url"));
  settings.sts_endpoint = variable_or("AWS_ENDPOINT_URL_STS", in_profile("sts.endpoint_url"));
  if (!services_name.empty() && services == nullptr &&
      first_of(environment, {"AWS_ENDPOINT_URL_DYNAMODB", "AWS_ENDPOINT_URL"}).empty())
    settings.endpoint_problem =
        "the profile '" + wanted + "' names [services " + services_name + "], which is not in ~/.aws/config";
  return settings;
}

std::optional<std::string> environment_variable(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? std::nullopt : std::optional<std::string>(value);
}

}  // namespace stator::server
