@0xd7e3a1c95b48f026;
# Lines of a bulk put on their way to a partition's leader (api/internal/bulk_window.h). The body of a Forward of operation
# "BulkWindow", from log format 9 on.
#
# Version rule: fields are only ever added, with defaults that mean "as before".
using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("stator::schemas");

struct BulkWindow {
  table @0 :Data;
  tableId @1 :UInt64;
  operation @2 :UInt64;         # when the bulk put was started, in microseconds since 1970
  step @3 :UInt64;
  rangeFrom @4 :Data;
  rangeTo @5 :Data;             # empty: no end
  source @6 :Data;              # the ARN of the input object
  reportsErrors @7 :Bool;
  reportsConditions @8 :Bool;
  lines @9 :List(Line);

  struct Line {
    index @0 :UInt64;
    text @1 :Data;              # the user's JSON
    key @2 :Data;               # of its item; empty: the sender has refused the line
    error @3 :Data;             # why
    endsObject @4 :Bool;        # the rest of its object is not read, and its report has no index
  }
}
