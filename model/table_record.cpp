// Table records: header, checksum and body of a stored table. Written when a table is created or changed,
// read at start and when a schema entry is applied. Pure; any thread.
//
//   0 format u8 | codec u8 | flags u16 | payload length u32
//   8 checksum u64 (XXH3 over the 8 bytes before it, and the payload)
//  16 payload: schemas/metadata.capnp Table (format 1) or VectorTable (format 2), one segment without a segment table
#include "model/table_record.h"

#include <algorithm>

#include "model/byte_order.h"
#include "model/checksum.h"
#include "model/flat_message.h"
#include "model/index_kinds.h"
#include "model/limits.h"
#include "model/table_fields.h"
#include "schemas/metadata.capnp.h"

namespace stator::model {
namespace {

constexpr uint8_t kFormat = 1;
constexpr uint8_t kVectorTableFormat = 2;
constexpr uint8_t kCodec = 1;
constexpr size_t kChecksumAt = 8;
constexpr size_t kHeaderSize = 16;
constexpr uint64_t kMillisecond = 1'000;  // of a Stamp
constexpr uint64_t kSecond = 1'000'000;

uint64_t record_checksum(std::string_view record) {
  return checksum_of({record.substr(0, kChecksumAt), record.substr(kHeaderSize)});
}

std::string text(capnp::Data::Reader bytes) { return std::string(data_view(bytes)); }

void write_attribute(const KeyAttribute& attribute, schemas::KeyAttribute::Builder out) {
  out.setName(data_reader(attribute.name));
  out.setType(static_cast<uint8_t>(attribute.type));
}

void write_throughput(const Throughput& throughput, schemas::Throughput::Builder out) {
  out.setReadUnits(throughput.read_units);
  out.setWriteUnits(throughput.write_units);
  out.setLastIncrease(throughput.last_increase.micros);
  out.setLastDecrease(throughput.last_decrease.micros);
  out.setDecreasesToday(throughput.decreases_today);
}

template <class Value>
void write_units(const Value& value, schemas::Units::Builder out) {
  out.setRead(value.read_units);
  out.setWrite(value.write_units);
}

void write_attributes(const std::vector<KeyAttribute>& attributes,
                      capnp::List<schemas::KeyAttribute>::Builder out) {
  for (unsigned i = 0; i < out.size(); ++i) write_attribute(attributes[i], out[i]);
}

void write_projection(const Projection& projection, schemas::Projection::Builder out) {
  out.setType(static_cast<uint8_t>(projection.type));
  if (projection.non_key_attributes.empty()) return;
  auto names = out.initNonKeyAttributes(static_cast<unsigned>(projection.non_key_attributes.size()));
  for (unsigned i = 0; i < names.size(); ++i) names.set(i, data_reader(projection.non_key_attributes[i]));
}

void write_index(const LocalIndex& index, schemas::LocalIndex::Builder out) {
  out.setNumber(index.number);
  out.setName(data_reader(index.name));
  write_attribute(index.sort_key, out.initSortKey());
  write_projection(index.projection, out.initProjection());
}

void write_index(const GlobalIndex& index, schemas::GlobalIndex::Builder out) {
  out.setNumber(index.number);
  out.setId(index.id.value);
  out.setName(data_reader(index.name));
  write_attributes(index.partition_key,
                   out.initPartitionKey(static_cast<unsigned>(index.partition_key.size())));
  write_attributes(index.sort_key, out.initSortKey(static_cast<unsigned>(index.sort_key.size())));
  write_projection(index.projection, out.initProjection());
  out.setStatus(static_cast<uint8_t>(index.status));
  out.setBackfilling(index.backfilling);
  out.setAllocatingUntil(static_cast<uint32_t>(index.allocating_until.micros / kSecond));
  write_throughput(index.throughput, out.initThroughput());
  write_units(index.on_demand, out.initOnDemand());
  write_units(index.warm, out.initWarm());
  if (index.built.empty()) return;
  auto built = out.initBuilt(static_cast<unsigned>(index.built.size()));
  for (unsigned i = 0; i < built.size(); ++i) built.set(i, index.built[i].value);
}

void write_replication(const Replication& replication, schemas::Replication::Builder out) {
  out.setGlobalId(replication.global_id);
  out.setEpoch(replication.epoch);
  out.setSelf(replication.self);
  out.setNextNumber(replication.next_number);
  out.setConsistency(static_cast<uint8_t>(replication.consistency));
  out.setFilling(replication.filling);
  out.setJournalBase(replication.journal_base.micros);
  out.setPhase(static_cast<uint8_t>(replication.phase));
  out.setJournal(replication.journal.value);
  out.setJournalEnded(replication.journal_ended);
  out.setDefinition(data_reader(replication.definition));
  auto members = out.initMembers(static_cast<unsigned>(replication.members.size()));
  for (unsigned i = 0; i < members.size(); ++i) {
    const RegionMember& member = replication.members[i];
    members[i].setNumber(member.number);
    members[i].setRegion(data_reader(member.region));
    members[i].setState(static_cast<uint8_t>(member.state));
    members[i].setWitness(member.witness);
  }
}

void write_extras(const Table& table, schemas::Extras::Builder out) {
  write_units(table.on_demand, out.initOnDemand());
  write_units(table.warm, out.initWarm());
  auto time_to_live = out.initTimeToLive();
  time_to_live.setAttribute(data_reader(table.time_to_live.attribute));
  time_to_live.setEnabled(table.time_to_live.enabled);
  time_to_live.setChanged(table.time_to_live.changed.micros);
  auto local = out.initLocalIndexes(static_cast<unsigned>(table.local_indexes.size()));
  for (unsigned i = 0; i < local.size(); ++i) write_index(table.local_indexes[i], local[i]);
  auto global = out.initGlobalIndexes(static_cast<unsigned>(table.global_indexes.size()));
  for (unsigned i = 0; i < global.size(); ++i) write_index(table.global_indexes[i], global[i]);
  out.setNextIndexNumber(table.next_index_number);
  if (!table.kms_key.empty()) out.setKmsKey(data_reader(table.kms_key));
  out.setDeleted(table.deleted.micros);
  out.setArchived(table.archived);
  out.setDelivered(table.delivered);
  out.setJournal(table.journal);
  if (table.replication) write_replication(*table.replication, out.initReplication());
  if (table.restore) {
    auto restore = out.initRestore();
    restore.setBackup(data_reader(table.restore->backup));
    restore.setTable(data_reader(table.restore->table));
    restore.setUuid(data_reader(table.restore->uuid));
    restore.setTime(table.restore->time.micros);
    restore.setAttempt(table.restore->attempt);
  }
  if (!table.streams.empty()) {
    auto streams = out.initStreams(static_cast<unsigned>(table.streams.size()));
    for (unsigned i = 0; i < streams.size(); ++i) {
      streams[i].setCreated(table.streams[i].created.micros);
      streams[i].setEnded(table.streams[i].ended.micros);
      streams[i].setView(static_cast<uint8_t>(table.streams[i].view));
      streams[i].setOwn(table.streams[i].own);
    }
  }
  out.setTableClassChanged(static_cast<uint32_t>(table.table_class_changed.micros / kSecond));
  out.setTableClassChangedMillis(static_cast<uint16_t>(table.table_class_changed.micros % kSecond / kMillisecond));
  if (!table.index_of) return;
  auto index_of = out.initIndexOf();
  index_of.setTable(table.index_of->table.value);
  index_of.setNumber(table.index_of->number);
}

// Whether the record needs the part that only some tables have.
bool has_extras(const Table& table) {
  Table head;
  copy_table_fields(table, kRecordHead, head);
  return head != table;
}

void write_table(const Table& table, schemas::Table::Builder out) {
  out.setId(table.id.value);
  out.setName(data_reader(table.name));
  out.setUuid(data_reader(table.uuid));
  out.setSchemaVersion(table.schema_version);
  out.setStatus(static_cast<uint8_t>(table.status));
  out.setCreated(table.created.micros);
  write_attribute(table.key.partition_key, out.initPartitionKey());
  if (table.key.sort_key) write_attribute(*table.key.sort_key, out.initSortKey());
  auto definitions = out.initAttributeDefinitions(static_cast<unsigned>(table.attribute_definitions.size()));
  for (unsigned i = 0; i < definitions.size(); ++i)
    write_attribute(table.attribute_definitions[i], definitions[i]);
  out.setBillingMode(static_cast<uint8_t>(table.billing_mode));
  out.setLastUpdateToOnDemand(table.last_update_to_on_demand.micros);
  write_throughput(table.throughput, out.initThroughput());
  out.setTableClass(static_cast<uint8_t>(table.table_class));
  out.setDeletionProtection(table.deletion_protection);
  auto tags = out.initTags(static_cast<unsigned>(table.tags.size()));
  for (unsigned i = 0; i < tags.size(); ++i) {
    tags[i].setKey(data_reader(table.tags[i].first));
    tags[i].setValue(data_reader(table.tags[i].second));
  }
  if (has_extras(table)) write_extras(table, out.initExtras());
}

void write_vector_table(const Table& table, schemas::VectorTable::Builder out) {
  write_table(table, out.initTable());
  auto specs = out.initSpecs(static_cast<unsigned>(std::ranges::distance(vector_indexes(table))));
  unsigned next = 0;
  for (const GlobalIndex& index : vector_indexes(table)) {
    auto spec = specs[next++];
    spec.setNumber(index.number);
    spec.setAttribute(data_reader(index.vector->attribute));
    spec.setDimensions(index.vector->dimensions);
    spec.setDistance(static_cast<uint8_t>(index.vector->distance));
    write_attributes(index.vector->filters, spec.initFilters(static_cast<unsigned>(index.vector->filters.size())));
  }
}

// A stored enum's value; false where it lies outside [lowest, highest].
template <class Enum>
bool read_enum(uint8_t stored, Enum lowest, Enum highest, Enum& out) {
  if (stored < static_cast<uint8_t>(lowest) || stored > static_cast<uint8_t>(highest)) return false;
  out = static_cast<Enum>(stored);
  return true;
}

bool read_attribute(schemas::KeyAttribute::Reader in, KeyAttribute& out) {
  out.name = text(in.getName());
  return !out.name.empty() && read_enum(in.getType(), AttributeType::kS, AttributeType::kB, out.type);
}

bool read_attributes(capnp::List<schemas::KeyAttribute>::Reader in, size_t payload_words,
                     std::vector<KeyAttribute>& out) {
  if (in.size() > payload_words) return false;  // a length that the bytes cannot hold
  out.resize(in.size());
  for (unsigned i = 0; i < in.size(); ++i) {
    if (!read_attribute(in[i], out[i])) return false;
  }
  return true;
}

void read_throughput(schemas::Throughput::Reader in, Throughput& out) {
  out.read_units = in.getReadUnits();
  out.write_units = in.getWriteUnits();
  out.last_increase = Stamp{in.getLastIncrease()};
  out.last_decrease = Stamp{in.getLastDecrease()};
  out.decreases_today = in.getDecreasesToday();
}

template <class Value>
Value read_units(schemas::Units::Reader in) {
  return {in.getRead(), in.getWrite()};
}

bool read_projection(schemas::Projection::Reader in, size_t payload_words, Projection& out) {
  const auto names = in.getNonKeyAttributes();
  if (names.size() > payload_words) return false;
  for (const auto name : names) out.non_key_attributes.push_back(text(name));
  return read_enum(in.getType(), ProjectionType::kAll, ProjectionType::kInclude, out.type);
}

bool read_index(schemas::LocalIndex::Reader in, size_t payload_words, LocalIndex& out) {
  out.number = in.getNumber();
  out.name = text(in.getName());
  return read_attribute(in.getSortKey(), out.sort_key) &&
         read_projection(in.getProjection(), payload_words, out.projection);
}

bool read_index(schemas::GlobalIndex::Reader in, size_t payload_words, GlobalIndex& out) {
  out.number = in.getNumber();
  out.id = TableId(in.getId());
  out.name = text(in.getName());
  out.backfilling = in.getBackfilling();
  out.allocating_until = Stamp{in.getAllocatingUntil() * kSecond};
  read_throughput(in.getThroughput(), out.throughput);
  out.on_demand = read_units<OnDemandLimits>(in.getOnDemand());
  out.warm = read_units<WarmThroughput>(in.getWarm());
  for (const uint64_t partition : in.getBuilt()) out.built.push_back(PartitionId(partition));
  return read_attributes(in.getPartitionKey(), payload_words, out.partition_key) &&
         read_attributes(in.getSortKey(), payload_words, out.sort_key) &&
         read_projection(in.getProjection(), payload_words, out.projection) &&
         read_enum(in.getStatus(), TableStatus::kCreating, TableStatus::kDeleting, out.status);
}

template <class List, class Index>
bool read_indexes(List in, size_t payload_words, std::vector<Index>& out) {
  if (in.size() > payload_words) return false;
  out.resize(in.size());
  for (unsigned i = 0; i < in.size(); ++i) {
    if (!read_index(in[i], payload_words, out[i])) return false;
  }
  return true;
}

bool read_streams(capnp::List<schemas::Stream>::Reader in, size_t payload_words, std::vector<Stream>& out) {
  if (in.size() > payload_words) return false;
  out.resize(in.size());
  for (unsigned i = 0; i < in.size(); ++i) {
    out[i].created = Stamp{in[i].getCreated()};
    out[i].ended = Stamp{in[i].getEnded()};
    out[i].own = in[i].getOwn();
    if (!read_enum(in[i].getView(), StreamView::kKeysOnly, StreamView::kNewAndOldImages, out[i].view)) return false;
    if (out[i].on() && i + 1 < in.size()) return false;
  }
  return true;
}

bool read_replication(schemas::Replication::Reader in, size_t payload_words, Replication& out) {
  out.global_id = in.getGlobalId();
  out.epoch = in.getEpoch();
  out.self = in.getSelf();
  out.next_number = in.getNextNumber();
  out.filling = in.getFilling();
  out.journal_base = Stamp{in.getJournalBase()};
  out.journal = TableId(in.getJournal());
  out.journal_ended = in.getJournalEnded();
  out.definition = text(in.getDefinition());
  if (in.getMembers().size() > payload_words) return false;
  for (const auto stored : in.getMembers()) {
    RegionMember& member = out.members.emplace_back();
    member.number = stored.getNumber();
    member.region = text(stored.getRegion());
    member.witness = stored.getWitness();
    if (!read_enum(stored.getState(), MemberState::kCreating, MemberState::kDeleting, member.state)) return false;
  }
  return read_enum(in.getConsistency(), Consistency::kEventual, Consistency::kStrong, out.consistency) &&
         read_enum(in.getPhase(), JournalPhase::kNone, JournalPhase::kDissolving, out.phase);
}

bool read_extras(schemas::Extras::Reader in, size_t payload_words, Table& out) {
  out.on_demand = read_units<OnDemandLimits>(in.getOnDemand());
  out.warm = read_units<WarmThroughput>(in.getWarm());
  out.time_to_live.attribute = text(in.getTimeToLive().getAttribute());
  out.time_to_live.enabled = in.getTimeToLive().getEnabled();
  out.time_to_live.changed = Stamp{in.getTimeToLive().getChanged()};
  out.next_index_number = in.getNextIndexNumber();
  out.kms_key = text(in.getKmsKey());
  out.table_class_changed = Stamp{in.getTableClassChanged() * kSecond + in.getTableClassChangedMillis() * kMillisecond};
  if (in.hasIndexOf()) out.index_of = IndexOf{TableId(in.getIndexOf().getTable()), in.getIndexOf().getNumber()};
  out.deleted = Stamp{in.getDeleted()};
  out.archived = in.getArchived();
  out.delivered = in.getDelivered();
  out.journal = in.getJournal();
  if (in.hasReplication() && !read_replication(in.getReplication(), payload_words, out.replication.emplace())) return false;
  if (in.hasRestore()) {
    const auto restore = in.getRestore();
    out.restore = Restore{text(restore.getBackup()), text(restore.getTable()), text(restore.getUuid()), Stamp{restore.getTime()},
                          restore.getAttempt()};
  }
  return read_streams(in.getStreams(), payload_words, out.streams) &&
         read_indexes(in.getLocalIndexes(), payload_words, out.local_indexes) &&
         read_indexes(in.getGlobalIndexes(), payload_words, out.global_indexes);
}

bool read_table(schemas::Table::Reader in, size_t payload_words, Table& out) {
  out.id = TableId(in.getId());
  out.name = text(in.getName());
  out.uuid = text(in.getUuid());
  out.schema_version = in.getSchemaVersion();
  out.created = Stamp{in.getCreated()};
  out.last_update_to_on_demand = Stamp{in.getLastUpdateToOnDemand()};
  out.deletion_protection = in.getDeletionProtection();
  read_throughput(in.getThroughput(), out.throughput);
  if (!read_enum(in.getStatus(), TableStatus::kCreating, TableStatus::kDeleting, out.status) ||
      !read_enum(in.getBillingMode(), BillingMode::kProvisioned, BillingMode::kPayPerRequest,
                 out.billing_mode) ||
      !read_enum(in.getTableClass(), TableClass::kUnset, TableClass::kStandardInfrequentAccess,
                 out.table_class) ||
      !read_attribute(in.getPartitionKey(), out.key.partition_key) ||
      !read_attributes(in.getAttributeDefinitions(), payload_words, out.attribute_definitions)) {
    return false;
  }
  if (in.hasSortKey() && !read_attribute(in.getSortKey(), out.key.sort_key.emplace())) return false;
  const auto tags = in.getTags();
  if (tags.size() > payload_words) return false;
  out.tags.reserve(tags.size());
  for (const auto tag : tags) out.tags.emplace_back(text(tag.getKey()), text(tag.getValue()));
  return read_extras(in.getExtras(), payload_words, out);
}

bool read_vector_table(schemas::VectorTable::Reader in, size_t payload_words, Table& out) {
  if (!read_table(in.getTable(), payload_words, out)) return false;
  for (const auto stored : in.getSpecs()) {
    const auto index = std::ranges::find(out.global_indexes, stored.getNumber(), &GlobalIndex::number);
    if (index == out.global_indexes.end() || index->vector) return false;
    VectorSpec& spec = index->vector.emplace();
    spec.attribute = text(stored.getAttribute());
    spec.dimensions = stored.getDimensions();
    if (!read_enum(stored.getDistance(), DistanceFunction::kCosine, DistanceFunction::kEuclidean, spec.distance) ||
        !read_attributes(stored.getFilters(), payload_words, spec.filters))
      return false;
  }
  return true;
}

bool has_usable_schema(const GlobalIndex& index) {
  if (!index.vector) return !index.partition_key.empty();
  const VectorSpec& spec = *index.vector;
  return index.partition_key.size() <= 1 && index.sort_key.empty() && !spec.attribute.empty() && spec.dimensions >= 1 &&
         spec.dimensions <= kVectorDimensionsMax && spec.filters.size() <= kInlineFiltersMax;
}

template <class Root>
void append_table_payload(const Table& table, void (*write)(const Table&, typename Root::Builder), std::string& out) {
  capnp::MallocMessageBuilder builder;
  write(table, builder.initRoot<Root>());
  const auto root = builder.getRoot<Root>().asReader();
  // A copy gathers the segments into one; the root pointer is a word that totalSize leaves out.
  append_flat_message(out, root.totalSize().wordCount + 1, [&](capnp::MessageBuilder& message) { message.setRoot(root); });
}

}  // namespace

std::string encode_table_record(const Table& table) {
  const uint8_t format = has_vector_indexes(table) ? kVectorTableFormat : kFormat;
  std::string out(kHeaderSize, '\0');
  if (format == kFormat)
    append_table_payload<schemas::Table>(table, write_table, out);
  else
    append_table_payload<schemas::VectorTable>(table, write_vector_table, out);

  char* at = out.data();
  store_little_endian(at, format);
  store_little_endian(at + 1, kCodec);
  store_little_endian(at + 4, static_cast<uint32_t>(out.size() - kHeaderSize));
  store_little_endian(at + kChecksumAt, record_checksum(out));
  return out;
}

Result<Table, RecordError> decode_table_record(std::string_view bytes) {
  if (bytes.empty()) return Failure(RecordError::kTruncated);
  const char* at = bytes.data();
  const auto format = load_little_endian<uint8_t>(at);
  if (format != kFormat && format != kVectorTableFormat) return Failure(RecordError::kUnknownFormat);
  if (bytes.size() < kHeaderSize) return Failure(RecordError::kTruncated);
  const uint64_t expected_size = kHeaderSize + uint64_t{load_little_endian<uint32_t>(at + 4)};
  if (bytes.size() < expected_size) return Failure(RecordError::kTruncated);
  if (bytes.size() > expected_size) return Failure(RecordError::kMalformed);
  if (load_little_endian<uint64_t>(at + kChecksumAt) != record_checksum(bytes))
    return Failure(RecordError::kChecksum);
  if (load_little_endian<uint8_t>(at + 1) != kCodec || load_little_endian<uint16_t>(at + 2) != 0) {
    return Failure(RecordError::kUnknownFormat);
  }
  const std::string_view payload = bytes.substr(kHeaderSize);
  Table table;
  const size_t words = payload.size() / kWordBytes;
  const auto plain = [&](schemas::Table::Reader root) { return read_table(root, words, table); };
  const auto with_vectors = [&](schemas::VectorTable::Reader root) { return read_vector_table(root, words, table); };
  const bool whole = format == kFormat ? read_flat_message<schemas::Table>(payload, plain)
                                       : read_flat_message<schemas::VectorTable>(payload, with_vectors);
  if (!whole || !std::ranges::all_of(table.global_indexes, has_usable_schema)) return Failure(RecordError::kMalformed);
  return table;
}

}  // namespace stator::model
