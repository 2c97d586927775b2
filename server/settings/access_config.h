// The settings of `stator serve` for access control and its audit log, as server/settings/config.h reads them. Pure.
#pragma once

#include <string>
#include <string_view>

namespace stator::server {

struct AccessConfig {
  bool auth = false;              // signatures and policies are looked at
  std::string audit = "refused";  // refused, changes, all or off: which decisions are logged
  std::string audit_log;          // empty: in the data folder
};

// Take a setting's text. Empty where that is well; else what is wrong with it.
std::string set_auth(AccessConfig& config, std::string_view text);
std::string set_audit(AccessConfig& config, std::string_view text);

}  // namespace stator::server
