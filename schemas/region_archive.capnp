@0xe41b7c0a92d5f368;
# A region reads the archive of another one for a restore (actors/backup/region_archive.h).
#
# Nothing of it is stored. Version rule: fields are only ever added, and a reader takes an absent one for its default.
using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("stator::schemas");

struct RegionArchiveRead {
  grant @0 :Text;              # api::restore_grant_name()
  step @1 :Step;
  name @2 :Text;               # of an object, or the prefix of a listing
  offset @3 :UInt64;           # in the object

  enum Step {
    locate @0;                 # where the source is in the archive
    get @1;
    list @2;
  }
}

struct RegionArchiveAnswer {
  outcome @0 :Outcome;
  error @1 :Text;
  names @2 :List(Text);        # list: the objects. locate: a backup's manifest and a timeline's folder, one of them empty
  piece @3 :Data;              # get: the bytes from the offset on
  size @4 :UInt64;             # get: of the whole object
  checksum @5 :UInt64;         # get: of the whole object, which may be replaced between two pieces

  enum Outcome {
    done @0;
    failed @1;                 # another attempt may succeed
    missing @2;
    refused @3;                # no attempt will succeed
    notYet @4;                 # locate: the archive does not have the moment yet
  }
}
