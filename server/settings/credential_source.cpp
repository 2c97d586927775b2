// Follows source_profile from role to role, until a profile has a source of its own.
#include "server/settings/credential_source.h"

#include <set>
#include <utility>

namespace stator::server {
namespace {

using FoundCredentialSource = model::Result<CredentialSource, std::string>;

std::string value_in_section(const ProfileSection* section, const std::string& name) {
  return section != nullptr && section->contains(name) ? section->at(name) : std::string();
}

// A key, its secret and its token come from one place.
api::Credentials keys_in_section(const ProfileSection* section) {
  const std::string token = value_in_section(section, "aws_security_token");
  return {value_in_section(section, "aws_access_key_id"), value_in_section(section, "aws_secret_access_key"),
          token.empty() ? value_in_section(section, "aws_session_token") : token};
}

api::Credentials keys_in_environment(const Environment& environment) {
  const std::string token = environment("AWS_SESSION_TOKEN").value_or("");
  return {environment("AWS_ACCESS_KEY_ID").value_or(""), environment("AWS_SECRET_ACCESS_KEY").value_or(""),
          token.empty() ? environment("AWS_SECURITY_TOKEN").value_or("") : token};
}

FoundCredentialSource unsupported_credential_source(const std::string& where, const std::string& source) {
  return model::Failure(where + " uses " + source +
                        ", which Stator does not support; use another profile with `credential_process = aws configure "
                        "export-credentials --profile NAME`");
}

bool assumes_role_with_keys(const AwsProfile& profile) {
  return !profile.setting("role_arn").empty() && profile.setting("web_identity_token_file").empty();
}

// `environment` is null if it does not apply to this profile.
FoundCredentialSource own_credential_source(const AwsProfile& profile, const std::string& where, const Environment* environment) {
  const auto setting = [&](const char* variable, const std::string& name) {
    const std::string value = environment != nullptr ? (*environment)(variable).value_or("") : "";
    return value.empty() ? profile.setting(name) : value;
  };
  if (const std::string file = setting("AWS_WEB_IDENTITY_TOKEN_FILE", "web_identity_token_file"); !file.empty()) {
    const RoleToAssume role{setting("AWS_ROLE_ARN", "role_arn"), setting("AWS_ROLE_SESSION_NAME", "role_session_name"), "", "",
                            file};
    if (role.arn.empty()) return model::Failure(std::string("a web identity token needs AWS_ROLE_ARN or role_arn"));
    return CredentialSource{.roles = {role}};
  }
  for (const char* name : {"sso_session", "sso_start_url"}) {
    if (!profile.setting(name).empty()) return unsupported_credential_source(where, name);
  }
  if (auto keys = keys_in_section(profile.in_credentials); !keys.access_key.empty()) return CredentialSource{std::move(keys)};
  if (!profile.setting("login_session").empty()) return unsupported_credential_source(where, "login_session");
  if (auto command = profile.setting("credential_process"); !command.empty()) return CredentialSource{{}, std::move(command)};
  return CredentialSource{keys_in_section(profile.in_config)};
}

FoundCredentialSource source_of_role_chain(const Environment& environment, const SharedAwsFiles& files, std::string name) {
  std::vector<RoleToAssume> roles;
  for (std::set<std::string> visited;;) {
    const AwsProfile profile(files, name);
    const std::string where = "the profile '" + name + "'";
    if (!profile.exists()) return model::Failure("source_profile names " + where + ", which does not exist");
    // A source profile's keys precede its role, so a profile can be its own source.
    if (!assumes_role_with_keys(profile) || (!roles.empty() && !profile.setting("aws_access_key_id").empty())) {
      auto source = own_credential_source(profile, where, nullptr);
      if (source) source->roles.insert(source->roles.end(), roles.begin(), roles.end());
      return source;
    }
    if (!visited.insert(name).second) return model::Failure("source_profile leads in a circle through " + where);
    if (!profile.setting("mfa_serial").empty()) return unsupported_credential_source(where, "mfa_serial");
    roles.insert(roles.begin(), RoleToAssume{profile.setting("role_arn"), profile.setting("role_session_name"),
                                             profile.setting("external_id"), profile.setting("duration_seconds"), ""});
    const std::string other = profile.setting("credential_source");
    name = profile.setting("source_profile");
    if (name.empty() == other.empty())
      return model::Failure(where + " has role_arn, and so needs either source_profile or credential_source");
    if (other == "Environment") return CredentialSource{keys_in_environment(environment), {}, std::move(roles)};
    if (!other.empty()) return unsupported_credential_source(where, "credential_source = " + other);
  }
}

}  // namespace

AwsProfile::AwsProfile(const SharedAwsFiles& files, const std::string& name)
    : in_credentials(find_profile_section(files.credentials, "", name)),
      in_config(find_profile_section(files.config, "profile", name)) {
  if (in_config == nullptr) in_config = find_profile_section(files.config, "", name);
}

std::string AwsProfile::setting(const std::string& name) const {
  return value_in_section(in_credentials != nullptr && in_credentials->contains(name) ? in_credentials : in_config, name);
}

FoundCredentialSource find_credential_source(const Environment& environment, const SharedAwsFiles& files,
                                             const std::string& profile, bool by_flag) {
  if (auto keys = keys_in_environment(environment); !by_flag && !keys.access_key.empty())
    return CredentialSource{std::move(keys)};
  const AwsProfile first(files, profile);
  if (assumes_role_with_keys(first)) return source_of_role_chain(environment, files, profile);
  auto source = own_credential_source(first, "the profile '" + profile + "'", by_flag ? nullptr : &environment);
  if (!source || !source->is_static() || !source->keys.access_key.empty()) return source;
  for (const char* variable : {"AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "AWS_CONTAINER_CREDENTIALS_FULL_URI"}) {
    if (!environment(variable).value_or("").empty()) return unsupported_credential_source("the environment", variable);
  }
  return source;
}

}  // namespace stator::server
