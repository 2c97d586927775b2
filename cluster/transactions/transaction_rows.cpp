// Locks, records and notes as bytes.
#include "cluster/transactions/transaction_rows.h"

#include <algorithm>
#include <cstring>

#include "cluster/log/body_codec.h"
#include "model/byte_order.h"
#include "model/checksum.h"
#include "schemas/transaction.capnp.h"

namespace stator::cluster {
namespace {

constexpr size_t kRowChecksum = sizeof(uint64_t);

std::string sealed(std::string_view key, std::string body) {
  char checksum[kRowChecksum];
  model::store_little_endian(checksum, model::checksum_of({key, body}));
  body.append(checksum, sizeof checksum);
  return body;
}

std::optional<std::string_view> unsealed(std::string_view key, std::string_view row) {
  if (row.size() <= kRowChecksum) return std::nullopt;
  const std::string_view body = row.substr(0, row.size() - kRowChecksum);
  if (model::load_little_endian<uint64_t>(row.data() + body.size()) != model::checksum_of({key, body})) return std::nullopt;
  return body;
}

capnp::Data::Reader data_of_id(const TransactionId& id) { return {id.data(), id.size()}; }

bool read_transaction_id(capnp::Data::Reader in, TransactionId& out) {
  if (in.size() != out.size()) return false;
  std::memcpy(out.data(), in.begin(), out.size());
  return true;
}

void write_lock_name(schemas::LockName::Builder out, const LockName& lock) {
  out.setTable(data_of(lock.table));
  out.setKey(data_of(lock.key));
  out.setAt(lock.at.micros);
  out.setTableId(lock.table_id.value);
}

void write_locks(capnp::List<schemas::LockName>::Builder out, const std::vector<LockName>& locks) {
  for (uint i = 0; i < out.size(); ++i) write_lock_name(out[i], locks[i]);
}

LockName read_lock_name(schemas::LockName::Reader in) {
  return {std::string(view_of(in.getTable())), std::string(view_of(in.getKey())), {in.getAt()}, model::TableId(in.getTableId())};
}

std::vector<LockName> read_locks(capnp::List<schemas::LockName>::Reader in) {
  std::vector<LockName> locks;
  for (auto lock : in) locks.push_back(read_lock_name(lock));
  return locks;
}

size_t size_of_locks(const std::vector<LockName>& locks) {
  size_t bytes = 0;
  for (const LockName& lock : locks) bytes += 56 + lock.table.size() + lock.key.size();
  return bytes;
}

size_t size_of_claim(const std::optional<TokenClaim>& claim) {
  return claim ? 128 + claim->home.table.size() + claim->home.key.size() : 0;
}

void write_token_claim(schemas::TokenClaim::Builder out, const TokenClaim& claim) {
  write_lock_name(out.initHome(), claim.home);
  out.setBegun(claim.begun.micros);
  out.setDigest(data_of_id(claim.digest));
  out.setNewestTable(claim.newest_table.value);
}

bool read_token_claim(schemas::TokenClaim::Reader in, TokenClaim& claim) {
  claim = {read_lock_name(in.getHome()), {in.getBegun()}, {}, model::TableId(in.getNewestTable())};
  return read_transaction_id(in.getDigest(), claim.digest);
}

struct Unreadable {};

}  // namespace

std::string encode_lock(std::string_view key, const Lock& lock) {
  capnp::MallocMessageBuilder message(words_for(lock.bytes()));
  auto out = message.initRoot<schemas::TransactionLock>();
  out.setTransaction(data_of_id(lock.transaction));
  out.setAttempt(data_of_id(lock.attempt));
  out.setAt(lock.at.micros);
  out.setBegun(lock.begun.micros);
  out.setHomeTable(data_of(lock.home_table));
  out.setHomeKey(data_of(lock.home_key));
  out.setChange(static_cast<uint8_t>(lock.change));
  if (lock.change == LockedChange::kPut) out.setItem(data_of(lock.item));
  out.setItemBytes(lock.item_bytes);
  out.setHomeId(lock.home_id.value);
  out.setDecided(lock.decided.micros);
  return sealed(key, flatten(message));
}

std::optional<Lock> decode_lock(std::string_view key, std::string_view value) {
  const auto body = unsealed(key, value);
  if (!body) return std::nullopt;
  auto lock = decode_body<Lock>(*body, Unreadable{}, [](BodyReader& reader) -> model::Result<Lock, Unreadable> {
    auto in = reader.root<schemas::TransactionLock>();
    Lock lock;
    lock.at = {in.getAt()};
    lock.begun = {in.getBegun()};
    lock.home_table = view_of(in.getHomeTable());
    lock.home_key = view_of(in.getHomeKey());
    lock.change = static_cast<LockedChange>(in.getChange());
    lock.item = view_of(in.getItem());
    lock.item_bytes = in.getItemBytes();
    lock.home_id = model::TableId(in.getHomeId());
    lock.decided = {in.getDecided()};
    const bool known = lock.change >= LockedChange::kNone && lock.change <= LockedChange::kPut;
    if (!known || !read_transaction_id(in.getTransaction(), lock.transaction) ||
        !read_transaction_id(in.getAttempt(), lock.attempt))
      return model::Failure(Unreadable{});
    return lock;
  });
  if (!lock.ok()) return std::nullopt;
  return std::move(*lock);
}

bool TransactionRecord::has_given_up(const TransactionId& id) const {
  return std::find(given_up.begin(), given_up.end(), id) != given_up.end();
}

std::string transaction_record_key(std::string_view home_key, const TransactionId& transaction) {
  std::string key(home_key);
  key.append(reinterpret_cast<const char*>(transaction.data()), transaction.size());
  return key;
}

std::string encode_transaction_record(std::string_view key, const TransactionRecord& record) {
  capnp::MallocMessageBuilder message(
      words_for(size_of_locks(record.locks) + 24 * record.given_up.size() + size_of_claim(record.claim)));
  auto out = message.initRoot<schemas::TransactionRecord>();
  out.setChanged(record.changed.micros);
  if (record.decided) out.setDecided(data_of_id(*record.decided));
  out.setDigest(data_of_id(record.digest));
  if (!record.locks.empty()) write_locks(out.initLocks(static_cast<uint>(record.locks.size())), record.locks);
  if (!record.given_up.empty()) {
    auto given_up = out.initGivenUp(static_cast<uint>(record.given_up.size()));
    for (uint i = 0; i < given_up.size(); ++i) given_up.set(i, data_of_id(record.given_up[i]));
  }
  out.setRevoked(record.revoked.micros);
  if (record.claim) write_token_claim(out.initClaim(), *record.claim);
  return sealed(key, flatten(message));
}

std::optional<TransactionRecord> decode_transaction_record(std::string_view key, std::string_view value) {
  const auto body = unsealed(key, value);
  if (!body) return std::nullopt;
  auto record =
      decode_body<TransactionRecord>(*body, Unreadable{}, [](BodyReader& reader) -> model::Result<TransactionRecord, Unreadable> {
        auto in = reader.root<schemas::TransactionRecord>();
        TransactionRecord record;
        record.changed = {in.getChanged()};
        if (in.getDecided().size() != 0 && !read_transaction_id(in.getDecided(), record.decided.emplace()))
          return model::Failure(Unreadable{});
        if (!read_transaction_id(in.getDigest(), record.digest)) return model::Failure(Unreadable{});
        record.locks = read_locks(in.getLocks());
        for (auto id : in.getGivenUp()) {
          if (!read_transaction_id(id, record.given_up.emplace_back())) return model::Failure(Unreadable{});
        }
        record.revoked = {in.getRevoked()};
        if (in.hasClaim() && !read_token_claim(in.getClaim(), record.claim.emplace())) return model::Failure(Unreadable{});
        return record;
      });
  if (!record.ok()) return std::nullopt;
  return std::move(*record);
}

std::string encode_step_note(const StepNote& note) {
  capnp::MallocMessageBuilder message(
      words_for(size_of_locks(note.locks) + 16 * note.marks.size() + size_of_claim(note.earlier)));
  auto out = message.initRoot<schemas::StepNote>();
  out.setState(static_cast<uint8_t>(note.state));
  out.setAttempt(data_of_id(note.attempt));
  out.setDecided(note.decided.micros);
  if (note.earlier) write_token_claim(out.initEarlier(), *note.earlier);
  if (!note.locks.empty()) write_locks(out.initLocks(static_cast<uint>(note.locks.size())), note.locks);
  if (!note.marks.empty()) {
    auto marks = out.initMarks(static_cast<uint>(note.marks.size()));
    for (uint i = 0; i < marks.size(); ++i) {
      marks[i].setIndex(note.marks[i].index);
      marks[i].setOrdinal(note.marks[i].ordinal);
      marks[i].setThere(note.marks[i].there);
    }
  }
  return flatten(message);
}

std::optional<StepNote> decode_step_note(std::string_view bytes) {
  auto note = decode_body<StepNote>(bytes, Unreadable{}, [](BodyReader& reader) -> model::Result<StepNote, Unreadable> {
    auto in = reader.root<schemas::StepNote>();
    StepNote note;
    note.state = static_cast<StepState>(in.getState());
    if (!read_transaction_id(in.getAttempt(), note.attempt)) return model::Failure(Unreadable{});
    note.locks = read_locks(in.getLocks());
    note.decided = {in.getDecided()};
    if (in.hasEarlier() && !read_token_claim(in.getEarlier(), note.earlier.emplace())) return model::Failure(Unreadable{});
    for (auto mark : in.getMarks()) note.marks.push_back({mark.getIndex(), mark.getOrdinal(), mark.getThere()});
    return note;
  });
  if (!note.ok()) return std::nullopt;
  return std::move(*note);
}

std::optional<StepNote> step_note_of(const api::Result<api::Answer>& response) {
  const auto* parts = response.ok() ? std::get_if<api::BatchAnswer>(&*response) : nullptr;
  return parts != nullptr ? decode_step_note(parts->note) : std::nullopt;
}

}  // namespace stator::cluster
