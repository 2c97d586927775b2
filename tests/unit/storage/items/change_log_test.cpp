// Goal: what streams are read from is whole after every crash that a disk can have, goes when it is old, and never names an entry
// that is gone.
#include "storage/items/change_log.h"

#include <filesystem>
#include <numeric>

#include "cluster/log/log_entry.h"
#include "storage/items/snapshot_stream.h"
#include "tests/unit/storage/fixtures.h"

namespace stator::storage {
namespace {

constexpr ChangesId kLog{PartitionId(7), 3};
const std::string kPath = "/changes";

std::shared_ptr<const std::string> entry_of(Index index, size_t bytes = 100, PartitionId partition = kLog.partition) {
  cluster::LogHeader header;
  header.kind = cluster::LogKind::kWrite;
  header.partition = partition;
  header.index = index;
  header.stamp = model::Stamp{index * 1'000'000};
  return cluster::seal_log_entry(header, std::string(bytes, static_cast<char>('a' + index % 26)));
}

class ChangeLogTest : public ::testing::Test {
 protected:
  ChangeLogTest() {
    EXPECT_TRUE(files_.CreateDir(kPath).ok() && files_.sync_directory("/").ok());
    open();
  }
  void open(std::vector<StoredChanges> held = {{kLog}}) {
    log_.reset();
    auto opened = ChangeLog::open(files_, kPath, held, options_);
    ASSERT_OK(opened);
    log_ = std::move(*opened);
  }
  void append(Index from, Index to, size_t bytes = 100) {
    for (Index index = from; index <= to; ++index) {
      const std::vector<ChangeLog::EntryBytes> entries{entry_of(index, bytes)};
      ASSERT_OK(log_->append(kLog, entries));
    }
  }
  // Indexes of all entries from `from` on, each checked against what was written.
  std::vector<Index> all(Index from = 1, size_t bytes = 100, size_t page = 1000) {
    std::vector<Index> indexes;
    while (true) {
      auto entries = log_->read(kLog, from, page);
      EXPECT_TRUE(entries.ok()) << why(entries);
      if (!entries.ok() || entries->empty()) return indexes;
      for (const auto& entry : *entries) {
        const Index index = cluster::place_of(*entry).index;
        EXPECT_EQ(*entry, *entry_of(index, bytes));
        indexes.push_back(index);
        from = index + 1;
      }
    }
  }
  static std::vector<Index> range(Index from, Index to) {
    std::vector<Index> indexes(to + 1 - from);
    std::iota(indexes.begin(), indexes.end(), from);
    return indexes;
  }

  FaultyFileSystem files_;
  ChangeLogOptions options_;
  std::unique_ptr<ChangeLog> log_;
};

TEST_F(ChangeLogTest, IsReadFromMemoryAndFromFilesAlike) {
  append(1, 50);
  EXPECT_EQ(all(), range(1, 50));
  ASSERT_OK(log_->sync());
  append(51, 60);
  EXPECT_EQ(all(), range(1, 60));
  EXPECT_EQ(all(45), range(45, 60));
  EXPECT_EQ(log_->last(kLog), 60u);
  EXPECT_EQ(log_->begin(kLog), 0u);
  EXPECT_TRUE(log_->read({PartitionId(8), 3}, 1, 1000)->empty());
}

TEST_F(ChangeLogTest, KnowsItsLastDeletedRecordAmongEntriesWithoutRecords) {
  const ChangeLog::EndOfRecords records_up_to_7 = [](std::string_view entry) {
    const Index index = cluster::place_of(entry).index;
    return index <= 7 ? std::optional(model::StreamPlace{index, 3}) : std::nullopt;
  };
  const auto append_and_trim = [&](Index from, ChangeLog::EndOfRecords end_of_records) {
    append(from, from + 49, 10'000);
    ASSERT_OK(log_->trim([&](ChangesId) { return ChangeLog::Horizon{{UINT64_MAX}, {UINT64_MAX}, end_of_records}; }));
    open({{kLog, log_->extent(kLog)}});
    EXPECT_EQ(log_->begin(kLog), from + 50);
  };
  for (const Index from : {1, 51}) {
    append_and_trim(from, records_up_to_7);
    EXPECT_EQ(log_->complete_from(kLog), (model::StreamPlace{7, 3}));
  }
  append_and_trim(101, nullptr);
  EXPECT_EQ(log_->complete_from(kLog), (model::StreamPlace{151, 0})) << "entries that were not looked at may have had records";
}

TEST_F(ChangeLogTest, ItsExtentAndTheRestOfTheStateSurviveARestartAndASnapshot) {
  const auto open_store = [this](const std::string& path) {
    (void)files_.CreateDir(path);
    return std::move(*ItemStore::open(std::move(*StripedEngine::open(files_, path, items_engine_options(), {}))));
  };
  const ChangeLog::EndOfRecords three_records = [](std::string_view entry) {
    return std::optional(model::StreamPlace{cluster::place_of(entry).index, 3});
  };
  append(1, 50);
  ASSERT_OK(log_->trim([&](ChangesId) { return ChangeLog::Horizon{{UINT64_MAX}, {UINT64_MAX}, three_records}; }));
  append(51, 60);
  ASSERT_OK(log_->sync());

  auto sender = open_store("/sender");
  PartitionState state = state_of(address(kLog.partition.value, 70), *sender->allocate_space(), 60);
  state.table = model::TableId(13);
  state.applied = {60, 1, model::Stamp{14}, 15, {{state.replica}, {model::ReplicaId(71)}}, 16, 17, 18, {{19, {20, 21}}}};
  state.applied.range = {std::string(16, 'c'), std::string(16, 'x')};
  state.applied.range_epoch = 22;
  state.applied.counts_approximate = true;
  state.configuration_epoch = 2;
  state.highest_deletion_stamp = model::Stamp{4};
  state.shards = {{5, 6, 7, 8, model::Stamp{9}, "label"}};
  state.trim_index = 10;
  state.lineage = {PartitionId(11), 12};
  state.changes = kLog.number;
  state.changes_extent = log_->extent(kLog);
  state.last_change = 60;
  state.without_locks = true;
  state.request_ids = "ids";
  state.extension = "extension";
  ASSERT_OK(sender->apply(std::vector<ApplyBatch>{{state, {}, {}, {}}}));
  ASSERT_OK(sender->sync());
  sender.reset();
  sender = open_store("/sender");

  const auto receiver = open_store("/receiver");
  const auto reader = std::move(*SnapshotReader::open(*sender, kLog.partition, kSnapshotPieceBytes, log_.get()));
  const auto writer = std::move(*SnapshotWriter::begin(*receiver, kLog.partition, log_.get()));
  EXPECT_EQ(reader->state(), state);
  ASSERT_OK(writer->write(0, *reader->read(0)->bytes));
  state.space = writer->state().space;
  state.changes = writer->state().changes;
  EXPECT_EQ(writer->state(), state);
  EXPECT_EQ(log_->complete_from(changes_of(state)), (model::StreamPlace{50, 3}));
}

TEST_F(ChangeLogTest, ATrimFollowsASnapshotAndDoesNotOvertakeIt) {
  const auto open_store = [this](const std::string& path) {
    (void)files_.CreateDir(path);
    return std::move(*ItemStore::open(std::move(*StripedEngine::open(files_, path, items_engine_options(), {}))));
  };
  const auto trim = [this] {
    ASSERT_OK(log_->trim([](ChangesId id) { return ChangeLog::Horizon{{id == kLog ? UINT64_MAX : 0}, {}}; }));
  };
  options_.file_bytes = 1;
  open();
  for (Index from = 1; from < 100; from += 10) {
    append(from, from + 9);
    ASSERT_OK(log_->sync());
  }
  const auto sender = open_store("/sender"), receiver = open_store("/receiver");
  PartitionState state = state_of(address(kLog.partition.value, 70), *sender->allocate_space(), 100);
  state.changes = kLog.number;
  ASSERT_OK(sender->apply(std::vector<ApplyBatch>{{state, {}, {}, {}}}));
  auto reader = std::move(*SnapshotReader::open(*sender, kLog.partition, 1000, log_.get()));
  const auto writer = std::move(*SnapshotWriter::begin(*receiver, kLog.partition, log_.get()));
  for (uint64_t offset = 0; !writer->complete();) {
    const auto piece = reader->read(offset);
    ASSERT_OK(piece);
    ASSERT_OK(writer->write(offset, *piece->bytes));
    offset += piece->bytes->size();
    reader->release_files();
    trim();
  }
  EXPECT_GT(log_->begin(kLog), 80u);
  for (Index index = 1; index <= 100; ++index)
    EXPECT_EQ(*log_->read(changes_of(writer->state()), index, 1)->at(0), *entry_of(index));
  EXPECT_FALSE(sender->engine().open_snapshots().has_any_before(UINT64_MAX)) << "the reader no longer holds up rewrites";
  reader.reset();
  trim();
  EXPECT_EQ(log_->begin(kLog), 101u);
}

TEST(ChangeLogDescriptors, SyncedLogsHoldNoneAndContinueTheirFiles) {
  const auto count_files = [](const std::filesystem::path& folder) {
    return std::distance(std::filesystem::directory_iterator(folder), {});
  };
  const TemporaryFolder folder;
  const auto disk = disk_file_system();
  auto log = ChangeLog::open(*disk, folder.path(), {});
  ASSERT_OK(log);
  const auto descriptors = count_files("/proc/self/fd");
  for (Index index = 1; index <= 2; ++index) {
    for (uint64_t partition = 1; partition <= 5; ++partition) {
      const std::vector<ChangeLog::EntryBytes> entries{entry_of(index, 100, PartitionId(partition))};
      ASSERT_OK((*log)->append({PartitionId(partition), 1}, entries));
    }
    ASSERT_OK((*log)->sync());
    EXPECT_EQ(count_files("/proc/self/fd"), descriptors);
  }
  EXPECT_EQ(count_files(folder.path()), 5);
  EXPECT_EQ((*log)->read({PartitionId(5), 1}, 1, 1000)->size(), 2u);
}

// Entries 1 and 2 are synced, and 3 is written but not synced, when the file is cut behind entry `kept`.
TEST(ChangeLogCutWhileOpen, LosesOnlySyncedEntriesAndRefusesToReadThem) {
  constexpr size_t kWrittenAtOnce = 300'000;
  for (const Index kept : {1, 2}) {
    const TemporaryFolder folder;
    const auto disk = disk_file_system();
    auto log = ChangeLog::open(*disk, folder.path(), {});
    ASSERT_OK(log);
    for (Index index = 1; index <= 4; ++index) {
      ASSERT_OK((*log)->append(kLog, std::vector{entry_of(index, kWrittenAtOnce)}));
      if (index % 2 == 0) ASSERT_OK((*log)->sync());
      if (index != 3) continue;
      const std::filesystem::path file = *std::filesystem::directory_iterator(folder.path());
      std::filesystem::resize_file(file, kept * entry_of(1, kWrittenAtOnce)->size());
    }
    const ChangesExtent extent = (*log)->extent(kLog);
    log->reset();
    log = ChangeLog::open(*disk, folder.path(), {{kLog, extent}});
    ASSERT_OK(log);
    for (Index index = 1; index <= 4; ++index) {
      const auto entries = (*log)->read(kLog, index, 1);
      ASSERT_EQ(entries.ok(), index != 2 || kept == 2) << "entry " << index << " after a cut behind " << kept;
      if (entries) EXPECT_EQ(cluster::place_of(*entries->at(0)).index, index);
    }
  }
}

TEST_F(ChangeLogTest, WhatComesAgainAfterACrashIsThereOnce) {
  append(1, 20);
  ASSERT_OK(log_->sync());
  append(21, 30);
  log_.reset();
  files_.crash(CrashKind::kDropAll);
  open();
  EXPECT_EQ(log_->last(kLog), 20u);  // the rest is in log/
  append(15, 30);
  EXPECT_EQ(all(), range(1, 30));
}

// Whatever a power loss leaves of the end: what was synced is there, and all that follows it is whole.
TEST_F(ChangeLogTest, ATornEndIsCut) {
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    FaultyFileSystem files(seed);
    ASSERT_TRUE(files.CreateDir(kPath).ok() && files.sync_directory("/").ok());
    auto log = ChangeLog::open(files, kPath, {{kLog}});
    ASSERT_OK(log);
    Index synced = 0, next = 1;
    for (int life = 0; life < 4; ++life) {
      for (int i = 0; i < 30; ++i, ++next) {
        const std::vector<ChangeLog::EntryBytes> entries{entry_of(next, 20'000)};
        ASSERT_OK((*log)->append(kLog, entries));
        if (i != 10) continue;
        ASSERT_OK((*log)->sync());
        synced = next;
      }
      log->reset();
      files.crash(CrashKind::kTorn);
      log = ChangeLog::open(files, kPath, {{kLog}});
      ASSERT_OK(log);
      const Index last = (*log)->last(kLog);
      ASSERT_GE(last, synced) << "seed " << seed;
      ASSERT_LT(last, next);
      Index from = 1;
      while (from <= last) {
        auto entries = (*log)->read(kLog, from, 100'000);
        ASSERT_OK(entries);
        ASSERT_FALSE(entries->empty()) << "seed " << seed << " from " << from;
        for (const auto& entry : *entries) ASSERT_EQ(*entry, *entry_of(from++, 20'000));
      }
      next = last + 1;  // comes again from log/
    }
  }
}

TEST_F(ChangeLogTest, FilesEndAndOldOnesGo) {
  options_.file_bytes = 1'000;
  open();
  for (Index index = 1; index <= 100; index += 10) {
    append(index, index + 9);
    ASSERT_OK(log_->sync());
  }
  EXPECT_EQ(files_.files().size(), 10u);
  ASSERT_OK(log_->trim(model::Stamp{45'000'000}, {}));  // of entry 45
  EXPECT_EQ(log_->begin(kLog), 41u);
  EXPECT_EQ(all(41), range(41, 100));
  open();
  EXPECT_EQ(log_->begin(kLog), 41u);
  EXPECT_EQ(all(41), range(41, 100));
  ASSERT_OK(log_->trim(model::Stamp{1'000'000'000}, {}));  // all
  EXPECT_EQ(log_->begin(kLog), 101u);
  EXPECT_TRUE(all(101).empty());
  EXPECT_EQ(log_->bytes(), 0u);
  open();
  EXPECT_EQ(log_->begin(kLog), 101u);
  EXPECT_EQ(log_->last(kLog), 100u);
  append(90, 120);  // a replay knows less of it
  EXPECT_EQ(all(101), range(101, 120));
}

TEST_F(ChangeLogTest, FindsATime) {
  options_.file_bytes = 1'000;
  open();
  append(1, 30);
  ASSERT_OK(log_->sync());
  append(35, 60);
  ASSERT_OK(log_->sync());
  append(61, 70);
  for (const auto& [seconds, index] :
       std::vector<std::pair<uint64_t, Index>>{{0, 1}, {1, 1}, {17, 17}, {31, 35}, {60, 60}, {65, 65}}) {
    EXPECT_EQ(*log_->find(kLog, model::Stamp{seconds * 1'000'000}), std::optional(index)) << seconds;
  }
  EXPECT_EQ(*log_->find(kLog, model::Stamp{71'000'000}), std::nullopt);
}

TEST_F(ChangeLogTest, BoundedInMemoryTheOldestGo) {
  options_ = {2'000, 10'000};
  open();
  for (Index index = 1; index <= 300; index += 10) {
    append(index, index + 9);
    ASSERT_OK(log_->sync());
  }
  EXPECT_LE(log_->bytes(), 10'000u);
  EXPECT_GT(log_->begin(kLog), 200u);
  EXPECT_EQ(all(log_->begin(kLog)), range(log_->begin(kLog), 300));
}

TEST_F(ChangeLogTest, TheBoundHoldsForManyLogsOfOneFile) {
  options_ = {2'000, 10'000};
  open();
  append(1, 2);
  for (Index index = 3; index <= 100; ++index) {
    const std::vector<ChangeLog::EntryBytes> entries{entry_of(index, 1'000)};
    ASSERT_OK(log_->append({kLog.partition, 100 + index}, entries));
    ASSERT_OK(log_->sync());
    EXPECT_LE(log_->bytes(), 10'000u);
    EXPECT_EQ(log_->begin({kLog.partition, 100 + index}), 0u);
  }
  append(101, 102);
  ASSERT_OK(log_->sync());
  EXPECT_EQ(log_->begin(kLog), 3u);
  EXPECT_EQ(all(3), range(101, 102));
}

TEST_F(ChangeLogTest, ARemovedLogDoesNotCountEvenIfItWasNotSynced) {
  append(1, 3, 100'000);
  ASSERT_GT(log_->bytes(), 0u);
  ASSERT_OK(log_->remove(kLog));
  EXPECT_EQ(log_->bytes(), 0u);
}

TEST_F(ChangeLogTest, LogsThatNoStateNamesGo) {
  append(1, 10);
  const ChangesId other{kLog.partition, 9};
  log_->begin_at(other, 5);
  const std::vector<ChangeLog::EntryBytes> entries{entry_of(8)};
  ASSERT_OK(log_->append(other, entries));
  ASSERT_OK(log_->sync());
  EXPECT_EQ(log_->begin(other), 5u);
  open({{other}});
  EXPECT_EQ(log_->begin(other), 5u);
  EXPECT_EQ(log_->last(other), 8u);
  EXPECT_EQ(log_->last(kLog), 0u);
  EXPECT_EQ(files_.files().size(), 1u);
  ASSERT_OK(log_->remove(other));
  EXPECT_TRUE(files_.files().empty());
}

TEST_F(ChangeLogTest, DamageIsAnErrorThatNamesThePartition) {
  append(1, 50);
  ASSERT_OK(log_->sync());
  const std::string name = files_.files().front();
  std::string bytes = files_.contents(name);
  bytes[3'000] ^= 1;
  files_.overwrite(name, bytes);
  Index from = 1;
  Result<std::vector<ChangeLog::EntryBytes>> entries = log_->read(kLog, from, 100'000);
  ASSERT_OK(entries);  // what is before it
  from = cluster::place_of(*entries->back()).index + 1;
  entries = log_->read(kLog, from, 100'000);
  EXPECT_CODE(ErrorCode::kCorruption, entries);
  EXPECT_NE(entries.error().what.find("partition 7"), std::string::npos);
}

}  // namespace
}  // namespace stator::storage
