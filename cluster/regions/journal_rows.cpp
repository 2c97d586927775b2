// From a client's write to a journal entry, and from there to a partition's rows.
#include "cluster/regions/journal_rows.h"

#include "api/internal/region_writes.h"
#include "cluster/regions/checkpoint.h"
#include "cluster/regions/journal_messages.h"
#include "cluster/wire/request_wire.h"
#include "model/assert.h"
#include "model/item_record.h"
#include "model/size.h"

namespace stator::cluster {
namespace {

// `item`: null for a tombstone.
std::string journal_record_of(const std::string& key, const model::Item* item) {
  model::ItemRecordHeader header;
  header.kind = item ? model::RecordKind::kItem : model::RecordKind::kTombstone;
  static const model::Item kNoItem;
  return model::encode_item_record(key, header, item ? *item : kNoItem);
}

// False if the record is damaged, or its attributes do not match its key.
bool read_journal_write(const model::KeySchema& schema, const JournalEntry& entry, api::RegionWriteRequest& write) {
  auto record = model::decode_item_record(entry.key, entry.record);
  if (!record.ok()) return false;
  write.key = entry.key;
  if (record->header.kind == model::RecordKind::kTombstone) return model::decode_item_key(schema, entry.key).has_value();
  const auto key = model::item_key(schema, record->item);
  const uint64_t size = model::size_bytes(record->item);
  if (!key.ok() || *key != entry.key || size > model::kItemSizeMax) return false;
  write.size_bytes = static_cast<uint32_t>(size);
  write.item = std::make_shared<const model::Item>(std::move(record->item));
  return true;
}

api::Error damaged_journal_entry() { return api::internal_error("An entry of the table's journal is damaged").error; }

}  // namespace

bool uses_journal_of(const model::Table& table, const api::JournalRequest& request) {
  return table.strong() && table.replication->journal == request.journal &&
         table.replication->phase >= model::JournalPhase::kRunning;
}

api::Evaluation journal_entry_for(const api::JournalRequest& request, api::Evaluation evaluation, const api::StoredItem* stored,
                                  model::Stamp stamp) {
  auto entry = decode_journal_entry(request.bytes);
  STATOR_ASSERT(entry.has_value(), "the entry was encoded in this process");
  entry->time = stamp;
  if (auto* effects = std::get_if<api::Effects>(&evaluation)) {
    STATOR_ASSERT(effects->items.size() == 1, "a client's write changes one item");
    entry->record = journal_record_of(entry->key, effects->items.front().item.get());
    entry->outcome = encode_answer(std::move(effects->answer), 0);
  } else if (auto* answer = std::get_if<api::Answer>(&evaluation)) {
    // A partition remembers an answer only together with a row.
    entry->record = journal_record_of(entry->key, stored && !stored->tombstone ? &stored->item : nullptr);
    entry->outcome = encode_answer(std::move(*answer), 0);
  } else {
    api::Error& error = std::get<api::Error>(evaluation);
    if (api::is_retriable(error)) return evaluation;
    // A failed condition gets an entry too. Otherwise an earlier attempt of the same request could still succeed.
    entry->outcome = encode_answer(api::Failure(std::move(error)), 0);
  }
  return api::Answer(api::StaticAnswer{encode_journal_entry(*entry)});
}

api::Evaluation apply_journal_entry(const model::Table& table, const api::ItemView& items, const api::JournalRequest& request) {
  const auto entry = decode_journal_entry(request.bytes);
  if (!entry || entry->key != request.key) return damaged_journal_entry();
  auto stored = items.get(request.key);
  if (!stored) return std::move(stored).error();
  // It has been here before. Below the floor, the tombstone that replaced it may be gone.
  const model::Stamp stamp{request.number};
  if (stamp <= items.floor() || (*stored && stamp <= (*stored)->stamp)) return api::Answer(api::ItemAnswer{});

  const bool own = entry->origin == table.replication->self;
  api::Result<api::Answer> outcome = own ? decode_answer(entry->outcome).result : api::Answer(api::ItemAnswer{});
  if (entry->refused) return outcome.ok() ? api::Evaluation(std::move(*outcome)) : std::move(outcome).error();
  api::RegionWriteRequest write;
  write.version = {stamp, entry->origin};
  if (!outcome.ok() || !std::holds_alternative<api::ItemAnswer>(*outcome) || !read_journal_write(table.key, *entry, write))
    return damaged_journal_entry();
  api::Effects effects = api::replicated_effects(table, write, std::move(stored).value());
  if (own) effects.answer = std::move(*outcome);
  return effects;
}

api::Evaluation raise_journal_floor(const model::Table& table, model::Stamp floor, const api::JournalRequest& request) {
  api::Effects effects;
  effects.answer = api::ItemAnswer{};
  const Floor raised{model::Stamp{request.number}, table.replication->next_number};
  if (raised.stamp > floor) effects.rows.push_back(checkpoint_row({table.replication->epoch, raised, {}}));
  return effects;
}

}  // namespace stator::cluster
