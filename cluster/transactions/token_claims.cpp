// Who gets a token.
#include "cluster/transactions/token_claims.h"

namespace stator::cluster {

std::string token_key(const TransactionId& transaction) {
  std::string key(transaction.begin(), transaction.end());
  key.push_back('\0');  // an item's key is longer than its hash
  return key;
}

ClaimVerdict judge_claim(const api::TransactionStepRequest& step, const std::optional<TokenClaim>& held, model::Stamp stamp) {
  const api::TransactionNames& names = *step.names;
  ClaimVerdict verdict;
  if (!step.newest_table) {
    if (held && held->home.at == step.claim) verdict.claim.emplace(*held).newest_table = {};
    return verdict;
  }
  if (held) {
    const uint64_t begun = names.begun.micros;
    if (begun + kClaimOrderMicrosMin < held->begun.micros && held->begun.micros < begun + kClaimOrderMicrosMax)
      return {{.state = StepState::kSuperseded}};
    const LockName& home = held->home;
    // The record at a common home tells the requests apart.
    const bool is_same_home = home.table_id == names.home_id && home.table == names.home_table && home.key == names.home_key;
    if (!is_same_home && home.at != step.claim) return {{.state = StepState::kRefused, .earlier = held}};
    if (is_same_home) verdict.note.earlier = held;
  }
  verdict.note.decided = stamp;
  verdict.claim = {{names.home_table, names.home_key, stamp, names.home_id}, names.begun, step.digest, step.newest_table};
  return verdict;
}

}  // namespace stator::cluster
