// RegionLink: the transport between regions over TCP, with the link's frames, hello and TLS. Each node keeps one connection to
// one node of each paired region for its own requests, and moves on to the next address when that node fails. One thread,
// "regions", reads and decides; receivers and callbacks run on it.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "net/link/link_identity.h"
#include "net/regions/region_transport.h"
#include "net/socket/listen_error.h"
#include "net/socket/tls_context.h"

namespace stator::net {

// What handshakes say and demand (api/internal/requirements.h).
struct RegionProtections {
  model::Protections offered;
  std::map<std::string, model::Protections> required;  // by the other region's name; absent: nothing
};

struct RegionLinkOptions {
  LinkAddress listen;  // port 0: one that is free
  // Loaded with TlsFiles::checked_by_owner. Null: plain, and only regions without an authority are accepted.
  std::shared_ptr<TlsCredentials> credentials = nullptr;
  size_t calls_max = 4'096;                      // to one region, and from one connection, that are not answered
  size_t queue_bytes_max = 64 * 1024 * 1024;     // of those calls to one region, and of the answers for one connection
  size_t incoming_max = 256;                     // connections; the oldest without a handshake makes room
  std::chrono::milliseconds silence_max{5'000};  // for connecting, the handshake, and between two frames
  bool awaits_protections = false;               // configure() takes effect only after protect()
};

class RegionLink : public RegionTransport {
 public:
  // Listens from now on, and refuses everybody until configure().
  static model::Result<std::unique_ptr<RegionLink>, ListenError> start(RegionLinkOptions options);

  virtual uint16_t port() const = 0;
  // Closes the connections whose handshake was made under other terms. No later call() uses one of them.
  virtual void protect(RegionProtections protections) = 0;
  // Closes everything, fails the calls that wait, and joins the thread. A later call() fails at once, on the caller's thread.
  virtual void stop() = 0;
};

}  // namespace stator::net
