// Bodies of the commands, and the search for a node that answers.
#include "cli/cluster/remote/region_client.h"

#include <thread>

#include "api/json_fields.h"
#include "api/regions/region_records.h"

namespace stator::cli {
namespace {

constexpr std::chrono::seconds kRegionStartTimeout{10};
constexpr std::chrono::milliseconds kRegionRetryInterval{20};
constexpr int kHttpUnavailable = 503;

}  // namespace

model::Result<std::string, std::string> ask_region(const AdminPorts& admin, const AdminRequest& request,
                                                   std::chrono::seconds timeout) {
  const auto deadline = std::chrono::steady_clock::now() + kRegionStartTimeout;
  for (;; std::this_thread::sleep_for(kRegionRetryInterval)) {
    std::string why;
    bool starting = false;
    for (const AdminPort& port : admin.ports) {
      if (port.node && process_state(port.node->process) != ProcessState::kUp) continue;
      auto reply = call_admin_port(port, request, timeout);
      if (reply && reply->status == 200) return std::move(reply->body);
      if (reply && reply->status != kHttpUnavailable) return model::Failure(admin_refusal(port, request, *reply));
      starting = starting || reply;
      why = reply ? admin_refusal(port, request, *reply) : "no server answers: " + reply.error();
    }
    if (!starting || std::chrono::steady_clock::now() >= deadline)
      return model::Failure(why.empty() ? "no node is running" : why);
  }
}

model::Result<std::string, std::string> ask_region(const AdminPorts& admin, const RegionRequest& request) {
  std::string body;
  api::json::Writer out(body);
  out.begin_object().key("command").string(request.command).key("name").string(request.name).key("force").boolean(request.force);
  out.key("delay_ms").integer(request.delay_ms).end_object();
  return ask_region(admin, AdminRequest{"/regions", admin.token, body});
}

model::Result<std::string, std::string> add_region(const AdminPorts& admin, const std::string& description) {
  api::json::Parser parser;
  const auto root = parser.parse(description);
  const model::Region region = root ? api::read_region(*root) : model::Region{};
  if (region.name.empty())
    return model::Failure(std::string("that is not a region's description: `stator region show` prints one"));
  std::string body;
  api::json::Writer out(body);
  api::write_region(region, out.begin_object().key("command").string("add"));
  out.key("protections").string(api::json::text_field(*root, "protections").value_or("")).end_object();
  const auto added = ask_region(admin, AdminRequest{"/regions", admin.token, body});
  if (!added) return model::Failure(added.error());
  return region.name;
}

}  // namespace stator::cli
