@0xe7a4c90b3d5f8162;
# What the partitions of a global table store about their lanes, and what regions send each other about items
# (cluster/regions, docs/internals/regions.md). From format 6 on. Stamps are microseconds since 1970.
#
# Version rule: fields are only ever added, with defaults that mean "as before".
using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("stator::schemas");

# A lane's batch. Also the body of a Forward of the operation "RegionWrites" within the receiving region.
struct RegionWrites {
  table @0 :Data;               # its name, which is the same in all regions
  globalId @1 :UInt64;
  epoch @2 :UInt64;
  sender @3 :UInt16;            # member number
  rows @4 :List(Row);
  repairFloor @5 :UInt64;       # not 0: a repair. Rows below the receiver's floor count too, unless that has risen above this

  struct Row {
    key @0 :Data;               # model::item_key
    record @1 :Data;            # the item record or tombstone, as the sender stores it
  }
}

# The answer when the receiver has every row, or something newer. Anything less is an error.
struct RegionWritesDone {
  conflicts @0 :UInt32;         # the sender's own writes that lost against a write of another region
}

# The value of a row of kind 17, before its checksum.
struct LaneCheckpoint {
  epoch @0 :UInt64;             # of the lanes; the floor holds in every epoch
  floor @1 :UInt64;
  covered @2 :UInt16;           # the floor speaks of members with lower numbers; 0: there is no floor yet
  lanes @3 :List(Lane);
  complete @4 :UInt64;          # the partition has every write up to this stamp
  floorElsewhere @5 :UInt64;    # the highest floor of another member that speaks of this one
  promise @6 :UInt64;           # later writes of this partition have higher stamps; 0: they are above their entry's
  received @7 :Bool;            # it has every write of the other members of this epoch up to `promise`

  struct Lane {
    member @0 :UInt16;
    next @1 :UInt64;            # the first log index that the member has not acknowledged
    resyncing @2 :Bool;
    scan @3 :Data;              # the first key that the resync has yet to send
    behindSince @4 :UInt64;     # this and the next two are only shown to operators
    pending @5 :UInt64;
    conflicts @6 :UInt64;
  }
}

# How far a part of a table, or all of it, has been replicated.
struct LaneSummary {
  epoch @0 :UInt64;
  closed @1 :UInt64;            # all members have this region's writes up to this stamp; 0: not known
  floor @2 :UInt64;             # the highest one
  filled @3 :Bool;
  drained @4 :Bool;
  tombstones @5 :UInt64;
  peers @6 :List(Peer);
  hasItems @7 :Bool;            # of a table that is about to become strongly consistent
  complete @8 :UInt64;          # the lowest one; 0: not known
  covered @9 :UInt16;           # the highest one
  whole @10 :Bool;              # it speaks of all keys
  trusted @11 :Bool;
  outdated @12 :Bool;
  locked @13 :Bool;

  struct Peer {
    member @0 :UInt16;
    lagMicros @1 :UInt64;
    pending @2 :UInt64;
    conflicts @3 :UInt64;
    resyncing @4 :Bool;
  }
}

# From a partition's leader to the nodes of its own region.
struct PartitionReport {
  from @0 :Data;
  to @1 :Data;                  # empty: no end
  summary @2 :LaneSummary;
}

# The answer to a request of kind Report, whose body is empty: the tables that the two regions share.
struct RegionReport {
  clock @0 :UInt64;             # of the node that answers
  tables @1 :List(Table);

  struct Table {
    globalId @0 :UInt64;
    member @1 :UInt16;          # the answering region's number
    summary @2 :LaneSummary;
  }
}
