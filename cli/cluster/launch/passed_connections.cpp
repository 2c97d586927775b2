// Waits for hang-ups only: what a client sends belongs to its node while that lives.
#include "cli/cluster/launch/passed_connections.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <limits>

namespace stator::cli {
namespace {

constexpr size_t kPassedConnectionsMax = 16'384;
constexpr size_t kEndpointOwnDescriptors = 64;

// Raises the limit on open files. Each connection takes two.
size_t passed_connections_allowed() {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return 0;
  const rlimit raised{limit.rlim_max, limit.rlim_max};
  const size_t descriptors = setrlimit(RLIMIT_NOFILE, &raised) == 0 ? raised.rlim_cur : limit.rlim_cur;
  return std::min(kPassedConnectionsMax, (descriptors - std::min(descriptors, kEndpointOwnDescriptors)) / 2);
}

bool has_hung_up(int lifeline) {
  pollfd pipe{lifeline, 0, 0};
  return poll(&pipe, 1, 0) > 0;
}

// Closing a socket with unread bytes would reset it.
void end_in_order(int client) {
  shutdown(client, SHUT_WR);
  (void)recv(client, nullptr, std::numeric_limits<int>::max(), MSG_DONTWAIT | MSG_TRUNC);  // discards them, see tcp(7)
}

}  // namespace

PassedConnections::PassedConnections() : epoll_(epoll_create1(EPOLL_CLOEXEC)), connections_max_(passed_connections_allowed()) {}

PassedConnections::~PassedConnections() {
  while (!holders_.empty()) drop(holders_.begin()->first);
  if (epoll_ >= 0) close(epoll_);
}

void PassedConnections::keep(int client, int lifeline, int32_t node_pid) {
  if (lifeline < 0) return;
  const int copy = holders_.size() < connections_max_ ? fcntl(client, F_DUPFD_CLOEXEC, 0) : -1;
  if (copy < 0) {
    close(lifeline);
    return;
  }
  holders_.emplace(copy, Holder{lifeline, node_pid});
  epoll_event event{.events = EPOLLRDHUP, .data = {.fd = copy}};
  if (epoll_ctl(epoll_, EPOLL_CTL_ADD, copy, &event) != 0 || epoll_ctl(epoll_, EPOLL_CTL_ADD, lifeline, &event) != 0) drop(copy);
}

void PassedConnections::close_ended() {
  std::array<epoll_event, 256> events{};
  const int count = epoll_wait(epoll_, events.data(), static_cast<int>(events.size()), 0);
  for (int i = 0; i < count; ++i) {
    const int client = events[static_cast<size_t>(i)].data.fd;
    if (holders_.contains(client)) drop(client);
  }
}

bool PassedConnections::has_any_of(int32_t node_pid) const {
  return std::ranges::any_of(holders_, [&](const auto& one) { return one.second.pid == node_pid; });
}

void PassedConnections::end_all_of(int32_t node_pid) {
  for (auto next = holders_.begin(); next != holders_.end();) {
    const auto [client, holder] = *next++;
    if (holder.pid != node_pid) continue;
    shutdown(client, SHUT_RD);  // the node must not find later bytes when it resumes
    end_in_order(client);
    drop(client);
  }
}

void PassedConnections::drop(int client) {
  const int lifeline = holders_.extract(client).mapped().lifeline;
  if (has_hung_up(lifeline)) end_in_order(client);
  for (const int descriptor : {client, lifeline}) {
    epoll_ctl(epoll_, EPOLL_CTL_DEL, descriptor, nullptr);  // closing does not do that while other copies exist
    close(descriptor);
  }
}

}  // namespace stator::cli
