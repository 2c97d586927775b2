// Goal: clients of a node whose disk lost some bits see nothing of it: what is damaged is answered by the others. The node leads
// nothing any more, gives the damaged replica up once group 0 says that it may, and asks for a restart.
// (tests/faults/test_damaged_blocks.py has the rest, on processes.)
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>

#include "storage/files/damage_mark.h"
#include "tests/cluster/local_cluster.h"

namespace stator::tests {
namespace {

constexpr uint64_t kItems = 300;

std::string text_of(uint64_t item) { return std::to_string(item) + std::string(1'000, 'x'); }

// More than can be corrected, in the middle of the largest table of items/. Requires that nobody has it open.
void flip_bits(storage::FileSystem& files) {
  const std::string folder = "/node/stores/0/items/";
  std::vector<std::string> names;
  ASSERT_TRUE(files.GetChildren(folder.substr(0, folder.size() - 1), &names).ok());
  std::string largest, contents;
  for (const std::string& name : names) {
    std::string bytes;
    if (!name.ends_with(".ldb") || !leveldb::ReadFileToString(&files, folder + name, &bytes).ok()) continue;
    if (bytes.size() <= contents.size()) continue;
    largest = folder + name;
    contents = std::move(bytes);
  }
  ASSERT_FALSE(largest.empty()) << "a clean stop leaves tables";
  contents[contents.size() / 2] = static_cast<char>(contents[contents.size() / 2] ^ 0x3c);
  leveldb::WritableFile* file = nullptr;
  ASSERT_TRUE(files.NewWritableFile(largest, &file).ok());
  ASSERT_TRUE(file->Append(contents).ok());
  delete file;
}

TEST(NodeDamage, ClientsSeeNoneOfItAndTheReplicaIsReplaced) {
  LocalCluster cluster(3);
  std::atomic<int> given_up{0};
  cluster.adjust = [&](actors::NodeOptions& options) {
    options.store_damaged = [&](bool serves) { given_up += serves ? 1 : 0; };
    options.scrub_bytes_per_second = 1 << 30;  // also where no read comes to it
  };
  ASSERT_NO_FATAL_FAILURE(cluster.start_all());
  ASSERT_TRUE(call(cluster[0], "CreateTable", kCreateTable).ok);
  for (uint64_t item = 0; item < kItems; ++item)
    ASSERT_TRUE(call(cluster[0], "PutItem", put_json(item, item, text_of(item))).ok);
  ASSERT_TRUE(eventually([&] { return cluster[0].fully_replicated() && cluster[1].fully_replicated(); }));
  // That allows a small lag, which the default reads below would show.
  ASSERT_TRUE(eventually([&] {
    const NodeAnswer counted = call(cluster[1], "Scan", R"({"TableName":"rows","Select":"COUNT"})");
    return counted.text.find("\"Count\":" + std::to_string(kItems)) != std::string::npos;
  }));
  cluster.stop(1);
  ASSERT_NO_FATAL_FAILURE(flip_bits(cluster.files(1)));
  ASSERT_NO_FATAL_FAILURE(cluster.start(1));
  ASSERT_TRUE(cluster.all_ready());

  // The leader serves a node's first default read, and the damaged replica the next ones.
  ASSERT_TRUE(call(cluster[1], "Scan", R"({"TableName":"rows","Select":"COUNT"})").ok);
  // A page that ends behind the damaged block knows nothing of it by its last row.
  for (const char* consistent : {"false", "true"}) {
    const NodeAnswer answer = call(cluster[1], "Scan", R"({"TableName":"rows","Limit":)" + std::to_string(kItems - 1) +
                                                            R"(,"ConsistentRead":)" + consistent + "}");
    ASSERT_TRUE(answer.ok) << answer.text;
    EXPECT_NE(answer.text.find("\"Count\":" + std::to_string(kItems - 1)), std::string::npos);
    size_t found = 0;
    for (uint64_t item = 0; item < kItems; ++item) found += answer.text.find("\"" + text_of(item) + "\"") != std::string::npos;
    EXPECT_EQ(found, kItems - 1);
  }
  for (const char* consistent : {"false", "true"}) {
    for (uint64_t item = 0; item < kItems; ++item) {
      const std::string get =
          R"({"TableName":"rows","ConsistentRead":)" + std::string(consistent) + R"(,"Key":{)" + key_json(item, item) + "}}";
      const NodeAnswer answer = call(cluster[1], "GetItem", get);
      ASSERT_TRUE(answer.ok) << item << ": " << answer.text;
      ASSERT_NE(answer.text.find("\"" + text_of(item) + "\""), std::string::npos) << item << ": " << answer.text;
    }
  }
  EXPECT_TRUE(eventually([&] { return given_up > 0; })) << "the others are whole: it may go";
  EXPECT_FALSE(storage::damage_mark(cluster.files(1), "/node").has_value());
  cluster.stop(1);
  ASSERT_NO_FATAL_FAILURE(cluster.start(1));
  EXPECT_TRUE(eventually([&] { return cluster[1].caught_up(); })) << "it is not damaged any more";
}

}  // namespace
}  // namespace stator::tests
