// Attempts at the dispatcher, each waited for.
#include "client/node_api.h"

#include <chrono>
#include <condition_variable>
#include <optional>

#include "api/json.h"
#include "api/registry/internal_operations.h"
#include "api/registry/registry.h"
#include "net/gateway/dispatch_json.h"
#include "os/mutex.h"
#include "os/random.h"

namespace stator::client {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr milliseconds kAttempt{5'000};  // as the gateway's
constexpr milliseconds kGrace{1'000};

// An answer that comes from any thread, or never.
struct Waiting {
  os::Mutex mutex;
  std::condition_variable_any changed;
  std::optional<api::Result<api::Answer>> answer GUARDED_BY(mutex);
};

ServiceError told(const api::Error& error) {
  auto result = api::read_service_error(api::error_body(error)).value_or(ServiceError{"InternalServerError", error.message});
  result.cause = error.cause;
  result.status = api::error_shape(error.code).http_status;
  return result;
}

}  // namespace

NodeApi::NodeApi(net::Dispatcher& dispatcher, std::stop_token stop, const std::string& region)
    : dispatcher_(dispatcher),
      stop_(std::move(stop)),
      region_(region.empty() ? api::RequestContext().region : std::string_view(region)),
      ids_(os::random<uint64_t>(), 0) {}

api::Result<std::string> NodeApi::attempt(const Send& send, const net::RequestIdBytes& id, bool repeated) {
  net::CallContext context;
  context.request_id = id;
  context.client_retry_id = true;
  context.repeated = repeated;
  context.deadline = steady_clock::now() + kAttempt;
  const auto until = context.deadline + kGrace;
  auto waiting = std::make_shared<Waiting>();
  const api::RequestPtr request = send(std::move(context), [waiting](api::Result<api::Answer> answer) {
    const os::MutexLock lock(waiting->mutex);
    waiting->answer.emplace(std::move(answer));
    waiting->changed.notify_all();
  });
  os::MutexLock lock(waiting->mutex);
  waiting->changed.wait_until(lock, stop_, until, [&]() REQUIRES(waiting->mutex) { return waiting->answer.has_value(); });
  if (!waiting->answer) return api::internal_error("The request was not answered in time; its outcome is unknown");
  if (!waiting->answer->ok()) return api::Failure(waiting->answer->error());
  std::string json;
  api::json::Writer out(json);
  request->operation->write_answer(*request, **waiting->answer, out);
  return json;
}

model::Result<std::string, ServiceError> NodeApi::call(std::string_view name, std::string_view text) {
  const api::Operation* operation = api::find_operation(name);
  if (!operation) operation = api::find_internal_operation(name);
  if (!operation) return model::Failure(told(api::unknown_operation().error));
  return call_with_retries([&](net::CallContext context, net::Done done) {
    return net::dispatch_json(dispatcher_, *operation, std::string(text), std::move(context), std::move(done),
                              {.region = region_});
  });
}

model::Result<std::string, ServiceError> NodeApi::call_internal(const api::TypedCall& call) {
  return call_with_retries([&](net::CallContext context, net::Done done) {
    net::dispatch_typed(dispatcher_, call, std::move(context), std::move(done));
    return call.request;
  });
}

model::Result<std::string, ServiceError> NodeApi::call_with_retries(const Send& send) {
  const net::RequestIdBytes id = ids_.next();
  RetryPolicy retries = retry_policy();
  for (bool repeated = false;; repeated = true) {
    auto answer = attempt(send, id, repeated);
    if (answer.ok()) return std::move(*answer);
    const ServiceError error = told(answer.error());
    const ErrorKind kind = classify_error({}, error);
    if (kind == ErrorKind::kPermanent) return model::Failure(error);
    if (!retries.wait(kind, error.message))
      return model::Failure(stop_.stop_requested() ? ServiceError{{}, "the server is stopping"} : error);
  }
}

}  // namespace stator::client
