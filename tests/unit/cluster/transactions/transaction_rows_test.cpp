// Goal: locks and records of transactions are the bytes that they were, come back as they went, and are refused where they are
// damaged or lie under another key.
#include "cluster/transactions/transaction_rows.h"
#include "tests/unit/cluster/cluster_testing.h"

namespace stator::cluster {
namespace {

TransactionId id_of(uint8_t byte) {
  TransactionId id;
  id.fill(byte);
  return id;
}

TEST(TransactionRows, ALockIsTheBytesThatItWas) {
  Lock lock{id_of(0x11), id_of(0x22), {kNow + 1}, {kNow}, "Tab", "home", LockedChange::kDelete, {}, 0, model::TableId(7)};
  const std::string bytes = encode_lock("item", lock);
  expect_golden("transaction_lock", bytes);
  const auto read = decode_lock("item", bytes);
  ASSERT_TRUE(read.has_value());
  EXPECT_EQ(read->attempt, lock.attempt);
  EXPECT_EQ(read->at, lock.at);
  EXPECT_EQ(read->home_key, lock.home_key);
  EXPECT_EQ(read->change, lock.change);
  EXPECT_EQ(read->home_id, lock.home_id);
  EXPECT_FALSE(decode_lock("other", bytes).has_value());
  for (size_t i = 0; i < bytes.size(); ++i) {
    std::string damaged = bytes;
    damaged[i] = static_cast<char>(damaged[i] ^ 0x10);
    EXPECT_FALSE(decode_lock("item", damaged).has_value()) << i;
  }
  EXPECT_FALSE(decode_lock("item", "").has_value());
}

TEST(TransactionRows, ARecordIsTheBytesThatItWas) {
  TransactionRecord record;
  record.changed = {kNow + 2};
  record.decided = id_of(0x22);
  record.digest = id_of(0x33);
  record.locks = {{"Other", "item", {kNow + 1}, model::TableId(8)}};
  record.given_up = {id_of(0x44)};
  const std::string key = transaction_record_key("home", id_of(0x55));
  const std::string bytes = encode_transaction_record(key, record);
  expect_golden("transaction_record", bytes);
  const auto read = decode_transaction_record(key, bytes);
  ASSERT_TRUE(read.has_value());
  EXPECT_EQ(read->decided, record.decided);
  EXPECT_EQ(read->locks, record.locks);
  EXPECT_TRUE(read->has_given_up(id_of(0x44)));
  EXPECT_FALSE(decode_transaction_record("home", bytes).has_value());
  const auto older = decode_transaction_record(key, read_golden("transaction_record_before_claims"));
  ASSERT_TRUE(older.has_value());
  EXPECT_EQ(encode_transaction_record(key, *older), bytes);
}

TEST(TransactionRows, RowsWithoutTableIdsAreRead) {
  const auto lock = decode_lock("item", read_golden("transaction_lock_before_ids"));
  ASSERT_TRUE(lock.has_value());
  EXPECT_EQ(lock->home_table, "Tab");
  EXPECT_EQ(lock->home_id, model::TableId());
  EXPECT_EQ(lock->decided, model::Stamp{});
  const auto record =
      decode_transaction_record(transaction_record_key("home", id_of(0x55)), read_golden("transaction_record_before_ids"));
  ASSERT_TRUE(record.has_value());
  EXPECT_EQ(record->locks, (std::vector<LockName>{{"Other", "item", {kNow + 1}}}));
}

TEST(TransactionRows, ANoteComesBackAsItWent) {
  const StepNote note{StepState::kDecided, id_of(1), {{"Tab", "k", {5}}}, {{7, 3, true}, {9, 0, false}}, {6}};
  const auto read = decode_step_note(encode_step_note(note));
  ASSERT_TRUE(read.has_value());
  EXPECT_EQ(read->state, note.state);
  EXPECT_EQ(read->attempt, note.attempt);
  EXPECT_EQ(read->locks, note.locks);
  EXPECT_EQ(read->marks, note.marks);
  EXPECT_EQ(read->decided, note.decided);
  EXPECT_FALSE(decode_step_note("none").has_value());
}

}  // namespace
}  // namespace stator::cluster
