@0xd01017388df436ac;
# A write, or a step of a transaction, that the client's node has parsed, on its way to the node that leads its partition
# (cluster/wire/forwarded_write.h). The answer is an Answered message (schemas/request.capnp).
#
# Sent from log format 7 on. Version rule: fields are only ever added, with defaults that mean "as before"; an addition that
# an older reader must not ignore needs a new log format. Items and keys are Item messages (schemas/item.capnp).
using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("stator::schemas");

struct ForwardedWrite {
  partition @0 :UInt64;
  requestId @1 :Data;             # 16 bytes, as in Forward: a repetition is recognised in either form
  repeated @2 :Bool;              # an earlier attempt under the same id may still come
  region @3 :Data;                # of the client's signature
  table @4 :Data;                 # of all actions
  union {
    single @5 :Action;            # PutItem, UpdateItem, DeleteItem
    batch @6 :List(Action);       # the parts of a BatchWriteItem that belong to this partition
    step @7 :Step;
  }
  attempt @8 :UInt8;              # as in Forward

  struct Action {
    kind @0 :Kind;
    item @1 :Data;                # of put: the item; else the key
    index @2 :UInt8;              # in a batch: its position in the client's request, which is part of its request id
    returnValues @3 :ReturnValues;
    returnOldOnFailure @4 :Bool;
    capacity @5 :CapacityDetail;
    collectionMetrics @6 :Bool;
    inBatch @7 :Bool;             # of put: errors of its key are worded as a batch words them
    expressions @8 :Expressions;  # absent: it has none

    enum Kind { put @0; update @1; delete @2; check @3; get @4; }
    enum ReturnValues { none @0; allOld @1; updatedOld @2; allNew @3; updatedNew @4; }
    enum CapacityDetail { none @0; total @1; indexes @2; }
  }

  # Syntax trees with all names resolved (api/expressions/ast.h).
  struct Expressions {
    literals @0 :Data;            # an Item message whose only attribute is the list of all values; empty: there are none
    condition @1 :Condition;      # absent: there is none, as with the next two
    update @2 :List(Assignment);
    projection @3 :List(Path);
    legacyUpdate @4 :Bool;        # made of AttributeUpdates
  }

  struct Path {
    attribute @0 :Data;
    elements @1 :List(Element);

    struct Element {
      union {
        key @0 :Data;
        index @1 :UInt32;
      }
    }
  }

  struct Operand {
    arguments @0 :List(Operand);  # of a function, a sum or a difference
    union {
      path @1 :Path;
      literal @2 :UInt32;         # an index into Expressions.literals: a large value may be named many times
      function @3 :Function;
      sum @4 :Void;
      difference @5 :Void;
    }

    enum Function {
      attributeExists @0; attributeNotExists @1; attributeType @2; beginsWith @3; contains @4; size @5; ifNotExists @6;
      listAppend @7;
    }
  }

  struct Condition {
    kind @0 :Kind;
    comparator @1 :Comparator;    # of compare
    children @2 :List(Condition);
    operands @3 :List(Operand);

    enum Kind { all @0; any @1; negation @2; compare @3; between @4; among @5; function @6; }
    enum Comparator { equal @0; notEqual @1; less @2; lessOrEqual @3; greater @4; greaterOrEqual @5; }
  }

  struct Assignment {
    section @0 :Section;
    target @1 :Path;
    value @2 :Operand;            # absent for remove

    enum Section { set @0; remove @1; add @2; delete @3; }
  }

  # As api::TransactionStepRequest and api::TransactionNames. Ids have 16 bytes; stamps are microseconds.
  struct Step {
    phase @0 :UInt8;              # api::TransactionPhase
    transaction @1 :Data;
    call @2 :Data;
    attempt @3 :Data;
    begun @4 :UInt64;
    home @5 :Lock;
    decided @6 :UInt64;
    digest @7 :Data;
    repeated @8 :Bool;
    locks @9 :List(Lock);
    actions @10 :List(Action);    # the client's, in the phases that have them
    voucherReplica @11 :UInt64;   # as in Forward, for a step that only reads
    voucherTerm @12 :UInt64;
    handlesConflicts @13 :Bool;
    claim @14 :UInt64;            # from log format 14 on
    newestTable @15 :UInt64;      # the same

    struct Lock {
      table @0 :Data;
      key @1 :Data;
      at @2 :UInt64;
      tableId @3 :UInt64;
    }
  }
}
