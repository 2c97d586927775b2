@0x8dd879ffc3d7749e;
# What a node tells its peers about its own health (cluster/wire/health_report.h). One-way, and never stored.
#
# Version rule: fields are only ever added, and a reader takes an absent one for its default.
using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("stator::schemas");

struct HealthReport {
  impairments @0 :UInt32;      # a bit for each cluster::Impairment
  syncKnown @1 :Bool;          # the sender has synced recently, so the next field is valid
  syncMillis @2 :UInt32;       # how long its latest sync took, or has been running
  metadataIndex @3 :UInt64;    # the last entry of group 0 that it has applied
  unopenedSecrets @4 :UInt32;  # secrets of users that its master keys do not open
  hungSeconds @5 :UInt32;      # how long its disk has counted as hung
  wantsReports @6 :Bool;       # it doubts its health, and needs the receiver's figures to compare
  wantsSyncs @7 :Bool;         # the receiver should time a sync for that, even if it has nothing to write
  diskExhausted @8 :Bool;      # its disk is so full that it does not even store deletions
  stageMillis @9 :List(UInt32);  # as syncMillis, for each model::Stage; 0xFFFFFFFF if it has no recent figure
  linkSlow @10 :Bool;          # it leaves leaderships to others. Earlier releases would take a bit in `impairments` for a fault
}

# The requests of the sender's clients that have ended since its previous such message.
struct LateRequests {
  late @0 :UInt64;
  all @1 :UInt64;
}

# All jobs that the sender keeps, whichever node leads their tables (actors/runtime/job_leases.h).
struct JobLeases {
  names @0 :List(Data);  # as in /jobs
}
