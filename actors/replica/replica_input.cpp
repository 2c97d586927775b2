// Builds the input for a step of a transaction.
#include "actors/replica/replica_input.h"

#include <utility>

#include "api/internal/transaction_step.h"
#include "cluster/transactions/transaction.h"

namespace stator::actors {

WriteCall step_call(api::RequestPtr step, std::vector<std::string> keys, net::Done done, bool repeated) {
  WriteCall call;
  call.key = keys.front();
  call.keys = std::make_shared<const std::vector<std::string>>(
      cluster::rows_of_step(static_cast<const api::TransactionStepRequest&>(*step), std::move(keys)));
  call.request = std::move(step);
  call.done = std::move(done);
  call.repeated = repeated;
  return call;
}

}  // namespace stator::actors
