// Resolve, bind, listen, accept; the system's errors in our words.
#include "net/socket/acceptor.h"

namespace stator::net {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

ListenError listen_error(const error_code& error) {
  ListenError out{ListenError::Kind::kOther, error.message()};
  if (error == asio::error::address_in_use) out.kind = ListenError::Kind::kAddressInUse;
  if (error == asio::error::access_denied) out.kind = ListenError::Kind::kPermission;
  if (error == boost::system::errc::address_not_available) out.kind = ListenError::Kind::kBadAddress;
  return out;
}

}  // namespace

model::Result<void, ListenError> Acceptor::open(const std::string& host, uint16_t port) {
  error_code error;
  tcp::resolver resolver(socket_.get_executor());
  const auto found = resolver.resolve(host, std::to_string(port),
                                      tcp::resolver::passive | tcp::resolver::numeric_service, error);
  if (error || found.empty()) {
    return model::Failure(ListenError{ListenError::Kind::kBadAddress, error.message()});
  }
  const tcp::endpoint endpoint = found.begin()->endpoint();
  socket_.open(endpoint.protocol(), error);
  if (!error) socket_.set_option(tcp::acceptor::reuse_address(true), error);
  if (!error) socket_.bind(endpoint, error);
  if (!error) socket_.listen(tcp::acceptor::max_listen_connections, error);
  if (error) return model::Failure(listen_error(error));
  port_ = socket_.local_endpoint().port();
  return {};
}

void Acceptor::accept(std::function<void(tcp::socket)> accepted) {
  socket_.async_accept([this, accepted = std::move(accepted)](const error_code& error, tcp::socket connection) {
    if (error == asio::error::operation_aborted || !is_open()) return;
    if (!error) return accepted(std::move(connection));
    // Out of descriptors or memory: trying again at once would only spin.
    timer_.expires_after(error_pause_);
    timer_.async_wait([this, accepted](const error_code& cancelled) {
      if (!cancelled && is_open()) accept(accepted);
    });
  });
}

void Acceptor::close() {
  error_code ignored;
  socket_.close(ignored);
  timer_.cancel();
}

}  // namespace stator::net
