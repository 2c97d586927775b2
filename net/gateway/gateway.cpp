// A call's way: target, body unpacked, parsed, dispatched, and its answer to JSON. What an answer looks like
// as HTTP is in gateway_answer.cpp.
#include "net/gateway/gateway.h"

#include <optional>

#include "api/access/request_demands.h"
#include "api/arn_watch.h"
#include "api/operations/shared/common.h"
#include "api/percent_encoding.h"
#include "api/regions/region_records.h"
#include "api/registry/internal_operations.h"
#include "api/registry/registered_operation.h"
#include "api/registry/registry.h"
#include "api/scaling/scaling_operations.h"
#include "model/assert.h"
#include "model/text.h"
#include "net/gateway/answer_cost.h"
#include "net/gateway/body_cost.h"
#include "net/gateway/dispatch_json.h"
#include "net/gateway/gateway_call.h"
#include "net/gateway/region_gate.h"
#include "net/gateway/request_log.h"
#include "net/http/gzip.h"
#include "net/http/query_string.h"
#include "net/http/wrong_port.h"
#include "os/wall_clock.h"

namespace stator::net {
namespace {

using std::chrono::steady_clock;

// All services answer on one port.
constexpr std::string_view kTargetPrefix = "DynamoDB_20120810.";
constexpr std::string_view kStreamsTargetPrefix = "DynamoDBStreams_20120810.";
constexpr std::string_view kDefaultRegion = "us-east-1";
constexpr std::string_view kDefaultHost = "localhost";
constexpr size_t kParserKeptBytes = 1024 * 1024;  // a parser that read more is replaced
constexpr size_t kCostedBytes = 8 * 1024;         // smaller bodies are not worth the look at what they cost
constexpr uint64_t kLargeAnswerBytes = 64 * 1024;
// Larger bodies are parsed and authorized on the side thread, and answers that hold more memory are written there.
constexpr size_t kShortBodyBytes = 64 * 1024;
constexpr uint64_t kShortAnswerBytes = 1024 * 1024;

// A packed body may be a thousand times as large as it looks.
bool is_long_request(const HttpRequest& request) {
  return request.method == Method::kPost && (request.body.size() > kShortBodyBytes || request.header("content-encoding"));
}

// Empty where the target does not begin with the prefix.
std::string_view after_prefix(std::string_view prefix, std::string_view target) {
  return target.starts_with(prefix) ? target.substr(prefix.size()) : std::string_view();
}

// The pairings also hold on a node that was started without --region. Guessing could change the wrong table.
api::Result<void> check_arns_are_local(const GatewayOptions& options, const api::ArnWatch& arns) {
  for (const auto& [region, arn] : arns.by_region()) {
    if (options.regions != nullptr && region == options.regions->region()) continue;
    const AccessGuard::TablesPtr tables = options.guard != nullptr ? options.guard->tables() : nullptr;
    if (!tables && options.regions != nullptr)
      return api::service_unavailable("This node does not know the paired regions yet", kRetryAfterMs);
    if (tables && api::find_paired_region(*tables, region))
      return api::validation_error("1 validation error detected: Invalid AWS region in '" + arn + "'");
  }
  return {};
}

}  // namespace

Gateway::Gateway(GatewayOptions options, Dispatcher& dispatcher, monitoring::Metrics& metrics)
    : options_(std::move(options)),
      dispatcher_(dispatcher),
      metrics_(metrics),
      served_(serve(options_.operations)),
      own_(serve(options_.own_operations)),
      others_(serve(options_.other_services)),
      unknown_operation_(metrics.requests().add_operation("unknown", false)) {
  start_error_counters();
  STATOR_ASSERT(options_.workers >= 1, "as many as the server has threads");
  for (size_t i = 0; i < 2 * options_.workers; ++i) {  // each io thread has a side thread
    workers_.push_back(std::make_unique<Worker>(options_.boot_epoch, i));
    workers_.back()->batch = dispatcher_.new_batch();
  }
}

Gateway::~Gateway() = default;

void Gateway::handle(Exchange exchange) {
  try {
    if (is_long_request(exchange.request()) && !exchange.is_aside())
      return exchange.move_aside([this](Exchange moved) { handle(std::move(moved)); });
    if (!needs_catching_up(exchange.request())) return route(std::move(exchange));
    catch_up(std::move(exchange), [this](Exchange back) { route(std::move(back)); });
  } catch (const std::exception&) {
    // No memory, mostly. Unwinding dropped the exchange, which answered 500.
    count_error(nullptr, api::Error{});
  }
}

void Gateway::route(Exchange exchange) {
  STATOR_ASSERT(exchange.worker() < workers_.size(),
                "GatewayOptions::workers is the server's number of threads");
  const HttpRequest& request = exchange.request();
  if (request.method == Method::kOptions) return respond_preflight(std::move(exchange));
  // Hardly any path is looked at, as at the service: an endpoint may have one, and "is it there" is asked as GET /ping.
  if (request.method == Method::kPost) {
    if (request.header("x-amz-target")) return handle_call(std::move(exchange));
    if (is_sts(request)) return answer_sts(std::move(exchange));
    if (request.body.empty() || is_json(request)) return respond_unknown(std::move(exchange), api::unknown_operation().error);
  }
  if (request.method == Method::kGet && request.target().starts_with(kTailPath)) return tail(std::move(exchange));
  if (request.method == Method::kGet || request.method == Method::kHead) {
    if (auto referral = refer_to_admin_port(request, options_.console.port))
      return send(std::move(exchange), std::move(*referral));
    const bool healthy = !options_.healthy || options_.healthy();
    std::string body = healthy ? "healthy: " : "unhealthy: ";
    body += request.header("host").value_or(kDefaultHost);
    body += ' ';  // as the service says it
    return respond_plain(std::move(exchange), healthy ? 200 : 503, std::move(body));
  }
  respond_plain(std::move(exchange), 404, "<UnknownOperationException/>\n");
}

// A table's stream, live (live_tail.h).
void Gateway::tail(Exchange exchange) {
  const HttpRequest& request = exchange.request();
  const std::string_view target = request.target().substr(kTailPath.size());
  const size_t question = std::min(target.find('?'), target.size());
  const std::string given = api::percent_decoded(target.substr(0, question));
  const api::ArnWatch arns;
  const std::string table = api::table_name_of(given).value_or(given);  // the tail refuses what is no name
  if (const auto local = check_arns_are_local(options_, arns); !local)
    return respond_error(std::move(exchange), nullptr, local.error());
  if (const std::string other = options_.regions ? options_.regions->destination(request) : ""; !other.empty()) {
    const std::string why = "A live tail is not forwarded to another region: open it at the endpoint of " + other;
    return respond_error(std::move(exchange), nullptr, api::validation_error(why).error);
  }
  const auto guarded = authorize_tail(exchange, table);
  if (!guarded) return respond_error(std::move(exchange), nullptr, guarded.error());
  const auto last = request.header("last-event-id");
  const std::string from = last ? std::string(*last) : query_parameter(target.substr(question), "from");
  auto start = parse_tail_start(from.empty() ? "latest" : from, model::Stamp{os::system_clock_micros()});
  if (!start) {
    return respond_error(std::move(exchange), nullptr,
                         api::validation_error("from is none of latest, trim_horizon, a time and an event's id").error);
  }
  HttpResponse headers;
  add_cors(exchange, headers);
  const size_t worker = exchange.worker();
  const std::string region(region_of(request));
  // Answers keep the tail alive, and it keeps its dispatcher alive.
  const std::shared_ptr<LiveTail> tail(
      new LiveTail(*guarded ? **guarded : dispatcher_, region, table, std::move(*start), headers.headers),
      [kept = *guarded](LiveTail* ended) { delete ended; });
  workers_[worker]->tails.push_back(tail);
  tail->begin(std::move(exchange));
}

// A call of no operation that there is. A body that is no JSON is told first (dynalite's test/connection.js, which runs against
// the service too).
void Gateway::respond_unknown(Exchange exchange, api::Error error) {
  const HttpRequest& request = exchange.request();
  // Neither a packed one nor a large one is looked at: reading it takes memory (charge_body()).
  if (!request.body.empty() && request.body.size() <= kShortBodyBytes && !request.header("content-encoding")) {
    const auto read = workers_[exchange.worker()]->parser->parse(request.body);
    if (!read && read.error().code == api::ErrorCode::kSerialization) error = read.error();
  }
  respond_error(std::move(exchange), nullptr, std::move(error));
}

Gateway::ServedOperations Gateway::serve(std::span<const api::Operation* const> operations) {
  ServedOperations served;
  for (const api::Operation* operation : operations) {
    const std::string_view name = operation->name();
    const api::OperationProperties* properties = api::find_properties(*operation);  // null in tests only
    served.emplace(name, Served{operation, metrics_.operation(name), api::find_access_rule(*operation),
                                metrics_.requests().add_operation(name, is_on_items(*operation)),
                                properties != nullptr && properties->work == model::WorkClass::kSearch});
  }
  return served;
}

Gateway::Target Gateway::find_target(std::string_view target) const {
  if (const std::string_view service = api::other_service_of(target); !service.empty()) {
    const auto served = others_.find(target);
    if (served != others_.end()) return {&served->second, service};
    if (target.starts_with(api::kScalingTargetPrefix)) return {nullptr, {}, api::no_such_scaling_operation(target).error};
  }
  const bool of_streams = target.starts_with(kStreamsTargetPrefix);
  const bool own = target.starts_with(api::kOwnTargetPrefix);
  const auto name = after_prefix(own ? api::kOwnTargetPrefix : of_streams ? kStreamsTargetPrefix : kTargetPrefix, target);
  const ServedOperations& operations = own ? own_ : served_;
  const auto served = operations.find(name);
  if (served != operations.end() && served->second.operation->of_streams() == of_streams) return {&served->second, "dynamodb"};
  return {nullptr, {}, api::unknown_operation().error};
}

std::string_view Gateway::region_of(const HttpRequest& request) const {
  // The client of a restore in another region has called that region, and its new table is there.
  if (const std::string_view restoring = options_.regions ? RegionGate::restoring_region(request) : ""; !restoring.empty())
    return restoring;
  const std::string_view region = options_.regions ? std::string_view(options_.regions->region())
                                                   : credential_scope(request.header("authorization").value_or("")).region;
  return region.empty() ? kDefaultRegion : region;
}

void Gateway::handle_call(Exchange exchange) {
  const auto start = steady_clock::now();
  const Target target = find_target(*exchange.request().header("x-amz-target"));
  if (!target.served) return respond_unknown(std::move(exchange), *target.unknown);
  const Served& served = *target.served;
  if (is_own_call_from_foreign_page(exchange.request(), options_.cors_origins) &&
      !is_from_own_console(exchange.request(), options_.console))
    return respond_error(std::move(exchange), &served, foreign_page_error());
  const bool may_forward = options_.regions != nullptr && (options_.guard == nullptr || !options_.guard->is_too_weak());
  if (const std::string region = may_forward ? options_.regions->destination(exchange.request()) : ""; !region.empty()) {
    return options_.regions->forward(std::move(exchange), region, [this, &served](Exchange back, const api::Error& error) {
      respond_error(std::move(back), &served, error);
    });
  }
  const auto caller = identify(exchange, target.service);  // by the body as it came
  if (!caller && caller.error().code == access::kExpiredToken) {
    count_outcome(&served, nullptr, monitoring::RequestOutcome::kUserError, 0, {});
    return refuse_expired(std::move(exchange), served);
  }
  if (!caller) return respond_error(std::move(exchange), &served, caller.error());
  if (*caller) exchange.user() = (*caller)->arn;
  if (auto unpacked = unpack_body(exchange); !unpacked) return respond_error(std::move(exchange), &served, unpacked.error());
  auto request = parse(exchange, served);
  if (!request) return respond_error(std::move(exchange), &served, request.error());
  if (!*caller) return execute(std::move(exchange), served, std::move(request).value(), start, nullptr);
  authorize_and_execute(std::move(exchange), served, *caller, std::move(request).value(), start, false);
}

// Replaces a packed body by what it holds. What is broken is a 500 at the service, and so is an encoding that it does not know
// (ScyllaDB's test_compressed_request.py, which runs against the service too).
api::Result<void> Gateway::unpack_body(Exchange& exchange) {
  HttpRequest& request = exchange.request();
  const auto encoding = request.header("content-encoding");
  if (!encoding || encoding->empty() || model::equals_ignoring_case(*encoding, "identity")) return {};
  const bool zlib = model::equals_ignoring_case(*encoding, "deflate");
  if (!zlib && !model::equals_ignoring_case(*encoding, "gzip") && !model::equals_ignoring_case(*encoding, "x-gzip")) {
    return api::internal_error("Unsupported Content-Encoding");
  }
  std::string unpacked;
  switch (gunzip(request.body, model::kRequestBodyMax, unpacked, zlib ? Packing::kZlib : Packing::kGzip)) {
    case GunzipError::kNone:
      break;
    case GunzipError::kCorrupt:
      return api::internal_error("The body does not match its Content-Encoding");
    case GunzipError::kTooLarge:
      return api::Failure(
          api::Error{api::ErrorCode::kRequestTooLarge, "Request size exceeded 16777216 bytes", {}, 0});
  }
  if (!exchange.charge(unpacked.size())) {
    return api::service_unavailable("Too many requests are in memory", kRetryAfterMs);
  }
  request.body = std::move(unpacked);
  return {};
}

// Takes what parsing a large body will need from the memory budget. `parsing_bytes`: what is needed no longer
// than that.
api::Result<void> Gateway::charge_body(Exchange& exchange, uint64_t& parsing_bytes) {
  const std::string& body = exchange.request().body;
  if (body.size() <= kCostedBytes) return {};
  const BodyCost cost = body_cost(body);
  if (!exchange.charge(cost.parsing_bytes + cost.request_bytes)) {
    return api::service_unavailable("Too many requests are in memory", kRetryAfterMs);
  }
  parsing_bytes = cost.parsing_bytes;
  return {};
}

api::Result<api::RequestPtr> Gateway::parse(Exchange& exchange, const Served& served) {
  uint64_t parsing_bytes = 0;
  const auto charged = charge_body(exchange, parsing_bytes);
  if (!charged) return api::Failure(charged.error());
  auto request = parse_charged(exchange, served);
  exchange.give_back(parsing_bytes);
  return request;
}

api::Result<api::RequestPtr> Gateway::parse_charged(Exchange& exchange, const Served& served) {
  HttpRequest& request = exchange.request();
  Worker& worker = *workers_[exchange.worker()];
  const api::RequestContext context{region_of(request), request.header("host").value_or(kDefaultHost)};
  auto result = [&]() -> api::Result<api::RequestPtr> {
    auto body = worker.parser->parse(request.body);
    if (!body) return api::Failure(std::move(body).error());
    const api::ArnWatch arns;
    auto parsed = served.operation->parse(*body, context);
    if (!parsed || (options_.regions != nullptr && options_.regions->is_between_regions(request, **parsed))) return parsed;
    const auto local = check_arns_are_local(options_, arns);
    return local ? parsed : api::Failure(local.error());
  }();
  // Its buffers are several times what it read: not kept until somebody sends the next body.
  if (request.body.size() > kParserKeptBytes) worker.parser = std::make_unique<api::json::Parser>();
  return result;
}

CallContext Gateway::context(Exchange& exchange, steady_clock::time_point start) {
  HttpRequest& request = exchange.request();
  CallContext out;
  out.deadline = start + options_.request_deadline;
  out.trace = exchange.trace();
  const Attempt attempt = attempt_of(request);
  out.client_retry_id = !attempt.invocation_id.empty();
  if (out.client_retry_id) {
    out.repeated = !attempt.first;
    const CredentialScope scope =
        credential_scope(request.header("authorization").value_or(std::string_view()));
    out.request_id =
        RequestIds::of_client(attempt.invocation_id, scope.access_key,
                              request.header("x-amz-target").value_or(std::string_view()), request.body);
  } else {
    out.request_id = workers_[exchange.worker()]->ids.next();
  }
  return out;
}

void Gateway::execute(Exchange exchange, const Served& served, api::RequestPtr request, steady_clock::time_point start,
                      AccessGuard::TablesPtr authorized_tables) {
  if (served.operation->kind() == api::OperationKind::kStatic) {
    const auto answer = static_cast<const api::StaticOperation&>(*served.operation).answer(*request);
    if (!answer) return respond_error(std::move(exchange), &served, answer.error(), request.get());
    return respond_answer(std::move(exchange), served, *request, *answer, start);
  }
  if (const auto tags = access::check_client_tags(*request); !tags)
    return respond_error(std::move(exchange), &served, tags.error(), request.get());
  if (options_.regions != nullptr) {
    if (options_.regions->is_between_regions(exchange.request(), *request))
      return restore_between_regions(std::move(exchange), served, std::move(request), start);
    const auto allowed = options_.regions->check_scope(exchange.request(), *request);
    if (!allowed) return respond_error(std::move(exchange), &served, allowed.error(), request.get());
  }
  CallContext context = this->context(exchange, start);
  context.authorized_tables = std::move(authorized_tables);
  std::string& body = exchange.request().body;
  if (needs_body(dispatcher_, *served.operation)) {
    context.body = std::make_shared<const std::string>(std::move(body));
  } else if (body.size() > kCostedBytes) {
    exchange.give_back(body.size());  // charge_body() counted the typed request, which holds all that is needed
    std::string().swap(body);
  }
  body.clear();  // a small one stays charged, and its memory serves the next request
  auto call = std::make_shared<Call>();
  // Searches may wait for seconds, and must leave most of the memory to other requests.
  if (served.is_search) {
    if (search_memory_->used() >= exchange.budget()->bytes_max() / 3) {
      const auto refusal = api::service_unavailable("Too many vector searches are in progress", kRetryAfterMs);
      return respond_error(std::move(exchange), &served, refusal.error, request.get());
    }
    call->search_charge = MemoryCharge(search_memory_);
    call->search_charge.grow(exchange.charged_bytes());
  }
  call->worker = exchange.worker();
  call->served = &served;
  call->request = request;
  call->start = start;
  call->give_up_at = context.deadline + options_.grace;
  call->exchange = std::move(exchange);
  workers_[call->worker]->calls.add(call);
  context.batch = workers_[call->worker]->batch.get();
  dispatcher_.execute(std::move(request), std::move(context), Completion(*this, std::move(call)));
}

void Gateway::finish(const std::shared_ptr<Call>& call, Exchange exchange) {
  workers_[call->worker]->calls.remove(*call);
  try {
    if (call->answer_bytes > kShortAnswerBytes && !exchange.is_aside())
      return exchange.move_aside([this, call](Exchange moved) { respond_result(*call, std::move(moved)); });
    // What the last requests woke is not to wait until a large answer is written.
    if (call->answer_bytes >= kLargeAnswerBytes) end_of_batch(call->worker);
    respond_result(*call, std::move(exchange));
  } catch (const std::exception&) {
    count_error(nullptr, api::Error{});  // as in handle()
  }
}

void Gateway::respond_result(const Call& call, Exchange exchange) {
  try {
    // What the answer holds goes with the call, in a moment.
    exchange.give_back(call.answer_bytes);
    if (!call.result->ok()) return respond_error(std::move(exchange), call.served, call.result->error(), call.request.get());
    respond_answer(std::move(exchange), *call.served, *call.request, call.result->value(), call.start);
  } catch (const std::exception&) {
    count_error(nullptr, api::Error{});  // as in handle()
  }
}

void Gateway::end_of_batch(size_t worker) {
  if (workers_[worker]->batch) workers_[worker]->batch->flush();
}

void Gateway::tick(size_t worker, steady_clock::time_point now) {
  std::erase_if(workers_[worker]->tails, [&](const auto& tail) { return !tail->tick(now); });
  if (options_.request_log != nullptr) options_.request_log->tick(now);
  // In the order of their deadlines, since all have the same time.
  CallList& calls = workers_[worker]->calls;
  while (Call* call = calls.front()) {
    if (call->give_up_at > now) return;
    const std::shared_ptr<Call> kept = calls.remove(*call);
    // Else the answer is on its way through the mailbox.
    if (!kept->claim()) continue;
    const auto& served = *kept->served;
    respond_error(std::move(kept->exchange), &served,
                  api::internal_error("The request was not answered in time; its outcome is unknown").error, kept->request.get());
  }
}

// Counts what waits for the io thread: many small requests may ask for much. A read that finds no room is
// refused after all; what a write did is told whatever it costs.
void Gateway::charge_answer(Call& call) {
  const uint64_t bytes = call.result->ok() ? answer_cost(call.result->value()) : answer_cost(call.result->error());
  if (bytes <= kAnswerCountedBytes) return;
  if (is_read(*call.request)) {
    if (!call.exchange.charge(bytes)) {
      call.result.emplace(api::service_unavailable("Too many answers are in memory", kRetryAfterMs));
      return;
    }
  } else {
    call.exchange.charge_always(bytes);
  }
  call.answer_bytes = bytes;
}

// --- Completion

Gateway::Completion::~Completion() {
  if (call_) complete(api::internal_error("The request was dropped; its outcome is unknown"));
}

void Gateway::Completion::operator()(api::Result<api::Answer> result) {
  STATOR_ASSERT(call_ != nullptr, "a request is answered once");
  complete(std::move(result));
}

void Gateway::Completion::complete(api::Result<api::Answer> result) {
  const std::shared_ptr<Call> call = std::move(call_);
  if (!call->claim()) return;  // the gateway gave up before
  call->result.emplace(std::move(result));
  charge_answer(*call);
  Exchange exchange = std::move(call->exchange);
  exchange.resume([gateway = gateway_, call](Exchange back) { gateway->finish(call, std::move(back)); });
}

}  // namespace stator::net
