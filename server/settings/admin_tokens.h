// The check of the admin port's token files, which the server and the launcher both make before they start anything.
#pragma once

#include <string>

#include "model/result.h"
#include "net/admin/admin_token.h"
#include "server/settings/security_settings.h"

namespace stator::server {

inline model::Result<void, std::string> check_admin_tokens(const SecurityConfig& security) {
  const auto admin = net::AdminToken::read(security.admin_token_file);
  if (!admin && !security.admin_token_file.empty()) return model::Failure("admin-token-file: " + admin.error());
  if (security.metrics_token_file.empty()) return {};
  const auto metrics = net::AdminToken::read(security.metrics_token_file);
  if (!metrics) return model::Failure("metrics-token-file: " + metrics.error());
  if (admin && *metrics == *admin)
    return model::Failure(std::string("metrics-token-file: it holds the admin token; make another one"));
  return {};
}

}  // namespace stator::server
