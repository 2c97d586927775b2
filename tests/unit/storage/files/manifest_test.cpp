// Goal: a MANIFEST stays short while its database runs, one that has grown is folded before LevelDB reads it, and neither loses a
// row, whenever the power fails. Reading a file in pieces finds what reading it whole would.
#include "storage/files/manifest.h"

#include <random>

#include "storage/files/env_staged.h"
#include "storage/files/wal_check.h"
#include "tests/unit/storage/fixtures.h"

namespace stator::storage {
namespace {

class ManifestTest : public testing::Test {
 protected:
  // An edit has the first and last key of its table, so few tables with such keys make a long MANIFEST.
  static constexpr size_t kKeyBytes = 20'011;
  static constexpr int kKeys = 3;
  static constexpr size_t kLongBytes = size_t{1} << 20U;

  static std::string key_of(int write) { return std::string(kKeyBytes, static_cast<char>('a' + write % kKeys)); }

  static std::unique_ptr<Engine> open(FileSystem& files) {
    (void)files.CreateDir("/db");
    (void)files.sync_directory("/");
    const auto checked = check_write_ahead_logs(files, "/db", WalPolicy::kCutAtFirstBad);
    EXPECT_TRUE(checked.ok()) << why(checked);
    auto engine = Engine::open(files, "/db", items_engine_options());
    EXPECT_TRUE(engine.ok()) << why(engine);
    return engine ? std::move(*engine) : nullptr;
  }

  // Each write gets a table of its own.
  static bool write(Engine& engine, int number) {
    leveldb::WriteBatch batch;
    batch.Put(key_of(number), std::to_string(number));
    const bool written = engine.write(batch, true).ok();
    (void)engine.flush();
    engine.env().run_background();
    return written;
  }

  static void expect_writes(const Engine& engine, int count) {
    for (int number = count - kKeys; number < count; ++number) {
      const auto row = engine.get(key_of(number));
      ASSERT_OK(row);
      EXPECT_GE(std::stoi(row->value_or("-1")), number);
    }
  }

  static std::string manifest_of(const FaultyFileSystem& files) {
    const std::string current = files.contents("/db/CURRENT");
    return "/db/" + current.substr(0, current.size() - 1);
  }

  // Appends tables that are added and deleted again, as an earlier release's compactions would.
  static void age(FaultyFileSystem& files) {
    std::string contents = files.contents(manifest_of(files));
    ManifestState edit = read_manifest(files, "/db").value();
    edit.tables = {{100, {1000, std::string(48, 'x'), std::string(48, 'y'), 5}}};
    while (contents.size() < 2 * kLongBytes) {
      frame_wal_record(contents.size(), encode_manifest_edit({edit.log_number, edit.last_sequence, edit.tables, edit.next_file}),
                       contents);
      frame_wal_record(contents.size(), "\x06\x05\x64", contents);
    }
    files.overwrite(manifest_of(files), contents);
  }

  FaultyFileSystem files_;
};

TEST_F(ManifestTest, StaysShortWhileTheDatabaseRuns) {
  constexpr int kWrites = 100;
  auto engine = open(files_);
  for (int number = 0; number < kWrites; ++number) {
    ASSERT_TRUE(write(*engine, number));
    ASSERT_LT(files_.contents(manifest_of(files_)).size(), kLongBytes + 20 * kKeyBytes);
  }
  const auto levels = engine->levels();
  engine.reset();
  std::map<uint64_t, uint64_t> tables_by_level;
  const ManifestState state = read_manifest(files_, "/db").value();
  for (const auto& [number, table] : state.tables) ++tables_by_level[table.level];
  for (const Engine::Level& level : levels) EXPECT_EQ(tables_by_level[level.number], level.files);
  expect_writes(*open(files_), kWrites);
}

TEST_F(ManifestTest, NoCrashOrFailureAroundAFoldLosesAWrite) {
  const auto write_until_folded = [](FaultyFileSystem& files, Engine& engine) {
    int writes = 0;
    for (size_t before = 0, now = 0; now >= before; before = std::exchange(now, files.contents(manifest_of(files)).size()))
      EXPECT_TRUE(write(engine, writes++));
    return writes;
  };
  const int fold_at = write_until_folded(files_, *open(files_)) - 1;
  for (const bool dies : {true, false}) {
    for (uint64_t operation = 1;; ++operation) {
      SCOPED_TRACE(operation);
      FaultyFileSystem files(operation);
      auto engine = open(files);
      int written = 0;
      while (written < fold_at) ASSERT_TRUE(write(*engine, written++));
      files.plan(dies ? FaultPlan{.die_at = operation} : FaultPlan{.fail_sync_at = operation});
      while (written < fold_at + 1 && write(*engine, written)) ++written;
      const bool reached = files.operations() >= operation;
      if (write(*engine, written)) ++written;
      engine.reset();
      files.crash(operation % 2 == 0 ? CrashKind::kTorn : CrashKind::kDropAll);
      engine = open(files);
      ASSERT_NE(engine, nullptr);
      expect_writes(*engine, written);
      if (!reached) break;
    }
  }
}

TEST_F(ManifestTest, IsNotReplacedWhileChangesAreStaged) {
  constexpr int kWrites = 60;
  {
    StagedFiles staged(files_);
    const auto engine = open(staged);
    for (int number = 0; number < kWrites; ++number) ASSERT_TRUE(write(*engine, number));
    ASSERT_TRUE(staged.commit().ok());
    EXPECT_GT(files_.contents(manifest_of(files_)).size(), kLongBytes);
    ASSERT_TRUE(write(*engine, kWrites));
    EXPECT_LT(files_.contents(manifest_of(files_)).size(), kLongBytes);
  }
  expect_writes(*open(files_), kWrites + 1);
}

TEST_F(ManifestTest, OneThatHasGrownIsFoldedBeforeLevelDbReadsIt) {
  constexpr int kWrites = 10;
  for (int number = 0; number < kWrites; ++number) ASSERT_TRUE(write(*open(files_), number));
  const std::string folded = folded_manifest(read_manifest(files_, "/db").value());
  age(files_);
  const auto report = check_write_ahead_logs(files_, "/db", WalPolicy::kCutAtFirstBad);
  ASSERT_OK(report);
  EXPECT_EQ(report->detail, "");
  EXPECT_TRUE(files_.contents(manifest_of(files_)) == folded);
  expect_writes(*open(files_), kWrites);
}

TEST_F(ManifestTest, DamageInALongOneIsNotTakenForATornEnd) {
  ASSERT_TRUE(write(*open(files_), 0));
  age(files_);
  std::string contents = files_.contents(manifest_of(files_));
  contents.replace(kLongBytes / 2, kLongBytes, kLongBytes, '\0');  // more than one window
  files_.overwrite(manifest_of(files_), contents);
  EXPECT_CODE(ErrorCode::kCorruption, check_write_ahead_logs(files_, "/db", WalPolicy::kCutAtFirstBad));
}

TEST(RecordFile, AgreesWithAScanOfTheWholeFile) {
  std::mt19937 random(1);
  const auto files = memory_file_system();
  for (int round = 0; round < 200; ++round) {
    SCOPED_TRACE(round);
    std::string contents;
    for (size_t count = 1 + random() % 30; count > 0; --count) {
      const size_t room = kWalBlock - (contents.size() + kWalHeader) % kWalBlock;
      const std::array<size_t, 4> sizes{random() % 100, room - std::min<size_t>(room, random() % 9), random() % 70'000, 300'000};
      frame_wal_record(contents.size(), std::string(sizes[random() % sizes.size()], static_cast<char>(count)), contents);
    }
    const size_t at = random() % contents.size();
    if (round % 4 == 1) contents.resize(at);
    if (round % 4 == 2) contents.replace(at, 100'000, 100'000, '\0');
    if (round % 4 == 3) contents[at] = static_cast<char>(contents[at] ^ 4);
    ASSERT_TRUE(leveldb::WriteStringToFile(files.get(), contents, "/file").ok());
    std::string whole, pieces;
    const auto into = [](std::string& out) { return [&out](std::string_view record) { return out += record, std::string(); }; };
    const WalScan expected = scan_wal(contents, into(whole));
    RecordFileScan scan;
    ASSERT_TRUE(scan_record_file(*files, "/file", {.accept = into(pieces)}, scan).ok());
    EXPECT_EQ(scan.good_end, expected.good_end);
    EXPECT_EQ(scan.records, expected.records);
    EXPECT_EQ(scan.problem, expected.problem);
    EXPECT_TRUE(pieces == whole);
    ASSERT_TRUE(scan_record_file(*files, "/file", {.corrected_bits_max = 1}, scan).ok());
    if (round % 4 == 3) EXPECT_EQ(scan.good_end, contents.size());
  }
}

}  // namespace
}  // namespace stator::storage
