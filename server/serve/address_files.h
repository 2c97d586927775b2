// The files in which a single server records its addresses, so that commands can find it by its data folder.
#pragma once

#include <sys/stat.h>

#include <string>

namespace stator::server {

inline constexpr char kApiUrlFile[] = "/api.url";  // then lines with the instance (net/http/admin_hint.h) and folder_identity()
inline constexpr char kAdminUrlFile[] = "/admin.url";
// With --auth on, the tokens that no setting names (server/serve/generated_tokens.h).
inline constexpr char kAdminTokenFile[] = "admin.token";
inline constexpr char kMetricsTokenFile[] = "metrics.token";

// A copy of a folder has the same files, but another identity.
inline std::string folder_identity(const std::string& data_dir) {
  struct stat status = {};
  if (::stat(data_dir.c_str(), &status) != 0) return {};
  return std::to_string(status.st_dev) + ":" + std::to_string(status.st_ino);
}

}  // namespace stator::server
