@0x9a4e6c1d7f2b8053;
# What transactions leave beside the items while they are under way (cluster/transactions/transaction_rows.h), and what the steps of one say to
# its coordinator. The first two are rows of items/, written by a partition's leader as any other and applied by every replica.
# Version rule: fields are only ever added; what an older reader must not skip raises the cluster's active version first.
using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("stator::schemas");

# A row of kind kLock, under the key of the item: what a transaction will do to it, once it is decided.
struct TransactionLock {
  transaction @0 :Data;       # 16 bytes, as are all ids here
  attempt @1 :Data;           # one coordinator's try at it
  at @2 :UInt64;              # the stamp of the entry that made the lock: names it among the attempt's locks of the item
  begun @3 :UInt64;           # when the attempt began, by its coordinator's clock
  homeTable @4 :Data;         # where the transaction is decided: the partition of this item
  homeKey @5 :Data;
  change @6 :UInt8;           # cluster::LockedChange
  item @7 :Data;              # where it is put: an Item message (schemas/item.capnp)
  itemBytes @8 :UInt32;       # as the service counts
  homeId @9 :UInt64;          # of homeTable, whose name another table may get; 0: not known
  decided @10 :UInt64;        # only in the entry that commits the lock (cluster/transactions/change_stamps.h); else 0
}

# A row of kind kTransaction, under the key of the transaction's first item: whether it was decided, and what never will be.
struct TransactionRecord {
  changed @0 :UInt64;         # stamp; once it is decided, that of the decision
  decided @1 :Data;           # the attempt that was committed; empty: none
  digest @2 :Data;            # of the client's request, where it has a token
  locks @3 :List(LockName);   # of the other partitions: perhaps not committed there yet
  givenUp @4 :List(Data);     # attempts, and calls of clients, that must not be committed any more
  # From log format 14 on (cluster/transactions/token_claims.h):
  revoked @5 :UInt64;         # claims on the token up to this stamp decide nothing here any more
  claim @6 :TokenClaim;       # only in the table of tokens, where a record has nothing else but `changed`
}

struct TokenClaim {
  home @0 :LockName;          # the first item of the request that has the token; `at` names the claim
  begun @1 :UInt64;           # when that request arrived, by its coordinator's clock
  digest @2 :Data;            # of that request
  newestTable @3 :UInt64;     # the highest id of its tables; 0: it was cancelled
}

struct LockName {
  table @0 :Data;
  key @1 :Data;               # of the item
  at @2 :UInt64;
  tableId @3 :UInt64;         # 0: not known
}

# What a step says beside its parts' answers.
struct StepNote {
  state @0 :UInt8;            # cluster::StepState
  attempt @1 :Data;           # that was committed
  locks @2 :List(LockName);   # of that attempt; or those that were just made
  marks @3 :List(ReadMark);   # of a read, one a part
  decided @4 :UInt64;         # the stamp of the decision; 0: there is none, or the home's version does not tell
  earlier @5 :TokenClaim;     # in the response to a claim: the one that was there

  struct ReadMark {
    index @0 :UInt64;
    ordinal @1 :UInt16;
    there @2 :Bool;
  }
}
