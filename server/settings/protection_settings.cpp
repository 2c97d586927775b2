// A protection has the level that its setting names, with the three exceptions below.
#include "server/settings/protection_settings.h"

#include "model/text.h"

namespace stator::server {

using model::Protection;

model::Protections protections_of(const SettingValues& settings, bool single_process) {
  model::Protections protections;
  protections.set(Protection::kAudit, AccessConfig().audit);
  for (const model::ProtectionKind& kind : model::kProtectionKinds) {
    const auto value = settings.find(std::string(kind.setting));
    if (value == settings.end() || value->second.empty()) continue;
    protections.set(kind.id, kind.id == Protection::kTls ? "on" : model::lower_case(value->second));
  }
  if (!protections.is_strongest(Protection::kAuth)) protections.set(Protection::kAudit, "off");
  if (single_process) protections.set(Protection::kClusterTls, model::kUnusedLevel);
  return protections;
}

model::Protections protections_of(const ServeConfig& config, bool encrypted) {
  const SettingValues settings{{"auth", config.access.auth ? "on" : "off"},
                               {"audit", config.access.audit},
                               {"encrypt-data", encrypted ? "on" : "off"},
                               {"tls-cert", config.security.tls_cert},
                               {"cluster-tls", std::string(word_of(config.security.cluster_tls))}};
  return protections_of(settings, !config.cluster);
}

model::Result<model::WeakenedProtections, std::string> weakened_by_flags(std::string_view weaken, const SettingValues& flags,
                                                                         bool in_cluster) {
  auto weakened = model::WeakenedProtections::parse(weaken);
  if (!weakened) {
    const std::string names = model::joined(model::kProtectionKinds, ", ", &model::ProtectionKind::name);
    return model::Failure("weaken: give some of " + names + ", separated by commas");
  }
  for (const auto& [name, value] : flags) {
    const model::ProtectionKind* kind = model::find_protection(name);
    if (in_cluster || kind == nullptr) continue;
    model::Protections given;
    given.set(kind->id, model::lower_case(value));
    if (!given.is_strongest(kind->id)) weakened->add(kind->id);
  }
  return *weakened;
}

}  // namespace stator::server
