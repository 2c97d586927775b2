// Console: the server's side of the web console (docs/internals/console.md). A thread samples the metrics and the state of the
// cluster into bounded rings. Since a page may call no admin port but its own, this node also asks the others on its behalf.
// No route here returns an item or a record: for those the page calls the API, like any client.
#pragma once

#include <condition_variable>
#include <functional>
#include <future>
#include <list>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "model/result.h"
#include "net/admin/admin_route.h"
#include "net/console/cluster_events.h"
#include "net/console/request_history.h"

namespace stator::net {

// A GET on the admin port of another node.
struct PeerQuestion {
  std::string address;  // the port's URL
  std::string target;
  std::string token;  // that the page sent; empty: none
};

class Console {
 public:
  struct Sources {
    std::function<std::vector<prometheus::MetricFamily>()> metrics;
    std::function<std::optional<std::string>()> cluster;  // what /cluster answers
    // Blocks for a few seconds at most; several threads call it at once. The error says why there is no reply.
    std::function<model::Result<AdminReply, std::string>(const PeerQuestion&)> ask_peer;
  };
  // What the page needs to know before it can call the API.
  struct Server {
    std::string version;
    uint16_t api_port = 0;
    uint16_t admin_port = 0;
    bool auth = false;
  };

  explicit Console(Sources sources) : sources_(std::move(sources)) {}

  // This must outlive the admin port that serves them.
  AdminRoutes routes();
  // The sources `metrics` and `cluster` are called only between these two.
  void start(Server server);
  void stop();

 private:
  void sample();
  std::optional<std::string> server_json();
  void ask_peer(Exchange exchange, std::string_view path);

  const Sources sources_;
  std::list<std::future<void>> questions_;  // under way; the admin thread's

  std::mutex mutex_;
  std::condition_variable_any stopping_;
  std::optional<Server> server_;  // by mutex_, as are the next two
  RequestHistory history_;
  ClusterEvents events_;
  std::jthread sampler_;  // the first to go
};

}  // namespace stator::net
