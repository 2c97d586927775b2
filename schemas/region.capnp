@0xc7d2a5b41f93e608;
# Requests between regions about definitions, and forwarded requests of clients (net/regions/region_messages.h). The frame's kind
# (net/regions/region_transport.h) says which struct a body is. The hello before them is that of link.capnp.
#
# Nothing of it is stored. Version rule: fields are only ever added, and a reader takes an absent one for its default.
using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("stator::schemas");

# Asks for a promise. The ballot's region is the sender. Answered with a DefinitionAnswer.
struct RegionPrepare {
  table @0 :Text;
  globalId @1 :UInt64;
  round @2 :UInt64;
  intent @3 :UInt8;            # 0 none, 1 the receiver joins, 2 its replica is deleted
  kmsKey @4 :Text;             # that the receiver is to use; may be empty
  regions @5 :List(Text);      # that the receiver must be paired with
}

# The sender's definition. Answered with a DefinitionAnswer.
struct RegionDefinition {
  table @0 :Text;
  globalId @1 :UInt64;
  definition @2 :Data;         # as it is stored (api/regions/definition.h)
  scaled @3 :List(Scaled);     # write capacities that the sender's auto scaling has chosen since

  struct Scaled {
    index @0 :Text;            # empty: the table
    units @1 :UInt64;
  }
}

struct DefinitionAnswer {
  verdict @0 :UInt8;           # api::StepAnswer::Verdict
  round @1 :UInt64;
  proposer @2 :Text;
  definition @3 :Data;
  text @4 :Text;               # why it refuses; of a region that agrees to join, its protections (model/protections.h)
  readsVectorIndexes @5 :Bool; # the region writes log format 9 or later
}

# A client's HTTP request that is signed for the receiver. Answered with a RegionForwarded.
struct RegionForward {
  target @0 :Data;
  headers @1 :List(Header);    # with the client's address, and whether it used TLS
  body @2 :Data;
  authenticates @3 :Bool;      # the sender runs with --auth on

  struct Header {
    name @0 :Data;
    value @1 :Data;
  }
}

struct RegionForwarded {
  status @0 :UInt16;
  headers @1 :Data;            # lines, each ended by CR LF
  body @2 :Data;
}

# The body of a Ping and of its answer. Both are empty if the ping only acknowledges bytes, or comes from an earlier release.
struct RegionStatus {
  addresses @0 :List(Text);
  formerAddresses @1 :List(Text);
  problem @2 :Text;            # why another node of the sender's region would serve better
}

# The body of a Relay, whose answer is empty. The receiver passes it on unless it is `member` itself.
struct RegionRelay {
  member @0 :UInt16;           # the destination's number
  envelope @1 :Data;           # a JournalEnvelope of journal.capnp
}
