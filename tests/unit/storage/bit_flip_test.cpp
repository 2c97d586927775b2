// Goal: a bit that flips on the disk, in any file of a data folder, never changes an answer. It is put right, or the folder is
// refused, or the read is; and the scrub names the file.
//
// A store is killed as it stands, with tables and logs in both databases. Then one bit of one file is flipped, the store is
// opened, and all that it holds is read. 100 flips of each kind of file, 10,000 in the long form (long_run.h); a failure prints the
// file and the bit. docs/internals/storage_format.md has the table of what becomes of each kind.
#include <algorithm>
#include <map>
#include <random>

#include "storage/files/cluster_file.h"
#include "storage/files/file_check.h"
#include "tests/unit/storage/fixtures.h"
#include "tests/unit/storage/long_run.h"

namespace stator::storage {
namespace {

constexpr Index kEntries = 300;
constexpr Index kApplied = 290;
const ReplicaAddress kReplicas[] = {address(1, 11), address(2, 12)};

std::vector<std::string> make_values(ReplicaAddress replica) {
  std::vector<std::string> values(kEntries + 1);
  for (Index index = 1; index <= kEntries; ++index) {
    values[index] = to_string(replica) + " " + std::to_string(index) + " ";
    while (values[index].size() < 300 + index % 200) values[index] += std::to_string(index * 7919);
  }
  return values;
}
// Of the entry, and of the item that it puts. Made once: the long form compares a hundred million of them.
const std::string& value_of(ReplicaAddress replica, Index index) {
  static const std::vector<std::string> values[] = {make_values(kReplicas[0]), make_values(kReplicas[1])};
  return values[replica == kReplicas[0] ? 0 : 1].at(index);
}
std::string key_of(Index index) { return std::to_string(10'000 + index); }

StoreOptions options(uint32_t format = kDataFormatStriped) {
  StoreOptions options;
  options.new_format = format;
  for (EngineOptions* engine : {&options.log, &options.items}) {
    engine->write_buffer_bytes = 64 * 1024;
    engine->background = DatabaseEnv::Background::kManual;
  }
  return options;
}

ClusterFile cluster() {
  ClusterFile file;
  file.cluster_id.fill(3);
  file.node = model::NodeId(2);
  file.metadata_replica = model::ReplicaId(2);
  file.members = {{model::NodeId(1), model::ReplicaId(1), {}, "127.0.0.1:8201", "a", "", ""}};
  return file;
}

// Of all that the store acknowledged, synced: what is missing afterwards is lost.
void fill(Store& store) {
  for (const ReplicaAddress replica : kReplicas) {
    ASSERT_OK(store.log().write(std::vector<LogUpdate>{birth(replica)}));
    const auto space = store.items().allocate_space();
    ASSERT_OK(space);
    for (Index index = 1; index <= kEntries; ++index) {
      LogUpdate update = append(replica, {entry(index, 1, value_of(replica, index))});
      ASSERT_OK(store.log().write(std::vector<LogUpdate>{update}));
      if (index > kApplied) continue;
      ApplyBatch batch{state_of(replica, *space, index), {{RowKind::kItem, key_of(index), value_of(replica, index)}}, {}, {}};
      ASSERT_OK(store.items().apply(std::vector<ApplyBatch>{batch}));
      ASSERT_OK(store.items().write_back());
      run_log_background(store);
      store.items().engine().run_background();
    }
  }
  const auto synced = store.items().sync();
  ASSERT_OK(synced);
  for (const SyncedIndex& index : *synced) {
    LogUpdate update;
    update.replica = index.replica;
    update.items_synced = index.index;
    ASSERT_OK(store.log().write(std::vector<LogUpdate>{update}));
  }
}

using Image = std::map<std::string, std::string>;  // files and what is in them

// As a killed process leaves it.
Image killed_store(uint32_t format) {
  FaultyFileSystem files;
  {
    auto store = Store::open(files, kFolder, options(format));
    EXPECT_TRUE(store.ok()) << why(store);
    fill(**store);
    EXPECT_TRUE(write_cluster_file(files, kFolder, cluster()).ok());
    files.plan({.die_at = 1});
  }
  files.crash(CrashKind::kProcess);
  Image image;
  for (const std::string& name : files.files()) image[name] = files.contents(name);
  return image;
}

void put(FaultyFileSystem& files, const Image& image) {
  for (const auto& [name, contents] : image) {
    for (size_t slash = name.find('/', 1); slash != std::string::npos; slash = name.find('/', slash + 1))
      (void)files.CreateDir(name.substr(0, slash));
    leveldb::WritableFile* file = nullptr;
    ASSERT_TRUE(files.NewWritableFile(name, &file).ok());
    delete file;
    files.overwrite(name, contents);
  }
}

enum class Outcome {
  kMended,       // all is there, and the open says that it put a bit right
  kRefusedOpen,  // the folder is not opened, or this node's place in its cluster is not known
  kRefusedRead,  // some of it cannot be read; the rest is right
  kNoEffect,     // all is there: the bit means nothing, or is not read before a restart
  kWrong,
};

// What reading everything comes to. kWrong with the reason in `wrong`.
Outcome read_all(Store& store, std::string& wrong) {
  bool refused = false;
  for (const ReplicaAddress replica : kReplicas) {
    const auto state = store.items().partition_state(replica.partition);
    const auto log = store.log().state(replica);
    if (!log || log->last != kEntries || log->hard_state != HardState{1, replica.replica}) wrong = "the log's end or its vote";
    for (Index index = 1; index <= kEntries;) {
      auto entries = store.log().read(replica, index, kEntries, 1 << 20);
      if (!entries) {  // something in it: one by one
        refused = true;
        entries = store.log().read(replica, index, index, 1 << 20);
      }
      if (entries && entries->empty()) wrong = "no entry " + std::to_string(index);
      for (const Entry& e : entries ? *entries : std::vector<Entry>()) {
        if (e.index != index || *e.data != value_of(replica, index)) wrong = "entry " + std::to_string(index);
        ++index;
      }
      if (!entries || entries->empty()) ++index;
    }
    if (!state) {
      refused = true;
      continue;
    }
    if (state->applied.index != kApplied) wrong = "applied up to " + std::to_string(state->applied.index);
    for (Index index = 1; index <= kApplied; ++index) {
      const auto row = store.items().get(state->space, RowKind::kItem, key_of(index));
      if (!row) {
        refused = true;
      } else if (!*row || **row != value_of(replica, index)) {
        wrong = "item " + std::to_string(index);
      }
    }
    Index rows = 0;
    auto scan = store.items().scan(state->space, RowKind::kItem, {});
    for (; scan.valid(); scan.next()) rows += scan.value() == value_of(replica, std::stoull(std::string(scan.key())) - 10'000);
    if (!scan.status()) {
      refused = true;
    } else if (rows != kApplied) {
      wrong = "a scan finds " + std::to_string(rows);
    }
  }
  return !wrong.empty() ? Outcome::kWrong : refused ? Outcome::kRefusedRead : Outcome::kNoEffect;
}

Outcome open_and_read(FaultyFileSystem& files, std::string& wrong) {
  auto store = Store::open(files, kFolder, options());
  if (!store) {
    // With a sentence that says what is damaged.
    const ErrorCode code = store.error().code;
    const bool named = code == ErrorCode::kCorruption || code == ErrorCode::kLogDamaged || code == ErrorCode::kFormat;
    if (!named) wrong = "refused as " + why(store);
    return named ? Outcome::kRefusedOpen : Outcome::kWrong;
  }
  const auto place = read_cluster_file(files, kFolder);
  if (!place) return Outcome::kRefusedOpen;
  if (*place != cluster()) wrong = "another place in the cluster";
  const Outcome read = read_all(**store, wrong);
  const bool mended = (*store)->log_report().mended_bits + (*store)->items_report().mended_bits > 0;
  return read == Outcome::kNoEffect && mended ? Outcome::kMended : read;
}

struct Kind {
  const char* name;
  const char* folder;  // of the path, and ...
  const char* file;    // ... of the name behind it
  std::vector<Outcome> allowed;
  enum class Scrub : uint8_t { kNone, kWhatMatters, kAll } scrub;  // which flips are seen from outside
  uint32_t format = kDataFormatStriped;
};

void PrintTo(const Kind& kind, std::ostream* out) { *out << kind.name; }

class BitFlips : public testing::TestWithParam<Kind> {};

TEST_P(BitFlips, NeverChangeAnAnswer) {
  static std::map<uint32_t, Image> images;
  const Kind& kind = GetParam();
  if (!images.contains(kind.format)) images[kind.format] = killed_store(kind.format);
  const Image& image = images.at(kind.format);
  std::vector<std::string> names;
  for (const auto& [name, contents] : image) {
    const bool meant = name.find(kind.folder) != std::string::npos && name.find(kind.file) != std::string::npos;
    if (meant && !contents.empty()) names.push_back(name);
  }
  ASSERT_FALSE(names.empty()) << "there is such a file";
  std::map<Outcome, int> outcomes;
  std::mt19937_64 random(testing::UnitTest::GetInstance()->random_seed() + 1);
  const int flips = long_run() ? 10'000 : 100;
  for (int flip = 0; flip < flips; ++flip) {
    const std::string& name = names[random() % names.size()];
    std::string contents = image.at(name);
    const size_t at = random() % contents.size();
    const int bit = static_cast<int>(random() % 8);
    contents[at] = static_cast<char>(contents[at] ^ (1 << bit));
    FaultyFileSystem files;
    ASSERT_NO_FATAL_FAILURE(put(files, image));
    files.overwrite(name, contents);
    const std::string where = name + ", bit " + std::to_string(bit) + " of byte " + std::to_string(at);
    const bool found = find_damaged_file(files, directory_of(name)) == name;
    std::string wrong;
    const Outcome outcome = open_and_read(files, wrong);
    ++outcomes[outcome];
    ASSERT_NE(Outcome::kWrong, outcome) << where << ": " << wrong;
    ASSERT_TRUE(std::find(kind.allowed.begin(), kind.allowed.end(), outcome) != kind.allowed.end())
        << where << ": outcome " << static_cast<int>(outcome);
    const bool to_be_found = kind.scrub == Kind::Scrub::kAll ||
                             (kind.scrub == Kind::Scrub::kWhatMatters && outcome != Outcome::kNoEffect);
    ASSERT_TRUE(found || !to_be_found) << where;
  }
  std::printf("%s: %d flips: %d put right, %d opens refused, %d reads refused, %d without effect, 0 wrong answers\n", kind.name,
              flips, outcomes[Outcome::kMended], outcomes[Outcome::kRefusedOpen], outcomes[Outcome::kRefusedRead],
              outcomes[Outcome::kNoEffect]);
}

const std::vector<Outcome> kOfTables{Outcome::kRefusedOpen, Outcome::kRefusedRead, Outcome::kNoEffect};
const std::vector<Outcome> kOfRecords{Outcome::kMended, Outcome::kNoEffect};  // no effect: in the padding between two blocks

INSTANTIATE_TEST_SUITE_P(
    Files, BitFlips,
    testing::Values(
        Kind{"ItemsTables", "/items/", ".ldb", {Outcome::kNoEffect}, Kind::Scrub::kAll},
        Kind{"LogTables", "/log/", ".ldb", kOfTables, Kind::Scrub::kAll, kDataFormat},
        Kind{"ItemsLog", "/items/", ".log", kOfRecords, Kind::Scrub::kWhatMatters},
        Kind{"LogLog", "/log/", ".log", kOfRecords, Kind::Scrub::kWhatMatters, kDataFormat},
        // No effect: an entry of a closed segment is corrected when it is read.
        Kind{"LogSegments", "/log/", "segment-", kOfRecords, Kind::Scrub::kWhatMatters},
        Kind{"LogCheckpoint", "/log/", "CHECKPOINT", {Outcome::kMended}, Kind::Scrub::kAll},
        Kind{"ItemsManifest", "/items/", "MANIFEST", kOfRecords, Kind::Scrub::kWhatMatters},
        Kind{"LogManifest", "/log/", "MANIFEST", kOfRecords, Kind::Scrub::kWhatMatters, kDataFormat},
        Kind{"Current", "/stores/", "CURRENT", {Outcome::kMended}, Kind::Scrub::kNone},
        Kind{"Format", "/data/", "FORMAT", {Outcome::kRefusedOpen}, Kind::Scrub::kNone},
        Kind{"Incarnation", "/data/", "INCARNATION", {Outcome::kRefusedOpen}, Kind::Scrub::kNone},
        Kind{"Cluster", "/data/", "CLUSTER", {Outcome::kRefusedOpen}, Kind::Scrub::kNone}),
    [](const auto& info) { return std::string(info.param.name); });

}  // namespace
}  // namespace stator::storage
