// Drawing and injecting the faults of files (file_faults.h).
#include "tests/simulation/node/disks/file_faults.h"

#include <algorithm>
#include <iterator>
#include <vector>

#include "storage/files/durable_file.h"

namespace stator::simulated::disks {
namespace {

using storage::FileCall;

constexpr const char* kCallNames[] = {"read", "append", "sync", "creation", "rename", "removal", "sync", "listing", "open"};
constexpr uint64_t kFrequentCalls = 20;

template <class Container>
const auto& any_of_these(const Container& all) {
  return *std::next(std::begin(all), static_cast<std::ptrdiff_t>(draw(std::size(all))));
}

bool can_fail_with(FileCall call, const SystemError& error) {
  if (&error == &kNoSpace) return changes_files(call) && call != FileCall::kRemove;
  if (&error != &kNoDescriptor) return true;
  return call == FileCall::kOpen || call == FileCall::kCreate || call == FileCall::kList || call == FileCall::kSyncDirectory;
}

}  // namespace

std::string kind_of(std::string_view path) {
  if (path == kDataFolder || !path.starts_with(kDataFolder)) return ".";
  path.remove_prefix(std::string_view(kDataFolder).size() + 1);
  if (path.ends_with(storage::kTemporarySuffix)) path.remove_suffix(std::string_view(storage::kTemporarySuffix).size());
  std::string kind;
  bool in_number = false;
  for (const char c : path) {
    const bool digit = c >= '0' && c <= '9';
    if (!digit || !in_number) kind += digit ? 'N' : c;
    in_number = digit;
  }
  return kind;
}

bool changes_files(FileCall call) { return call != FileCall::kRead && call != FileCall::kOpen && call != FileCall::kList; }

std::string FailingCalls::describe() const {
  const std::string calls = kind.empty() ? "any call" : std::string(kCallNames[static_cast<size_t>(call)]) + " of " + kind;
  return std::string(error->name) + " in " + calls + (once ? ", once" : ", for a while");
}

CallFaults::CallFaults(Host& host, Failed failed) : host_(host), failed_(std::move(failed)) {
  host_.disk.faulty().set_filter([this](FileCall call, const std::string& path) { return filter(call, path); });
}

CallFaults::~CallFaults() { host_.disk.faulty().set_filter(nullptr); }

FailingCalls CallFaults::choose() const {
  FailingCalls calls;
  if (chance(100)) {  // the disk is full, or the process has no descriptor left
    calls.error = chance(600) ? &kNoSpace : &kNoDescriptor;
    calls.once = false;
    return calls;
  }
  // Most kinds are touched only by a start, and a node that serves is the harder case.
  const bool serving = chance(500);
  for (;;) {
    const auto& [kind, made] = any_of_these(seen_);
    const auto& [call, seen] = any_of_these(made);
    const SystemError* const errors[] = {&kNoSpace, &kIoError, &kNoDescriptor};
    calls.error = any_of_these(errors);
    if (!can_fail_with(call, *calls.error) || (serving && !(seen.while_serving && changes_files(call)))) continue;
    calls.kind = kind;
    calls.call = call;
    calls.skip = seen.count >= kFrequentCalls && chance(300) ? 1 + draw(3) : 0;
    calls.once = chance(500);
    calls.made_while_serving = seen.while_serving;
    return calls;
  }
}

void CallFaults::begin(const FailingCalls& calls) {
  failing_ = calls;
  failures_ = 0;
}

bool CallFaults::is_synced(const std::string& kind) const {
  const auto seen = seen_.find(kind);
  return seen != seen_.end() && seen->second.contains(FileCall::kSync);
}

const char* CallFaults::filter(FileCall call, const std::string& path) {
  if (&here() != &host_.machine) return nullptr;  // the run itself, or its operator
  const std::string kind = kind_of(path);
  Seen& seen = seen_[kind][call];
  ++seen.count;
  seen.while_serving = seen.while_serving || host_.runs();
  if (!failing_ || (failing_->once && failures_ > 0)) return nullptr;
  const SystemError& error = *failing_->error;
  if (failing_->kind.empty() ? !can_fail_with(call, error) : kind != failing_->kind || call != failing_->call) return nullptr;
  if (failing_->skip > 0) {
    --failing_->skip;
    return nullptr;
  }
  ++failures_;
  failed_(call, error, path);
  return error.text;
}

Damage damage_a_file(Disk& disk) {
  storage::FaultyFileSystem& files = disk.faulty();
  std::map<std::string, std::vector<std::string>> kinds;
  for (const std::string& path : files.files()) kinds[kind_of(path)].push_back(path);
  const std::vector<std::string>& paths = any_of_these(kinds).second;
  // The newest file of a kind is where damage is hardest to tell from a torn write.
  const std::string path = chance(300) ? paths.back() : any_of_these(paths);
  std::string bytes = files.contents(path);
  const uint64_t way = bytes.empty() ? 2 : draw(std::size(kDamageNames));
  if (way == 0) {
    char& byte = bytes[draw(bytes.size())];
    byte = static_cast<char>(byte ^ (1 << draw(8)));
    files.overwrite(path, std::move(bytes));
  } else if (way == 1) {
    const size_t lost = chance(200) ? bytes.size() : 1 + draw(chance(300) ? std::min<size_t>(bytes.size(), 64) : bytes.size());
    files.overwrite(path, bytes.substr(0, bytes.size() - lost));
  } else {
    (void)files.RemoveFile(path);
    (void)files.sync_directory(storage::directory_of(path));
  }
  return {kDamageNames[way], path};
}

}  // namespace stator::simulated::disks
