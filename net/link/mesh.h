// Mesh: a Link that bypasses broken links. If two nodes cannot reach each other, or the link between them loses packets, all
// their messages and requests pass through one peer that reaches both. The owner sees an ordinary peer, with the guarantees of
// link.h. docs/internals/link.md describes the protocol.
//
// All methods may be called on any thread. Those without a comment are Link's.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "net/link/link.h"

namespace stator::net {

class Mesh {
 public:
  static model::Result<std::unique_ptr<Mesh>, ListenError> start(LinkOptions options, LinkIdentity identity,
                                                                 LinkHandler& handler);
  ~Mesh();

  uint16_t port() const { return link_->port(); }
  void set_identity(LinkIdentity identity);
  void set_peers(std::vector<LinkPeer> peers);
  bool send(model::NodeId to, LinkClass link_class, uint16_t kind, std::string body);
  // A request that the relay could not pass on fails with kRefused, and one whose outcome it does not know with kLost.
  void call(model::NodeId to, uint16_t kind, std::string body, std::chrono::milliseconds timeout, CallDone done);
  // Never relayed.
  void call_address(const LinkAddress& to, uint16_t kind, std::string body, std::chrono::milliseconds timeout, CallDone done) {
    link_->call_address(to, kind, std::move(body), timeout, std::move(done));
  }
  void post(UniqueFunction<void()> task) { link_->post(std::move(task)); }
  bool connected(model::NodeId to) const;
  const LinkStats& stats() const { return link_->stats(); }
  void stop() { link_->stop(); }

  // The peers whose link is bypassed, each with its relay.
  std::map<model::NodeId, model::NodeId> relays() const;

 private:
  class Switch;
  Mesh();

  std::unique_ptr<Switch> switch_;  // the link's handler, so it outlives the link
  std::unique_ptr<Link> link_;
};

}  // namespace stator::net
