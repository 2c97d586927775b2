// One request for all commands: each looks at the members that it needs.
#include "api/access/command.h"

#include "api/internal/shapes.h"
#include "api/operations/shared/common.h"

namespace stator::api {
namespace {

constexpr Shape kTexts = list_of("Texts", kText);
constexpr Shape kFlag = boolean_of("Flag");
constexpr Shape kDays = integer_of("Days");
constexpr Member kAccessMembers[] = {
    {"Command", &kText, kRequired},
    {"Name", &kText},
    {"Owner", &kText},
    {"Id", &kText},
    {"Text", &kText},
    {"Sealed", &kText},
    {"SealedSessions", &kText},
    {"Action", &kText},
    {"Resource", &kText},
    {"Context", &kTexts},
    {"Region", &kText},
    {"Flag", &kFlag},
    {"Days", &kDays},
};

}  // namespace

constinit const Shape kAccessInput = structure_of("AccessInput", kAccessMembers);

Result<std::shared_ptr<Request>> read_access(const json::Value& body) {
  auto request = std::make_shared<AccessRequest>();
  const auto text = [&](std::string_view name) { return std::string(read_text(body, name).value_or("")); };
  request->command = text("Command");
  request->name = text("Name");
  request->owner = text("Owner");
  request->id = text("Id");
  request->text = text("Text");
  request->action = text("Action");
  request->resource = text("Resource");
  request->client_region = text("Region");
  request->flag = read_boolean(body, "Flag", false);
  request->days = read_integer(body, "Days");
  for (const auto& [name, out] :
       {std::pair("Sealed", &request->sealed), std::pair("SealedSessions", &request->sealed_sessions)}) {
    const std::string given = text(name);
    if (!json::is_base64(given)) return validation_error(std::string(name) + " is not base64");
    *out = json::unbase64(given);
  }
  if (const auto list = json::member(body, "Context")) {
    for (const auto one : json::array_of(*list)) request->context.emplace_back(json::text_of(one));
  }
  return std::shared_ptr<Request>(std::move(request));
}

}  // namespace stator::api
