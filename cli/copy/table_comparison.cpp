// A key differs if the target has shown none of the values that the source has shown, although it has had the time.
#include "cli/copy/table_comparison.h"

#include <fmt/format.h>
#include <algorithm>

#include "cli/copy/copy_hazards.h"
#include "os/retry.h"
#include "os/wall_clock.h"
#include "server/output/terminal.h"

namespace stator::cli {
namespace {

// An item that alternates between two values can look unchanged at one lookup, but hardly at all of them.
constexpr int kRechecksBesideCopy = 4;
constexpr int kRepairWritesMax = 8;

bool has_varied(const std::vector<ItemDigest>& lookups) {
  return std::ranges::adjacent_find(lookups, std::not_equal_to()) != lookups.end();
}

ItemComparison::Tables both_sides_of(const CopiedTable& table) {
  const bool expire_alike = table.source.time_to_live == table.target->time_to_live;
  return {table.name, table.name, table.description.keys, expire_alike ? table.source.time_to_live.value_or("") : ""};
}

}  // namespace

TableComparison::TableComparison(const CopiedTable& table, const CopyCommand& command, const Services& services)
    : table_(table),
      command_(command),
      services_(services),
      items_(both_sides_of(table), {services.readers, services.source_pacer, target_pacer_, services.cancellation}) {}

std::optional<CopyProgress> TableComparison::running_copy() const {
  if (command_.repair) return std::nullopt;  // this process holds the lock
  auto copy = read_running_copy(command_.state_file, table_.name);
  const bool fits = copy && copy->source == table_.description.identity && copy->target == identity_of(table_.target->table);
  return fits ? copy : std::nullopt;
}

CopyResult<> TableComparison::begin() const {
  if (const auto copy = running_copy(); copy && !copy->is_scanned())
    return model::Failure("the copy has not finished its scan: verify once it shows a lag");
  return {};
}

CopyResult<> TableComparison::finish() {
  followed_ = !command_.repair && (running_copy() || has_running_copy(services_.clients.target, table_));
  return items_.for_each_group([this](std::vector<Suspect>& suspects) { return settle(suspects); });
}

// Returns once the target should have all changes that were made before the call.
CopyResult<> TableComparison::await_lag() const {
  using namespace std::chrono_literals;
  const std::stop_token& stop = services_.clients.source.stop();
  const uint64_t now_ms = os::system_clock_micros() / 1000;
  // Without its state file, the lag of a copy can only be assumed.
  if (!running_copy()) os::sleep_for(followed_ ? 3s : 1s, stop);
  for (RetryPolicy retries = services_.clients.target.retry_policy();;) {
    const auto copy = running_copy();
    if (!copy || copy->stream.empty() || copy->current_at_ms > now_ms) return {};
    const std::string cause = "the running copy has not caught up";
    if (!retries.wait(ErrorKind::kRejected, cause)) return model::Failure(cause + ": verify once its lag is small");
  }
}

CopyResult<> TableComparison::settle(std::vector<Suspect>& suspects) {
  const auto look_up_both = [this](CopyClients& clients, Suspects batch) {
    const auto done = items_.look_up(clients, true, batch);
    return done ? items_.look_up(clients, false, batch) : done;
  };
  for (int check = 0; check <= (followed_ ? kRechecksBesideCopy : 1) && !suspects.empty(); ++check) {
    auto done = check == 0 ? CopyResult<>() : await_lag();
    if (done) done = items_.for_each_batch(suspects, look_up_both);
    if (!done) return done;
    std::erase_if(suspects, [this](const Suspect& one) {
      return std::ranges::count(one.source, one.target.back()) != 0 ||
             items_.accept_as_expired(one.source.back(), one.target.back());
    });
  }
  std::erase_if(suspects, [this](const Suspect& one) { return accept_as_busy(one); });
  for (const Suspect& suspect : suspects) report(suspect);
  if (!command_.repair) return {};
  return items_.for_each_batch(suspects, [this](CopyClients& clients, Suspects batch) { return repair(clients, batch); });
}

// An item that changes faster than the lag is never equal on both sides, but the copy keeps replacing it as a whole.
bool TableComparison::accept_as_busy(const Suspect& suspect) {
  const bool accepted = followed_ && has_varied(suspect.source) && has_varied(suspect.target);
  if (accepted) ++busy_;
  return accepted;
}

void TableComparison::report(const Suspect& suspect) {
  const auto print = [&](uint64_t& count, const char* kind) {
    ++count;
    services_.display.print(table_.name + ": " + kind + " " + printable_json(suspect.key));
  };
  if (!suspect.target.back().exists()) {
    print(missing_, "missing");
  } else if (!suspect.source.back().exists()) {
    print(extra_, "extra");
  } else {
    print(changed_, "changed");
  }
}

// The application may still be writing, so a key counts as repaired only if the source has the same value after the write as
// before it.
CopyResult<> TableComparison::repair(CopyClients& clients, Suspects batch) {
  ItemPage replaced;
  if (auto found = items_.look_up(clients, false, batch, &replaced); !found) return found;
  if (auto kept = replaced_.keep(replaced); !kept) return kept;
  std::vector<Suspect> left(batch.begin(), batch.end());
  for (int writes = 0; !left.empty(); ++writes) {
    ItemPage items, to_write;
    if (auto found = items_.look_up(clients, true, left, &items); !found) return found;
    std::vector<Suspect> unconfirmed;
    for (size_t i = 0; i < left.size(); ++i) {
      const bool changed = left[i].source.back() != left[i].source.rbegin()[1];
      if (writes != 0 && !changed) {
        ++repaired_;
      } else if (writes < kRepairWritesMax) {
        to_write.push_back(std::move(items[i]));
        unconfirmed.push_back(std::move(left[i]));
      }
    }
    if (auto written = items_.target_pages().write(services_.writers, std::move(to_write)); !written) return written;
    left = std::move(unconfirmed);
  }
  return {};
}

std::string TableComparison::summary() const {
  const bool found = changed_ + missing_ + extra_ != 0;
  std::string text = table_.name + ": " + imports::counted(items_.source_items(), "item", "items") + " compared, ";
  text += found ? fmt::format("{} changed, {} missing, {} extra", changed_, missing_, extra_) : "no differences";
  if (found && command_.repair)
    text += fmt::format("; {} repaired{}", repaired_.load(), differs() ? ", and the others keep changing" : "");
  if (busy_ != 0) text += "; " + imports::counted(busy_, "item", "items") + " kept changing on both sides";
  if (const uint64_t expired = items_.expired_items(); expired != 0)
    text += "; only one side has deleted " + imports::counted(expired, "expired item", "expired items") + " so far";
  return text;
}

}  // namespace stator::cli
