// How the console of one node finds out whether an address leads to another node of its cluster. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace stator::net {

// The only path of the admin port that a page of another origin may call. It works like kTokenProofPath (admin_token.h), but
// with member_proof_key() as the secret, so that nothing derived from a credential goes to an unknown address.
inline constexpr char kMemberProofPath[] = "/console/member-proof";

inline std::string member_proof_key(std::string_view cluster_id, uint64_t node) {
  return std::string(cluster_id) + "/" + std::to_string(node);
}

}  // namespace stator::net
