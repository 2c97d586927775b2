// AccessGuard: who sent a request, and whether he may do what it asks for. It knows users and policies as group 0 has them
// (api/access/directory.h), and audits what it decided, for all ways in. Any thread.
//
//   request ─▶ identify(): its signature ─▶ Caller ─▶ authorize(): the policies ─▶ goes on
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>

#include "api/access/authorize.h"
#include "api/access/directory.h"
#include "api/access/identity.h"
#include "api/access/rule.h"
#include "api/access/signature_check.h"
#include "api/access/sts.h"
#include "api/error.h"
#include "api/operation.h"
#include "monitoring/audit_log.h"
#include "net/gateway/metadata_lease.h"
#include "os/mutex.h"

namespace stator::net {

class AccessGuard {
 public:
  using CallerPtr = std::shared_ptr<const access::Caller>;
  using DirectoryPtr = std::shared_ptr<const access::Directory>;
  using TablesPtr = std::shared_ptr<const api::TableView>;

  // Unless `required`, any credentials will do. `audit` outlives this.
  AccessGuard(bool required, monitoring::AuditLog& audit) : required_(required), audit_(audit) {}

  bool required() const { return required_; }
  monitoring::AuditLog& audit() { return audit_; }
  // `why`: the node has less protection than its cluster requires, and this tells clients so. Empty: it has enough.
  void set_too_weak(std::string why);
  bool is_too_weak() const { return too_weak_; }
  // ServiceUnavailable while it is too weak.
  api::Result<void> check_protections();
  bool has_published() const { return published_; }
  // What group 0 has now. One call at a time.
  void publish(DirectoryPtr directory, TablesPtr tables);
  // Null before the first publish().
  TablesPtr tables() const;
  MetadataLease& lease() { return lease_; }
  // Whether clients are served only within the lease: there are users or keys of tables, whose rights can be revoked, or
  // the node does not know yet what its cluster requires.
  bool needs_lease() const { return lease_.attached() && (required_ || has_table_keys_ || !published_); }
  // Null before the first publish().
  DirectoryPtr directory() const;

  // The service's error where the signature is not that of a key which may be used. `now`: seconds since 1970.
  api::Result<CallerPtr> identify(const access::ReceivedRequest& request, std::string_view service, std::string_view source,
                                  int64_t now);
  // Returns the tables that the decision holds for (CallContext::authorized_tables). Returns null, unless `caught_up`, where the
  // decision needs group 0's newest state: the caller renews the lease and asks again. `body` is for the audit log.
  api::Result<TablesPtr> authorize(const access::Caller& caller, const access::Rule& rule, const api::Request& request,
                                   const access::Circumstances& circumstances, bool caught_up, std::string_view body = {});
  // Whether the requester still has these rights. ServiceUnavailable where the lease has ended. Logs nothing, since it is asked
  // again and again.
  api::Result<TablesPtr> authorize_again(const access::Requester& requester, const access::Demands& demands);
  // `request` as far as the caller may see its answer. For most operations that is the request itself.
  api::RequestPtr restrict_answer(const access::Caller& caller, api::RequestPtr request,
                                  const access::Circumstances& circumstances) const;
  access::StsAnswer answer_sts(const access::StsCall& call, const access::Caller& caller,
                               const access::Circumstances& circumstances);
  // Who everybody is where credentials are not looked at.
  static CallerPtr anybody();

 private:
  struct Known {
    DirectoryPtr directory;
    TablesPtr tables;
  };
  // Who signs with a key on a day; made once, since most requests are of a few callers.
  struct Signer {
    api::SigningKey key{};
    CallerPtr caller;
    std::string token;
    int64_t expires = 0;  // 0: never
  };
  using Signers = std::unordered_map<std::string, std::shared_ptr<const Signer>>;

  api::Result<std::shared_ptr<const Signer>> signer_of(const access::SignatureClaim& claim, const Known& known);
  static api::Result<std::shared_ptr<const Signer>> new_signer(const access::SignatureClaim& claim, const Known& known);
  std::shared_ptr<const Known> known() const;
  // `change`: the options of a request that changes a table; null for other requests.
  access::OnDecision log_for(const access::Caller& caller, std::string_view source, const std::string* change = nullptr);

  const bool required_;
  monitoring::AuditLog& audit_;
  std::atomic<std::shared_ptr<const Known>> known_;
  MetadataLease lease_;
  std::atomic<bool> has_table_keys_{false};
  std::atomic<bool> published_{false};
  std::atomic<bool> too_weak_{false};

  os::Mutex mutex_;
  std::string why_too_weak_ GUARDED_BY(mutex_);
  Signers signers_ GUARDED_BY(mutex_);
  DirectoryPtr signers_of_ GUARDED_BY(mutex_);  // what they were made from
};

}  // namespace stator::net
