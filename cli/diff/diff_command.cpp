// The steps of `stator diff`. The first table is the comparison's source, and the second its target.
#include "cli/diff/diff_command.h"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <exception>

#include "cli/cluster/remote/server_search.h"
#include "cli/copy/copied_table.h"
#include "cli/copy/copy_watcher.h"
#include "cli/copy/item_comparison.h"
#include "cli/data/table_command.h"
#include "cli/diff/diff_output.h"
#include "cli/diff/earlier_table.h"
#include "server/init/table_calls.h"
#include "server/output/terminal.h"

namespace stator::cli {
namespace {

constexpr int kDiffTrouble = 2;

int fail_diff(const std::string& error) {
  print_error("diff: " + error);
  return kDiffTrouble;
}

std::string diff_side_name(const std::string& table, const Server& server) {
  return table + " at " + origin_url(server.endpoints.front());
}

struct DiffedTable {
  TableState state;
  TableDescription description;
};

CopyResult<DiffedTable> inspect_diffed_table(CopyClient& client, const std::string& name) {
  const auto failure = [&](const ServiceError& error) { return client.failure({{}, table_error_text(name, error)}); };
  auto description = describe_table(client, name);
  if (!description) return failure(description.error());
  if (description->keys.empty()) return client.unreadable("a description");
  auto state = read_table_state(client, name);
  if (!state) return failure(state.error());
  if (const auto agreed = check_urls_agree(client, name, description->identity); !agreed) return model::Failure(agreed.error());
  return DiffedTable{std::move(*state), std::move(*description)};
}

class DiffRun {
 public:
  DiffRun(const DiffCommand& command, const Server& first, const Server& second)
      : command_(command),
        first_{diff_side_name(command.table, first), first, false},
        second_{diff_side_name(command.other, second), second, false} {}

  int run();

 private:
  CopyResult<> compare();
  CopyResult<> print(ItemComparison& comparison, ItemComparison::Suspects suspects);
  bool differs() const { return added_ + removed_ + changed_ != 0; }

  const DiffCommand& command_;
  CopySide first_;
  CopySide second_;
  CopyCancellation cancellation_;
  CopyDisplay display_;
  EarlierTable earlier_{first_.server, command_.table};
  ReadPacer first_pacer_{command_.read_capacity, command_.parallel};
  ReadPacer second_pacer_{command_.read_capacity, command_.parallel};
  CopyWorkers readers_{command_.parallel, first_, second_, cancellation_.token()};
  uint64_t compared_ = 0, added_ = 0, removed_ = 0, changed_ = 0;
  bool reader_has_left_ = false;  // as `head` does
};

CopyResult<> DiffRun::compare() {
  CopyClients clients{{first_, cancellation_.token()}, {second_, cancellation_.token()}};
  const auto first = inspect_diffed_table(clients.source, command_.table);
  if (!first) return model::Failure(first.error());
  const auto second = inspect_diffed_table(clients.target, command_.other);
  if (!second) return model::Failure(second.error());
  // "No differences" would hide a mistaken URL.
  if (!command_.at && command_.table == command_.other && first->description.identity == second->description.identity)
    return model::Failure("both sides are the same table; add --at to compare it with an earlier time");
  const std::string key = first->state.keys_of(first->state.table), other_key = second->state.keys_of(second->state.table);
  if (key != other_key)
    return model::Failure("the key is " + key + " in " + first_.name + ", but " + other_key + " in " + second_.name);
  if (command_.at) {
    if (auto restored = earlier_.restore(*command_.at, cancellation_.token()); !restored) return restored;
  }
  ItemComparison comparison({command_.at ? earlier_.name() : command_.table, command_.other, first->description.keys},
                            {readers_, first_pacer_, second_pacer_, cancellation_});
  auto& scanned = display_.begin_bar(command_.table, 0, estimated_items(first->state) + estimated_items(second->state));
  auto done = comparison.scan(command_.parallel, scanned, "");
  display_.end_bar();
  if (!done) return done;
  compared_ = comparison.source_items();
  return comparison.for_each_group([&](ItemComparison::Suspects group) -> CopyResult<> {
    // Each reader gets one batch at a time, so that the output is in order although little of it waits in memory.
    const size_t step = command_.parallel * BatchWriter::kItemsMax;
    for (size_t at = 0; at < group.size(); at += step) {
      if (auto printed = print(comparison, group.subspan(at, std::min(step, group.size() - at))); !printed) return printed;
    }
    return {};
  });
}

CopyResult<> DiffRun::print(ItemComparison& comparison, ItemComparison::Suspects suspects) {
  std::vector<DiffOutput> outputs(command_.parallel);
  auto done = comparison.for_each_batch(suspects, [&](CopyClients& clients, ItemComparison::Suspects batch) -> CopyResult<> {
    ItemPage before, after;
    if (auto found = comparison.look_up(clients, true, batch, &before); !found) return found;
    if (auto found = comparison.look_up(clients, false, batch, &after); !found) return found;
    DiffOutput& output = outputs.at(static_cast<size_t>(batch.data() - suspects.data()) / BatchWriter::kItemsMax);
    for (size_t i = 0; i < batch.size(); ++i) output.add(batch[i].key, before[i].item, after[i].item, command_.json);
    return {};
  });
  if (!done) return done;
  for (const DiffOutput& output : outputs) {
    added_ += output.added;
    removed_ += output.removed;
    changed_ += output.changed;
    if (display_.write(output.lines)) continue;
    reader_has_left_ = errno == EPIPE;
    return model::Failure(std::string("the output cannot be written: ") + std::strerror(errno));
  }
  return {};
}

int DiffRun::run() {
  // It outlives the deletion of the temporary table, so that a second signal can end that too.
  const CopyWatcher watcher(cancellation_, display_);
  const auto compared = compare();
  if (!compared) cancellation_.cancel(compared.error());
  int code = differs() ? 1 : 0;
  if (compared) {
    const std::string counts = fmt::format("{} added, {} removed, {} changed", added_, removed_, changed_);
    std::fputs(
        (imports::counted(compared_, "item", "items") + " compared: " + (differs() ? counts : "no differences") + "\n").c_str(),
        stderr);
  } else if (!reader_has_left_) {
    const std::string error = cancellation_.error();
    code = fail_diff(error.empty() ? "stopped before all items were compared" : error);
  }
  const auto removed = earlier_.remove();
  return removed ? code : fail_diff(removed.error());
}

int find_servers_and_diff(const DiffCommand& command) {
  const auto first = find_server(command.service);
  auto second = !first || command.to.endpoint.empty() ? first : find_copy_server(command.to, "--to", "diff");
  if (!second) {
    print_message(second.error());
    return kDiffTrouble;
  }
  second->warn = first->warn;
  CopyWatcher::block_signals();
  return DiffRun(command, *first, *second).run();
}

}  // namespace

int run_diff(const DiffCommand& command) {
  try {
    return find_servers_and_diff(command);
  } catch (const std::exception& error) {
    return fail_diff(error.what());  // main() would return 1, which here means that the tables differ
  }
}

}  // namespace stator::cli
