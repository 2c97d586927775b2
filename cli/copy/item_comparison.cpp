// The scans keep only keys and digests, so the values of an item that differs come from a lookup.
#include "cli/copy/item_comparison.h"

#include <algorithm>
#include <map>

#include "api/json_fields.h"
#include "model/text.h"
#include "os/wall_clock.h"

namespace stator::cli {
namespace {

constexpr size_t kSuspectBytesMax = size_t{32} << 20;  // of a group
constexpr size_t kSuspectOverheadBytes = 400;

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

ItemDigest ItemComparison::digest_of(const std::string& item) const {
  return item.empty() ? ItemDigest() : ItemDigest::of(item, has_item_expired(item, expiry_attribute_));
}

CopyResult<> ItemComparison::scan(size_t segments, std::atomic<uint64_t>& scanned, const std::string& context) {
  const auto checked = [&](CopyResult<> result) {
    if (!result) services_.cancellation.cancel(context + result.error());
    return result;
  };
  const std::string folder = environment_variable("TMPDIR").value_or("");
  if (auto opened = checked(digests_.open(folder.empty() ? "/tmp" : folder)); !opened) return opened;
  return services_.readers.for_each(
      segments, [&](size_t i, CopyClients& clients) { return checked(scan_segment(clients, {i, segments}, scanned)); });
}

CopyResult<> ItemComparison::scan_segment(CopyClients& clients, const ItemPages::Segment& segment,
                                          std::atomic<uint64_t>& scanned) {
  const auto visitor = [&](bool of_source) {
    return [&, of_source](const ItemPage& page, const SegmentProgress&) -> CopyResult<> {
      scanned += page.size();
      if (of_source) source_items_ += page.size();
      for (const BatchWriter::Entry& entry : page) {
        if (auto added = digests_.add(of_source, entry.key, digest_of(entry.item)); !added) return added;
      }
      return {};
    };
  };
  if (auto done = source_.scan(clients.source, services_.source_pacer, segment, visitor(true)); !done) return done;
  return target_.scan(clients.target, services_.target_pacer, segment, visitor(false));
}

CopyResult<> ItemComparison::for_each_group(const std::function<CopyResult<>(std::vector<Suspect>&)>& visit) {
  std::vector<Suspect> group;
  size_t bytes = 0;
  const auto pass_on = [&] {
    std::ranges::sort(group, {}, &Suspect::key);
    CopyResult<> visited = visit(group);
    group.clear();
    bytes = 0;
    return visited;
  };
  const auto collect = [&](const std::string& key, const ItemDigest& source, const ItemDigest& target) -> CopyResult<> {
    if (accept_as_expired(source, target)) return {};
    group.push_back({key});
    bytes += key.size() + kSuspectOverheadBytes;
    return bytes < kSuspectBytesMax ? CopyResult<>() : pass_on();
  };
  const auto collected = digests_.for_each_difference(services_.cancellation.token(), collect);
  return collected ? pass_on() : collected;
}

CopyResult<> ItemComparison::for_each_batch(Suspects suspects, const std::function<CopyResult<>(CopyClients&, Suspects)>& task) {
  constexpr size_t kKeys = BatchWriter::kItemsMax;
  return services_.readers.for_each((suspects.size() + kKeys - 1) / kKeys, [&](size_t i, CopyClients& clients) {
    const Suspects rest = suspects.subspan(i * kKeys);
    return task(clients, rest.first(std::min(rest.size(), kKeys)));
  });
}

CopyResult<> ItemComparison::look_up(CopyClients& clients, bool at_source, Suspects batch, ItemPage* items) {
  std::vector<std::string> keys;
  for (const Suspect& suspect : batch) keys.push_back(suspect.key);
  std::map<std::string, std::string> found;
  const auto keep = [&](const BatchWriter::Entry& entry) { found[entry.key] = entry.item; };
  auto done = at_source ? source_.get(clients.source, services_.source_pacer, std::move(keys), keep)
                        : target_.get(clients.target, services_.target_pacer, std::move(keys), keep);
  if (!done) return done;
  for (Suspect& suspect : batch) {
    std::string& item = found[suspect.key];
    (at_source ? suspect.source : suspect.target).push_back(digest_of(item));
    if (items != nullptr) items->push_back({suspect.key, std::move(item), 0, {}});
  }
  return {};
}

// Each side deletes expired items in its own time, which on DynamoDB may be days.
bool ItemComparison::accept_as_expired(const ItemDigest& source, const ItemDigest& target) {
  const bool accepted = (source.expired && !target.exists()) || (target.expired && !source.exists());
  if (accepted) ++expired_;
  return accepted;
}

}  // namespace stator::cli
