// Goal: a table is made again of exactly the changes up to a moment, whichever objects they lie in, or the restore says what is
// missing; and nothing damaged is taken for sound. The timelines here are of format 1, whose progress names no objects.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "archive/folder_store.h"
#include "archive/snapshot.h"
#include "archive/table_definition.h"
#include "archive/verify.h"
#include "storage/files/env_memory.h"

namespace stator::archive {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

const std::string kRecovery = recovery_folder("abc", model::Stamp{1});

std::string item(std::string_view key) { return R"({"Item":{"pk":{"S":")" + std::string(key) + "\"}}}\n"; }
std::string change(uint64_t stamp, uint64_t index, std::string_view key) {
  return "{\"Stamp\":" + std::to_string(stamp) + ",\"Index\":" + std::to_string(index) + R"(,"Item":{"pk":{"S":")" +
         std::string(key) + "\"}}}\n";
}

class ArchiveTest : public ::testing::Test {
 protected:
  // Of a table that was read at 100: partition 1 from entry 10 on counts.
  void put_base(model::Stamp time = model::Stamp{100}, Places from = {{1, 10}}) {
    Base base;
    base.table.name = "tab";
    base.table.uuid = "abc";
    base.table.key.partition_key = {"pk"};
    base.table.attribute_definitions = {base.table.key.partition_key};
    base.time = time;
    base.from = std::move(from);
    LineWriter out(store_, base_folder(kRecovery, time) + "items/");
    ASSERT_TRUE(out.add(item("base")));
    base.objects = *out.finish();
    base.items = 1;
    ASSERT_TRUE(store_.put(base_folder(kRecovery, time) + std::string(kBaseName), encode_manifest(base)));
  }
  void put_changes(uint64_t partition, uint64_t first, uint64_t last, const std::string& lines) {
    ASSERT_TRUE(put_lines(store_, changes_name(kRecovery, partition, first, last), lines));
  }
  void put_progress(uint64_t time, const Places& stored) {
    std::string places;
    for (const auto& [partition, last] : stored)
      places += (places.empty() ? "\"" : ",\"") + std::to_string(partition) + "\":" + std::to_string(last);
    ASSERT_TRUE(store_.put(kRecovery + std::string(kProgressName),
                           R"({"Format":1,"Time":)" + std::to_string(time) +
                               R"(,"Earliest":100,"BaseBytes":0,"ChangedBytes":0,"Expired":0,"Next":{},"Stored":{)" + places +
                               "}}"));
  }
  // What the lines say, or why there are none.
  std::vector<std::string> read(uint64_t time) {
    std::vector<std::string> keys;
    const auto snapshot = open_recovery(store_, kRecovery, model::Stamp{time});
    if (!snapshot) return {snapshot.error().what};
    const auto done = read_lines(store_, *snapshot, [&](const Line& line) -> Result<void> {
      const size_t from = line.text.find("\"S\":\"") + 5;
      keys.emplace_back(line.text.substr(from, line.text.find('"', from) - from));
      return {};
    });
    if (!done) keys = {done.error().what};
    return keys;
  }

  std::shared_ptr<storage::FileSystem> files_ = storage::memory_file_system();
  FolderStore store_{files_, "/archive"};
};

TEST_F(ArchiveTest, ObjectsAreListedReadAndRemoved) {
  EXPECT_THAT(*store_.list("a/"), IsEmpty());
  ASSERT_TRUE(store_.put("a/b/2.json", "two"));
  ASSERT_TRUE(store_.put("a/1.json", "one"));
  ASSERT_TRUE(store_.put("a/1.json", "one again"));
  ASSERT_TRUE(store_.put("b/3.json", "three"));
  EXPECT_THAT(*store_.list("a/"), ElementsAre("a/1.json", "a/b/2.json"));
  EXPECT_EQ(*store_.get("a/1.json"), "one again");
  EXPECT_EQ(store_.get("a/none.json").error().code, storage::ErrorCode::kNotFound);
  ASSERT_TRUE(remove_all(store_, "a/"));
  ASSERT_TRUE(store_.remove("a/1.json"));
  EXPECT_THAT(*store_.list("a/"), IsEmpty());
  EXPECT_THAT(*store_.list("b/"), ElementsAre("b/3.json"));
}

TEST_F(ArchiveTest, ADamagedObjectIsFound) {
  const auto object = put_lines(store_, "x.jsonl.zst", item("a") + item("b"));
  ASSERT_TRUE(object);
  EXPECT_EQ(*get_lines(store_, *object), item("a") + item("b"));
  const std::string sound = *store_.get("x.jsonl.zst");
  for (size_t at = 0; at < sound.size(); ++at) {
    std::string bytes = sound;
    bytes[at] = static_cast<char>(bytes[at] ^ 0x10);
    ASSERT_TRUE(store_.put("x.jsonl.zst", bytes));
    EXPECT_FALSE(get_lines(store_, *object)) << at;
  }
  ASSERT_TRUE(store_.put("x.jsonl.zst", sound.substr(0, sound.size() - 1)));
  EXPECT_FALSE(get_lines(store_, {"x.jsonl.zst", 0, 0}));
}

TEST_F(ArchiveTest, ChangesCountUpToTheMoment) {
  put_base();
  put_changes(1, 5, 12, change(90, 8, "before") + change(110, 10, "a") + change(120, 12, "b"));
  put_changes(1, 13, 20, change(130, 15, "c"));
  put_progress(200, {{1, 20}});
  EXPECT_THAT(read(100), ElementsAre("base"));
  EXPECT_THAT(read(119), ElementsAre("base", "a"));
  EXPECT_THAT(read(120), ElementsAre("base", "a", "b"));
  EXPECT_THAT(read(200), ElementsAre("base", "a", "b", "c"));
  EXPECT_THAT(read(99), ElementsAre(HasSubstr("does not reach")));
  EXPECT_THAT(read(201), ElementsAre(HasSubstr("does not reach")));
}

TEST_F(ArchiveTest, OverlappingObjectsOfTwoNodesAreReadOnce) {
  put_base();
  put_changes(1, 10, 12, change(110, 10, "a") + change(120, 12, "b"));
  put_changes(1, 10, 20, change(110, 10, "a") + change(120, 12, "b") + change(130, 15, "c"));
  put_changes(1, 13, 15, change(130, 15, "c"));
  put_changes(1, 21, 30, change(140, 21, "d"));
  put_progress(200, {{1, 30}});
  EXPECT_THAT(read(200), ElementsAre("base", "a", "b", "c", "d"));
}

TEST_F(ArchiveTest, AGapIsToldAndWhatIsBeforeAndBehindItIsThere) {
  put_base();
  put_changes(1, 10, 12, change(110, 10, "a") + change(120, 12, "b"));
  put_changes(1, 31, 40, change(310, 31, "e"));
  put_base(model::Stamp{300}, {{1, 31}});
  put_progress(400, {{1, 40}});
  EXPECT_THAT(read(115), ElementsAre("base", "a"));
  EXPECT_THAT(read(250), ElementsAre(HasSubstr("lacks changes of partition 1 from log entry 13 on")));
  EXPECT_THAT(read(400), ElementsAre("base", "e"));
}

TEST_F(ArchiveTest, AMissingEndIsAGap) {
  put_base();
  put_changes(1, 10, 12, change(110, 10, "a"));
  put_progress(400, {{1, 20}});
  EXPECT_THAT(read(400), ElementsAre(HasSubstr("lacks changes")));
}

TEST_F(ArchiveTest, ASplitPartitionsHalvesFollowIt) {
  put_base();
  put_changes(2, 1, 30, change(125, 14, "right, later"));
  put_changes(1, 10, 20, change(110, 10, "right, at first") + change(130, 15, "left"));
  put_progress(200, {{1, 20}, {2, 30}});
  EXPECT_THAT(read(200), ElementsAre("base", "right, at first", "left", "right, later"));
}

TEST_F(ArchiveTest, ATimelineGoesOnInTheNextFormat) {
  put_base();
  put_changes(1, 10, 12, change(110, 10, "a"));
  put_changes(1, 10, 15, change(110, 10, "a") + change(130, 15, "b"));  // of a node that had lost the lead
  put_progress(120, {{1, 12}});
  Progress progress = read_progress(store_, kRecovery)->value_or(Progress{});
  progress.changes.push_back(*put_lines(store_, changes_name(kRecovery, 1, 13, 20), change(130, 15, "b") + change(140, 20, "c")));
  progress.time = model::Stamp{200};
  ASSERT_TRUE(put_manifest(store_, kRecovery + std::string(kProgressName), progress));
  EXPECT_THAT(read(110), ElementsAre("base", "a"));
  EXPECT_THAT(read(200), ElementsAre("base", "a", "b", "c"));
}

TEST_F(ArchiveTest, VerifyNamesWhatIsDamaged) {
  put_base();
  put_changes(1, 10, 12, change(110, 10, "a"));
  put_progress(200, {{1, 12}});
  const auto findings = [&] {
    std::vector<std::string> texts;
    EXPECT_TRUE(verify(store_, [&](const Finding& one) { texts.push_back((one.sound ? "ok " : "no ") + one.text); }));
    return texts;
  };
  EXPECT_THAT(findings(), ElementsAre(testing::AllOf(HasSubstr("ok table tab"), HasSubstr("to any moment from 1970"))));
  ASSERT_TRUE(store_.put(changes_name(kRecovery, 1, 10, 12), "rubbish"));
  EXPECT_THAT(findings(), ElementsAre(testing::AllOf(HasSubstr("no table"), HasSubstr("damaged"))));
}

TEST(TableDefinition, ThrottlingStaysOffUnlessTheLoaderTurnedItOff) {
  model::Table table;
  table.tags = {{"stator:throttling", "off"}};
  EXPECT_THAT(create_table_body(table), HasSubstr("stator:throttling"));
  table.tags.emplace_back("stator:loading", "1 0123abcd");
  EXPECT_THAT(create_table_body(table), ::testing::Not(HasSubstr("stator:")));
}

TEST(TableDefinition, AVectorIndexIsNeverASecondaryIndex) {
  Base base;
  model::Table& table = base.table;
  table.key.partition_key.name = "pk";
  model::GlobalIndex& index = table.global_indexes.emplace_back();
  index.vector = model::VectorSpec{"v", 2, model::DistanceFunction::kCosine, {{"color", model::AttributeType::kN}}};
  for (const std::string& body : {create_table_body(table), create_index_body(table, index), delete_index_body(table, index)})
    EXPECT_THAT(body, ::testing::AllOf(HasSubstr("VectorIndex"), ::testing::Not(HasSubstr("Secondary"))));
  EXPECT_THAT(create_index_body(table, index), HasSubstr(R"({"AttributeName":"color","AttributeType":"N"})"));
  // Earlier releases refuse any format above 1.
  EXPECT_THAT(encode_manifest(base), HasSubstr(R"("Format":3,)"));
  EXPECT_EQ(std::get<Base>(*decode_manifest(encode_manifest(base))).table, table);
}

}  // namespace
}  // namespace stator::archive
