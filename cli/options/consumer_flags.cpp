// Flags named after those of AWS Lambda's event source mappings.
#include "cli/options/consumer_flags.h"

#include <CLI/CLI.hpp>

#include "cli/options/filter_check.h"
#include "model/text.h"
#include "net/gateway/live_tail.h"
#include "server/output/terminal.h"

namespace stator::cli {

void add_consumer_flags(CLI::App& verb, consumers::ConsumerOptions& options, ConsumerTexts& texts) {
  auto* run = verb.add_option("--exec", options.recipient.command,
                              "Run this shell command for each event, which it reads from standard input");
  verb.add_option("--webhook", texts.webhook, "POST each event to this URL")->excludes(run);
  verb.add_option("--batch-size", options.batch_size, "Records in an event, 1 to 10000 [100]")->check(CLI::Range(1, 10'000));
  verb.add_option("--batch-window", texts.window, "Seconds to wait for a full batch, up to 300 [0]")->check(CLI::Range(0, 300));
  verb.add_option("--parallel", options.parallel, "Concurrent events per shard, 1 to 10; each partition key stays in order [1]")
      ->check(CLI::Range(1, 10));
  verb.add_option("--max-concurrency", options.max_concurrency, "Concurrent events across all shards; 0: unlimited [0]")
      ->check(CLI::Range(0, 1'000'000));
  verb.add_option("--filter", options.filters, "Deliver only records that match this AWS Lambda filter; up to 10")
      ->type_name("PATTERN")
      ->expected(1)
      ->take_all();
  verb.add_flag("--bisect", options.bisects, "Split a failing batch in halves to isolate the bad record");
  verb.add_flag("--report-failures", options.reports_failures, "The response lists failed records in batchItemFailures");
  verb.add_option("--retries", options.retries, "Retries of a failed event; -1: unlimited [-1]")->check(CLI::Range(-1, 10'000));
  verb.add_option("--max-age", texts.age,
                  "Drop records older than this many seconds, even if they were never tried; -1: never [-1]")
      ->check(CLI::Range(-1, 604'800));
  verb.add_option("--timeout", texts.timeout, "Seconds that the command or webhook may take [60]")->check(CLI::Range(1, 900));
}

std::optional<std::string> finish_consumer(consumers::ConsumerOptions& options, const ConsumerTexts& texts) {
  options.window = std::chrono::seconds(texts.window);
  options.max_age = std::chrono::seconds(texts.age);
  options.recipient.timeout = std::chrono::seconds(texts.timeout);
  options.filters = unwrap_filter_criteria(options.filters);
  for (const std::string& filter : options.filters) {
    if (const std::string mistake = find_filter_mistake(filter); !mistake.empty())
      server::print_error("warning: filter: " + mistake);
  }
  if (options.filters.size() > 10) return "filter: at most 10 are allowed";
  if (texts.needs_recipient && options.recipient.command.empty() == texts.webhook.empty())
    return "give one of --exec and --webhook";
  if (texts.webhook.empty()) return std::nullopt;
  auto webhook = consumers::parse_webhook(texts.webhook);
  if (!webhook) return "webhook: " + webhook.error();
  options.recipient.webhook = std::move(*webhook);
  return std::nullopt;
}

bool is_snapshot_start(const std::string& text) { return model::equals_ignoring_case(text, "snapshot"); }

std::optional<double> read_start(const std::string& text, double now) {
  if (is_snapshot_start(text)) return now;
  const auto start = net::parse_tail_start(text, model::Stamp{static_cast<uint64_t>(now * 1e6)});
  if (!start || start->kind == net::TailStart::Kind::kToken) return std::nullopt;  // a place in a tail is none of a group
  return start->kind == net::TailStart::Kind::kLatest ? now : start->seconds;
}

}  // namespace stator::cli
