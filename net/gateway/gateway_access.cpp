// What the gateway asks the guard (access_guard.h): who sent a request, and whether he may. Beside it STS, whose calls come to
// the same port.
#include <algorithm>

#include "api/access/session.h"
#include "api/json_edit.h"
#include "api/operations/shared/requester.h"
#include "api/registry/registered_operation.h"
#include "model/text.h"
#include "net/gateway/gateway.h"
#include "net/gateway/gateway_call.h"
#include "net/gateway/guarded_streams.h"
#include "net/http/source_header.h"
#include "os/wall_clock.h"

namespace stator::net {
namespace {

constexpr std::string_view kForm = "application/x-www-form-urlencoded";
constexpr size_t kFormBytesMax = 64 * 1024;

int64_t now_seconds() { return static_cast<int64_t>(os::system_clock_micros() / 1'000'000); }

// The headers that a signature speaks of: those that say who signed, and those that he signed. Of one that came twice the first,
// which is the one that everybody here reads.
class SignedParts {
 public:
  explicit SignedParts(const HttpRequest& request) : request_(request) {
    for (const char* name : {"authorization", "x-amz-date", "date", "x-amz-target", "x-amz-security-token"}) add(name);
    const size_t question = std::min(request.target().find('?'), request.target().size());
    for (auto& [name, value] : access::read_query(request.target().substr(std::min(question + 1, request.target().size())))) {
      if (name == "X-Amz-SignedHeaders") presigned_ = std::move(value);
    }
    add_all(presigned_);
    constexpr std::string_view kSigned = "SignedHeaders=";
    const std::string_view authorization = request.header("authorization").value_or(std::string_view());
    const size_t at = authorization.find(kSigned);
    if (at == std::string_view::npos) return;
    const std::string_view names = authorization.substr(at + kSigned.size());
    add_all(names.substr(0, names.find_first_of(", \t")));
  }
  SignedParts(const SignedParts&) = delete;
  const std::vector<access::HeaderView>& headers() const { return headers_; }

 private:
  void add(std::string_view name) {
    const auto value = request_.header(name);
    const bool known =
        std::ranges::any_of(headers_, [&](const auto& one) { return model::equals_ignoring_case(one.first, name); });
    if (value && !known) headers_.emplace_back(name, *value);
  }
  void add_all(std::string_view names) {
    while (!names.empty()) {
      const std::string_view name = names.substr(0, names.find(';'));
      names.remove_prefix(std::min(name.size() + 1, names.size()));
      add(name);
    }
  }

  const HttpRequest& request_;
  std::string presigned_;
  std::vector<access::HeaderView> headers_;
};

std::string_view source_of(const HttpRequest& request) { return request.header(kSourceHeader).value_or(std::string_view()); }

access::Circumstances circumstances_of(const HttpRequest& request, std::string_view region) {
  return {source_of(request), request.header("user-agent").value_or(std::string_view()), region, now_seconds(),
          request.header(kSecureHeader).has_value()};
}

// STS names its requests so.
std::string as_uuid(std::string text) {
  for (const size_t at : {8, 13, 18, 23}) text.insert(at, "-");
  return text.substr(0, 36);
}

}  // namespace

api::Result<AccessGuard::CallerPtr> Gateway::identify(Exchange& exchange, std::string_view service) {
  AccessGuard* guard = options_.guard;
  if (guard == nullptr) return AccessGuard::CallerPtr();
  if (auto enough = guard->check_protections(); !enough) return api::Failure(std::move(enough).error());
  if (!guard->required()) return AccessGuard::CallerPtr();
  const HttpRequest& request = exchange.request();
  constexpr std::string_view kMethods[] = {"GET", "HEAD", "POST", "OPTIONS", ""};
  const SignedParts parts(request);
  return guard->identify({kMethods[static_cast<size_t>(request.method)], request.target(), parts.headers(), request.body},
                         service, source_of(request), now_seconds());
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
        const Served* served = find_target(back.request().header("x-amz-target").value_or("")).served;
        // A node that has never had the state says better itself what is missing.
        respond_error(std::move(back), served, options_.guard->has_published() ? why.error : result.error());
      } catch (const std::exception&) {
        count_error(nullptr, api::Error{});  // as in handle()
      }
    });
  };
  options_.guard->lease().renew(MetadataLease::Clock::now(), std::move(renewed));
}

void Gateway::authorize_and_execute(Exchange exchange, const Served& served, AccessGuard::CallerPtr caller,
                                    api::RequestPtr request, std::chrono::steady_clock::time_point start, bool caught_up) {
  if (served.rule == nullptr) return respond_error(std::move(exchange), &served, api::unknown_operation().error);
  const access::Circumstances circumstances = circumstances_of(exchange.request(), request->region);
  auto tables = options_.guard->authorize(*caller, *served.rule, *request, circumstances, caught_up, exchange.request().body);
  if (!tables) return respond_error(std::move(exchange), &served, tables.error(), request.get());
  if (!*tables) {
    return catch_up(std::move(exchange), [this, &served, caller, request, start](Exchange back) {
      authorize_and_execute(std::move(back), served, caller, request, start, true);
    });
  }
  if (served.rule->resources.lasting) {
    api::json::prepend_member(api::kRequesterMember, access::encode_requester(access::Requester(*caller, circumstances)),
                              exchange.request().body);
    auto signed_for = parse(exchange, served);
    if (!signed_for) return respond_error(std::move(exchange), &served, signed_for.error());
    request = std::move(*signed_for);
  }
  request = options_.guard->restrict_answer(*caller, std::move(request), circumstances);
  execute(std::move(exchange), served, std::move(request), start, std::move(*tables));
}

// Browsers can send no headers of their own there: they take a presigned address.
api::Result<std::shared_ptr<Dispatcher>> Gateway::authorize_tail(Exchange& exchange, std::string_view table) {
  const auto caller = identify(exchange, "dynamodb");
  if (!caller) return api::Failure(caller.error());
  if (!*caller) return std::shared_ptr<Dispatcher>();
  exchange.user() = (*caller)->arn;
  const access::Circumstances circumstances = circumstances_of(exchange.request(), region_of(exchange.request()));
  api::Request request;
  request.table_name = table;
  // This refuses early and writes the log. GuardedStreams checks each read, so the node need not catch up first.
  const auto may = options_.guard->authorize(**caller, api::kLiveTailRoute.rule, request, circumstances, true);
  if (!may) return api::Failure(may.error());
  return std::shared_ptr<Dispatcher>(
      std::make_shared<GuardedStreams>(dispatcher_, *options_.guard, access::Requester(**caller, circumstances)));
}

// By this name SDKs know that they need new keys.
void Gateway::refuse_expired(Exchange exchange, const Served& served) {
  HttpResponse response;
  response.status = 400;
  response.content_type = "application/x-amz-json-1.0";
  response.body = R"({"__type":"com.amazon.coral.service#ExpiredTokenException","message":")" +
                  access::expired_session_token().error.message + "\"}";
  send(std::move(exchange), std::move(response),
       Outcome{.operation = served.operation->name(), .error = "ExpiredTokenException", .failed = true});
}

bool Gateway::is_sts(const HttpRequest& request) const {
  const std::string_view type = request.header("content-type").value_or(std::string_view());
  return options_.guard != nullptr && request.body.size() <= kFormBytesMax && request.body.find("Action=") != std::string::npos &&
         model::equals_ignoring_case(type.substr(0, kForm.size()), kForm);
}

void Gateway::answer_sts(Exchange exchange) {
  RequestIds& ids = workers_[exchange.worker()]->ids;
  const std::string id = as_uuid(ids.next_text());
  const auto caller = identify(exchange, "sts");
  access::StsAnswer answer;
  if (!caller) {
    answer = access::refuse_sts(caller.error(), id);
  } else {
    const HttpRequest& request = exchange.request();
    const bool open = !*caller;
    const AccessGuard::CallerPtr who = open ? AccessGuard::anybody() : *caller;
    const access::Circumstances circumstances = circumstances_of(request, region_of(request));
    answer = options_.guard->answer_sts({request.body, id, ids.next_text(), open}, *who, circumstances);
  }
  HttpResponse response;
  response.status = answer.status;
  response.content_type = "text/xml";
  response.body = std::move(answer.body);
  send(std::move(exchange), std::move(response));
}

}  // namespace stator::net
