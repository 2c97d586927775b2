// Where AWS credentials come from, by the environment and the profiles. The order of the sources is botocore's. Pure.
#pragma once

#include <string>
#include <vector>

#include "api/signature.h"
#include "model/result.h"
#include "server/settings/config.h"
#include "server/settings/profile_file.h"

namespace stator::server {

struct RoleToAssume {
  std::string arn;
  std::string session_name;
  std::string external_id;
  std::string duration_seconds;
  std::string token_file;  // of a web identity, which needs no keys
  bool operator==(const RoleToAssume&) const = default;
};

struct CredentialSource {
  api::Credentials keys = {};
  std::string process = {};              // a command that prints keys
  std::vector<RoleToAssume> roles = {};  // each is assumed with the keys that the previous step gave

  bool is_static() const { return process.empty() && roles.empty(); }
};

struct SharedAwsFiles {
  ProfileFile credentials;
  ProfileFile config;
};

// A profile's sections, either of which may be null. The files outlive it.
struct AwsProfile {
  AwsProfile(const SharedAwsFiles& files, const std::string& name);
  bool exists() const { return in_credentials != nullptr || in_config != nullptr; }
  // Empty if it is not set.
  std::string setting(const std::string& name) const;

  const ProfileSection* in_credentials;
  const ProfileSection* in_config;
};

// `by_flag`: the profile was given on the command line, and so precedes the environment. The source is empty if nothing is
// configured. Fails if the first source is unsupported or incomplete, because a later one would sign as somebody else.
model::Result<CredentialSource, std::string> find_credential_source(const Environment& environment, const SharedAwsFiles& files,
                                                                    const std::string& profile, bool by_flag);

}  // namespace stator::server
