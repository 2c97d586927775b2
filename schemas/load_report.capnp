# How busy a node is (cluster/wire/load_report.h describes the fields).
@0x8c0cec41081617cd;
using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("stator::schemas");

struct LoadReport {
  cores @0 :Float32;
  usedCores @1 :Float32;
  replicas @2 :List(Replica);
  waiting @3 :Float32;
  hasWaited @4 :Bool;

  struct Replica {
    partition @0 :UInt64;
    rangeEpoch @1 :UInt32;
    provisional @2 :Bool;
    writes @3 :Float32;
    leaderReads @4 :Float32;
    replicaReads @5 :Float32;
    sustainedItems @6 :UInt32;
    atPartitionLimit @7 :Bool;
    cuts @8 :List(Cut);
  }

  struct Cut {
    at @0 :Data;
    leftShare @1 :Float32;
  }
}
