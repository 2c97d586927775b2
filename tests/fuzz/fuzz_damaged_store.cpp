// Fuzz target: bytes as a file of a change log, as saved graphs, and as a table that is salvaged.
// Goal: each is refused or read, and an intact entry of a change log is found behind any bytes.
#include "leveldb/iterator.h"
#include "leveldb/options.h"
#include "leveldb/table.h"
#include "model/assert.h"
#include "storage/files/durable_file.h"
#include "storage/files/env_memory.h"
#include "storage/files/manifest.h"
#include "storage/files/table_salvage.h"
#include "storage/items/change_file.h"
#include "storage/vectors/saved_graph.h"
#include "tests/fuzz/fuzz_input.h"

namespace stator::storage {
namespace {

class AcceptsAllLosses final : public SalvagePolicy {
 public:
  [[nodiscard]] bool applies() const override { return true; }
  bool accept(const std::vector<LostRange>& /*ranges*/) override { return true; }
  void bit_corrected(const std::string& /*file*/) override {}
};

void read_fuzzed_changes(FileSystem& files, std::string_view input) {
  cluster::LogHeader header;
  header.partition = model::PartitionId(1);
  header.index = UINT64_MAX - 1;
  const std::string contents = std::string(input) + *cluster::seal_log_entry(header, "body");
  (void)write_durably(files, "/changes/file", contents);
  ChangeFileReader reader(files, "/changes/file", header.partition, 1, 0, contents.size());
  size_t entries = 0;
  for (auto entry = reader.next(); entry && *entry; entry = reader.next()) ++entries;
  STATOR_ASSERT(entries > 0, "an entry is found behind any damage");
}

void salvage_fuzzed_table(FileSystem& files, std::string_view input) {
  std::string manifest;
  const uint64_t bytes = std::max<size_t>(input.size(), 100);
  frame_wal_record(0, encode_manifest_edit({0, 0, {{5, {bytes, "a12345678", "z12345678"}}}, 6}), manifest);
  (void)write_durably(files, "/db/MANIFEST-000002", manifest);
  (void)write_durably(files, "/db/000005.ldb", std::string(input));
  AcceptsAllLosses policy;
  leveldb::RandomAccessFile* raw = nullptr;
  const bool opened = open_salvaged_table(files, "/db/000005.ldb", policy, &raw).ok();
  STATOR_ASSERT(opened, "the file is there");
  const std::unique_ptr<leveldb::RandomAccessFile> file(raw);
  leveldb::Table* table = nullptr;
  if (!leveldb::Table::Open({}, raw, bytes, &table).ok()) return;
  const std::unique_ptr<leveldb::Table> owned(table);
  const std::unique_ptr<leveldb::Iterator> rows(table->NewIterator({}));
  for (rows->SeekToFirst(); rows->Valid();) rows->Next();
}

void read_fuzzed_files(std::string_view input) {
  const auto files = memory_file_system();
  read_fuzzed_changes(*files, input);
  (void)write_durably(*files, "/db/CURRENT", "MANIFEST-000002\n");
  salvage_fuzzed_table(*files, input);
  (void)decode_saved_graphs(encode_saved_graphs({}).append(input));
}

}  // namespace
}  // namespace stator::storage

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  stator::storage::read_fuzzed_files(stator::fuzz::text_of_input(data, size));
  return 0;
}
