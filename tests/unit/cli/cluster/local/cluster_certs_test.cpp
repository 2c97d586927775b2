// Goal: the certificates that `stator cluster certs` makes are good for the link between nodes, nobody else's are, what crosses
// the network cannot be read, and a running cluster gets from no TLS to nothing but TLS, a node after the other.
#include "cli/cluster/local/cluster_certs.h"

#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <condition_variable>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <mutex>
#include <thread>

#include "net/link/link.h"

namespace stator::cli {
namespace {

namespace fs = std::filesystem;
using net::LinkTlsMode;
using testing::HasSubstr;

constexpr std::chrono::seconds kLong{60};

// Counts who is up, and keeps the last message.
class Node final : public net::LinkHandler {
 public:
  Node(uint64_t id, LinkTlsMode mode, const std::string& certs) {
    net::LinkOptions options;
    auto tls = net::load_link_tls(mode, certs);
    EXPECT_TRUE(tls.ok()) << tls.error();
    options.tls = *tls;
    identity_.cluster_id.fill(7);
    identity_.id = model::NodeId(id);
    static uint64_t boot_epoch = 1;
    identity_.boot_epoch = boot_epoch++;
    link = std::move(*net::Link::start(options, identity_, *this));
  }
  ~Node() override { link->stop(); }

  net::LinkPeer as_peer(uint16_t port = 0) const { return {identity_.id, {"127.0.0.1", port == 0 ? link->port() : port}}; }
  bool wait(const std::function<bool()>& condition, std::chrono::milliseconds timeout = kLong) {
    std::unique_lock lock(mutex_);
    return changed_.wait_for(lock, timeout, condition);
  }

  std::optional<std::string> refuse(const net::LinkIdentity&) override { return std::nullopt; }
  void peer_up(const net::LinkIdentity&) override {
    tell([this] { ++up; });
  }
  void peer_lost(model::NodeId) override {
    tell([this] { --up; });
  }
  void message(const net::LinkIdentity&, uint16_t, net::LinkBody body) override {
    tell([&] { received = *body; });
  }
  void request(const net::LinkIdentity&, uint16_t, net::LinkBody body, std::chrono::steady_clock::time_point,
               net::Reply reply) override {
    reply(*body);
  }
  void drained(model::NodeId, net::LinkClass) override {}

  int up = 0;  // within wait(), as the next
  std::string received;
  std::unique_ptr<net::Link> link;

 private:
  void tell(const std::function<void()>& change) {
    const std::lock_guard lock(mutex_);
    change();
    changed_.notify_all();
  }
  net::LinkIdentity identity_;
  std::mutex mutex_;
  std::condition_variable changed_;
};

// Forwards connections to `port`, and keeps what crosses them.
class Relay {
 public:
  explicit Relay(uint16_t port) : to_(port), listener_(::socket(AF_INET, SOCK_STREAM, 0)) {
    sockaddr_in address = loopback(0);
    ::bind(listener_, reinterpret_cast<const sockaddr*>(&address), sizeof address);
    ::listen(listener_, 16);
    socklen_t size = sizeof address;
    ::getsockname(listener_, reinterpret_cast<sockaddr*>(&address), &size);
    port_ = ntohs(address.sin_port);
    thread_ = std::thread([this] { run(); });
  }
  // All that crossed it.
  std::string end() {
    stop_ = true;
    if (thread_.joinable()) thread_.join();
    return seen_;
  }
  ~Relay() {
    end();
    for (const pollfd& one : sockets_) ::close(one.fd);
  }
  uint16_t port() const { return port_; }

 private:
  static sockaddr_in loopback(uint16_t port) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    address.sin_port = htons(port);
    return address;
  }
  void run() {
    sockets_.push_back({listener_, POLLIN, 0});
    while (!stop_) {
      if (::poll(sockets_.data(), sockets_.size(), 20) <= 0) continue;
      for (size_t i = 1; i < sockets_.size(); ++i) {  // in pairs: 1 and 2, 3 and 4
        if (sockets_[i].revents != 0) forward(i, i % 2 == 1 ? i + 1 : i - 1);
      }
      if (sockets_[0].revents == 0) continue;
      const sockaddr_in address = loopback(to_);
      const int out = ::socket(AF_INET, SOCK_STREAM, 0);
      sockets_.push_back({::accept(listener_, nullptr, nullptr), POLLIN, 0});
      ::connect(out, reinterpret_cast<const sockaddr*>(&address), sizeof address);
      sockets_.push_back({out, POLLIN, 0});
    }
  }
  void forward(size_t from, size_t to) {
    std::array<char, 16 * 1024> bytes;
    const ssize_t got = ::recv(sockets_[from].fd, bytes.data(), bytes.size(), 0);
    if (got <= 0) {
      ::shutdown(sockets_[to].fd, SHUT_WR);
      sockets_[from].events = 0;
      return;
    }
    seen_.append(bytes.data(), static_cast<size_t>(got));
    for (ssize_t sent = 0; sent < got;) {
      const ssize_t more = ::send(sockets_[to].fd, bytes.data() + sent, static_cast<size_t>(got - sent), MSG_NOSIGNAL);
      if (more <= 0) return;
      sent += more;
    }
  }

  const uint16_t to_;
  const int listener_;
  uint16_t port_ = 0;
  std::atomic<bool> stop_{false};
  std::vector<pollfd> sockets_;  // the thread's
  std::string seen_;             // the thread's, until it has ended
  std::thread thread_;
};

class ClusterCerts : public testing::Test {
 protected:
  ClusterCerts() {
    std::signal(SIGPIPE, SIG_IGN);  // as main() does
    std::string pattern = testing::TempDir() + "/stator-certs-XXXXXX";
    top_ = mkdtemp(pattern.data());
  }
  ~ClusterCerts() override { fs::remove_all(top_); }
  std::string make(const std::string& name, unsigned days = kCertsDaysDefault) {
    const auto made = make_certificates({.folder = top_ + "/" + name, .hosts = {}, .days = days});
    EXPECT_TRUE(made.ok()) << made.error();
    return top_ + "/" + name;
  }
  static std::string text(const std::string& path) {
    std::ifstream file(path);
    return {std::istreambuf_iterator<char>(file), {}};
  }
  // Whether both get up.
  static bool meet(Node& a, Node& b, std::chrono::milliseconds timeout = kLong) {
    a.link->set_peers({b.as_peer()});
    b.link->set_peers({a.as_peer()});
    return a.wait([&] { return a.up > 0; }, timeout) && b.wait([&] { return b.up > 0; }, timeout);
  }
  std::string top_;
};

TEST_F(ClusterCerts, AreRenewedUnderTheSameAuthority) {
  const std::string folder = make("a");
  const std::string authority = text(folder + "/authority.crt");
  const std::string node = text(folder + "/node.crt");
  EXPECT_EQ(fs::status(folder + "/authority.key").permissions(), fs::perms::owner_read | fs::perms::owner_write);
  EXPECT_EQ(fs::status(folder + "/node.key").permissions(), fs::perms::owner_read | fs::perms::owner_write);
  Node before(1, LinkTlsMode::kRequired, folder);
  make("a");
  EXPECT_EQ(text(folder + "/authority.crt"), authority);
  EXPECT_NE(text(folder + "/node.crt"), node);
  Node after(2, LinkTlsMode::kRequired, folder);
  EXPECT_TRUE(meet(before, after));
  EXPECT_THAT(make_certificates({.folder = folder, .hosts = {"a b"}}).error(), HasSubstr("'a b'"));
  fs::remove(folder + "/authority.key");
  EXPECT_THAT(make_certificates({.folder = folder}).error(), HasSubstr("authority.key"));
}

TEST_F(ClusterCerts, WhatCrossesTheNetworkCannotBeRead) {
  const std::string folder = make("a");
  for (const LinkTlsMode mode : {LinkTlsMode::kOff, LinkTlsMode::kRequired}) {
    Node a(1, mode, folder), b(2, mode, folder);
    Relay to_b(b.link->port());
    a.link->set_peers({b.as_peer(to_b.port())});
    ASSERT_TRUE(a.wait([&] { return a.up == 1; }));
    std::string body;
    while (body.size() < 3'000'000) body += "a snapshot of secrets " + std::to_string(body.size());
    for (const net::LinkClass link_class : {net::LinkClass::kControl, net::LinkClass::kData, net::LinkClass::kBulk}) {
      const std::string sent = std::to_string(static_cast<int>(link_class)) + body;
      ASSERT_TRUE(a.link->send(b.as_peer().node, link_class, 1, sent));
      ASSERT_TRUE(b.wait([&] { return b.received == sent; }));
    }
    const bool readable = to_b.end().find("a snapshot of secrets") != std::string::npos;
    EXPECT_EQ(readable, mode == LinkTlsMode::kOff);
  }
}

TEST_F(ClusterCerts, ARunningClusterGetsFromOneModeToTheNext) {
  const std::string folder = make("a");
  const auto off = LinkTlsMode::kOff, optional = LinkTlsMode::kOptional, required = LinkTlsMode::kRequired;
  for (const auto& [one, other] :
       {std::pair(off, optional), std::pair(optional, optional), std::pair(optional, required), std::pair(required, required)}) {
    Node a(1, one, folder), b(2, other, folder);
    EXPECT_TRUE(meet(a, b)) << static_cast<int>(one) << " " << static_cast<int>(other);
  }
}

TEST_F(ClusterCerts, StrangersStayOutside) {
  const std::string ours = make("ours");
  const std::string theirs = make("theirs");
  Node a(1, LinkTlsMode::kRequired, ours), plain(2, LinkTlsMode::kOff, ""), stranger(3, LinkTlsMode::kRequired, theirs);
  EXPECT_FALSE(meet(plain, a, std::chrono::milliseconds(300)));
  EXPECT_FALSE(meet(stranger, a, std::chrono::milliseconds(300)));
  EXPECT_THAT(net::load_link_tls(LinkTlsMode::kRequired, top_ + "/none").error(), HasSubstr("stator cluster certs"));
}

}  // namespace
}  // namespace stator::cli
