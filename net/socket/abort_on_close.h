// Linux keeps retransmitting the unacknowledged bytes of a closed socket, even after its process has ended (tcp_orphan_retries in
// tcp(7)). After an outage, an abandoned request would then arrive as a new one, and undo later writes.
#pragma once

#include <sys/socket.h>

namespace stator::net {

// While this is on, closing the socket discards those bytes and resets the connection. Turn it on before the first request,
// because a killed process has no later chance.
inline void set_abort_on_close(int socket, bool on) {
  const ::linger option{on ? 1 : 0, 0};
  ::setsockopt(socket, SOL_SOCKET, SO_LINGER, &option, sizeof option);
}

}  // namespace stator::net
