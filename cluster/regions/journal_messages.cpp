// Encoders and decoders of a journal's entries and messages.
#include "cluster/regions/journal_messages.h"

#include <algorithm>

#include "cluster/log/body_codec.h"
#include "cluster/wire/raft_messages.h"
#include "schemas/journal.capnp.h"

namespace stator::cluster {
namespace {

constexpr uint64_t kJournalTimeMax = INT64_MAX;  // leaves room for the stamps of later entries

// `read` returns an optional<T>.
template <class T, class Schema, class Read>
std::optional<T> decode_journal_body(std::string_view bytes, Read read) {
  auto decoded = decode_body<std::optional<T>>(
      bytes, false, [&](BodyReader& reader) -> model::Result<std::optional<T>, bool> { return read(reader.root<Schema>()); });
  return decoded.ok() ? std::move(*decoded) : std::nullopt;
}

bool read_journal_id(capnp::Data::Reader in, RequestId& id) {
  if (in.size() != id.size()) return false;
  std::copy(in.begin(), in.end(), id.begin());
  return true;
}

std::optional<JournalEntryHead> read_journal_head(schemas::JournalEntry::Reader in) {
  JournalEntryHead head;
  head.key = view_of(in.getKey());
  head.origin = in.getOrigin();
  head.time = model::Stamp{in.getTime()};
  head.refused = in.getRecord().size() == 0;
  if (!read_journal_id(in.getRequestId(), head.request_id) || !read_journal_id(in.getAttempt(), head.attempt)) return {};
  if (head.time.micros > kJournalTimeMax) return {};
  return head;
}

std::optional<JournalAddress> read_journal_address(schemas::JournalEnvelope::Reader in) {
  return JournalAddress{in.getGlobalId(), model::Stamp{in.getBase()}, in.getSender()};
}

void write_journal_context(const JournalContext& context, schemas::JournalEnvelope::Context::Builder out) {
  out.setInstance(context.instance);
  out.setNumber(context.number);
}

JournalContext read_journal_context(schemas::JournalEnvelope::Context::Reader in) { return {in.getInstance(), in.getNumber()}; }

std::optional<JournalEnvelope> read_journal_envelope(schemas::JournalEnvelope::Reader in) {
  JournalEnvelope envelope;
  envelope.address = *read_journal_address(in);
  envelope.applied = in.getApplied();
  envelope.applied_by_all = in.getAppliedByAll();
  envelope.history = in.getHistory();
  envelope.answers_probes = in.getAnswersProbes();
  envelope.probe = in.getProbe();
  if (in.hasPosition()) {
    const auto position = in.getPosition();
    envelope.position = JournalPosition{position.getProbe(), position.getTerm(), position.getLastTerm(), position.getLastIndex()};
  }
  if (const auto bundle = in.getRaft(); bundle.size() != 0) {
    auto messages = decode_raft_messages(view_of(bundle));
    if (!messages.ok()) return {};
    for (GroupMessage& message : *messages) envelope.raft.push_back(std::move(message.message));
  }
  for (const auto proposal : in.getProposals())
    envelope.proposals.push_back({std::string(view_of(proposal.getEntry())), proposal.getReadAt()});
  for (const auto context : in.getIndexRequests()) envelope.index_requests.push_back(read_journal_context(context));
  for (const auto index : in.getIndexes())
    envelope.indexes.push_back({read_journal_context(index.getContext()), index.getIndex()});
  return envelope;
}

}  // namespace

std::string encode_journal_entry(const JournalEntry& entry) {
  capnp::MallocMessageBuilder message(words_for(entry.key.size() + entry.record.size() + entry.outcome.size()));
  auto out = message.initRoot<schemas::JournalEntry>();
  out.setKey(data_of(entry.key));
  out.setRecord(data_of(entry.record));
  out.setOutcome(data_of(entry.outcome));
  out.setRequestId({entry.request_id.data(), entry.request_id.size()});
  out.setAttempt({entry.attempt.data(), entry.attempt.size()});
  out.setOrigin(entry.origin);
  out.setTime(entry.time.micros);
  return flatten(message);
}

std::optional<JournalEntry> decode_journal_entry(std::string_view bytes) {
  return decode_journal_body<JournalEntry, schemas::JournalEntry>(bytes, [](auto in) -> std::optional<JournalEntry> {
    auto head = read_journal_head(in);
    if (!head) return {};
    return JournalEntry{std::move(*head), std::string(view_of(in.getRecord())), std::string(view_of(in.getOutcome()))};
  });
}

std::optional<JournalEntryHead> decode_journal_entry_head(std::string_view bytes) {
  return decode_journal_body<JournalEntryHead, schemas::JournalEntry>(bytes, read_journal_head);
}

std::string encode_journal_envelope(const JournalEnvelope& envelope) {
  std::vector<GroupMessage> messages;
  for (const raft::Message& message : envelope.raft) messages.push_back({{}, 0, message});
  const std::string bundle = messages.empty() ? std::string() : encode_raft_messages(messages);
  size_t bytes = bundle.size();
  for (const JournalEnvelope::Proposal& proposal : envelope.proposals) bytes += proposal.entry.size() + 32;

  capnp::MallocMessageBuilder message(words_for(bytes));
  auto out = message.initRoot<schemas::JournalEnvelope>();
  out.setGlobalId(envelope.address.global_id);
  out.setBase(envelope.address.base.micros);
  out.setSender(envelope.address.sender);
  out.setApplied(envelope.applied);
  out.setAppliedByAll(envelope.applied_by_all);
  out.setHistory(envelope.history);
  out.setAnswersProbes(envelope.answers_probes);
  out.setProbe(envelope.probe);
  if (envelope.position) {
    auto position = out.initPosition();
    position.setProbe(envelope.position->probe);
    position.setTerm(envelope.position->term);
    position.setLastTerm(envelope.position->last_term);
    position.setLastIndex(envelope.position->last_index);
  }
  out.setRaft(data_of(bundle));
  auto proposals = out.initProposals(static_cast<uint>(envelope.proposals.size()));
  for (uint i = 0; i < proposals.size(); ++i) {
    proposals[i].setEntry(data_of(envelope.proposals[i].entry));
    proposals[i].setReadAt(envelope.proposals[i].read_at);
  }
  auto requests = out.initIndexRequests(static_cast<uint>(envelope.index_requests.size()));
  for (uint i = 0; i < requests.size(); ++i) write_journal_context(envelope.index_requests[i], requests[i]);
  auto indexes = out.initIndexes(static_cast<uint>(envelope.indexes.size()));
  for (uint i = 0; i < indexes.size(); ++i) {
    write_journal_context(envelope.indexes[i].context, indexes[i].initContext());
    indexes[i].setIndex(envelope.indexes[i].index);
  }
  return flatten(message);
}

std::optional<JournalEnvelope> decode_journal_envelope(std::string_view bytes) {
  return decode_journal_body<JournalEnvelope, schemas::JournalEnvelope>(bytes, read_journal_envelope);
}

std::optional<JournalAddress> decode_journal_address(std::string_view envelope) {
  return decode_journal_body<JournalAddress, schemas::JournalEnvelope>(envelope, read_journal_address);
}

std::string encode_journal_reply(const JournalReply& reply) {
  capnp::MallocMessageBuilder message(words_for(0));
  auto out = message.initRoot<schemas::JournalReply>();
  out.setVerdict(static_cast<uint8_t>(reply.verdict));
  out.setIndex(reply.index);
  return flatten(message);
}

std::optional<JournalReply> decode_journal_reply(std::string_view bytes) {
  return decode_journal_body<JournalReply, schemas::JournalReply>(bytes, [](auto in) -> std::optional<JournalReply> {
    const auto verdict = static_cast<JournalReply::Verdict>(in.getVerdict());
    if (verdict < JournalReply::Verdict::kApplied || verdict > JournalReply::Verdict::kEnded) return {};
    return JournalReply{verdict, in.getIndex()};
  });
}

}  // namespace stator::cluster
