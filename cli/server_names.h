// The commands use the names of client/ and server/ without a prefix. A file of cli/ that includes a header of server/ includes
// this one too.
#pragma once

namespace stator::client {}
namespace stator::server {}

namespace stator::cli {
using namespace client;
using namespace server;
}  // namespace stator::cli
