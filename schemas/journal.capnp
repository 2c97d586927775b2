@0xc5d1f7a83e9b6024;
# The journal of a strongly consistent table: its entries, what a voter stores, and what voters and nodes send each other
# (cluster/regions/journal_messages.h, docs/internals/strong_tables.md). From format 6 on. Stamps are microseconds since 1970.
#
# Version rule: fields are only ever added, with defaults that mean "as before".
using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("stator::schemas");

# A client's write as its region has evaluated it, or the final entry.
struct JournalEntry {
  key @0 :Data;                 # model::item_key; empty: this is the final entry
  record @1 :Data;              # an item record or a tombstone, without a version; empty: the write was refused
  outcome @2 :Data;             # an Answered of request.capnp
  requestId @3 :Data;           # 16 bytes
  attempt @4 :Data;             # 16 bytes that tell the evaluations of one request apart
  origin @5 :UInt16;            # member number
  time @6 :UInt64;              # when it was evaluated
}

# The value of the row of kind 22 with index 0.
struct JournalState {
  instance @0 :UInt64;          # how often the voter has been started
  term @1 :UInt64;
  vote @2 :UInt64;              # member number + 1; 0: none
  truncated @3 :UInt64;         # the log begins after this index
  truncatedTerm @4 :UInt64;
  last @5 :UInt64;              # rows above it are left over from replaced entries
  terms @6 :List(TermStart);
  applied @7 :UInt64;
  stamp @8 :UInt64;             # of the last write that was applied
  ended @9 :Bool;               # the final entry is applied
  history @10 :UInt64;          # a checksum of all applied entries; 0: an earlier release has applied some
  committed @11 :UInt64;        # entries up to here may be in the table already; 0: an earlier release has saved this state
  rejoinedIn @12 :UInt64;       # as in cluster::JournalState; 0: a new journal, or an earlier release has saved this state

  struct TermStart {
    first @0 :UInt64;
    term @1 :UInt64;
  }
}

# The value of the other rows of kind 22.
struct JournalLogRow {
  term @0 :UInt64;
  entry @1 :Data;               # a JournalEntry; empty: the first entry of a term
}

# From one voter to another: the body of a request of kind Raft, whose answer is empty.
struct JournalEnvelope {
  globalId @0 :UInt64;
  base @1 :UInt64;              # tells the journals of one table apart
  sender @2 :UInt16;            # member number
  applied @3 :UInt64;           # by the sender, durably
  appliedByAll @4 :UInt64;      # as far as the sender knows
  raft @5 :Data;                # a RaftBundle of raft.capnp, whose replica ids are member numbers + 1; may be empty
  proposals @6 :List(Proposal);
  indexRequests @7 :List(Context);
  indexes @8 :List(ReadIndex);
  history @9 :UInt64;           # as in JournalState, at `applied`
  answersProbes @10 :Bool;      # false: the sender runs an earlier release
  probe @11 :UInt64;            # asks for the receiver's position; 0: it does not
  position @12 :Position;       # null unless it responds to a probe

  struct Proposal {
    entry @0 :Data;
    readAt @1 :UInt64;          # its key is unchanged from the evaluation up to this index
  }
  struct Context {
    instance @0 :UInt64;
    number @1 :UInt64;
  }
  struct Position {
    probe @0 :UInt64;
    term @1 :UInt64;
    lastTerm @2 :UInt64;
    lastIndex @3 :UInt64;
  }
  struct ReadIndex {
    context @0 :Context;
    index @1 :UInt64;
  }
}

# Within a region: the body of a Forward of the operations "JournalCall" and "JournalRow".
struct JournalRequest {
  table @0 :Data;               # the name of the table that it is routed to
  journal @1 :UInt64;           # the id of the table that holds the journal
  kind @2 :UInt8;               # api::JournalRequest::Kind
  key @3 :Data;
  number @4 :UInt64;
  bytes @5 :Data;
}

# The answer to a JournalCall.
struct JournalReply {
  verdict @0 :UInt8;            # cluster::JournalReply::Verdict
  index @1 :UInt64;
}
