// Fuzz target: bytes as a MANIFEST of LevelDB, and each of their lines as an edit in one. Goal: any file is refused or read, and
// neither writing the edits nor folding them changes what they say.
#include <memory>

#include "model/assert.h"
#include "storage/files/durable_file.h"
#include "storage/files/env_memory.h"
#include "storage/files/manifest.h"
#include "tests/fuzz/fuzz_input.h"

namespace stator::storage {
namespace {

const std::string kFuzzedManifest = "/db/MANIFEST-000002";

bool have_same_contents(const ManifestState& a, const ManifestState& b) {
  const auto same_table = [](const auto& x, const auto& y) {
    return x.first == y.first && x.second.bytes == y.second.bytes && x.second.level == y.second.level &&
           x.second.smallest == y.second.smallest && x.second.largest == y.second.largest;
  };
  return a.log_number == b.log_number && a.previous_log == b.previous_log && a.next_file == b.next_file &&
         a.last_sequence == b.last_sequence && a.comparator == b.comparator && a.compact_pointers == b.compact_pointers &&
         std::ranges::equal(a.tables, b.tables, same_table);
}

void check_manifest(FileSystem& files, const ManifestState& expected) {
  const auto read = read_manifest(files, "/db");
  STATOR_ASSERT(read.ok() && have_same_contents(*read, expected), "a MANIFEST says what its edits said");
}

void check_folding(FileSystem& files, const ManifestState& state) {
  (void)write_durably(files, kFuzzedManifest, folded_manifest(state));
  check_manifest(files, state);
}

// Writes the edits as LevelDB does. An empty line stands for enough edits to make the writer fold the file.
void write_fuzzed_edits(FileSystem& files, std::string_view input) {
  DatabaseEnv env(files);
  leveldb::WritableFile* opened = nullptr;
  const bool is_open = env.NewWritableFile(kFuzzedManifest, &opened).ok();
  STATOR_ASSERT(is_open, "a file in memory can be created");
  const std::unique_ptr<leveldb::WritableFile> file(opened);
  ManifestState state;
  uint64_t offset = 0;
  const auto write = [&](std::string_view edit) {
    if (!take_manifest_edit(edit, state)) return;
    std::string record;
    frame_wal_record(offset, edit, record);
    offset += record.size();
    const bool is_written = file->Append(record).ok() && file->Sync().ok();
    STATOR_ASSERT(is_written, "a file in memory can be written");
  };
  write(encode_manifest_edit(state));
  for (bool has_grown = false; !input.empty();) {
    if (const std::string_view edit = fuzz::take_line(input); !edit.empty()) {
      write(edit);
    } else if (!std::exchange(has_grown, true)) {
      ManifestState large = state;
      large.compact_pointers[0].assign((size_t{1} << 20U) + input.size(), 'k');
      write(encode_manifest_edit(large));
    }
  }
  check_manifest(files, state);
}

void read_fuzzed_manifest(std::string_view input) {
  const auto files = memory_file_system();
  (void)write_durably(*files, "/db/CURRENT", "MANIFEST-000002\n");
  (void)write_durably(*files, kFuzzedManifest, std::string(input));
  if (const auto read = read_manifest(*files, "/db")) check_folding(*files, *read);
  write_fuzzed_edits(*files, input);
  check_folding(*files, read_manifest(*files, "/db").value());
}

}  // namespace
}  // namespace stator::storage

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  stator::storage::read_fuzzed_manifest(stator::fuzz::text_of_input(data, size));
  return 0;
}
