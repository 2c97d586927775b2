// Texts of settings; server/settings/config.cpp reads them.
#include "server/settings/access_config.h"

#include "model/text.h"
#include "server/settings/config.h"

namespace stator::server {

std::string set_auth(AccessConfig& config, std::string_view text) {
  const std::string word = model::lower_case(text);
  if (word != "on" && word != "off") return "'" + std::string(text) + "' is neither on nor off";
  config.auth = word == "on";
  return {};
}

std::string set_audit(AccessConfig& config, std::string_view text) {
  const std::string word = model::lower_case(text);
  if (word != "refused" && word != "changes" && word != "all" && word != "off")
    return "'" + std::string(text) + "' is not one of refused, changes, all, off";
  config.audit = word;
  return {};
}

}  // namespace stator::server
