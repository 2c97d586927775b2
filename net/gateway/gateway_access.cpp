// Reads signatures and the circumstances of requests.
#include "net/gateway/gateway_access.h"

#include <algorithm>

#include "api/access/session.h"
#include "api/registry/internal_operations.h"
#include "model/outside_text.h"
#include "model/text.h"
#include "monitoring/log_limiter.h"
#include "net/http/source_header.h"
#include "os/wall_clock.h"

namespace stator::net {
namespace {

constexpr std::string_view kForm = "application/x-www-form-urlencoded";
constexpr size_t kFormBytesMax = 64 * 1024;
constexpr size_t kLoggedOriginBytesMax = 256;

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

// STS names its requests so.
std::string as_uuid(std::string text) {
  for (const size_t at : {8, 13, 18, 23}) text.insert(at, "-");
  return text.substr(0, 36);
}

}  // namespace

api::Result<AccessGuard::CallerPtr> identify_sender(AccessGuard* guard, const HttpRequest& request, std::string_view service) {
  if (guard == nullptr) return AccessGuard::CallerPtr();
  if (auto enough = guard->check_protections(); !enough) return api::Failure(std::move(enough).error());
  if (!guard->required()) return AccessGuard::CallerPtr();
  constexpr std::string_view kMethods[] = {"GET", "HEAD", "POST", "OPTIONS", ""};
  const SignedParts parts(request);
  return guard->identify({kMethods[static_cast<size_t>(request.method)], request.target(), parts.headers(), request.body},
                         service, source_of(request), now_seconds());
}

access::Circumstances circumstances_of_call(const HttpRequest& request, std::string_view region) {
  return {source_of(request), request.header("user-agent").value_or(std::string_view()), region, now_seconds(),
          request.header(kSecureHeader).has_value()};
}

std::optional<api::Error> refuse_foreign_page(const HttpRequest& request, const PageRules& pages) {
  if (pages.trusts(request)) return std::nullopt;
  if (pages.admits(request) && !request.header("x-amz-target").value_or("").starts_with(api::kOwnTargetPrefix))
    return std::nullopt;
  // The browser hides the response from the page, so its developer can find the remedy only here.
  static monitoring::LogLimiter limiter;
  if (const auto omitted = limiter.admit({})) {
    const std::string_view page = request.header("origin").value_or(request.header("host").value_or(""));
    spdlog::warn("a web page was refused, because --cors does not name its origin omitted={} page={}", *omitted,
                 model::log_only(fmt::format("{:?}", page.substr(0, kLoggedOriginBytesMax))));
  }
  return api::Error{api::ErrorCode::kAccessDenied, "A web page may call this operation only if --cors names its origin", {}, 0};
}

bool is_sts_call(const HttpRequest& request) {
  const std::string_view type = request.header("content-type").value_or(std::string_view());
  return request.body.size() <= kFormBytesMax && request.body.find("Action=") != std::string::npos &&
         model::equals_ignoring_case(type.substr(0, kForm.size()), kForm);
}

HttpResponse serve_sts_call(AccessGuard& guard, const HttpRequest& request, std::string_view region, RequestIds& ids) {
  const std::string id = as_uuid(ids.next_text());
  const auto caller = identify_sender(&guard, request, "sts");
  access::StsAnswer answer;
  if (!caller) {
    answer = access::refuse_sts(caller.error(), id);
  } else {
    const bool open = !*caller;
    const AccessGuard::CallerPtr who = open ? AccessGuard::anybody() : *caller;
    const access::Circumstances circumstances = circumstances_of_call(request, region);
    answer = guard.answer_sts({request.body, id, ids.next_text(), open}, *who, circumstances);
  }
  HttpResponse response;
  response.status = answer.status;
  response.content_type = "text/xml";
  response.body = std::move(answer.body);
  return response;
}

}  // namespace stator::net
