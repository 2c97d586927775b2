// What a transaction leaves in the partitions that it touches (schemas/transaction.capnp; docs/internals/transactions.md):
//
//   kLock         item key                      what the item will be once the transaction is decided, and who decides
//   kTransaction  item key | transaction 16 B   the record, under the transaction's first item: what was decided, what never will
//                                               be. In the table of tokens: which home may decide (token_claims.h)
//
// A row ends with a checksum over its key and the rest of it. Beside them the note by which a partition answers a step. Values
// and their bytes; pure.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/internal/transaction_step.h"
#include "model/attribute_value.h"
#include "model/ids.h"

namespace stator::cluster {

using api::LockName;
using api::TransactionId;

enum class LockedChange : uint8_t { kNone = 1, kDelete = 2, kPut = 3 };  // stored: never reuse a number

struct Lock {
  TransactionId transaction{};
  TransactionId attempt{};
  model::Stamp at;
  model::Stamp begun;
  std::string home_table;
  std::string home_key;
  LockedChange change = LockedChange::kNone;
  std::string item;  // kPut: as model/item_codec.h writes it
  uint32_t item_bytes = 0;
  model::TableId home_id = {};
  model::Stamp decided = {};  // only in the entry that commits it (change_stamps.h)

  size_t bytes() const { return 256 + home_table.size() + home_key.size() + item.size(); }  // of memory, nearly
};
std::string encode_lock(std::string_view key, const Lock& lock);
// nullopt where the value is damaged, or of another key.
std::optional<Lock> decode_lock(std::string_view key, std::string_view value);

// Which request has a token.
struct TokenClaim {
  LockName home;       // its first item; `at` is the stamp of the entry that made the claim, and names it
  model::Stamp begun;  // as TransactionNames::begun
  TransactionId digest{};
  model::TableId newest_table = {};  // the highest id of its tables; 0: it was cancelled
};

struct TransactionRecord {
  model::Stamp changed;                  // once it is decided, the stamp of the decision
  std::optional<TransactionId> decided;  // the attempt that was committed
  TransactionId digest{};
  std::vector<LockName> locks;
  std::vector<TransactionId> given_up;
  model::Stamp revoked = {};             // claims up to this one decide nothing here any more
  std::optional<TokenClaim> claim = {};  // only in the table of tokens

  bool has_given_up(const TransactionId& id) const;
};
std::string transaction_record_key(std::string_view home_key, const TransactionId& transaction);
std::string encode_transaction_record(std::string_view key, const TransactionRecord& record);
std::optional<TransactionRecord> decode_transaction_record(std::string_view key, std::string_view value);

enum class StepState : uint8_t {  // on the wire: never reuse a number
  kDone = 1,
  kRefused = 2,      // the parts say why
  kDecided = 3,      // already, by `attempt`, which may be the one that asks
  kGivenUp = 4,      // the attempt: it is never decided, another one may be
  kCallGivenUp = 5,  // the client's call: it was answered with a refusal
  kMismatch = 6,     // the token was used for another request
  kSuperseded = 7,   // a later request has come with the token, so this one is never decided
};

// What a read saw of an item. Two that are equal saw the same: nothing happened to the item between them.
struct ReadMark {
  uint64_t index = 0;  // of the item's version; of one that is not there, the newest deletion that may have been its own
  uint16_t ordinal = 0;
  bool there = false;
  bool operator==(const ReadMark&) const = default;
};

struct StepNote {
  StepState state = StepState::kDone;
  TransactionId attempt{};
  std::vector<LockName> locks = {};  // kLock: one a part. kDecided: what may not be committed yet
  std::vector<ReadMark> marks = {};  // of reads, one a part
  model::Stamp decided = {};  // of kDecide that is done, and with kDecided: the stamp of the decision. kClaim: of the claim
  std::optional<TokenClaim> earlier = {};  // kClaim: the claim that was there, unless that is revoked
};
std::string encode_step_note(const StepNote& note);
std::optional<StepNote> decode_step_note(std::string_view bytes);
// Of a partition's response to a step. Nothing if that is an error or cannot be read.
std::optional<StepNote> step_note_of(const api::Result<api::Answer>& response);

}  // namespace stator::cluster
