@0x94ad072c0c8f3b51;
# What two nodes exchange through a third one when the link between them is broken (net/link/relay_message.h).
#
# The relay passes the bytes on unchanged. Nothing of it is stored.
# Version rule: fields are only ever added, and a reader takes an absent one for its default.
using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("stator::schemas");

struct RelayMessage {
  type @0 :UInt8;              # RelayMessage::Type; the destination ignores one that it does not know
  from @1 :UInt64;             # the two ends, never the relay
  to @2 :UInt64;
  tunnel @3 :UInt64;           # 0: none
  linkClass @4 :UInt8;         # of the connection that carries it, on both hops
  kind @5 :UInt16;             # payload: its kind
  body @6 :Data;               # payload: its body; open and accept: the sender's LinkHello
  round @7 :UInt64;            # ping, and its pong
  latestTunnel @8 :UInt64;     # pong: a new tunnel needs a higher number
  wallClockMicros @9 :UInt64;  # pong
  holdMillis @10 :UInt32;      # open: how long the direct link must work before it is used again
}
