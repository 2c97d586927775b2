// Signatures against keys, requests against policies, and an event for the audit log.
#include "net/gateway/access_guard.h"

#include <algorithm>
#include <optional>

#include "api/access/session.h"
#include "api/internal/trigger_operations.h"
#include "net/gateway/audited_options.h"
#include "os/wall_clock.h"

namespace stator::net {
namespace {

constexpr size_t kSignersMax = 10'000;

// The operation that a request names, before anything of it is parsed.
std::string claimed_action(const access::ReceivedRequest& request, std::string_view service) {
  std::string action = std::string(service) + ":";
  for (const auto& [name, value] : request.headers) {
    if (name == "x-amz-target") return action.append(value.substr(value.rfind('.') + 1));
  }
  return action + (service == "dynamodb" ? "GetRecords" : "*");  // the live tail, or STS
}

// People swap their key's id and its secret. So an unknown id is logged only if it has the form of one, which no secret has.
std::string_view loggable_key_id(const access::Directory& directory, std::string_view claimed) {
  constexpr size_t kKeyIdBytes = 20;
  const bool has_form = claimed.size() == kKeyIdBytes && (claimed.starts_with("AKIA") || claimed.starts_with("ASIA"));
  return has_form || directory.find_key(claimed) != nullptr ? claimed : "(malformed)";
}

std::string signer_name(const access::SignatureClaim& claim) {
  std::string name = claim.access_key;
  name.append("/").append(claim.scope.time, 0, 8).append("/").append(claim.scope.region).append("/").append(claim.scope.service);
  return name;
}

// Group 0 has the tables with their settings, policies, backups and jobs. The live tail has no operation.
bool changes_metadata(const api::Operation* operation) {
  return operation != nullptr && operation->kind() == api::OperationKind::kTables &&
         static_cast<const api::TableOperation*>(operation)->writes();
}

}  // namespace

AccessGuard::CallerPtr AccessGuard::anybody() {
  static const CallerPtr caller = [] {
    auto identity = std::make_shared<access::Identity>();
    identity->name = access::kRootUser;
    identity->id = access::kAccount;
    identity->arn = "arn:aws:iam::" + std::string(access::kAccount) + ":root";
    identity->root = true;
    auto out = std::make_shared<access::Caller>();
    out->arn = identity->arn;
    out->user_id = identity->id;
    out->identity = std::move(identity);
    return out;
  }();
  return caller;
}

void AccessGuard::publish(DirectoryPtr directory, TablesPtr tables) {
  tables->list_documents(model::DocumentKind::kEncryptionKey, {}, [this](const std::string&, const std::string&) {
    has_table_keys_ = true;
    return false;
  });
  known_.store(std::make_shared<const Known>(Known{std::move(directory), std::move(tables)}));
  published_ = true;
}

void AccessGuard::set_too_weak(std::string why) {
  const os::MutexLock lock(mutex_);
  too_weak_ = !why.empty();
  why_too_weak_ = std::move(why);
}

api::Result<void> AccessGuard::check_protections() {
  if (!too_weak_) return {};
  const os::MutexLock lock(mutex_);
  if (why_too_weak_.empty()) return {};
  return api::service_unavailable(why_too_weak_, 1'000);
}

std::shared_ptr<const AccessGuard::Known> AccessGuard::known() const { return known_.load(); }

AccessGuard::TablesPtr AccessGuard::tables() const {
  const auto now = known();
  return now ? now->tables : nullptr;
}

AccessGuard::DirectoryPtr AccessGuard::directory() const {
  const auto now = known();
  return now ? now->directory : nullptr;
}

api::Result<std::shared_ptr<const AccessGuard::Signer>> AccessGuard::new_signer(const access::SignatureClaim& claim,
                                                                                const Known& known) {
  const access::Directory& directory = *known.directory;
  const auto signer = [&](const std::string& secret, access::Caller caller) {
    caller.access_key = claim.access_key;
    const int64_t expires = caller.origin.expires;
    return std::make_shared<const Signer>(Signer{api::signing_key(secret, claim.scope),
                                                 std::make_shared<const access::Caller>(std::move(caller)), claim.session_token,
                                                 expires});
  };
  // The credentials may well be valid, so the client gets an error that it retries, and may reach a node with the right key.
  const access::Directory::Key* key = directory.find_key(claim.access_key);
  const bool unopened_key = key != nullptr && key->secret.empty() && !key->disabled;
  if (claim.session_token.empty() ? unopened_key : directory.has_unopened_session_key())
    return api::service_unavailable("This node cannot check the signature: it lacks the master key of the users' secrets", 100);
  if (claim.session_token.empty()) {
    auto caller = access::caller_of_key(directory, claim.access_key);
    if (!caller) return access::unknown_access_key();
    return signer(directory.find_key(claim.access_key)->secret, std::move(*caller));
  }
  const auto session = access::recognise(claim.session_token, directory.session_key());
  if (!session || session->key.access_key != claim.access_key) return access::invalid_session_token();
  auto caller = access::caller_of_session(directory, session->session);
  if (!caller) return access::invalid_session_token();
  return signer(session->key.secret_key, std::move(*caller));
}

api::Result<std::shared_ptr<const AccessGuard::Signer>> AccessGuard::signer_of(const access::SignatureClaim& claim,
                                                                               const Known& known) {
  const std::string name = signer_name(claim);
  {
    const os::MutexLock lock(mutex_);
    if (signers_of_ != known.directory) signers_.clear();
    signers_of_ = known.directory;
    const auto found = signers_.find(name);
    if (found != signers_.end() && found->second->token == claim.session_token) return found->second;
  }
  auto signer = new_signer(claim, known);
  if (!signer) return signer;
  const os::MutexLock lock(mutex_);
  if (signers_of_ != known.directory) return signer;
  if (signers_.size() >= kSignersMax) signers_.clear();
  signers_[name] = *signer;
  return signer;
}

api::Result<AccessGuard::CallerPtr> AccessGuard::identify(const access::ReceivedRequest& request, std::string_view service,
                                                          std::string_view source, int64_t now) {
  const auto known = this->known();
  if (!known || !known->directory) return api::service_unavailable("This node does not know the users yet", 100);
  const auto refuse = [&](std::string_view who, const api::Error& error) {
    audit_.refused(
        monitoring::AuditLog::Refused::kStranger,
        {.key = who, .source = source, .action = claimed_action(request, service), .error = api::error_shape(error.code).name});
    return api::Failure(error);
  };
  const auto claim = access::read_signature(request, service, now);
  if (!claim) return refuse({}, claim.error());
  const auto signer = signer_of(*claim, *known);
  if (!signer) return refuse(loggable_key_id(*known->directory, claim->access_key), signer.error());
  if (!access::is_signed_with((*signer)->key, *claim, request))
    return refuse(claim->access_key, access::signature_mismatch().error);
  if ((*signer)->expires != 0 && (*signer)->expires <= now)
    return refuse(claim->access_key, access::expired_session_token().error);
  return (*signer)->caller;
}

api::Result<AccessGuard::TablesPtr> AccessGuard::authorize(const access::Caller& caller, const access::Rule& rule,
                                                           const api::Request& request,
                                                           const access::Circumstances& circumstances, bool caught_up,
                                                           std::string_view body) {
  const auto known = this->known();
  thread_local access::Demands demands;
  demands.clear();
  rule.resources.add_demands(rule, request, *known->tables, demands);
  if (!caught_up && lease_.attached()) {
    // Another node may just have created the table, with tags and a policy. Group 0's operations are executed on its newest
    // state.
    const auto unknown = [&](const access::Demand& demand) { return access::table_of(*known->tables, demand) == nullptr; };
    const api::OperationKind kind = request.operation->kind();
    if (kind == api::OperationKind::kTables || (kind != api::OperationKind::kStatic && std::ranges::any_of(demands, unknown)))
      return TablesPtr();
  }
  const bool is_change = audit_.wants_changes() && changes_metadata(request.operation);
  const std::string options = is_change ? audited_request_options(request.operation->input(), body) : std::string();
  auto may = access::authorize(*known->directory, *known->tables, caller, circumstances, demands, &request,
                               log_for(caller, circumstances.source, is_change ? &options : nullptr));
  if (!may) return api::Failure(std::move(may).error());
  return known->tables;
}

api::Result<AccessGuard::TablesPtr> AccessGuard::authorize_again(const access::Requester& requester,
                                                                 const access::Demands& demands) {
  const bool current = lease_.valid(MetadataLease::Clock::now());
  const auto known = this->known();
  if (!known || !current) return api::service_unavailable("This node does not know the newest users and policies yet", 100);
  const auto now = static_cast<int64_t>(os::system_clock_micros() / 1'000'000);
  const auto caller = requester.caller(*known->directory, now);
  if (!caller) {
    const access::Session& session = requester.session;
    const std::string who = session.role.empty() ? "user " + session.user : "role " + session.role;
    return api::Failure(
        api::Error{api::ErrorCode::kAccessDenied,
                   "The rights of " + who + " have ended: a user, role or key was disabled, removed or has expired", nullptr, 0});
  }
  auto may = access::authorize(*known->directory, *known->tables, *caller, requester.circumstances(now), demands, nullptr, {});
  if (!may) return api::Failure(std::move(may).error());
  return known->tables;
}

access::StsAnswer AccessGuard::answer_sts(const access::StsCall& call, const access::Caller& caller,
                                          const access::Circumstances& circumstances) {
  static const access::Directory nobody;
  const DirectoryPtr directory = this->directory();
  return access::answer_sts(call, directory ? *directory : nobody, caller, circumstances, log_for(caller, circumstances.source));
}

// A trigger's command and addresses hold secrets, so they are shown only to whoever could replace the trigger.
api::RequestPtr AccessGuard::restrict_answer(const access::Caller& caller, api::RequestPtr request,
                                             const access::Circumstances& circumstances) const {
  if (request->operation != &api::kListTriggers) return request;
  const auto known = this->known();
  auto restricted = std::make_shared<api::TriggerRequest>(static_cast<const api::TriggerRequest&>(*request));
  std::vector<std::string> tables = api::tables_with_triggers(*known->tables);
  std::erase_if(tables, [&](const std::string& table) {
    const access::Demands demands{{"dynamodb:CreateTrigger", table}, {"dynamodb:DeleteTrigger", table}};
    return !access::authorize(*known->directory, *known->tables, caller, circumstances, demands, nullptr, {});
  });
  restricted->tables_with_targets = std::move(tables);
  return restricted;
}

access::OnDecision AccessGuard::log_for(const access::Caller& caller, std::string_view source, const std::string* change) {
  if (!audit_.is_on() || !required_) return {};
  // One pointer: it needs no memory of its own.
  struct Line {
    monitoring::AuditLog& audit;
    const access::Caller& caller;
    std::string_view source;
    const std::string* change;
  };
  thread_local std::optional<Line> line;
  line.emplace(Line{audit_, caller, source, change});
  return [at = &*line](std::string_view action, std::string_view resource, const access::Decision& decision) {
    monitoring::AuditEvent event{at->caller.arn, at->caller.access_key, at->source, action, resource};
    if (decision.policy != nullptr) event.policy = *decision.policy;
    if (decision.statement != nullptr) event.statement = decision.statement->number;
    if (at->change != nullptr) event.options = *at->change;
    if (decision.allowed()) return at->change != nullptr ? at->audit.allowed_change(event) : at->audit.allowed(event);
    at->audit.refused(monitoring::AuditLog::Refused::kUser, event);
  };
}

}  // namespace stator::net
