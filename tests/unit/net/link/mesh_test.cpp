// Goal: over real sockets, a peer behind a relay behaves like any other, and a relay passes on only what members send in their
// own name.
#include "net/link/mesh.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "net/link/relay_message.h"
#include "tests/unit/net/link/link_fixture.h"

namespace stator::net {
namespace {

// Nodes 1 and 3 dial each other at a port where nobody responds. Both reach node 2.
class MeshTest : public testing::Test {
 protected:
  static constexpr std::chrono::seconds kCallTimeout{60};

  struct Member {
    explicit Member(uint64_t node) : seen(node) {
      LinkOptions options;
      options.limits.silence_max = kCallTimeout;  // a slow machine breaks no link
      mesh = std::move(*Mesh::start(options, seen.identity(), seen));
    }
    model::NodeId id() const { return seen.id(); }
    LinkPeer as_peer() const { return {id(), {"127.0.0.1", mesh->port()}}; }

    TestNode seen;  // only its handler is used
    std::unique_ptr<Mesh> mesh;
  };

  void SetUp() override {
    const LinkAddress nowhere{"127.0.0.1", silent_.port()};
    one_.mesh->set_peers({relay_.as_peer(), {three_.id(), nowhere}});
    relay_.mesh->set_peers({one_.as_peer(), three_.as_peer()});
    three_.mesh->set_peers({relay_.as_peer(), {one_.id(), nowhere}});
    ASSERT_TRUE(eventually_true([&] { return call(three_, TestNode::kEcho, "up").text() == "ok: up"; }));
  }

  CallResult call(const Member& to, uint16_t kind, std::string body) {
    CallResult result;
    one_.mesh->call(to.id(), kind, std::move(body), kCallTimeout, result.done());
    return result;
  }

  RawListener silent_;
  Member one_{1}, relay_{2}, three_{3};
};

TEST_F(MeshTest, MessagesArriveInOrderUnderTheSendersName) {
  EXPECT_THAT(one_.mesh->relays(), testing::ElementsAre(testing::Pair(three_.id(), relay_.id())));
  const std::vector<std::string> bodies{"first", body_of_size(3 * kFrameBodyMax), "", "last"};
  for (const std::string& body : bodies) ASSERT_TRUE(one_.mesh->send(three_.id(), LinkClass::kBulk, 17, body));
  ASSERT_TRUE(three_.seen.wait_messages(bodies.size()));
  EXPECT_TRUE(three_.seen.messages == bodies);
  EXPECT_EQ(three_.seen.events.back(), "1:17 last");
  EXPECT_TRUE(three_.seen.wait([&] { return !three_.seen.clocks[one_.id()].empty(); }));
  EXPECT_THAT(relay_.seen.events, testing::IsEmpty());
}

TEST_F(MeshTest, ErrorsSayWhetherTheRequestMayHaveBeenCarriedOut) {
  EXPECT_THAT(call(three_, TestNode::kFail, "no").text(), testing::StartsWith("refused"));
  EXPECT_THAT(call(three_, TestNode::kDrop, "").text(), testing::StartsWith("lost"));
  CallResult held = call(three_, TestNode::kHold, "");
  ASSERT_TRUE(three_.seen.wait([&] { return !three_.seen.held.empty(); }));
  three_.mesh->stop();
  EXPECT_THAT(held.text(), testing::StartsWith("lost"));
  EXPECT_TRUE(one_.seen.wait_lost(three_.id()));
}

TEST_F(MeshTest, ARepairedLinkIsUsedAgain) {
  one_.mesh->set_peers({relay_.as_peer(), three_.as_peer()});
  three_.mesh->set_peers({relay_.as_peer(), one_.as_peer()});
  ASSERT_TRUE(eventually_true([&] { return one_.mesh->relays().empty() && three_.mesh->relays().empty(); }));
  relay_.mesh->stop();
  EXPECT_EQ(call(three_, TestNode::kEcho, "direct").text(), "ok: direct");
}

// As behind a firewall that admits new connections in one direction only.
TEST_F(MeshTest, ALinkThatOnlyOneEndCanDialStaysBypassed) {
  one_.mesh->set_peers({relay_.as_peer(), three_.as_peer()});
  ASSERT_TRUE(eventually_true([&] { return one_.mesh->stats().peers_up >= 2; }));
  size_t pongs = 0;
  one_.seen.wait([&] {
    pongs = one_.seen.clocks[three_.id()].size();
    return true;
  });
  ASSERT_TRUE(one_.seen.wait([&] { return one_.seen.clocks[three_.id()].size() > pongs + 5; }));
  EXPECT_TRUE(one_.mesh->relays().contains(three_.id()));
  ASSERT_TRUE(three_.mesh->send(one_.id(), LinkClass::kData, 17, "back"));
  EXPECT_TRUE(one_.seen.wait_messages(1));
}

TEST_F(MeshTest, BadEnvelopesAreRefused) {
  const auto envelope = [](uint64_t from, uint64_t to) {
    return encode_relay_message({.from = model::NodeId(from), .to = model::NodeId(to), .kind = TestNode::kEcho});
  };
  EXPECT_EQ(call(relay_, kRelayKind, "12345678").text(), "refused: the envelope is malformed");
  EXPECT_EQ(call(relay_, kRelayKind, envelope(4, 3)).text(), "refused: the envelope names another sender");
  EXPECT_EQ(call(relay_, kRelayKind, envelope(1, 4)).text(), "refused: the relay does not reach both nodes");
  EXPECT_EQ(call(relay_, kRelayKind, envelope(1, 3)).text(), "refused: the tunnel is not open");

  LinkIdentity joining = identity_of(1);
  joining.cluster_id = {};
  TestNode stranger(joining, LinkOptions{});
  CallResult result;
  stranger.link().call_address(relay_.as_peer().address, kRelayKind, envelope(1, 3), kCallTimeout, result.done());
  EXPECT_EQ(result.text(), "refused: only members may use a relay");
}

}  // namespace
}  // namespace stator::net
