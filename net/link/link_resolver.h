// LinkResolver: the addresses of hosts that are known by name. The system's lookup may hang and cannot be called off: each
// has a thread of its own, for which nobody waits. Internal to the link; on its thread.
#pragma once

#include <boost/asio/ip/address.hpp>
#include <boost/system/error_code.hpp>
#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace stator::net {

class LinkConnection;
class LinkMailbox;

class LinkResolver {
 public:
  LinkResolver(std::shared_ptr<LinkMailbox> mailbox, std::chrono::milliseconds timeout)
      : mailbox_(std::move(mailbox)), timeout_(timeout) {}

  // How long a connection should wait for a lookup.
  std::chrono::milliseconds timeout() const { return timeout_; }
  // The result of the name's last successful lookup, even if nobody waited for it any more. Empty if there was none.
  std::vector<boost::asio::ip::address> last_addresses(const std::string& host) const;

  // Calls connection->connect() with what was found, later; never where the connection is gone by then, or too many
  // lookups hang: its deadline ends it.
  void resolve(const std::string& host, const std::shared_ptr<LinkConnection>& connection);

 private:
  void finish(const std::string& host, const boost::system::error_code& error,
              const std::vector<boost::asio::ip::address>& found);

  const std::shared_ptr<LinkMailbox> mailbox_;
  const std::chrono::milliseconds timeout_;
  std::map<std::string, std::vector<boost::asio::ip::address>> last_addresses_;
  // By the name that is looked up, once for all of them.
  std::map<std::string, std::vector<std::weak_ptr<LinkConnection>>> waiting_;
};

}  // namespace stator::net
