// The files in which a single server records its addresses, so that commands can find it by its data folder.
#pragma once

namespace stator::server {

inline constexpr char kApiUrlFile[] = "/api.url";  // its second line is the instance of net/http/admin_hint.h
inline constexpr char kAdminUrlFile[] = "/admin.url";

}  // namespace stator::server
