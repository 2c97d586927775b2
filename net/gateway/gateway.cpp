// The order of a request's steps: it is routed by its method and target, identified, parsed, authorized and dispatched.
#include "net/gateway/gateway.h"

#include <algorithm>
#include <optional>

#include "api/access/group_demands.h"
#include "api/access/request_demands.h"
#include "api/access/session.h"
#include "api/json_edit.h"
#include "api/operations/shared/common.h"
#include "api/operations/shared/requester.h"
#include "api/percent_encoding.h"
#include "api/regions/restore_grant.h"
#include "api/registry/registered_operation.h"
#include "model/assert.h"
#include "model/text.h"
#include "net/gateway/dispatch_json.h"
#include "net/gateway/gateway_access.h"
#include "net/gateway/guarded_streams.h"
#include "net/gateway/live_tail.h"
#include "net/gateway/readable_groups.h"
#include "net/gateway/region_gate.h"
#include "net/gateway/request_kinds.h"
#include "net/gateway/request_log.h"
#include "net/gateway/shed_error.h"
#include "net/http/body_memory.h"
#include "net/http/query_string.h"
#include "net/http/wrong_port.h"
#include "os/wall_clock.h"

namespace stator::net {
namespace {

using std::chrono::steady_clock;

constexpr std::string_view kTailPath = "/streams/";
// Larger bodies are parsed and authorized on the side thread.
constexpr size_t kShortBodyBytes = 16 * 1024;
constexpr size_t kUnknownCallBytesMax = 64 * 1024;  // that are checked for their syntax

// A packed body may be a thousand times as large as it looks.
bool is_long_request(const HttpRequest& request) {
  return request.method == Method::kPost && (request.body.size() > kShortBodyBytes || request.header("content-encoding"));
}

// A client that has given up on a write may have sent newer ones to other nodes since, which this one must not undo.
std::optional<api::Error> refuse_if_stale(Exchange& exchange) {
  constexpr std::chrono::seconds kWriteAgeMax{5};
  os::RequestTrace& trace = *exchange.trace();
  const os::WorkTicket ticket{.deadline = trace.start() + kWriteAgeMax, .trace = exchange.trace()};
  const model::ShedReason reason = ticket.reason_to_drop(steady_clock::now());
  if (reason == model::ShedReason::kNone) return std::nullopt;
  trace.set_shed(reason);
  return shed_error(reason, {});
}

}  // namespace

Gateway::Gateway(GatewayOptions options, Dispatcher& dispatcher, monitoring::Metrics& metrics)
    : options_(std::move(options)),
      dispatcher_(dispatcher),
      operations_(options_, metrics),
      metrics_(options_, metrics),
      parser_(options_),
      responder_(options_, metrics_),
      calls_(options_, dispatcher, responder_, metrics_),
      tails_(options_.threads()) {
  STATOR_ASSERT(options_.workers >= 1, "as many as the server has threads");
}

Gateway::~Gateway() = default;

void Gateway::handle(Exchange exchange) {
  try {
    if (is_long_request(exchange.request()) && !exchange.is_aside())
      return exchange.move_aside([this](Exchange moved) { handle(std::move(moved)); });
    if (!needs_catching_up(exchange.request())) return route(std::move(exchange));
    catch_up(std::move(exchange), [this](Exchange back) { route(std::move(back)); });
  } catch (const std::exception& exception) {
    metrics_.record_exception(exception);
  }
}

bool Gateway::needs_catching_up(const HttpRequest& request) const {
  AccessGuard* guard = options_.guard;
  if (guard == nullptr || !guard->needs_lease()) return false;
  const bool is_call = request.method == Method::kPost || request.target().starts_with(kTailPath);
  return is_call && (!guard->has_published() || !guard->lease().valid(MetadataLease::Clock::now()));
}

// Goes on, on the same io thread, once this node has group 0's newest state.
void Gateway::catch_up(Exchange exchange, UniqueFunction<void(Exchange)> then) {
  auto renewed = [this, exchange = std::move(exchange), then = std::move(then)](api::Result<void> result) mutable {
    exchange.resume([this, then = std::move(then), result = std::move(result)](Exchange back) mutable {
      try {
        // After a start, the guard gets its first state a moment after the node has caught up.
        if (result && !options_.guard->has_published()) return catch_up(std::move(back), std::move(then));
        if (result) return then(std::move(back));
        const auto why =
            api::service_unavailable("This node cannot confirm that it knows the newest users, policies and keys", 100);
        const ServedOperation* served = operations_.find(back.request().header("x-amz-target").value_or("")).served;
        // A node that has never had the state says better itself what is missing.
        responder_.error(std::move(back), served, options_.guard->has_published() ? why.error : result.error());
      } catch (const std::exception& exception) {
        metrics_.record_exception(exception);
      }
    });
  };
  options_.guard->lease().renew(MetadataLease::Clock::now(), std::move(renewed));
}

void Gateway::route(Exchange exchange) {
  STATOR_ASSERT(exchange.worker() < options_.threads(), "GatewayOptions::workers is the server's number of threads");
  const HttpRequest& request = exchange.request();
  const bool is_tail = request.method == Method::kGet && request.target().starts_with(kTailPath);
  // Any other GET is a health check, which reveals no data.
  if (is_tail || request.method == Method::kPost || request.method == Method::kOptions) {
    if (const auto refusal = refuse_foreign_page(request, options_.pages)) {
      const ServedOperation* served = operations_.find(request.header("x-amz-target").value_or("")).served;
      return responder_.error(std::move(exchange), served, *refusal);
    }
  }
  if (request.method == Method::kOptions) return responder_.preflight(std::move(exchange));
  // Hardly any path is looked at, as at the service: an endpoint may have one, and "is it there" is asked as GET /ping.
  if (request.method == Method::kPost) {
    if (request.header("x-amz-target")) return handle_call(std::move(exchange));
    if (auto referral = refer_to_admin_port(request, options_.pages.console.port))
      return responder_.send(std::move(exchange), std::move(*referral));
    if (options_.guard != nullptr && is_sts_call(request)) {
      auto response = serve_sts_call(*options_.guard, request, parser_.region_of(request), responder_.ids(exchange.worker()));
      return responder_.send(std::move(exchange), std::move(response));
    }
    if (request.body.empty() || is_json(request)) return respond_unknown(std::move(exchange), api::unknown_operation().error);
  }
  if (is_tail) return tail(std::move(exchange));
  if (request.method == Method::kGet || request.method == Method::kHead) {
    if (auto referral = refer_to_admin_port(request, options_.pages.console.port))
      return responder_.send(std::move(exchange), std::move(*referral));
    const std::optional<uint16_t> probed = options_.probe ? options_.probe(request) : std::nullopt;
    const bool healthy = probed ? *probed == 200 : !options_.healthy || options_.healthy();
    std::string body = healthy ? "healthy: " : "unhealthy: ";
    body += request.header("host").value_or(kGatewayDefaultHost);
    body += ' ';  // as the service says it
    return responder_.plain(std::move(exchange), probed.value_or(healthy ? 200 : 503), std::move(body));
  }
  responder_.plain(std::move(exchange), 404, "<UnknownOperationException/>\n");
}

// A table's stream, live (live_tail.h).
void Gateway::tail(Exchange exchange) {
  const HttpRequest& request = exchange.request();
  const std::string_view target = request.target().substr(kTailPath.size());
  const size_t question = std::min(target.find('?'), target.size());
  const std::string given = api::percent_decoded(target.substr(0, question));
  const api::ArnWatch arns;
  const std::string table = api::table_name_of(given).value_or(given);  // the tail refuses what is no name
  if (const auto local = parser_.check_arns_are_local(arns); !local)
    return responder_.error(std::move(exchange), nullptr, local.error());
  if (const std::string other = options_.regions ? options_.regions->destination(request) : ""; !other.empty()) {
    const std::string why = "A live tail is not forwarded to another region: open it at the endpoint of " + other;
    return responder_.error(std::move(exchange), nullptr, api::validation_error(why).error);
  }
  const auto guarded = authorize_tail(exchange, table);
  if (!guarded) return responder_.error(std::move(exchange), nullptr, guarded.error());
  const auto last = request.header("last-event-id");
  const std::string from = last ? std::string(*last) : query_parameter(target.substr(question), "from");
  auto start = parse_tail_start(from.empty() ? "latest" : from, model::Stamp{os::system_clock_micros()});
  if (!start) {
    return responder_.error(std::move(exchange), nullptr,
                            api::validation_error("from is none of latest, trim_horizon, a time and an event's id").error);
  }
  HttpResponse headers;
  responder_.add_cors(exchange, headers);
  const size_t worker = exchange.worker();
  const std::string region(parser_.region_of(request));
  // Answers keep the tail alive, and it keeps its dispatcher alive.
  const std::shared_ptr<LiveTail> tail(
      new LiveTail(*guarded ? **guarded : dispatcher_, region, table, std::move(*start), headers.headers),
      [kept = *guarded](LiveTail* ended) { delete ended; });
  tails_[worker].push_back(tail);
  tail->begin(std::move(exchange));
}

// Browsers can send no headers of their own there: they take a presigned address.
api::Result<std::shared_ptr<Dispatcher>> Gateway::authorize_tail(Exchange& exchange, std::string_view table) {
  const auto caller = identify_sender(options_.guard, exchange.request(), "dynamodb");
  if (!caller) return api::Failure(caller.error());
  if (!*caller) return std::shared_ptr<Dispatcher>();
  exchange.user() = (*caller)->arn;
  const access::Circumstances circumstances = circumstances_of_call(exchange.request(), parser_.region_of(exchange.request()));
  api::Request request;
  request.table_name = table;
  // This refuses early and writes the log. GuardedStreams checks each read, so the node need not catch up first.
  const auto may = options_.guard->authorize(**caller, api::kLiveTailRoute.rule, request, circumstances, true);
  if (!may) return api::Failure(may.error());
  return std::shared_ptr<Dispatcher>(
      std::make_shared<GuardedStreams>(dispatcher_, *options_.guard, access::Requester(**caller, circumstances)));
}

// A call of no operation that there is. A body that is no JSON is told first (dynalite's test/connection.js, which runs against
// the service too).
void Gateway::respond_unknown(Exchange exchange, api::Error error) {
  const HttpRequest& request = exchange.request();
  // Neither a packed one nor a large one is looked at: reading it takes memory (body_parser.h).
  if (!request.body.empty() && request.body.size() <= kUnknownCallBytesMax && !request.header("content-encoding")) {
    if (auto syntax = parser_.find_syntax_error(exchange)) error = std::move(*syntax);
  }
  responder_.error(std::move(exchange), nullptr, std::move(error));
}

void Gateway::handle_call(Exchange exchange) {
  const auto start = steady_clock::now();
  const auto target = operations_.find(*exchange.request().header("x-amz-target"));
  if (!target.served) return respond_unknown(std::move(exchange), *target.unknown);
  const ServedOperation& served = *target.served;
  const bool may_forward = options_.regions != nullptr && (options_.guard == nullptr || !options_.guard->is_too_weak());
  if (const std::string region = may_forward ? options_.regions->destination(exchange.request()) : ""; !region.empty()) {
    if (const auto stale = refuse_if_stale(exchange))
      return responder_.error(std::move(exchange), &served, *stale);
    return options_.regions->forward(std::move(exchange), region, [this, &served](Exchange back, const api::Error& error) {
      responder_.error(std::move(back), &served, error);
    });
  }
  const auto caller = identify_sender(options_.guard, exchange.request(), target.service);  // by the body as it came
  if (!caller && caller.error().code == access::kExpiredToken) return responder_.expired_token(std::move(exchange), served);
  if (!caller) return responder_.error(std::move(exchange), &served, caller.error());
  if (*caller) exchange.user() = (*caller)->arn;
  if (auto unpacked = BodyParser::unpack_body(exchange); !unpacked)
    return responder_.error(std::move(exchange), &served, unpacked.error());
  auto request = parser_.parse_from_client(exchange, served);
  if (!request) return responder_.error(std::move(exchange), &served, request.error());
  if (!*caller) return execute(std::move(exchange), served, std::move(request).value(), start, nullptr);
  authorize_and_execute(std::move(exchange), served, *caller, std::move(request).value(), start, false);
}

void Gateway::authorize_and_execute(Exchange exchange, const ServedOperation& served, AccessGuard::CallerPtr caller,
                                    api::RequestPtr request, std::chrono::steady_clock::time_point start, bool caught_up) {
  if (served.rule == nullptr) return responder_.error(std::move(exchange), &served, api::unknown_operation().error);
  const access::Circumstances circumstances = circumstances_of_call(exchange.request(), request->region);
  auto tables = options_.guard->authorize(*caller, *served.rule, *request, circumstances, caught_up, exchange.request().body);
  if (!tables) return responder_.error(std::move(exchange), &served, tables.error(), request.get());
  if (!*tables) {
    return catch_up(std::move(exchange), [this, &served, caller, request, start](Exchange back) {
      authorize_and_execute(std::move(back), served, caller, request, start, true);
    });
  }
  if (served.rule->resources.lasting) {
    api::json::prepend_member(api::kRequesterMember, access::encode_requester(access::Requester(*caller, circumstances)),
                              exchange.request().body);
    api::json::prepend_member(api::kAuthorField, api::kUserAuthor, exchange.request().body);
    auto signed_for = parser_.parse(exchange, served);
    if (!signed_for) return responder_.error(std::move(exchange), &served, signed_for.error());
    request = std::move(*signed_for);
  }
  request = options_.guard->restrict_answer(*caller, std::move(request), circumstances);
  if (!access::lists_groups(*request)) return execute(std::move(exchange), served, std::move(request), start, std::move(*tables));
  ReadableGroups filter(dispatcher_, *options_.guard, access::Requester(*caller, circumstances));
  execute(std::move(exchange), served, std::move(request), start, std::move(*tables), &filter);
}

CallContext Gateway::context(Exchange& exchange, steady_clock::time_point start) {
  HttpRequest& request = exchange.request();
  CallContext out;
  out.deadline = start + options_.request_deadline;
  out.trace = exchange.trace();
  const Attempt attempt = attempt_of(request);
  out.client_retry_id = !attempt.invocation_id.empty();
  if (out.client_retry_id) {
    out.repeated = attempt.is_retry();
    out.attempt = attempt.number;
    const CredentialScope scope =
        credential_scope(request.header("authorization").value_or(std::string_view()));
    out.request_id =
        RequestIds::of_client(attempt.invocation_id, scope.access_key,
                              request.header("x-amz-target").value_or(std::string_view()), request.body);
  } else {
    out.request_id = responder_.ids(exchange.worker()).next();
    out.attempt = 1;
  }
  return out;
}

void Gateway::execute(Exchange exchange, const ServedOperation& served, api::RequestPtr request, steady_clock::time_point start,
                      AccessGuard::TablesPtr authorized_tables, Dispatcher* filter) {
  if (served.operation->kind() == api::OperationKind::kStatic) {
    const auto answer = static_cast<const api::StaticOperation&>(*served.operation).answer(*request);
    if (!answer) return responder_.error(std::move(exchange), &served, answer.error(), request.get());
    return responder_.answer(std::move(exchange), served, *request, *answer, start);
  }
  if (const auto tags = access::check_client_tags(*request); !tags)
    return responder_.error(std::move(exchange), &served, tags.error(), request.get());
  if (options_.regions != nullptr) {
    if (options_.regions->is_between_regions(exchange.request(), *request))
      return restore_between_regions(std::move(exchange), served, std::move(request), start);
    const auto allowed = options_.regions->check_scope(exchange.request(), *request);
    if (!allowed) return responder_.error(std::move(exchange), &served, allowed.error(), request.get());
  }
  if (const auto stale = is_read(*request) ? std::nullopt : refuse_if_stale(exchange))
    return responder_.error(std::move(exchange), &served, *stale, request.get());
  CallContext context = this->context(exchange, start);
  context.authorized_tables = std::move(authorized_tables);
  std::string& body = exchange.request().body;
  const bool keeps_body = options_.explains_requests && body.size() <= kExplainedBodyBytesMax;
  if (needs_body(dispatcher_, *served.operation)) {
    if (keeps_body) exchange.charge_always(body.size());
    context.body = std::make_shared<const std::string>(keeps_body ? std::string(body) : std::move(body));
  } else if (!keeps_body && body.size() > kCostedBodyBytes) {
    exchange.give_back(body.size());  // the parser counted the typed request, which holds all that is needed
    free_body(body);
  }
  if (!keeps_body) body.clear();  // a small one stays charged, and its memory serves the next request
  calls_.dispatch(std::move(exchange), served, std::move(request), std::move(context), start, filter);
}

// Restores from another region (api/regions/restore_grant.h). The target region authorizes the client's request and sends it to
// the source region, which authorizes it too, and answers with a description of the source instead of restoring it.
void Gateway::restore_between_regions(Exchange exchange, const ServedOperation& served, api::RequestPtr request,
                                      std::chrono::steady_clock::time_point start) {
  // The internal operation takes the place of the client's, and its answer is written as that one's.
  const auto run = [this, &served, request, start](Exchange asked, const api::Operation& operation, const std::string& peer,
                                                   std::string_view source) {
    auto internal = api::region_restore_call(operation, *request, asked.request().body, options_.regions->region(), peer, source);
    execute(std::move(asked), served, std::move(internal.request), start, nullptr);
  };
  if (const std::string target(RegionGate::restoring_region(exchange.request())); !target.empty())
    return run(std::move(exchange), api::kGrantRestore, target, {});

  const std::string source(request->restore_source_region());
  const auto granted = [run, source](Exchange back, const std::string& answer) {
    run(std::move(back), api::kRestoreFromRegion, source, answer);
  };
  const auto failed = [this, &served](Exchange back, const api::Error& error) {
    responder_.error(std::move(back), &served, error);
  };

  // The source checks the signature of the body as it was sent, and that has been replaced by what it holds.
  const std::string_view encoding = exchange.request().header("content-encoding").value_or("");
  if (!encoding.empty() && !model::equals_ignoring_case(encoding, "identity"))
    return failed(std::move(exchange), api::validation_error("A restore from another region cannot be compressed").error);

  // The source keeps a limited number of grants, so it is not asked again for a table that exists.
  const auto check = api::region_restore_call(api::kRestoreFromRegion, *request, exchange.request().body, {}, source);
  CallContext call;
  call.deadline = start + options_.request_deadline;
  call.request_id = responder_.ids(exchange.worker()).next();
  auto checked = [this, exchange = std::move(exchange), source, granted, failed](api::Result<api::Answer> result) mutable {
    exchange.resume([this, source, granted, failed, result = std::move(result)](Exchange back) {
      if (!result) return failed(std::move(back), result.error());
      options_.regions->ask_for_source(std::move(back), source, granted, failed);
    });
  };
  dispatch_typed(dispatcher_, check, std::move(call), std::move(checked));
}

void Gateway::tick(size_t worker, steady_clock::time_point now) {
  std::erase_if(tails_[worker], [&](const auto& tail) { return !tail->tick(now); });
  if (options_.request_log != nullptr) options_.request_log->tick(now);
  calls_.expire(worker, now);
}

}  // namespace stator::net
