// Settings become credentials (server_security.h).
#include "server/serve/server_security.h"

#include <spdlog/spdlog.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <utility>

#include "server/serve/open_server.h"
#include "server/settings/admin_tokens.h"
#include "server/settings/master_key_source.h"
#include "server/settings/protection_settings.h"
#include "server/settings/setting_sources.h"
#include "storage/files/layout.h"

namespace stator::server {
namespace {

// Stator's own settings, and whatever gives the server its credentials for AWS or for a store of secrets.
bool is_secret_variable(std::string_view name) {
  constexpr std::array<std::string_view, 11> kNames{
      "AWS_ACCESS_KEY_ID",   "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN",           "AWS_SECURITY_TOKEN",          "AWS_PROFILE",
      "AWS_DEFAULT_PROFILE", "AWS_CONFIG_FILE",       "AWS_SHARED_CREDENTIALS_FILE", "AWS_WEB_IDENTITY_TOKEN_FILE", "VAULT_TOKEN",
      kConfigVariable};
  return std::ranges::find(kNames, name) != kNames.end() || name.starts_with("AWS_CONTAINER_") ||
         std::ranges::any_of(all_settings(), [&](const Setting& setting) { return name == setting.variable; });
}

// Whether `text`, or one of its words, is one of the keys: older ones still open secrets.
bool contains_master_key(std::string_view text, const model::MasterKeys& keys) {
  const auto is_key = [&](std::string_view word) {
    const auto parsed = model::MasterKeys::parse(word);
    return parsed && keys.has(parsed->id());
  };
  if (is_key(text)) return true;
  while (!text.empty()) {
    const size_t end = std::min(text.find_first_of(" \t\r\n,;:\"'"), text.size());
    if (is_key(text.substr(0, end))) return true;
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return false;
}

}  // namespace

model::Result<net::AdminAccess, std::string> admin_access(const ServeConfig& config, monitoring::AuditLog& audit) {
  const SecurityConfig& security = config.security;
  net::AdminAccess access;
  access.audit = &audit;
  if (const auto readable = check_admin_tokens(security); !readable) return model::Failure(readable.error());
  if (!security.metrics_token_file.empty()) access.metrics_token = std::make_shared<net::AdminToken>(security.metrics_token_file);
  if (!security.admin_token_file.empty()) {
    access.token = std::make_shared<net::AdminToken>(security.admin_token_file);
  } else if (!config.access.auth && !serves_only_loopback(config)) {
    spdlog::warn("anybody who reaches {} can read /metrics and /cluster: --admin-token-file asks for a token", config.host);
  }
  if (security.tls_cert.empty()) return access;
  auto tls = net::TlsCredentials::load({.certificate = security.tls_cert, .key = security.tls_key_file(), .authority = {}});
  if (!tls) return model::Failure("tls-cert: " + tls.error());
  access.tls = std::move(*tls);
  return access;
}

model::Result<net::LinkTls, std::string> link_tls(const ServeConfig& config) {
  auto tls = net::load_link_tls(config.security.cluster_tls, config.security.cluster_certs);
  if (!tls) return model::Failure("cluster-certs: " + tls.error());
  return tls;
}

monitoring::AuditOptions audit_options(const ServeConfig& config) {
  using Level = monitoring::AuditOptions::Level;
  const AccessConfig& access = config.access;
  const bool in_folder = access.audit_log.empty() && !config.in_memory;
  return {.level = access.audit == "all"       ? Level::kAll
                   : access.audit == "changes" ? Level::kChanges
                   : access.audit == "off"     ? Level::kOff
                                               : Level::kRefused,
          .path = in_folder ? config.data_dir + "/" + std::string(storage::kAuditLogName) : access.audit_log};
}

model::Protections running_protections(const ServeConfig& config, bool encrypted) {
  const model::Protections own =
      protections_of(config, config.in_memory ? config.security.encrypt_data.value_or(false) : encrypted);
  for (const model::ProtectionKind& kind : model::kProtectionKinds) {
    if (config.weakened.has(kind.id) && own.is_strongest(kind.id) && own.level(kind.id) != model::kUnusedLevel)
      spdlog::warn("remove {} from --weaken, or a later start that leaves out its setting switches it off", kind.name);
  }
  return own;
}

model::Result<std::unique_ptr<storage::Encryption>, std::string> encryption_of(const ServeConfig& config,
                                                                               storage::FileSystem& disk,
                                                                               const model::MasterKeys* keys) {
  if (config.in_memory) return std::unique_ptr<storage::Encryption>();
  const auto tell = [](bool problem, const std::string& text) {
    spdlog::log(problem ? spdlog::level::warn : spdlog::level::info, "encryption: {}", text);
  };
  const bool is_on = storage::Encryption::is_on(disk, config.data_dir);
  bool wanted = config.security.encrypt_data.value_or(is_on);
  // What the cluster requires is known only later, when the folder would already be in clear.
  if (is_on && !wanted && !config.weakened.has(model::Protection::kEncryptData)) {
    tell(true, "the folder stays encrypted: to decrypt it, also give --weaken encrypt-data");
    wanted = true;
  }
  auto encryption = storage::Encryption::open(disk, config.data_dir, keys, wanted, tell);
  if (!encryption) return model::Failure(encryption.error().text());
  return std::move(*encryption);
}

std::vector<std::string> environment_without_secrets(const SecurityConfig& security, const model::MasterKeys* keys) {
  const auto token = net::AdminToken::read(security.admin_token_file);
  // By value too: a key's command, or whoever wrote the token's file, may have taken it from a variable.
  const auto is_secret_value = [&](std::string_view value) {
    return (token && value == *token) || (keys != nullptr && contains_master_key(value, *keys));
  };
  const KeySource& source = security.master_key;
  std::vector<std::string> kept;
  for (char** one = environ; *one != nullptr; ++one) {
    const std::string_view variable(*one);
    const std::string_view name = variable.substr(0, variable.find('='));
    const bool holds_key = source.kind == KeySource::Kind::kVariable && name == source.text;
    if (!holds_key && !is_secret_variable(name) && !is_secret_value(variable.substr(std::min(name.size() + 1, variable.size()))))
      kept.emplace_back(variable);
  }
  return kept;
}

}  // namespace stator::server
