// The options of `stator requests`.
#include <CLI/CLI.hpp>

#include "cli/admin/requests_command.h"
#include "cli/options/parse_options.h"

namespace stator::cli {

model::Result<RequestsCommand, Message> read_requests_command(const std::vector<std::string>& arguments,
                                                              std::string_view program) {
  RequestsCommand command;
  CLI::App app{"Show recent slow and failed requests, and where they spent their time"};
  app.name(std::string(program) + " requests");
  app.add_flag("-f,--follow", command.follow, "Keep printing new requests; as JSON, one on each line");
  app.add_option("--id", command.id, "Show only requests whose request id, invocation id or trace header contains this")
      ->type_name("ID")
      ->check(refuse_empty_value);
  add_output_option(app, command.json);
  app.footer("Examples:\n  stator requests\n  stator requests --follow --output json");
  add_admin_flags(app, command.admin);
  if (auto stopped = parse_options(app, arguments, "requests: ")) return model::Failure(std::move(*stopped));
  return command;
}

}  // namespace stator::cli
