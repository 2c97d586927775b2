// LinkTls: how the processes of a cluster prove that they belong to it. Over TLS, both sides show a certificate of the cluster's
// own authority, or prove a key that they derive from a master key. Whoever has either is a node, or an operator's tool.
//
//              accepts                   dials, in turn
//   off        plain, key                plain; with a key if the peer refuses that
//   optional   plain, key, certificate   with key and certificate; plain where that fails. So a running cluster goes from one
//                                        side to the other, a node after the other
//   required   certificate               with a certificate
//
// While the port is closed, nothing plain is accepted or dialled.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "model/master_key.h"
#include "model/result.h"
#include "net/socket/tls_context.h"

namespace stator::net {

enum class LinkTlsMode : uint8_t { kOff, kOptional, kRequired };

// The refusal of a plain connection at a closed port. Nodes compare the text, so it never changes.
inline constexpr std::string_view kProofRequired =
    "with --auth on, a node accepts only those who have its master key: give --master-key, or the cluster's certificates";

// One way to dial a peer.
struct LinkDialling {
  TlsContext tls;                             // null: plain
  std::vector<std::string> shared_keys = {};  // at most one
};

struct LinkTls {
  LinkTlsMode mode = LinkTlsMode::kOff;
  std::shared_ptr<TlsCredentials> credentials;              // null if it is off, and for a tool that has only keys
  std::shared_ptr<const model::MasterKeys> keys = nullptr;  // may be reloaded
  std::function<bool()> closed = nullptr;                   // null: never. Called on the link's thread

  bool is_closed() const { return closed && closed(); }
  std::vector<std::string> shared_keys() const;
  // At least one. A caller moves on to the next when a peer does not accept one.
  std::vector<LinkDialling> ways_to_dial() const;
};

// The files of a folder that `stator cluster certs` fills.
inline constexpr char kAuthorityFile[] = "authority.crt";
inline constexpr char kNodeCertificateFile[] = "node.crt";
inline constexpr char kNodeKeyFile[] = "node.key";

// Reads them, unless it is off.
model::Result<LinkTls, std::string> load_link_tls(LinkTlsMode mode, const std::string& folder);

}  // namespace stator::net
