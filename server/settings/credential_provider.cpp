// credential_process, AssumeRole and AssumeRoleWithWebIdentity behind a cache.
#include "server/settings/credential_provider.h"

#include <algorithm>
#include <limits>
#include <memory>
#include <tuple>
#include <utility>

#include "api/access/policy/timestamps.h"
#include "api/json_fields.h"
#include "api/percent_encoding.h"
#include "archive/xml_texts.h"
#include "model/outside_text.h"
#include "net/client/request_signer.h"
#include "os/mutex.h"
#include "os/wall_clock.h"
#include "server/settings/master_key_source.h"
#include "server/settings/secret_values.h"

namespace stator::server {
namespace {

constexpr double kKeyRenewalLeadSeconds = 900, kKeyRenewalIntervalSecondsMax = 3600, kKeyRenewalPauseSeconds = 2;
constexpr std::chrono::seconds kStsCallTimeout{10};
constexpr size_t kStsReplyBytesMax = size_t{64} * 1024;
constexpr char kNoStaticKeys[] = "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or put them into ~/.aws/credentials";

struct ExpiringKeys {
  api::Credentials keys;
  double expires = std::numeric_limits<double>::infinity();  // seconds since 1970
};
using ObtainedKeys = model::Result<ExpiringKeys, std::string>;
using ProvidedKeys = model::Result<api::Credentials, std::string>;

bool has_key_and_secret(const api::Credentials& keys) { return !keys.access_key.empty() && !keys.secret_key.empty(); }

bool is_visible_ascii_word(const std::string& text) {
  return std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
}

// A command's JSON and STS's XML have the same fields.
ObtainedKeys read_expiring_keys(const std::string& origin, const std::function<std::string(const char*)>& field) {
  ExpiringKeys result{{field("AccessKeyId"), field("SecretAccessKey"), field("SessionToken")}};
  // The key and the token go into HTTP headers.
  if (!has_key_and_secret(result.keys) || !is_visible_ascii_word(result.keys.access_key + result.keys.session_token))
    return model::Failure(origin + " returned no valid AccessKeyId, SecretAccessKey or SessionToken");
  const std::string expiration = field("Expiration");
  if (expiration.empty()) return result;
  const auto time = policy::read_iso_time(expiration);
  if (!time) return model::Failure(origin + " returned an Expiration that is not an ISO 8601 time");
  if (*time <= os::system_clock_seconds()) return model::Failure(origin + " returned keys that expired at " + expiration);
  result.expires = *time;
  return result;
}

ObtainedKeys keys_from_process(const std::string& command) {
  const auto output = run_secret_command(command);
  if (!output) return model::Failure("credential_process: " + output.error());
  api::json::Parser parser;
  const auto body = parser.parse(*output);
  if (!body || api::json::number_field(*body, "Version") != uint64_t{1})
    return model::Failure(std::string("credential_process must print a JSON object whose Version is 1"));
  return read_expiring_keys("credential_process",
                            [&](const char* name) { return api::json::text_field(*body, name).value_or(""); });
}

// `keys` is null for a request that needs no signature.
model::Result<net::HttpReply, std::string> post_to_sts(const AwsSettings& settings, const std::string& form,
                                                       const api::Credentials* keys) {
  std::string region = settings.region.empty() ? "us-east-1" : settings.region;
  const std::string of_aws = "https://sts." + region + ".amazonaws.com" + (region.starts_with("cn-") ? ".cn" : "");
  if (settings.sts_endpoint.empty() && !settings.endpoint_problem.empty()) return model::Failure(settings.endpoint_problem);
  const auto endpoint = net::parse_endpoint(settings.sts_endpoint.empty() ? of_aws : settings.sts_endpoint);
  if (!endpoint) return model::Failure("the address of STS is wrong: " + endpoint.error());
  if (const std::string of_host = region_of_host(endpoint->host, "sts"); !of_host.empty()) region = of_host;
  net::HttpClient::Headers headers{{"content-type", "application/x-www-form-urlencoded"}};
  if (keys != nullptr)
    headers = net::RequestSigner(*keys, region, "sts").sign(*endpoint, {.path = endpoint->path, .headers = headers}, form);
  return net::HttpClient(*endpoint, settings.ca_file, kStsReplyBytesMax).post(headers, form, kStsCallTimeout);
}

ObtainedKeys keys_from_role(const AwsSettings& settings, const RoleToAssume& role, const api::Credentials& keys) {
  const bool by_token = !role.token_file.empty();
  const std::string action = by_token ? "AssumeRoleWithWebIdentity" : "AssumeRole", origin = action + " for " + role.arn;
  std::string token = by_token ? read_text_file(role.token_file).value_or("") : "";  // read each time, since it is rotated
  token.erase(token.find_last_not_of(" \r\n") + 1);
  if (by_token && token.empty()) {
    return model::Failure(
        without_missing_name("the web identity token " + role.token_file + " is empty or unreadable", role.token_file));
  }
  if (!by_token && !has_key_and_secret(keys)) return model::Failure(origin + " needs keys, and its source has none");
  std::string form = "Version=2011-06-15&Action=" + action;
  const auto add = [&form](const char* name, const std::string& value) {
    if (!value.empty()) form.append("&").append(name).append("=").append(api::percent_encoded(value));
  };
  add("RoleArn", role.arn);
  add("RoleSessionName", role.session_name.empty() ? "stator" : role.session_name);
  add("ExternalId", role.external_id);
  add("DurationSeconds", role.duration_seconds);
  add("WebIdentityToken", token);
  const auto reply = post_to_sts(settings, form, by_token ? nullptr : &keys);
  if (!reply) return model::Failure(origin + " failed: " + reply.error());
  const auto field = [&](const char* name) { return archive::xml_text(reply->body, name); };
  if (reply->status == 200) return read_expiring_keys(origin, field);
  // The message is left out: it may quote a token, and clients see this error in the descriptions of jobs.
  const std::string code = model::error_type(field("Code"));
  // AWS_ENDPOINT_URL is often meant for DynamoDB alone, but applies to STS too.
  const auto configured = net::parse_endpoint(settings.sts_endpoint);
  const std::string place =
      configured ? " (from " + configured->host_header() + "; AWS_ENDPOINT_URL_STS sets the address of STS)" : "";
  return model::Failure(origin + " failed: " + (!code.empty() ? code : "status " + std::to_string(reply->status)) + place);
}

ObtainedKeys obtain_expiring_keys(const AwsSettings& settings) {
  const CredentialSource& source = settings.source;
  ObtainedKeys obtained = source.process.empty() ? ObtainedKeys(ExpiringKeys{source.keys}) : keys_from_process(source.process);
  for (const RoleToAssume& role : source.roles) {
    if (obtained) obtained = keys_from_role(settings, role, obtained->keys);
  }
  return obtained;
}

class ExpiringKeyCache {
 public:
  ProvidedKeys get(const AwsSettings& settings) {
    if (!settings.credentials_problem.empty()) return model::Failure(settings.credentials_problem);
    if (has_key_and_secret(settings.credentials)) return settings.credentials;
    if (settings.source.is_static()) return model::Failure(std::string(kNoStaticKeys));
    if (auto known = find(settings.source)) return std::move(*known);
    const os::MutexLock one_at_a_time(renewal_);
    if (auto known = find(settings.source)) return std::move(*known);
    begin_renewal(settings.source);
    return end_renewal(obtain_expiring_keys(settings));
  }

 private:
  bool is_for(const CredentialSource& source) const REQUIRES(mutex_) {
    return std::tie(source.keys.access_key, source.process, source.roles) ==
           std::tie(source_.keys.access_key, source_.process, source_.roles);
  }

  // Returns nothing if the caller has to renew the keys, or to wait for the thread that does.
  std::optional<ProvidedKeys> find(const CredentialSource& source) {
    const os::MutexLock lock(mutex_);
    if (!is_for(source)) return std::nullopt;
    const double now = os::system_clock_seconds();
    const bool due = now >= renew_at_ || now < asked_at_;  // the clock may have been set back
    if (now < current_.expires && (renewing_ || !due)) return ProvidedKeys(current_.keys);
    if (due || renewing_ || error_.empty()) return std::nullopt;
    return ProvidedKeys(model::Failure(error_));
  }

  void begin_renewal(const CredentialSource& source) {
    const os::MutexLock lock(mutex_);
    if (!is_for(source)) current_.expires = 0;
    source_ = source;
    renewing_ = true;
  }

  // After a failure, the previous keys serve until they expire.
  ProvidedKeys end_renewal(const ObtainedKeys& obtained) {
    const os::MutexLock lock(mutex_);
    renewing_ = false;
    asked_at_ = os::system_clock_seconds();
    error_ = obtained ? "" : obtained.error();
    if (obtained) current_ = *obtained;
    const double left = current_.expires - asked_at_;
    const double pause =
        obtained ? std::max(left / 2, left - kKeyRenewalLeadSeconds) : std::max(left / 8, kKeyRenewalPauseSeconds);
    renew_at_ = asked_at_ + std::min(pause, kKeyRenewalIntervalSecondsMax);
    if (obtained || left > 0) return current_.keys;
    return model::Failure(error_);
  }

  os::Mutex renewal_;  // orders the renewals, and is taken before mutex_
  mutable os::Mutex mutex_;
  CredentialSource source_ GUARDED_BY(mutex_);
  ExpiringKeys current_ GUARDED_BY(mutex_) = {{}, 0};
  std::string error_ GUARDED_BY(mutex_);  // of the last renewal
  double asked_at_ GUARDED_BY(mutex_) = 0;
  double renew_at_ GUARDED_BY(mutex_) = 0;
  bool renewing_ GUARDED_BY(mutex_) = false;
};

}  // namespace

CredentialProvider credential_provider(AwsSettings settings) {
  return [cache = std::make_shared<ExpiringKeyCache>(), settings = std::move(settings)] { return cache->get(settings); };
}

CredentialProvider credential_provider(Environment environment, ReadFile read, std::string service) {
  return [cache = std::make_shared<ExpiringKeyCache>(), environment = std::move(environment), read = std::move(read),
          service = std::move(service)]() -> ProvidedKeys {
    const auto settings = find_aws_settings(environment, read, {});
    ProvidedKeys keys = settings ? cache->get(*settings) : ProvidedKeys(model::Failure(settings.error()));
    if (keys) return keys;
    return model::Failure("There are no credentials for " + service + ": " + keys.error());
  };
}

}  // namespace stator::server
