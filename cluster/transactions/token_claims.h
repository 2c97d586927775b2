// Claims on ClientRequestTokens. A transaction's record lies at its home, where a request with other items would not look. So
// each request first claims its token in the table of tokens, which says at which home the token may be decided. A request with
// another home takes the claim over only once the former home has revoked it, which that does unless it has decided. So a
// cancelled transaction, or one whose coordinator is gone, needs no step to free its token (docs/internals/transactions.md).
// Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "cluster/transactions/transaction_rows.h"

namespace stator::cluster {

// Requests with one token are ordered by their arrival, so that one that was held up does not take effect after its retry has
// been cancelled. Smaller differences may be those of the nodes' clocks, and larger ones come from a clock that was set back.
inline constexpr uint64_t kClaimOrderMicrosMin = 100'000;
inline constexpr uint64_t kClaimOrderMicrosMax = 10'000'000;

// The key under which the token is claimed. It is spread like an item's, since `transaction` is a hash.
std::string token_key(const TransactionId& transaction);

// What kClaim does. If `claim` is set, it replaces `held`.
struct ClaimVerdict {
  StepNote note;
  std::optional<TokenClaim> claim = {};
};
// `stamp` is that of the entry that will hold the claim.
ClaimVerdict judge_claim(const api::TransactionStepRequest& step, const std::optional<TokenClaim>& held, model::Stamp stamp);

}  // namespace stator::cluster
