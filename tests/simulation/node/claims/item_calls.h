// Every kind of write and of strong read of an item, and what its response claims. Responses are read as JSON, as a client
// receives them. The tables have the keys `k` and `s`, and the local index `ByTag`.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "tests/simulation/node/client.h"
#include "tests/simulation/replica/item_model.h"

namespace stator::simulated::claims {

using replica_simulation::Attributes;
using replica_simulation::Verb;

struct ItemName {
  std::string table;
  std::string key;  // no two tables have the same
  auto operator<=>(const ItemName&) const = default;
};

// A put stores its number in `v`, and an update appends it to `l`.
struct Write {
  ItemName item;
  Verb verb = Verb::kPut;
  int number = 0;
  size_t padding_bytes = 0;
};

// Batches of items cannot update. Statements put only an item that is missing, and update only one that exists.
enum class WriteKind : uint8_t { kSingle, kStatement, kBatch, kStatementBatch, kTransaction, kStatementTransaction };
inline constexpr uint32_t kWriteKinds = 6;

struct WriteCall {
  WriteKind kind = WriteKind::kSingle;
  std::vector<Write> writes;
  std::string token = {};  // of a transaction; may be empty
};

enum class Claim : uint8_t { kMade, kRefused, kUnknown };

struct WriteResponse {
  std::vector<Claim> claims;  // one for each write
  bool is_final = false;      // else an SDK retries
  std::string text;           // the name of the error, or "200"
  Nanos refused_at = 0;       // when an earlier attempt was last refused: the write cannot have taken effect before
};

// With `write_units`, the table is throttled.
void create_table(Client& client, const std::string& table, uint32_t write_units = 0);

// Has a new request id.
Request request_for(const WriteCall& call);
// Makes the next attempt of the request. A refusal also speaks for the earlier ones, unless nobody listens.
WriteResponse attempt_write(Host& host, const WriteCall& call, Request& request, Nanos timeout);
// Retries under one request id, as an SDK does. `next_host` may return null.
WriteResponse write_with_retries(const std::function<Host*()>& next_host, const WriteCall& call, Nanos timeout, size_t attempts);

// Kind 0 is GetItem.
inline constexpr uint32_t kReadKinds = 13;

struct ItemRead {
  std::string kind;
  Attributes item;
};

// Returns nothing unless the response tells what the item is. `other` is read with it, by the kinds that take several items.
std::optional<ItemRead> read_item(Host& host, uint32_t kind, const ItemName& item, const ItemName& other, Nanos timeout);
Attributes attributes_of(const model::Item& item);

}  // namespace stator::simulated::claims
