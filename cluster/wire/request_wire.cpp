// Encoders and decoders of what routers of different nodes say to each other.
#include "cluster/wire/request_wire.h"

#include <algorithm>
#include <cstring>

#include "api/foreign_error.h"
#include "cluster/log/body_codec.h"
#include "cluster/log/counts_codec.h"
#include "cluster/log/index_units_codec.h"
#include "cluster/log/node_record.h"
#include "model/item_codec.h"
#include "model/size.h"
#include "model/table_record.h"
#include "schemas/request.capnp.h"

namespace stator::cluster {
namespace {

capnp::Text::Reader text_of(std::string_view text) { return {text.data(), text.size()}; }
std::string_view view_of_text(capnp::Text::Reader text) { return {text.begin(), text.size()}; }

std::string item_bytes(const model::Item& item) {
  std::string out;
  model::append_item_payload(out, item);
  return out;
}

std::optional<model::Item> read_item(capnp::Data::Reader bytes) {
  model::Item item;
  if (!model::read_item_payload(view_of(bytes), item)) return std::nullopt;
  return item;
}

void write(schemas::Capacity::Builder out, const api::Capacity& capacity) {
  out.setReadUnits(capacity.read_units);
  out.setWriteUnits(capacity.write_units);
  if (!capacity.indexes.empty())
    write_index_units(out.initIndexes(static_cast<uint>(capacity.indexes.size())), capacity.indexes);
}
api::Capacity read(schemas::Capacity::Reader in) {
  return {in.getReadUnits(), in.getWriteUnits(), read_index_units(in.getIndexes())};
}

void write(schemas::Error::Builder out, const api::Error& error) {
  out.setCode(static_cast<uint16_t>(error.code));
  out.setCause(static_cast<uint16_t>(error.cause));
  // A message may hold any bytes of the client's.
  auto text = out.initMessage(static_cast<uint>(error.message.size()));
  std::memcpy(text.begin(), error.message.data(), error.message.size());
  if (error.item) out.setItem(data_of(item_bytes(*error.item)));
  out.setRetryAfterMs(error.retry_after_ms);
}
api::Error read(schemas::Error::Reader in) {
  api::Error error;
  error.code = static_cast<api::ErrorCode>(in.getCode());
  error.message = view_of_text(in.getMessage());
  error.cause = api::decode_error_cause(in.getCause(), error);
  error.retry_after_ms = in.getRetryAfterMs();
  if (in.getItem().size() != 0) {
    if (auto item = read_item(in.getItem())) error.item = std::make_shared<const model::Item>(std::move(*item));
  }
  return error;
}

void write(schemas::ItemAnswer::Builder out, const api::ItemAnswer& answer) {
  write(out.initCapacity(), answer.capacity);
  if (answer.collection) {
    out.setCollectionKey(data_of(item_bytes(answer.collection->key)));
    out.setCollectionBytes(answer.collection->bytes);
  }
  if (!answer.item) return;
  out.setHasItem(true);
  out.setItem(data_of(item_bytes(*answer.item)));
}
std::optional<api::ItemAnswer> read(schemas::ItemAnswer::Reader in) {
  api::ItemAnswer answer;
  answer.capacity = read(in.getCapacity());
  if (in.getCollectionKey().size() != 0) {
    auto key = read_item(in.getCollectionKey());
    if (!key) return std::nullopt;
    answer.collection = std::make_shared<const api::ItemCollection>(
        api::ItemCollection{std::move(*key), in.getCollectionBytes()});
  }
  if (in.getHasItem()) {
    auto item = read_item(in.getItem());
    if (!item) return std::nullopt;
    answer.item = std::make_shared<const model::Item>(std::move(*item));
  }
  return answer;
}

void write(schemas::SearchResults::Builder out, const api::SearchResults& results) {
  out.setTopK(results.top_k);
  out.setHighestFirst(results.highest_first);
  auto hits = out.initHits(static_cast<uint>(results.hits.size()));
  for (uint i = 0; i < hits.size(); ++i) {
    const api::SearchHit& hit = results.hits[i];
    hits[i].setScore(hit.score);
    hits[i].setKey(data_of(hit.key));
    hits[i].setItemJson(data_of(hit.item_json));
    hits[i].setChargedBytes(hit.charged_bytes);
  }
}
api::SearchResults read(schemas::SearchResults::Reader in) {
  api::SearchResults results{{}, in.getTopK(), in.getHighestFirst()};
  for (auto hit : in.getHits()) {
    results.hits.push_back(
        {hit.getScore(), std::string(view_of(hit.getKey())), std::string(view_of(hit.getItemJson())), hit.getChargedBytes()});
  }
  return results;
}

void write(schemas::PageAnswer::Builder out, const api::PageAnswer& answer) {
  if (answer.search.top_k != 0) write(out.initSearch(), answer.search);
  auto items = out.initItems(static_cast<uint>(answer.items.size()));
  for (uint i = 0; i < items.size(); ++i) {
    if (const auto* packed = std::get_if<model::PackedItem>(&answer.items[i])) {
      items.set(i, data_of(packed->payload().bytes()));
    } else {
      items.set(i, data_of(item_bytes(std::get<model::Item>(answer.items[i]))));
    }
  }
  out.setCount(answer.count);
  out.setScannedCount(answer.scanned_count);
  out.setBytesEvaluated(answer.bytes_evaluated);
  out.setLastKey(data_of(answer.last_key));
  out.setStopped(answer.stopped);
  if (answer.last_evaluated_key) {
    out.setHasLastEvaluatedKey(true);
    out.setLastEvaluatedKey(data_of(item_bytes(*answer.last_evaluated_key)));
  }
  write(out.initCapacity(), answer.capacity);
}
std::optional<api::PageAnswer> read(schemas::PageAnswer::Reader in) {
  api::PageAnswer answer;
  for (auto bytes : in.getItems()) {
    const auto item = model::ItemPayload::check(view_of(bytes));
    if (!item) return std::nullopt;
    answer.items.emplace_back(model::PackedItem(*item));
  }
  if (in.getSearch().getTopK() != 0) answer.search = read(in.getSearch());
  answer.count = in.getCount();
  answer.scanned_count = in.getScannedCount();
  answer.bytes_evaluated = in.getBytesEvaluated();
  answer.last_key = view_of(in.getLastKey());
  answer.stopped = in.getStopped();
  if (in.getHasLastEvaluatedKey()) {
    answer.last_evaluated_key = read_item(in.getLastEvaluatedKey());
    if (!answer.last_evaluated_key) return std::nullopt;
  }
  answer.capacity = read(in.getCapacity());
  return answer;
}

void write(schemas::TableAnswer::Builder out, const api::TableAnswer& answer) {
  out.setTable(data_of(model::encode_table_record(answer.table)));
  out.setItems(answer.counts.items);
  out.setBytes(answer.counts.bytes);
  if (!answer.index_counts.empty())
    write_counts(out.initIndexes(static_cast<unsigned>(answer.index_counts.size())), answer.index_counts);
  out.setLocked(answer.locked.micros);
  if (!answer.wait_reason.empty()) out.setWaitReason(data_of(answer.wait_reason));
}

std::optional<api::BatchAnswer> read(capnp::List<schemas::BatchPart>::Reader in) {
  api::BatchAnswer answer;
  for (auto part : in) {
    if (part.isError()) {
      answer.parts.emplace_back(read(part.getError()));
      continue;
    }
    auto item = read(part.getItem());
    if (!item) return std::nullopt;
    answer.parts.emplace_back(std::move(*item));
  }
  return answer;
}

size_t size_of(const api::Answer& answer) {
  if (const auto* item = std::get_if<api::ItemAnswer>(&answer))
    return item->item ? 2 * model::size_bytes(*item->item) + 256 : 0;
  if (const auto* page = std::get_if<api::PageAnswer>(&answer)) return 2 * page->bytes_evaluated + page->search.bytes() + 1024;
  return 4096;
}

void write(schemas::Answered::Builder out, const api::Answer& answer) {
  if (const auto* item = std::get_if<api::ItemAnswer>(&answer)) {
    write(out.initItem(), *item);
  } else if (const auto* page = std::get_if<api::PageAnswer>(&answer)) {
    write(out.initPage(), *page);
  } else if (const auto* table = std::get_if<api::TableAnswer>(&answer)) {
    write(out.initTable(), *table);
  } else if (const auto* text = std::get_if<api::StaticAnswer>(&answer)) {
    out.setText(data_of(text->json));
  } else if (const auto* shards = std::get_if<api::ShardsAnswer>(&answer)) {
    auto told = out.initShards();
    told.setPartition(shards->partition.value);
    told.setFinalShard(shards->final_shard);
    if (!shards->final_sequence_number.empty()) told.setFinalSequenceNumber(data_of(shards->final_sequence_number));
    auto rows = told.initRows(static_cast<uint>(shards->shards.size()));
    for (uint i = 0; i < rows.size(); ++i) {
      rows[i].setKey(data_of(model::encode_shard_key(shards->shards[i].number)));
      rows[i].setValue(data_of(model::encode_shard(shards->shards[i])));
    }
  } else {
    const auto* batch = std::get_if<api::BatchAnswer>(&answer);
    STATOR_ASSERT(batch != nullptr, "lists of tables are given where they are asked for");
    if (!batch->note.empty()) out.setNote(data_of(batch->note));
    auto parts = out.initBatch(static_cast<uint>(batch->parts.size()));
    for (uint i = 0; i < parts.size(); ++i) {
      if (const auto* error = std::get_if<api::Error>(&batch->parts[i])) {
        write(parts[i].initError(), *error);
      } else {
        write(parts[i].initItem(), std::get<api::ItemAnswer>(batch->parts[i]));
      }
    }
  }
}

}  // namespace

std::string encode_forward(const Forward& forward) {
  capnp::MallocMessageBuilder message(words_for(forward.body.size() + 512));
  auto out = message.initRoot<schemas::Forward>();
  out.setPartition(forward.partition.value);
  out.setOperation(text_of(forward.operation));
  out.setBody(data_of(forward.body));
  out.setRequestId({forward.request_id.data(), forward.request_id.size()});
  out.setRegion(text_of(forward.region));
  out.setRepeated(forward.repeated);
  out.setAttempt(forward.attempt);
  out.setStep(forward.step);
  out.setTyped(forward.typed);
  out.setAppliedMin(forward.applied_min);
  out.setVoucherReplica(forward.voucher.replica.value);
  out.setVoucherTerm(forward.voucher.term);
  out.setReadId(forward.read_id);
  if (!forward.abandoned_reads.empty())
    out.setAbandonedReads(kj::arrayPtr(forward.abandoned_reads.data(), forward.abandoned_reads.size()));
  if (const auto* page = std::get_if<PagePart>(&forward.part)) {
    auto part = out.getPart().initPage();
    part.setFrom(data_of(page->range.from));
    part.setTo(data_of(page->range.to));
    part.setScannedCount(page->before.scanned_count);
    part.setBytesEvaluated(page->before.bytes_evaluated);
    part.setConsistent(page->consistent);
    part.setBytesBefore(page->position.bytes_before);
    part.setHasNext(page->position.has_next);
  } else if (const auto* batch = std::get_if<BatchParts>(&forward.part)) {
    auto parts = out.getPart().initBatch(static_cast<uint>(batch->parts.size()));
    for (uint i = 0; i < parts.size(); ++i) parts.set(i, batch->parts[i]);
  }
  return flatten(message);
}

model::Result<Forward, WireError> decode_forward(std::string_view body) {
  if (reinterpret_cast<uintptr_t>(body.data()) % alignof(capnp::word) != 0) return model::Failure(WireError{});
  return decode_body<Forward>(body, WireError{}, [](BodyReader& reader) -> model::Result<Forward, WireError> {
    auto in = reader.root<schemas::Forward>();
    Forward forward;
    forward.partition = model::PartitionId(in.getPartition());
    forward.operation = view_of_text(in.getOperation());
    forward.body = view_of(in.getBody());
    if (in.getRequestId().size() != forward.request_id.size()) return model::Failure(WireError{});
    std::memcpy(forward.request_id.data(), in.getRequestId().begin(), forward.request_id.size());
    forward.region = view_of_text(in.getRegion());
    forward.repeated = in.getRepeated();
    forward.attempt = in.getAttempt();
    forward.step = in.getStep();
    forward.typed = in.getTyped();
    forward.applied_min = in.getAppliedMin();
    forward.voucher = {model::ReplicaId(in.getVoucherReplica()), in.getVoucherTerm()};
    forward.read_id = in.getReadId();
    for (uint64_t id : in.getAbandonedReads()) forward.abandoned_reads.push_back(id);
    auto part = in.getPart();
    if (part.isPage()) {
      auto page = part.getPage();
      forward.part = PagePart{{std::string(view_of(page.getFrom())), std::string(view_of(page.getTo()))},
                              {page.getScannedCount(), page.getBytesEvaluated()},
                              page.getConsistent(),
                              {page.getBytesBefore(), page.getHasNext()}};
    } else if (part.isBatch()) {
      BatchParts batch;
      for (uint32_t index : part.getBatch()) batch.parts.push_back(index);
      forward.part = std::move(batch);
    }
    return forward;
  });
}

std::string encode_answer(const api::Result<api::Answer>& result, raft::Index applied, const model::RequestTimes* times,
                          const api::wire::ResponseCodec* codec) {
  const auto response = result.ok() && codec && codec->encode ? codec->encode(*result) : std::nullopt;
  const size_t bytes = response ? response->size() : result.ok() ? size_of(*result) : 256;
  capnp::MallocMessageBuilder message(words_for(bytes + sizeof *times));
  auto out = message.initRoot<schemas::Answered>();
  out.setApplied(applied);
  if (times != nullptr) {
    out.setPhaseMicros(kj::arrayPtr(times->micros.data(), times->micros.size()));
    out.setWaitMicros(times->wait_micros);
    out.setShedReason(static_cast<uint8_t>(times->shed));
  }
  if (response) {
    out.setResponse(data_of(*response));
  } else if (result.ok()) {
    write(out, *result);
  } else {
    write(out.initError(), result.error());
  }
  return flatten(message);
}

namespace {

std::optional<api::Answer> read_answer(schemas::Answered::Reader in, const api::wire::ResponseCodec* codec) {
  switch (in.which()) {
    case schemas::Answered::ERROR:
      break;  // the caller's
    case schemas::Answered::ITEM:
      if (auto item = read(in.getItem())) return api::Answer(std::move(*item));
      break;
    case schemas::Answered::PAGE:
      if (auto page = read(in.getPage())) return api::Answer(std::move(*page));
      break;
    case schemas::Answered::TABLE: {
      const auto answer = in.getTable();
      auto table = model::decode_table_record(view_of(answer.getTable()));
      if (!table.ok()) break;
      return api::Answer(api::TableAnswer{
          std::move(*table), {answer.getItems(), answer.getBytes()}, read_counts(answer.getIndexes()),
          model::Stamp{answer.getLocked()}, std::string(view_of(answer.getWaitReason()))});
    }
    case schemas::Answered::RESPONSE:
      if (!codec || !codec->decode) break;
      if (auto response = codec->decode(view_of(in.getResponse()))) return std::move(*response);
      break;
    case schemas::Answered::TEXT:
      return api::Answer(api::StaticAnswer{std::string(view_of(in.getText()))});
    case schemas::Answered::SHARDS: {
      api::ShardsAnswer answer{model::PartitionId(in.getShards().getPartition()), {}};
      answer.final_shard = in.getShards().getFinalShard();
      answer.final_sequence_number = view_of(in.getShards().getFinalSequenceNumber());
      for (auto row : in.getShards().getRows()) {
        auto shard = model::decode_shard(view_of(row.getKey()), view_of(row.getValue()));
        if (!shard) return std::nullopt;
        answer.shards.push_back(std::move(*shard));
      }
      return api::Answer(std::move(answer));
    }
    case schemas::Answered::BATCH:
      if (auto batch = read(in.getBatch())) {
        batch->note = view_of(in.getNote());
        return api::Answer(std::move(*batch));
      }
      break;
  }
  return std::nullopt;
}

// A later version may know more phases and reasons.
model::RequestTimes read_request_times(schemas::Answered::Reader in) {
  model::RequestTimes times;
  const auto micros = in.getPhaseMicros();
  for (unsigned i = 0; i < micros.size() && i < times.micros.size(); ++i) times.micros[i] = micros[i];
  times.wait_micros = in.getWaitMicros();
  if (in.getShedReason() < model::kShedReasonNames.size()) times.shed = static_cast<model::ShedReason>(in.getShedReason());
  return times;
}

}  // namespace

ForwardAnswer decode_answer(std::string_view body, const api::wire::ResponseCodec* codec) {
  auto decoded =
      decode_body<ForwardAnswer>(body, WireError{}, [codec](BodyReader& reader) -> model::Result<ForwardAnswer, WireError> {
        auto in = reader.root<schemas::Answered>();
        if (in.isError()) return ForwardAnswer{api::Failure(read(in.getError())), in.getApplied(), false, read_request_times(in)};
        auto answer = read_answer(in, codec);
        if (!answer) return model::Failure(WireError{});
        return ForwardAnswer{std::move(*answer), in.getApplied(), false, read_request_times(in)};
      });
  if (!decoded.ok()) return {api::internal_error("A node's answer could not be read"), 0};
  return std::move(*decoded);
}

std::string encode_barrier(raft::Index index) {
  capnp::MallocMessageBuilder message(8);
  message.initRoot<schemas::Barrier>().setIndex(index);
  return flatten(message);
}

model::Result<raft::Index, WireError> decode_barrier(std::string_view body) {
  return decode_body<raft::Index>(body, WireError{},
                                  [](BodyReader& reader) -> model::Result<raft::Index, WireError> {
                                    return reader.root<schemas::Barrier>().getIndex();
                                  });
}

std::string encode_split_point(const SplitPoint& point) {
  capnp::MallocMessageBuilder message(words_for(point.at.size() + point.text.size()));
  auto out = message.initRoot<schemas::SplitPoint>();
  out.setPartition(point.partition.value);
  out.setAt(data_of(point.at));
  out.setText(point.text);
  return flatten(message);
}

model::Result<SplitPoint, WireError> decode_split_point(std::string_view body) {
  return decode_body<SplitPoint>(body, WireError{}, [](BodyReader& reader) -> model::Result<SplitPoint, WireError> {
    auto in = reader.root<schemas::SplitPoint>();
    return SplitPoint{model::PartitionId(in.getPartition()), std::string(view_of(in.getAt())),
                      std::string(in.getText().cStr(), in.getText().size())};
  });
}

}  // namespace stator::cluster
