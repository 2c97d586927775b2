// The options of `stator fault`.
#include "cli/admin/fault_options.h"

#include <CLI/CLI.hpp>
#include <cmath>
#include <map>

#include "api/json.h"
#include "cli/options/parse_options.h"
#include "model/text.h"
#include "net/faults/fault.h"

namespace stator::cli {
namespace {

// "1500", "1500ms", "1.5s", "2m" or "1h", in milliseconds.
std::optional<int64_t> read_fault_delay(std::string_view text) {
  const std::map<std::string_view, double> units{{"", 1}, {"ms", 1}, {"s", 1e3}, {"m", 6e4}, {"min", 6e4}, {"h", 3.6e6}};
  const auto number = model::take_number<double>(text);
  if (text.starts_with(' ')) text.remove_prefix(1);
  const auto unit = units.find(text);
  if (!number || unit == units.end() || !(*number >= 0 && *number <= UINT32_MAX)) return std::nullopt;
  // "1.500" without a unit is a mistake: it may mean seconds, or have a thousands separator.
  if (unit->second == 1 && *number != std::floor(*number)) return std::nullopt;
  return std::llround(*number * unit->second);
}

}  // namespace

model::Result<FaultCommand, Message> read_fault_command(const std::vector<std::string>& arguments, std::string_view program) {
  FaultCommand command;
  std::string kind, delay = "0";
  std::optional<std::string> table, operation;
  std::optional<uint32_t> id, count;
  double rate = 1;
  uint32_t seed = 1;
  CLI::App app{"Inject errors and delays into a server that was started with --dev"};
  app.name(std::string(program) + " fault");
  app.require_subcommand(1);
  app.footer("Examples:\n  stator fault add throttle --table Music --rate 0.2\n  stator fault clear");
  CLI::App* add = app.add_subcommand("add", "Add a fault");
  add->add_option("kind", kind, "throttle, error, latency, unprocessed, conflict, index-lag, slow-status or hold-expiry")
      ->required()
      ->type_name("KIND");
  add->add_option("--table", table, "Only requests to this table")->type_name("NAME");
  add->add_option("--operation", operation, "Only this operation [all on items]")->type_name("NAME");
  add->add_option("--rate", rate, "The share of the requests, up to 1 [1]")->type_name("SHARE")->check(CLI::Range(0.0, 1.0));
  add->add_option("--seed", seed, "Decides which requests these are [1]")->type_name("N");
  add->add_option("--count", count, "Inject it this many times, then no more [no limit]")->type_name("N");
  add->add_option("--delay", delay, "For latency, index-lag and slow-status, as in 500ms or 2s")->type_name("TIME");
  add->footer("Examples:\n  stator fault add error --operation PutItem --count 2\n  stator fault add index-lag --delay 2s");
  CLI::App* list = app.add_subcommand("list", "List the faults, and how often each was injected");
  list->footer("Examples:\n  stator fault list -o json");
  CLI::App* clear = app.add_subcommand("clear", "End one fault, or all");
  clear->add_option("id", id, "The fault [all]")->type_name("N");
  clear->footer("Examples:\n  stator fault clear 2");
  for (CLI::App* verb : {add, list, clear}) {
    add_output_option(*verb, command.json);
    add_admin_flags(*verb, command.admin);
  }
  if (auto stopped = parse_options(app, arguments, "fault: ")) return model::Failure(std::move(*stopped));
  if (list->parsed()) return command;
  const auto delay_ms = read_fault_delay(delay);
  if (!delay_ms) return usage_error("fault: --delay: '" + delay + "' is not a time such as 500ms, 2s or 1m");
  command.verb = add->parsed() ? FaultVerb::kAdd : FaultVerb::kClear;
  api::json::Writer out(command.body);
  out.begin_object();
  if (id) out.key("id").integer(*id);
  if (count) out.key("count").integer(*count);
  if (table) out.key("table").string(*table);
  if (operation) out.key("operation").string(*operation);
  if (add->parsed())
    out.key("kind").string(kind).key("rate").number(rate).key("seed").integer(seed).key("delay_ms").integer(*delay_ms);
  out.end_object();
  if (clear->parsed()) return command;
  // A mistake is found before any node has the fault.
  api::json::Parser parser;
  const auto body = parser.parse(command.body);
  if (!body) return usage_error("fault: the arguments are not valid UTF-8 or not numbers");
  if (const auto fault = net::read_fault(*body); !fault) return usage_error("fault: " + fault.error());
  return command;
}

}  // namespace stator::cli
