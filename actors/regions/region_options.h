// RegionOptions: what a node that belongs to a named region is started with.
#pragma once

#include <string>

namespace stator::net {
class RegionReceiver;
class RegionTransport;
}  // namespace stator::net

namespace stator::actors {

struct RegionOptions {
  std::string name;
  std::string address;                        // of this node's region listener, as other regions dial it
  net::RegionTransport* transport = nullptr;  // not null; outlives the node, and is stopped before it
  net::RegionReceiver* forwarded = nullptr;   // takes forwarded requests of clients; null: they are refused
};

}  // namespace stator::actors
