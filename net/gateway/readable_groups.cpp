// A page without a readable row is not returned: the Scan goes on behind it, until the request's deadline.
#include "net/gateway/readable_groups.h"

#include <map>

#include "api/access/group_demands.h"
#include "api/json_edit.h"
#include "api/operations/items/scan.h"

namespace stator::net {
namespace {

// Other nodes may be sent the body instead of the request. Of two fields with one name, the first counts.
CallContext with_start_key(CallContext context, const std::optional<model::Item>& key) {
  if (!context.body || !key) return context;
  std::string body;
  api::json::Writer out(body);
  out.begin_object().key("ExclusiveStartKey").item(*key);
  out.raw(api::json::members_of(*context.body));
  out.end_object();
  context.body = std::make_shared<const std::string>(std::move(body));
  return context;
}

}  // namespace

void ReadableGroups::execute(api::RequestPtr request, CallContext context, Done done) {
  if (guard_.authorize_again(*requester_, access::reaching_all_groups(*context.authorized_tables)))
    return node_.execute(std::move(request), std::move(context), std::move(done));
  context.batch = nullptr;  // later pages are asked for on other threads
  read_page(std::move(request), std::move(context), std::move(done));
}

void ReadableGroups::read_page(api::RequestPtr request, CallContext context, Done done) const {
  auto on_page = [self = *this, request, context, done = std::move(done)](api::Result<api::Answer> response) mutable {
    if (!response) return done(std::move(response));
    auto& page = std::get<api::PageAnswer>(*response);
    const auto can_end = self.filter_page(page);
    if (!can_end) return done(api::Failure(can_end.error()));
    if (*can_end) return done(std::move(response));
    auto next = std::make_shared<api::ScanRequest>(static_cast<const api::ScanRequest&>(*request));
    next->start_key = std::move(page.last_evaluated_key);
    if (context.trace) context.trace->results().release();
    self.read_page(std::move(next), std::move(context), std::move(done));
  };
  const std::optional<model::Item>& start = static_cast<const api::ScanRequest&>(*request).start_key;
  node_.execute(request, with_start_key(context, start), std::move(on_page));
}

api::Result<bool> ReadableGroups::filter_page(api::PageAnswer& page) const {
  const AccessGuard::TablesPtr tables = guard_.tables();
  std::map<std::string, bool> decisions;  // by group
  std::optional<api::Error> failure;
  const auto is_hidden = [&](const model::Item& row) {
    const model::AttributeValue* key = row.find("group");
    if (key == nullptr || key->as_s() == nullptr) return true;
    const auto [decision, is_new] = decisions.try_emplace(*key->as_s());
    if (!is_new) return decision->second;
    const auto may = guard_.authorize_again(*requester_, {access::reaching_group(*tables, decision->first)});
    if (!may && may.error().code != api::ErrorCode::kAccessDenied) failure = may.error();
    return decision->second = !may.ok();
  };
  std::erase_if(page.items, [&](const api::PageItem& item) { return is_hidden(api::unpacked(item)); });
  page.count = page.scanned_count = page.items.size();
  const bool ends_hidden = page.last_evaluated_key && is_hidden(*page.last_evaluated_key);
  if (failure) return api::Failure(std::move(*failure));
  if (!ends_hidden || page.items.empty()) return !ends_hidden;
  const model::Item last = api::unpacked(page.items.back());
  model::Item key;
  for (const auto& [name, value] : last) {
    if (page.last_evaluated_key->contains(name)) key.set(name, value);
  }
  page.last_evaluated_key = std::move(key);
  return true;
}

}  // namespace stator::net
