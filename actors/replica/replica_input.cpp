// Builds the input for a step of a transaction.
#include "actors/replica/replica_input.h"

#include <utility>

#include "api/internal/transaction_step.h"
#include "cluster/transactions/transaction.h"

namespace stator::actors {

WriteCall step_call(api::RequestPtr step, std::vector<std::string> keys, net::Done done, bool repeated,
                    raft::ReadVoucher voucher) {
  auto rows = cluster::rows_of_step(static_cast<const api::TransactionStepRequest&>(*step), std::move(keys));
  return {cluster::step_action(std::move(step), std::move(rows), voucher), std::nullopt, std::move(done), repeated};
}

}  // namespace stator::actors
