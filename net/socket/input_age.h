// The kernel keeps receiving while a process is frozen, so bytes that were read just now may have been sent long ago.
#pragma once

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <chrono>

namespace stator::net {

// Shorter delays are ordinary scheduling, and are ignored.
inline constexpr std::chrono::milliseconds kStallMin{500};

struct InputAge {
  std::chrono::milliseconds age{};  // of the newest byte, so all unread bytes are at least this old; zero if below kStallMin
  bool peer_closed = false;
};

inline InputAge input_age_of(const tcp_info& info) {
  if (info.tcpi_state == 0) return {};  // no state has this number, but older gVisor returns only zeros
  const std::chrono::milliseconds age(info.tcpi_last_data_recv);
  return {age < kStallMin ? std::chrono::milliseconds::zero() : age, info.tcpi_state != TCP_ESTABLISHED};
}

// Costs a system call, so use it only where a stall is possible.
inline InputAge input_age(int socket) {
  tcp_info info{};
  socklen_t size = sizeof info;
  return ::getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size) == 0 ? input_age_of(info) : InputAge();
}

}  // namespace stator::net
