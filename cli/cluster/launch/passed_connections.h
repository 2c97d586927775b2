// PassedConnections: the endpoint's copies of the connections that it has given to nodes. The kernel resets the connections of a
// process that dies with unread requests, and some SDKs do not retry after a reset. A copy keeps the connection open, so that the
// endpoint can close it in order. One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <unordered_map>

namespace stator::cli {

class PassedConnections {
 public:
  PassedConnections();
  ~PassedConnections();
  PassedConnections(const PassedConnections&) = delete;
  PassedConnections& operator=(const PassedConnections&) = delete;

  // Copies `client`, and takes over `lifeline` (net/socket/connection_handoff.h). Without a lifeline, or beyond what the limit on
  // open files allows, the connection is left to its node.
  void keep(int client, int lifeline, int32_t node_pid);
  // Is readable while close_ended() has work.
  int descriptor() const { return epoll_; }
  // Drops the connections that either side has ended, and ends those whose node has died. Does not block.
  void close_ended();
  bool has_any_of(int32_t node_pid) const;
  // Ends the connections of a node that lives but does not respond.
  void end_all_of(int32_t node_pid);

 private:
  struct Holder {
    int lifeline;
    int32_t pid;
  };

  void drop(int client);

  const int epoll_;
  const size_t connections_max_;
  std::unordered_map<int, Holder> holders_;  // by the copy of the client's descriptor
};

}  // namespace stator::cli
