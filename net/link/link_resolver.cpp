// One detached thread a name. It reaches the link through the mailbox, which takes nothing once the link has stopped.
#include "net/link/link_resolver.h"

#include <pthread.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <system_error>
#include <thread>

#include "monitoring/log_limiter.h"
#include "net/link/link_connection.h"
#include "net/link/link_mailbox.h"

namespace stator::net {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

constexpr size_t kLookupsMax = 128;  // at a time
constexpr size_t kRememberedNamesMax = 1024;

std::vector<asio::ip::address> look_up(const std::string& host, error_code& error) {
  asio::io_context io;
  tcp::resolver resolver(io);
  std::vector<asio::ip::address> found;
  for (const auto& entry : resolver.resolve(host, "", tcp::resolver::numeric_service, error))
    found.push_back(entry.endpoint().address());
  return found;
}

}  // namespace

std::vector<asio::ip::address> LinkResolver::last_addresses(const std::string& host) const {
  const auto found = last_addresses_.find(host);
  return found == last_addresses_.end() ? std::vector<asio::ip::address>() : found->second;
}

void LinkResolver::resolve(const std::string& host, const std::shared_ptr<LinkConnection>& connection) {
  if (const auto found = waiting_.find(host); found != waiting_.end()) {
    // A peer is dialled again and again while its name hangs.
    std::erase_if(found->second, [](const auto& waiting) { return waiting.expired(); });
    return found->second.push_back(connection);
  }
  if (waiting_.size() >= kLookupsMax) return;
  try {
    std::thread([this, host, mailbox = mailbox_] {
      pthread_setname_np(pthread_self(), "link-lookup");
      error_code error;
      const auto found = look_up(host, error);
      QueuedTask told([this, host, error, found](bool alive) {
        if (alive) finish(host, error, found);
      });
      mailbox->run(told);
    }).detach();
  } catch (const std::system_error& exception) {
    static monitoring::LogLimiter limiter;
    limiter.log_error("link: {} cannot be looked up, because no thread can be started: {}", host, exception.what());
    return;  // no thread to be had now: it is dialled again
  }
  waiting_[host].push_back(connection);
}

void LinkResolver::finish(const std::string& host, const error_code& error,
                          const std::vector<asio::ip::address>& found) {
  if (!error) {
    if (last_addresses_.size() >= kRememberedNamesMax && !last_addresses_.contains(host))
      last_addresses_.erase(last_addresses_.begin());
    last_addresses_[host] = found;
  }
  const auto addresses = last_addresses(host);
  const auto node = waiting_.extract(host);
  for (const auto& waiting : node.mapped()) {
    if (const auto connection = waiting.lock()) connection->connect(error, addresses);
  }
}

}  // namespace stator::net
