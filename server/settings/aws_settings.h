// AwsSettings: credentials, region and endpoint as the AWS SDKs and tools find them: in the environment, then in the shared files
// (~/.aws/credentials and ~/.aws/config) under a profile. Pure but for the files that it is given a reader for.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "api/signature.h"
#include "model/result.h"
#include "server/settings/config.h"
#include "server/settings/credential_source.h"

namespace stator::server {

// Nothing where there is no such file.
using ReadFile = std::function<std::optional<std::string>(const std::string& path)>;

std::optional<std::string> read_text_file(const std::string& path);

struct AwsSettings {
  api::Credentials credentials;   // static keys; empty if there are none, or `source` has to be asked
  std::string region;             // empty: not said
  std::string endpoint;           // of DynamoDB; empty: not said
  std::string s3_endpoint;        // the same of S3
  std::string ca_file;            // empty: the system's
  bool s3_virtual_hosts = false;  // the profile has addressing_style = virtual
  // Sentences for whoever needs what is missing; empty: nothing is wrong.
  std::string endpoint_problem;
  std::string credentials_problem;
  std::string profile_endpoint = {};  // what `endpoint` would be without the variables
  CredentialSource source = {};
  std::string sts_endpoint = {};  // empty: that of AWS
};

// `profile`: of --profile; empty: that of the environment, else "default". An error where a profile was asked for by name and is
// nowhere.
model::Result<AwsSettings, std::string> find_aws_settings(const Environment& environment, const ReadFile& read,
                                                          const std::string& profile);

// The value of a variable of this process.
std::optional<std::string> environment_variable(const char* name);

// "dynamodb.eu-west-1.amazonaws.com": "eu-west-1"; empty for any host that is not AWS's for `service`.
std::string region_of_host(std::string_view host, std::string_view service = "dynamodb");

}  // namespace stator::server
