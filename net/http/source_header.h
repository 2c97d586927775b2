// How what is known of a client's connection comes with its requests: as headers that no client can send, since a colon ends
// a name.
#pragma once

#include <string_view>

namespace stator::net {

inline constexpr std::string_view kSourceHeader = ":source";
inline constexpr std::string_view kSecureHeader = ":secure";  // there where the connection is encrypted

// Stator's own commands send this User-Agent. They mean the server that they call, whatever region they sign for.
inline constexpr std::string_view kCommandUserAgent = "stator-cli";

}  // namespace stator::net
