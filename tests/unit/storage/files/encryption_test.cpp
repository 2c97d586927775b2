// Goal: nothing that a store holds can be read in its folder, and everything can through the store: also after crashes, while a
// clear folder becomes an encrypted one, and while the keys change. With a wrong key nothing is touched.
#include "storage/files/encryption.h"

#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>
#include <functional>
#include <utility>

#include "storage/files/durable_file.h"
#include "storage/files/file_check.h"
#include "storage/files/file_cipher.h"
#include "tests/unit/storage/store_workload.h"

namespace stator::storage {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;

model::MasterKeys master(const std::string& digits) {
  std::string text;
  for (const char digit : digits) text += std::string(64, digit) + "\n";
  return model::MasterKeys::parse(text).value();
}

std::unique_ptr<Encryption> open_encryption(FileSystem& files, const std::string& folder, const model::MasterKeys& keys,
                                            bool wanted = true) {
  auto encryption = Encryption::open(files, folder, &keys, wanted, [](bool, const std::string&) {});
  EXPECT_TRUE(encryption.ok()) << why(encryption);
  return encryption ? std::move(*encryption) : nullptr;
}

// What data_of() writes into the entries and rows of partition 1 in term 2, and no key or number of LevelDB's.
constexpr const char* kPlaintext = "/2 1/";

size_t files_with_plaintext(const FaultyFileSystem& files) {
  const auto names = files.files();
  return static_cast<size_t>(std::ranges::count_if(
      names, [&](const std::string& name) { return files.contents(name).find(kPlaintext) != std::string::npos; }));
}

TEST(FileCipher, AnyRangeIsReadByItself) {
  KeyBytes key{};
  key[3] = 7;
  const FileCipher cipher(1, key, std::string(16, 'n'));
  std::string text;
  for (int i = 0; i < 3000; ++i) text += std::to_string(i);
  std::string whole = text;
  cipher.apply(0, whole.data(), whole.size());
  EXPECT_NE(whole.substr(0, 16), whole.substr(16, 16));
  for (const size_t from : {0, 1, 15, 16, 17, 4095, 9999}) {
    for (const size_t size : {0, 1, 16, 33, 1000}) {
      std::string part = whole.substr(from, size);
      cipher.apply(from, part.data(), part.size());
      EXPECT_EQ(part, text.substr(from, size)) << from << " " << size;
    }
  }
}

TEST(FileCipher, AHeaderStandsAFlippedBit) {
  const KeyBytes key{};
  const auto find = [&](uint32_t number) { return number == 5 ? &key : nullptr; };
  const std::string header = FileCipher(5, key, std::string(16, 'n')).header();
  ASSERT_EQ(header.size(), kFileHeaderBytes);
  for (size_t bit = 0; bit < header.size() * 8; ++bit) {
    std::string flipped = header;
    flipped[bit / 8] = static_cast<char>(flipped[bit / 8] ^ (1 << bit % 8));
    EXPECT_TRUE(read_file_header(flipped, find).cipher) << bit;
  }
  const KeyBytes other{1};
  const FileHeader unknown = read_file_header(header, [&](uint32_t) { return &other; });
  EXPECT_TRUE(unknown.encrypted && !unknown.cipher) << "another key";
  EXPECT_FALSE(read_file_header(std::string(200, 'x'), find).encrypted);
  EXPECT_FALSE(read_file_header("short", find).encrypted);
}

class EncryptedStore : public testing::TestWithParam<uint32_t> {};
INSTANTIATE_TEST_SUITE_P(Formats, EncryptedStore, testing::Values(kDataFormat, kDataFormatStriped),
                         testing::PrintToStringParamName());

TEST_P(EncryptedStore, HidesWhatAStoreWritesWhereverItDies) {
  const model::MasterKeys keys = master("1");
  for (const CrashKind kind : {CrashKind::kProcess, CrashKind::kDropAll, CrashKind::kTorn}) {
    bool finished = false;
    for (uint64_t at = 40; !finished; at += 97) {
      FaultyFileSystem files(at);
      Model model;
      files.plan({.die_at = at});
      {
        auto opened = Encryption::open(files, kFolder, &keys, true, nullptr);
        if (opened) {
          auto store = Store::open((*opened)->files(), kFolder, small_store(GetParam()));
          finished = store.ok() && Workload(**store, model).run(0, kSteps);
        }
      }
      files.plan({});
      files.crash(kind);
      EXPECT_EQ(files_with_plaintext(files), 0U);
      auto encryption = open_encryption(files, kFolder, keys);
      ASSERT_TRUE(encryption);
      auto store = Store::open(encryption->files(), kFolder, small_store(GetParam()));
      ASSERT_TRUE(store.ok()) << why(store) << " at " << at;
      check(**store, model);
      if (testing::Test::HasFailure()) FAIL() << "at " << at;
    }
  }
}

// On the disk, where logs are filled with zeros ahead of their writer.
TEST_P(EncryptedStore, TheZerosAheadOfALogAreNoDamage) {
  const model::MasterKeys keys = master("1");
  const auto disk = disk_file_system();
  const TemporaryFolder first;
  const TemporaryFolder second;
  Model model;
  auto encryption = open_encryption(*disk, first.path(), keys);
  StoreOptions options = small_store(GetParam());
  options.log.zeros_ahead = 64 * 1024;
  options.log.write_buffer_bytes = 1024 * 1024;
  auto store = Store::open(encryption->files(), first.path(), options);
  ASSERT_OK(store);
  ASSERT_TRUE(Workload(**store, model).run(0, 5));
  for (Engine* engine : {(*store)->log().database(), &(*store)->items().engine().stripe(0)}) {
    if (engine != nullptr) EXPECT_EQ(find_damaged_file(engine->env(), engine->path()), "") << "while it is written";
  }
  EXPECT_EQ((*store)->log().scrub([](size_t) { return true; }), 0U);
  fs::copy(first.path(), second.path(), fs::copy_options::recursive);  // as a kill would leave it
  auto after = open_encryption(*disk, second.path(), keys);
  auto again = Store::open(after->files(), second.path(), options);
  ASSERT_OK(again);
  EXPECT_EQ((*again)->log_report().detail, "");
  EXPECT_EQ((*again)->items_report().detail, "");
  check(**again, model);
}

TEST_P(EncryptedStore, AClearFolderBecomesAnEncryptedOneAndBack) {
  const model::MasterKeys keys = master("1");
  FaultyFileSystem files;
  Model model;
  StoreOptions options = small_store(GetParam());
  options.items.compress = false;  // so that clear tables show kPlaintext
  {
    auto store = Store::open(files, kFolder, options);
    ASSERT_TRUE(Workload(**store, model).run(0, 12));
    ASSERT_OK((*store)->close());
  }
  EXPECT_GT(files_with_plaintext(files), 0U);
  EXPECT_EQ(Encryption::open(files, kFolder, nullptr, false, nullptr).value(), nullptr) << "nothing to do with it";
  for (const bool wanted : {true, false}) {
    auto encryption = open_encryption(files, kFolder, keys, wanted);
    auto store = Store::open(encryption->files(), kFolder, options);
    ASSERT_OK(store);
    check(**store, model);  // opens the tables
    const size_t left = encryption->pass();
    EXPECT_EQ(left, 0U);
    EXPECT_EQ(Encryption::is_on(files, kFolder), wanted);
    EXPECT_EQ(files_with_plaintext(files) == 0, wanted);
    check(**store, model);  // those that it has open have changed under it
    ASSERT_TRUE(Workload(**store, model).run(wanted ? 12 : 16, wanted ? 16 : 20));
    ASSERT_OK((*store)->close());
  }
}

TEST_P(EncryptedStore, KeysChangeWhileItRuns) {
  model::MasterKeys keys = master("1");
  FaultyFileSystem files;
  Model model;
  auto encryption = open_encryption(files, kFolder, keys);
  auto store = Store::open(encryption->files(), kFolder, small_store(GetParam()));
  ASSERT_TRUE(Workload(**store, model).run(0, 10));
  const std::string before = files.contents(kFolder + "/KEYS");
  keys.replace(master("21"));
  encryption->start();
  while (files.contents(kFolder + "/KEYS") == before) std::this_thread::yield();
  encryption->stop();
  ASSERT_TRUE(Workload(**store, model).run(10, 20));
  ASSERT_OK((*store)->close());
  store->reset();
  encryption.reset();
  EXPECT_CODE(ErrorCode::kFormat, Encryption::open(files, kFolder, nullptr, true, nullptr));
  const model::MasterKeys old = master("1");
  EXPECT_CODE(ErrorCode::kFormat, Encryption::open(files, kFolder, &old, true, nullptr));
  const model::MasterKeys newer = master("2");
  for (int start = 0; start < 2; ++start) {  // with the second, MANIFESTs of before the change are gone
    encryption = open_encryption(files, kFolder, newer);
    store = Store::open(encryption->files(), kFolder, small_store(GetParam()));
    ASSERT_OK(store);
    check(**store, model);
    EXPECT_EQ(encryption->pass(), 0U);
    ASSERT_OK((*store)->close());
    store->reset();  // before its files
  }
  const std::string left = files.contents(kFolder + "/KEYS");
  EXPECT_EQ(std::ranges::count(left, '\n'), 3) << "one key is left, in two copies";
}

// The copy with the new key is abandoned because the file is opened for appending meanwhile. Its old key was once deleted then.
TEST(Encryption, AKeyStaysWhileAFileWhoseCopyWasAbandonedHasIt) {
  struct Interrupting : FaultyFileSystem {
    std::function<void()> interrupt;
    bool interrupting = false;
    leveldb::Status NewSequentialFile(const std::string& name, leveldb::SequentialFile** file) override {
      if (interrupt && name.ends_with("/changes/file") && !std::exchange(interrupting, true)) {
        interrupt();
        interrupting = false;
      }
      return FaultyFileSystem::NewSequentialFile(name, file);
    }
  } files;
  model::MasterKeys keys = master("1");
  auto encryption = open_encryption(files, kFolder, keys);
  const std::string name = kFolder + "/stores/0/changes/file";
  ASSERT_TRUE(leveldb::WriteStringToFile(&encryption->files(), "records", name).ok());
  files.interrupt = [&] {
    leveldb::WritableFile* file = nullptr;
    EXPECT_TRUE(encryption->files().NewAppendableFile(name, &file).ok());
    delete file;
  };
  const std::string before = files.contents(kFolder + "/KEYS");
  keys.replace(master("21"));
  encryption->start();
  while (files.contents(kFolder + "/KEYS") == before) std::this_thread::yield();
  encryption->stop();
  auto again = open_encryption(files, kFolder, keys);
  std::swap(again, encryption);
  EXPECT_EQ(encryption->pass(), 1U);
  std::string read;
  EXPECT_TRUE(leveldb::ReadFileToString(&open_encryption(files, kFolder, keys)->files(), name, &read).ok());
  EXPECT_EQ(read, "records");
}

// A file that has just been created has no header yet. A pass once took it for a clear one, and put an empty copy in its place.
TEST(Encryption, AFileThatIsBeingCreatedIsNotReplaced) {
  FaultyFileSystem files;
  const model::MasterKeys keys = master("1");
  const auto encryption = open_encryption(files, kFolder, keys);
  std::atomic<bool> done{false};
  std::thread passes([&] {
    while (!done) encryption->pass();
  });
  for (int i = 0; i < 2000; ++i) {
    const std::string name = kFolder + "/stores/0/changes/" + std::to_string(i % 2);
    std::string read;
    EXPECT_TRUE(leveldb::WriteStringToFile(&encryption->files(), std::to_string(i), name).ok());
    EXPECT_TRUE(leveldb::ReadFileToString(&encryption->files(), name, &read).ok());
    EXPECT_EQ(read, std::to_string(i));
  }
  done = true;
  passes.join();
}

TEST(Encryption, AnOverwrittenFileGetsANewNonce) {
  const model::MasterKeys keys = master("1");
  const auto disk = disk_file_system();
  const TemporaryFolder folder;
  auto encryption = open_encryption(*disk, folder.path(), keys);
  const std::string path = folder.path() + "/stores/0/log/file";
  const std::string text(100, 't');
  leveldb::WritableFile* raw = nullptr;
  ASSERT_TRUE(leveldb::WriteStringToFile(disk.get(), text, path).ok());
  EXPECT_TRUE(encryption->files().overwrite_file(path, &raw).IsNotSupportedError()) << "its clear end would stay";

  ASSERT_TRUE(leveldb::WriteStringToFile(&encryption->files(), text + text, path).ok());
  std::string before, after, read;
  ASSERT_TRUE(leveldb::ReadFileToString(disk.get(), path, &before).ok());
  ASSERT_TRUE(encryption->files().overwrite_file(path, &raw).ok());
  const std::unique_ptr<leveldb::WritableFile> file(raw);
  ASSERT_TRUE(file->Append(text).ok() && file->Sync().ok());
  ASSERT_TRUE(leveldb::ReadFileToString(disk.get(), path, &after).ok());
  EXPECT_EQ(before.size(), after.size());
  EXPECT_NE(before.substr(kFileHeaderBytes, text.size()), after.substr(kFileHeaderBytes, text.size()));
  ASSERT_TRUE(leveldb::ReadFileToString(&encryption->files(), path, &read).ok());
  EXPECT_TRUE(read.starts_with(text));
}

// Runs a step once, right after the next file was opened for reading.
class InterruptedOpens final : public FaultyFileSystem {
 public:
  leveldb::Status NewSequentialFile(const std::string& name, leveldb::SequentialFile** file) override {
    const leveldb::Status status = FaultyFileSystem::NewSequentialFile(name, file);
    if (step_) std::exchange(step_, nullptr)();
    return status;
  }
  void after_next_open(std::function<void()> step) { step_ = std::move(step); }

 private:
  std::function<void()> step_;
};

// Otherwise the scrub would report a healthy checkpoint as damaged.
TEST(Encryption, AFileThatIsReplacedWhileItIsOpenedIsReadWithItsOwnKey) {
  InterruptedOpens files;
  const model::MasterKeys keys = master("1");
  const auto encryption = open_encryption(files, kFolder, keys);
  const std::string path = kFolder + "/stores/0/log/CHECKPOINT";
  ASSERT_OK(write_durably(encryption->files(), path, "the first"));
  files.after_next_open([&] { EXPECT_TRUE(write_durably(encryption->files(), path, "the second").ok()); });
  std::string read;
  ASSERT_TRUE(leveldb::ReadFileToString(&encryption->files(), path, &read).ok());
  EXPECT_EQ("the second", read);
}

TEST(Encryption, AWrongKeyIsNamedAndNothingTouched) {
  FaultyFileSystem files;
  {
    open_encryption(files, kFolder, master("1"));
  }
  std::map<std::string, std::string> before;
  for (const std::string& name : files.files()) before[name] = files.contents(name);
  const model::MasterKeys other = master("2");
  const auto opened = Encryption::open(files, kFolder, &other, true, nullptr);
  ASSERT_FALSE(opened.ok());
  EXPECT_THAT(opened.error().text(), HasSubstr(master("1").id()));
  EXPECT_THAT(opened.error().text(), HasSubstr(other.id()));
  std::map<std::string, std::string> after;
  for (const std::string& name : files.files()) after[name] = files.contents(name);
  EXPECT_EQ(before, after);
  EXPECT_EQ(before.at(kFolder + "/FORMAT"), "stator 2\n") << "earlier versions refuse it";
}

}  // namespace
}  // namespace stator::storage
