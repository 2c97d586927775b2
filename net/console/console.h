// Console: the server's side of the web console (docs/internals/console.md). A thread samples the metrics and the state of the
// cluster into bounded rings, and another copies the samples of two neighbours. Since a page may call no admin port but its own,
// this node also asks the others on its behalf.
// No route here returns an item or a record: for those the page calls the API, like any client.
#pragma once

#include <condition_variable>
#include <functional>
#include <future>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <thread>

#include "model/result.h"
#include "net/admin/admin_route.h"
#include "net/console/cluster_events.h"
#include "net/console/request_history.h"
#include "net/console/sample_store.h"
#include "net/gateway/recent_requests.h"
#include "os/mutex.h"

namespace stator::net {

// A GET on the admin port of another node.
struct PeerQuestion {
  std::string address;  // the port's URL
  std::string target;
  std::string token;  // empty: none
};

class Console {
 public:
  struct Sources {
    std::function<std::vector<prometheus::MetricFamily>()> metrics;
    std::function<std::optional<std::string>()> cluster;  // what /cluster answers
    // Blocks for a few seconds at most; several threads call it at once. The error says why there is no reply.
    std::function<model::Result<AdminReply, std::string>(const PeerQuestion&)> ask_peer;
    std::function<std::string()> token;                                 // of this node's admin port; empty: it has none
    std::function<std::map<std::string, std::string>()> region_admins;  // the URL of an admin port in each other region
    // The port of an endpoint on this machine that leads to all nodes; 0 if there is none. It may block.
    std::function<uint16_t()> shared_port;
  };
  // What the page needs to know before it can call the API.
  struct Server {
    std::string version;
    uint16_t api_port = 0;
    uint16_t admin_port = 0;
    bool auth = false;
    bool in_memory = false;
  };

  explicit Console(Sources sources) : sources_(std::move(sources)) {}

  // This must outlive the admin port that serves them.
  AdminRoutes routes();
  // The sources `metrics` and `cluster` are called only between these two.
  void start(Server server);
  void stop();
  // Where the gateway counts.
  RecentRequests& requests() { return requests_; }

 private:
  // What the copier knows of a neighbour.
  struct Neighbour {
    bool asked_for_own = false;  // for the samples that this node took before it was restarted
    int failures = 0;            // in a row
    int rounds_to_skip = 0;
  };

  // Returns false if the thread is to stop.
  bool wait_for_interval(const std::stop_token& stop, std::chrono::milliseconds offset);
  void sample();
  void copy_from_neighbours(const std::stop_token& stop);
  bool copy_samples(uint64_t neighbour, uint64_t of);
  std::string history_json(int64_t since_ms);
  std::string samples_json(uint64_t of, int64_t since_ms);
  std::string regions_json() const;
  std::optional<std::string> server_json();
  HttpResponse prove_membership(const HttpRequest& request);
  void ask_peer(Exchange exchange, std::string_view path);
  void respond_on_own_thread(Exchange exchange, std::function<HttpResponse()> respond);

  const Sources sources_;
  std::list<std::future<void>> questions_;    // under way; the admin thread's
  std::map<uint64_t, Neighbour> neighbours_;  // the copier's
  RecentRequests requests_;

  os::Mutex mutex_;
  std::condition_variable_any stopping_;
  std::optional<Server> server_ GUARDED_BY(mutex_);
  RequestHistory history_ GUARDED_BY(mutex_);
  SampleStore samples_ GUARDED_BY(mutex_);
  ClusterEvents events_ GUARDED_BY(mutex_);
  std::jthread sampler_;  // the threads are the first to go
  std::jthread copier_;
};

}  // namespace stator::net
