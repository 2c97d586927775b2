// Goal: a client receives a server's answer, although that did not read all of the request; and large bodies take as long
// as they move.
#include "net/client/http_client.h"

#include <gtest/gtest.h>

#include <boost/asio.hpp>
#include <future>
#include <thread>

#include "net/client/http_lines.h"

namespace stator::net {
namespace {

using boost::asio::ip::tcp;
using std::chrono::milliseconds;

// Serves one connection on a thread of its own.
class OneConnection {
 public:
  explicit OneConnection(std::function<void(tcp::socket&)> serve)
      : acceptor_(io_, {boost::asio::ip::address_v4::loopback(), 0}), thread_([this, serve = std::move(serve)] {
          tcp::socket socket = acceptor_.accept();
          serve(socket);
        }) {}
  ~OneConnection() { thread_.join(); }
  HttpEndpoint endpoint() const { return {false, "127.0.0.1", acceptor_.local_endpoint().port(), "/"}; }

 private:
  boost::asio::io_context io_;
  tcp::acceptor acceptor_;
  std::thread thread_;
};

void write(tcp::socket& socket, std::string_view text) { boost::asio::write(socket, boost::asio::buffer(text)); }
void read_head(tcp::socket& socket) {
  std::string head;
  boost::asio::read_until(socket, boost::asio::dynamic_buffer(head), "\r\n\r\n");
}

TEST(HttpClientTest, ARefusalOfHalfARequestIsReceived) {
  const OneConnection server([](tcp::socket& socket) {
    read_head(socket);
    write(socket, "HTTP/1.1 403 Forbidden\r\nContent-Length: 2\r\nConnection: close\r\n\r\nno");
  });
  HttpClient client(server.endpoint(), {}, 1000);
  const auto reply = client.send("PUT", "/a", {}, std::string(32 * 1024 * 1024, 'x'), milliseconds(60'000));
  ASSERT_TRUE(reply) << reply.error();
  EXPECT_EQ(reply->status, 403);
  EXPECT_EQ(reply->body, "no");
}

void answer_in_chunks(tcp::socket& socket) {
  read_head(socket);
  write(socket,
        "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n"
        "HTTP/1.1 201 Created\r\nX-Name: value\r\nTransfer-Encoding: "
        "chunked\r\n\r\n2\r\non\r\n4;x=y\r\ne\ntw\r\n2\r\no\n\r\n0\r\n\r\n");
}

TEST(HttpClientTest, InterimAndChunkedAnswersAreRead) {
  const OneConnection server(answer_in_chunks);
  const auto reply = HttpClient(server.endpoint(), {}, 1000).get({}, milliseconds(60'000));
  ASSERT_TRUE(reply) << reply.error();
  EXPECT_EQ(reply->status, 201);
  EXPECT_EQ(reply->header("x-name"), "value");
  EXPECT_EQ(reply->body, "one\ntwo\n");
}

TEST(HttpClientTest, LinesAreWholeAcrossChunks) {
  const OneConnection server(answer_in_chunks);
  const milliseconds timeout(60'000);
  HttpLines lines(server.endpoint(), {});
  EXPECT_EQ(*lines.get("/", {}, timeout, timeout), 201);
  EXPECT_EQ(lines.line(timeout), "one");
  EXPECT_EQ(lines.line(timeout), "two");
  EXPECT_EQ(lines.line(timeout), std::nullopt);
}

TEST(HttpClientTest, ABodyAboveTheLimitIsAnError) {
  const OneConnection server([](tcp::socket& socket) {
    read_head(socket);
    write(socket, "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nlarge");
  });
  EXPECT_FALSE(HttpClient(server.endpoint(), {}, 4).get({}, milliseconds(60'000)));
}

TEST(HttpClientTest, AnAnnouncedBodyAboveTheLimitIsNotWaitedFor) {
  const OneConnection server([](tcp::socket& socket) {
    read_head(socket);
    write(socket, "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\n");
  });
  const auto reply = HttpClient(server.endpoint(), {}, 4).get({}, milliseconds(60'000));
  ASSERT_FALSE(reply);
  EXPECT_TRUE(reply.error().ends_with("more than 4 bytes")) << reply.error();
}

TEST(HttpClientTest, ARedirectIsAnAnswer) {
  const OneConnection server([](tcp::socket& socket) {
    read_head(socket);
    write(socket, "HTTP/1.1 307 Temporary Redirect\r\nLocation: /other\r\nContent-Length: 0\r\n\r\n");
  });
  const auto reply = HttpClient(server.endpoint(), {}, 1000).post({}, "", milliseconds(60'000));
  ASSERT_TRUE(reply) << reply.error();
  EXPECT_EQ(reply->status, 307);
}

TEST(HttpClientTest, TheRequestIsSentAsItWasSigned) {
  std::string head;
  HttpEndpoint endpoint;
  {
    const OneConnection server([&](tcp::socket& socket) {
      boost::asio::read_until(socket, boost::asio::dynamic_buffer(head), "\r\n\r\n");
      write(socket, "HTTP/1.1 204 No Content\r\n\r\n");
    });
    endpoint = server.endpoint();
    EXPECT_TRUE(HttpClient(endpoint, {}, 1000).send("PUT", "/a/../%2F?b=", {{"x-empty", ""}}, {}, milliseconds(60'000)));
  }
  EXPECT_EQ(head, "PUT /a/../%2F?b= HTTP/1.1\r\nHost: " + endpoint.host_header() + "\r\nx-empty:\r\nContent-Length: 0\r\n\r\n");
}

TEST(HttpClientTest, APostIsNotRepeatedWhenAReusedConnectionDies) {
  const OneConnection server([](tcp::socket& socket) {
    read_head(socket);
    write(socket, "HTTP/1.1 204 No Content\r\n\r\n");
    read_head(socket);
  });
  HttpClient client(server.endpoint(), {}, 1000);
  ASSERT_TRUE(client.post({}, "", milliseconds(60'000)));
  const auto lost = client.post({}, "", milliseconds(60'000));
  ASSERT_FALSE(lost);
  EXPECT_TRUE(lost.error().ends_with("gives no answer: the connection was closed")) << lost.error();
  EXPECT_EQ(client.last_fault(), HttpFault::kNoReply);
}

TEST(HttpClientTest, CancellingEndsTheCallAndLaterOnes) {
  std::promise<HttpClient*> caller;
  const OneConnection server([&](tcp::socket& socket) {
    read_head(socket);
    caller.get_future().get()->cancel();
    boost::system::error_code gone;
    char none = 0;
    socket.read_some(boost::asio::buffer(&none, 1), gone);
  });
  HttpClient client(server.endpoint(), {}, 1000);
  caller.set_value(&client);
  for (int call = 0; call < 2; ++call) EXPECT_TRUE(client.get({}, milliseconds(60'000)).error().ends_with("cancelled"));
}

// --trigger-hosts compares the host as it is written.
TEST(HttpClientTest, WhatLibcurlWouldReadOtherwiseIsNotSent) {
  const OneConnection server(answer_in_chunks);
  HttpEndpoint encoded = server.endpoint();
  encoded.host = "127%2e0.0.1";
  EXPECT_TRUE(HttpClient(encoded, {}, 1000).get({}, milliseconds(60'000)).error().ends_with("not a valid host name"));
  HttpClient client(server.endpoint(), {}, 1000);
  EXPECT_FALSE(client.get({{"a", "b\r\nc: d"}}, milliseconds(60'000)));
  EXPECT_EQ(client.last_fault(), HttpFault::kUnreachable);
  EXPECT_TRUE(client.get({}, milliseconds(60'000)));
}

TEST(HttpClientTest, OnlySilenceEndsACallThatMoves) {
  constexpr int kPieces = 8;
  constexpr milliseconds kSilence(1'500);  // far above the pauses, which a stall prolongs
  const OneConnection server([](tcp::socket& socket) {
    read_head(socket);
    write(socket, "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n");
    int sent = 0;
    while (sent++ < kPieces) {
      std::this_thread::sleep_for(milliseconds(100));
      write(socket, "x");
    }
    boost::system::error_code gone;
    char none = 0;
    socket.read_some(boost::asio::buffer(&none, 1), gone);  // the last byte never comes
  });
  HttpClient client(server.endpoint(), {}, 1000);
  const auto begun = std::chrono::steady_clock::now();
  const auto reply = client.send("GET", "/a", {}, {}, kSilence);
  EXPECT_FALSE(reply);
  EXPECT_GE(std::chrono::steady_clock::now() - begun, milliseconds(kPieces * 100) + kSilence);
}

}  // namespace
}  // namespace stator::net
