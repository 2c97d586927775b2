// Only what the system has really reported makes a request look old or abandoned.
#include "net/socket/input_age.h"

#include <gtest/gtest.h>

namespace stator::net {
namespace {

TEST(InputAgeOf, AReportOfZerosIsNoClosedConnection) {
  tcp_info info{};
  EXPECT_FALSE(input_age_of(info).peer_closed);
  info.tcpi_state = TCP_ESTABLISHED;
  EXPECT_FALSE(input_age_of(info).peer_closed);
  info.tcpi_state = TCP_CLOSE_WAIT;
  EXPECT_TRUE(input_age_of(info).peer_closed);
  info.tcpi_state = TCP_CLOSE;  // after a reset
  EXPECT_TRUE(input_age_of(info).peer_closed);
}

}  // namespace
}  // namespace stator::net
