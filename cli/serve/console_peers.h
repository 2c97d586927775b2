// How the console of one node asks the admin port of another.
#pragma once

#include <string>

#include "model/result.h"
#include "net/console/console.h"

namespace stator::cli {

// Blocks for a few seconds at most. Over HTTPS the other node must show `own_certificate`, which the nodes of a cluster often
// share, or one that an authority of AWS_CA_BUNDLE or of the system has signed.
model::Result<net::AdminReply, std::string> ask_console_peer(const net::PeerQuestion& question,
                                                             const std::string& own_certificate);

}  // namespace stator::cli
