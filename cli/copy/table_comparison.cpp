// A key differs if the target has shown none of the values that the source has shown, although it has had the time.
#include "cli/copy/table_comparison.h"

#include <fmt/format.h>
#include <algorithm>
#include <map>

#include "api/json_fields.h"
#include "cli/copy/copy_hazards.h"
#include "model/text.h"
#include "os/retry.h"
#include "os/wall_clock.h"
#include "server/output/terminal.h"

namespace stator::cli {
namespace {

constexpr size_t kSuspectBytesMax = size_t{32} << 20;  // of those that share a wait
constexpr size_t kSuspectOverheadBytes = 400;
// An item that alternates between two values can look unchanged at one lookup, but hardly at all of them.
constexpr int kRechecksBesideCopy = 4;
constexpr int kRepairWritesMax = 8;

bool has_varied(const std::vector<ItemDigest>& lookups) {
  return std::ranges::adjacent_find(lookups, std::not_equal_to()) != lookups.end();
}

}  // namespace

// Times over five years ago never expire.
bool has_item_expired(const std::string& item, const std::string& attribute) {
  constexpr double kFiveYears = 5 * 365 * 86'400.0;
  if (attribute.empty()) return false;
  thread_local api::json::Parser parser;
  const auto parsed = parser.parse(item);
  const auto value = parsed ? api::json::member(*parsed, attribute) : std::nullopt;
  if (!value) return false;
  const double age =
      os::system_clock_seconds() - model::to_number<double>(api::json::text_field(*value, "N").value_or("")).value_or(0);
  return age >= 0 && age < kFiveYears;
}

std::optional<CopyProgress> TableComparison::running_copy() const {
  if (command_.repair) return std::nullopt;  // this process holds the lock
  auto copy = read_running_copy(command_.state_file, table_.name);
  const bool fits = copy && copy->source == table_.description.identity && copy->target == identity_of(table_.target->table);
  return fits ? copy : std::nullopt;
}

CopyResult<> TableComparison::begin() {
  if (const auto copy = running_copy(); copy && !copy->is_scanned())
    return model::Failure("the copy has not finished its scan: verify once it shows a lag");
  const std::string folder = environment_variable("TMPDIR").value_or("");
  return digests_.open(folder.empty() ? "/tmp" : folder);
}

CopyResult<> TableComparison::scan(CopyClients& clients, const ItemPages::Segment& segment, std::atomic<uint64_t>& scanned) {
  const auto visitor = [&](bool of_source) {
    return [&, of_source](const ItemPage& page, const SegmentProgress&) -> CopyResult<> {
      scanned += page.size();
      if (of_source) compared_ += page.size();
      for (const BatchWriter::Entry& entry : page) {
        if (auto added = digests_.add(of_source, entry.key, ItemDigest::of(entry.item, has_expired(entry.item))); !added)
          return added;
      }
      return {};
    };
  };
  if (auto done = pages_.scan(clients.source, services_.source_pacer, segment, visitor(true)); !done) return done;
  return pages_.scan(clients.target, target_pacer_, segment, visitor(false));
}

CopyResult<> TableComparison::finish() {
  followed_ = !command_.repair && (running_copy() || has_running_copy(services_.clients.target, table_));
  size_t bytes = 0;
  const auto collect = [&](const std::string& key, const ItemDigest& source, const ItemDigest& target) -> CopyResult<> {
    if (accept_as_expired(source, target)) return {};
    suspects_.push_back({key});
    bytes += key.size() + kSuspectOverheadBytes;
    if (bytes < kSuspectBytesMax) return {};
    bytes = 0;
    return settle_suspects();
  };
  const auto collected = digests_.for_each_difference(services_.clients.source.stop(), collect);
  return collected ? settle_suspects() : collected;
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

CopyResult<> TableComparison::for_each_batch(const std::function<CopyResult<>(CopyClients&, Suspects)>& task) {
  constexpr size_t kKeys = BatchWriter::kItemsMax;
  return services_.readers.for_each((suspects_.size() + kKeys - 1) / kKeys, [&](size_t i, CopyClients& clients) {
    const Suspects rest = Suspects(suspects_).subspan(i * kKeys);
    return task(clients, rest.first(std::min(rest.size(), kKeys)));
  });
}

CopyResult<> TableComparison::look_up(CopyClients& clients, bool at_source, Suspects batch, ItemPage* items) {
  std::vector<std::string> keys;
  for (const Suspect& suspect : batch) keys.push_back(suspect.key);
  std::map<std::string, std::string> found;
  auto done = pages_.get(at_source ? clients.source : clients.target, at_source ? services_.source_pacer : target_pacer_,
                         std::move(keys), [&](const BatchWriter::Entry& entry) { found[entry.key] = entry.item; });
  if (!done) return done;
  for (Suspect& suspect : batch) {
    std::string& item = found[suspect.key];
    (at_source ? suspect.source : suspect.target)
        .push_back(item.empty() ? ItemDigest() : ItemDigest::of(item, has_expired(item)));
    if (items != nullptr) items->push_back({suspect.key, std::move(item), 0, {}});
  }
  return {};
}

CopyResult<> TableComparison::settle_suspects() {
  const auto look_up_both = [this](CopyClients& clients, Suspects batch) {
    const auto done = look_up(clients, true, batch);
    return done ? look_up(clients, false, batch) : done;
  };
  for (int check = 0; check <= (followed_ ? kRechecksBesideCopy : 1) && !suspects_.empty(); ++check) {
    auto done = check == 0 ? CopyResult<>() : await_lag();
    if (done) done = for_each_batch(look_up_both);
    if (!done) return done;
    std::erase_if(suspects_, [this](const Suspect& one) {
      return std::ranges::count(one.source, one.target.back()) != 0 || accept_as_expired(one.source.back(), one.target.back());
    });
  }
  std::erase_if(suspects_, [this](const Suspect& one) { return accept_as_busy(one); });
  for (const Suspect& suspect : suspects_) report(suspect);
  CopyResult<> done;
  if (command_.repair) done = for_each_batch([this](CopyClients& clients, Suspects batch) { return repair(clients, batch); });
  suspects_.clear();
  return done;
}

bool TableComparison::accept_as_expired(const ItemDigest& source, const ItemDigest& target) {
  const bool accepted = (source.expired && !target.exists()) || (target.expired && !source.exists());
  if (accepted) ++expired_;
  return accepted;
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
  if (auto found = look_up(clients, false, batch, &replaced); !found) return found;
  if (auto kept = replaced_.keep(replaced); !kept) return kept;
  std::vector<Suspect> left(batch.begin(), batch.end());
  for (int writes = 0; !left.empty(); ++writes) {
    ItemPage items, to_write;
    if (auto found = look_up(clients, true, left, &items); !found) return found;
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
    if (auto written = pages_.write(services_.writers, std::move(to_write)); !written) return written;
    left = std::move(unconfirmed);
  }
  return {};
}

// Each side deletes expired items in its own time, which on DynamoDB may be days.
bool TableComparison::has_expired(const std::string& item) const {
  const std::string attribute = table_.source.time_to_live.value_or("");
  return attribute == table_.target->time_to_live && has_item_expired(item, attribute);
}

std::string TableComparison::summary() const {
  const bool found = changed_ + missing_ + extra_ != 0;
  std::string text = table_.name + ": " + imports::counted(compared_, "item", "items") + " compared, ";
  text += found ? fmt::format("{} changed, {} missing, {} extra", changed_, missing_, extra_) : "no differences";
  if (found && command_.repair)
    text += fmt::format("; {} repaired{}", repaired_.load(), differs() ? ", and the others keep changing" : "");
  if (busy_ != 0) text += "; " + imports::counted(busy_, "item", "items") + " kept changing on both sides";
  if (expired_ != 0)
    text += "; only one side has deleted " + imports::counted(expired_, "expired item", "expired items") + " so far";
  return text;
}

}  // namespace stator::cli
