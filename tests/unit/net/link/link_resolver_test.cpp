// Goal: a host whose name cannot be looked up, or not in time, is nobody else's trouble: other peers are dialled, and the
// link ends. The system's lookup is replaced here, for names that hang or do not exist.
#include <dlfcn.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netdb.h>

#include <atomic>
#include <string>

#include "tests/unit/net/link/link_fixture.h"

namespace stator::net {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::StartsWith;

const std::string kHangs = "hangs.invalid";
const std::string kUnknown = "unknown.invalid";
const std::string kChanging = "changing.invalid";

enum class NameServer { kWorks, kSlow, kFails, kSilent };
std::atomic<NameServer> name_server{NameServer::kWorks};  // for kChanging

std::atomic<int> begun{0};  // lookups of kHangs
std::atomic<int> ended{0};
std::atomic<bool> let_go{false};

}  // namespace
}  // namespace stator::net

extern "C" int getaddrinfo(const char* host, const char* service, const addrinfo* hints, addrinfo** found) {
  using namespace stator::net;
  if (host != nullptr && host == kHangs) {
    ++begun;
    eventually_true([] { return let_go.load(); });
    ++ended;
    return EAI_AGAIN;
  }
  if (host != nullptr && host == kUnknown) return EAI_NONAME;
  if (host != nullptr && host == kChanging) {
    const NameServer state = name_server;
    const auto slow_until = std::chrono::steady_clock::now() + milliseconds(2'200);
    if (state == NameServer::kSlow) eventually_true([&] { return std::chrono::steady_clock::now() >= slow_until; });
    if (state == NameServer::kSilent) eventually_true([] { return name_server != NameServer::kSilent; });
    if (state == NameServer::kFails || state == NameServer::kSilent) return EAI_AGAIN;
    host = "127.0.0.1";
  }
  static const auto of_the_system = reinterpret_cast<decltype(&getaddrinfo)>(dlsym(RTLD_NEXT, "getaddrinfo"));
  return of_the_system(host, service, hints, found);
}

namespace stator::net {
namespace {

TEST(LinkResolver, ANameThatHangsDelaysNeitherOtherPeersNorTheEnd) {
  LinkLimits limits;
  limits.lookup_timeout = milliseconds(100);
  TestNode a(1, limits), b(2);
  a.link().set_peers({{model::NodeId(3), {kHangs, 1}}});
  ASSERT_TRUE(eventually_true([&] { return begun == 1; }));
  a.link().set_peers({{model::NodeId(3), {kHangs, 1}}, {b.id(), {"localhost", b.port()}}});
  ASSERT_TRUE(a.wait_up(b.id()));
  const uint64_t dials = a.link().stats().dials;
  ASSERT_TRUE(eventually_true([&] { return a.link().stats().dials > dials + 6; }));
  EXPECT_EQ(begun, 1) << "one lookup a name, however often it is dialled";
  a.stop();
  EXPECT_EQ(ended, 0) << "nobody has waited for it";
  let_go = true;
  EXPECT_TRUE(eventually_true([&] { return ended == 1; }));
}

TEST(LinkResolver, ANameThatDoesNotExistIsToldAtOnce) {
  TestNode a(1);
  CallResult call;
  a.link().call_address({kUnknown, 1}, TestNode::kEcho, "x", seconds(60), call.done());
  EXPECT_THAT(call.text(), StartsWith("not connected: the DNS lookup failed: Host not found"));
}

std::string echo_by_name(TestNode& from, const TestNode& to, milliseconds timeout = seconds(60)) {
  CallResult call;
  from.link().call_address({kChanging, to.port()}, TestNode::kEcho, "x", timeout, call.done());
  return call.text();
}

TEST(LinkResolver, ASlowLookupCountsAgainstNeitherConnectingNorTheCall) {
  TestNode a(1), b(2);
  name_server = NameServer::kSlow;
  EXPECT_EQ(echo_by_name(a, b, seconds(2)), "ok: x");
}

TEST(LinkResolver, TheLastAddressesOutliveTheNameServer) {
  LinkLimits impatient;
  impatient.lookup_timeout = milliseconds(50);
  TestNode a(1), b(2), newcomer(3, impatient);
  for (const NameServer state : {NameServer::kWorks, NameServer::kFails, NameServer::kSilent}) {
    name_server = state;
    EXPECT_EQ(echo_by_name(a, b), "ok: x");
  }
  a.link().set_peers({{b.id(), {kChanging, b.port()}}});
  EXPECT_TRUE(a.wait_up(b.id()));
  EXPECT_EQ(echo_by_name(newcomer, b), "not connected: the DNS lookup timed out");
  name_server = NameServer::kFails;
}

}  // namespace
}  // namespace stator::net
