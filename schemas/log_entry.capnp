@0xd0b6a1f4c5e92871;
# The bodies of log entries (cluster/log/log_entry.h has the fixed header before them).
#
# Encoded once, by the leader that proposes the entry; the same bytes go to log/, to the followers and to an archive, and
# every replica applies them. They hold effects, never requests: applying an entry evaluates nothing.
# Version rule: fields are only ever added. What an older reader must not skip raises the cluster's active version first
# (docs/internals/protocols.md, protocol 6), since a replica that refuses a committed entry stops its partition.
using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("stator::schemas");

# Kind write: the effects of one or more requests on items of this partition. The position of an operation in the list is its
# ordinal: together with the entry's index it is the version of the row that it writes.
struct WriteBody {
  operations @0 :List(Operation);
  rows @1 :List(Row);         # of other kinds than items, after the operations: entries of local indexes, what global ones have
                              # yet to see, when items expire, sizes of item collections, what streams show of the operations
  refusals @2 :List(Refusal); # change nothing; a reader that does not know them forgets them
}

# A request that was refused while an earlier attempt of it could still be on its way: should that one come, it is refused too.
struct Refusal {
  requestId @0 :Data;         # 16 bytes
  code @1 :UInt16;            # api::ErrorCode
  message @2 :Data;
  item @3 :Data;              # an Item message: what the client asked to see of the item; empty: nothing
  cause @4 :UInt16;           # api::ErrorCause; 0 from older nodes, which also ignore it
}

struct Row {
  kind @0 :UInt8;             # model::RowKind
  key @1 :Data;               # without space and kind
  value @2 :Data;
  deleted @3 :Bool;
  countDelta @4 :Int8;        # entries of local indexes: what it does to the count of the index's entries: -1, 0, 1
  bytesDelta @5 :Int32;       # ... and to their bytes. Zeros where the entry was written before there were such counts
}

struct Operation {
  key @0 :Data;               # item key: hash16, partition key, sort key (model/key.h)
  record @1 :Data;            # the new item record, whole; empty: the item is deleted
  countDelta @2 :Int8;        # what it does to the partition's item count: -1, 0, 1
  bytesDelta @3 :Int64;       # ... and to its bytes, as the service counts an item
  requestId @4 :Data;         # 16 bytes; empty where the client cannot retry the request under one id
  outcome @5 :Outcome;        # what a retry is answered with; null where requestId is empty
  hadTombstoneRow @6 :Bool;   # since log format 12: the key's former record is in a row of kind kTombstone, not kItem
  hasTombstoneRow @7 :Bool;   # the same for `record`
}

# The answer to a request on an item, kept so that a retry gets the same one.
struct Outcome {
  hasItem @0 :Bool;
  item @1 :Data;              # returned attributes: an Item message (schemas/item.capnp)
  readUnits @2 :Float64;
  writeUnits @3 :Float64;
  details @4 :Details;        # null where the client asked for none of them

  struct Details {
    indexes @0 :List(IndexUnits);  # their parts of the units
    collectionKey @1 :Data;        # an Item message: the partition key whose size was asked for; empty: it was not
    collectionBytes @2 :UInt64;
  }

  struct IndexUnits {
    index @0 :Data;           # its name
    local @1 :Bool;
    units @2 :Float64;
    vectorBytes @3 :UInt32;   # from format 9 on. It fits where older messages have zeros
  }
}

# Kind schema: the table as it is from this entry on (model/table_record.h).
struct SchemaBody {
  table @0 :Data;
}

# Kind split: from here on the partition ends before a key, and another one, which begins as if from a snapshot at this
# entry, has the rest (docs/internals/splits.md).
struct SplitBody {
  at @0 :Data;                # the first key of the new half
  right @1 :UInt64;           # the partition that has it
  rangeEpoch @2 :UInt32;      # of the half that stays, from here on
  replicas @3 :List(Half);
  rows @4 :List(Row);         # of the new half's own: places of builds

  struct Half {
    replica @0 :UInt64;       # on whose store ...
    right @1 :UInt64;         # ... this replica of the new half begins
    learner @2 :Bool;
  }
}

# Kind shard roll: the partition's open shard of a stream ends here, and the next one begins.
struct RollBody {
  forget @0 :UInt64;          # shards that were closed before this stamp go
}

# Kind count correction: what a recount found, beside what the counts said at that moment.
struct CountsBody {
  items @0 :Int64;
  bytes @1 :Int64;
  localIndexes @2 :List(Counts);
  rangeEpoch @3 :UInt32;      # of the range that was counted: where it is another by now, nothing is changed

  struct Counts {
    number @0 :UInt16;        # of the index
    items @1 :Int64;
    bytes @2 :Int64;
  }
}

# Kind metadata, in group 0 only: nodes, tables and partitions as they are from this entry on.
struct MetadataBody {
  changes @0 :List(Change);
  requestId @1 :Data;           # 16 bytes; empty where the client cannot retry the request under one id
  outcome @2 :TableOutcome;     # what a retry is answered with; null where requestId is empty, or `answer` is not
  answer @3 :Data;              # the same where it is no table: the whole body, as JSON

  struct Change {
    union {
      putTable @0 :Data;          # a table record
      deleteTable @1 :UInt64;     # a table's id
      putPartition @2 :Partition;
      deletePartition @3 :UInt64; # a partition's id
      allocated @4 :Allocated;    # the allocators' new floor
      putNode @5 :Node;
      deleteNode @6 :UInt64;      # a node's id
      putCluster @7 :Cluster;
      document @8 :Document;      # from format 5 on
    }
  }
}

# The answer to a request on a table: the table as the answer showed it.
struct TableOutcome {
  table @0 :Data;               # a table record
  items @1 :UInt64;
  bytes @2 :UInt64;
  indexes @3 :List(Counts);     # of its indexes, local ones first; absent: zeros

  struct Counts {
    items @0 :UInt64;
    bytes @1 :UInt64;
  }
}

# The next id that is free, of each kind. Never goes back.
struct Allocated {
  table @0 :UInt64;
  partition @1 :UInt64;
  replica @2 :UInt64;
  metadataReplica @3 :UInt64 = 101;  # of group 0 itself; below 1000
  node @4 :UInt64 = 1;               # a floor: nodes that exist count too
}

# A node as group 0 knows it (cluster/log/node_record.h).
struct Node {
  id @0 :UInt64;
  incarnation @1 :Data;       # 16 bytes
  metadataReplica @2 :UInt64; # the id of its replica of group 0
  metadataLate @3 :Bool;      # which was added to a group that existed
  zone @4 :Data;              # text, as are the next four
  linkAddress @5 :Data;
  clientAddress @6 :Data;
  adminAddress @7 :Data;
  version @8 :Data;
  formatsMin @9 :UInt32;      # the formats that it reads
  formatsMax @10 :UInt32;
  retired @11 :Data;          # its incarnations before, 16 bytes each, the oldest first
  phase @12 :UInt8;           # cluster::NodePhase
  condemned @13 :Bool;        # its data folder is damaged, and may be wiped at any moment
  metadataVoter @14 :Bool;    # from format 3 on: its replica of group 0 votes. Before, every member's does
}

# A small record of one of the cluster's features (model/document.h).
struct Document {
  kind @0 :UInt8;             # model::DocumentKind
  name @1 :Data;
  value @2 :Data;
  deleted @3 :Bool;
}

# What holds for the whole cluster.
struct Cluster {
  id @0 :Data;                # 16 bytes
  activeVersion @1 :UInt32;   # what leaders write
}

# A partition as group 0 wants it: its range, and who holds it.
struct Partition {
  id @0 :UInt64;
  table @1 :UInt64;
  from @2 :Data;              # first item key
  to @3 :Data;                # end of the range; empty: no end
  rangeEpoch @4 :UInt32;
  replicas @5 :List(Replica);
  firstLeader @6 :UInt64;     # replica id: campaigns at once when the group is created
  splits @7 :Splits;          # null: it was neither split nor split off, and is not to be

  # What a partition knows of splits, past and to come (docs/internals/splits.md).
  struct Splits {
    parent @0 :UInt64;        # the partition that it was split off; 0: none
    firstTo @1 :Data;         # where its range ended when it was made; looked at where rangeEpoch is above 1
    at @2 :Data;              # it is to be split before this key; empty: it is not
    right @3 :UInt64;         # the ids of the new half: its partition, ...
    replicas @4 :List(Replica);  # ... its replicas, on the nodes of this partition's
    firstLeader @5 :UInt64;
  }

  struct Replica {
    id @0 :UInt64;
    node @1 :UInt64;
    store @2 :UInt16;
    learner @3 :Bool;
    late @4 :Bool;            # added to a group that existed: it began empty
    leaving @5 :Bool;         # stays until the group has the others
  }
}
