// Bootstrap, joining and leaving, by the messages of `stator cluster`.
#include "tests/simulation/node/cluster.h"

#include <algorithm>

#include "cluster/wire/init_messages.h"
#include "tests/simulation/seeds.h"

namespace stator::simulated {

using simulation::Violation;

namespace {
constexpr size_t kHostsMax = 1000;
}  // namespace

// Nobody talks to an operator's tool.
class Cluster::Operator final : public net::LinkHandler {
  std::optional<std::string> refuse(const net::LinkIdentity&) override { return std::nullopt; }
  void peer_up(const net::LinkIdentity&) override {}
  void peer_lost(model::NodeId) override {}
  void message(const net::LinkIdentity&, uint16_t, net::LinkBody) override {}
  void request(const net::LinkIdentity&, uint16_t, net::LinkBody, std::chrono::steady_clock::time_point, net::Reply) override {}
  void drained(model::NodeId, net::LinkClass) override {}
};

bool eventually(const std::function<bool()>& condition, Nanos patience) {
  const Nanos until = now() + patience;
  while (!condition()) {
    if (now() > until) return false;
    sleep(50 * kMillisecond);
  }
  return true;
}

std::string Cluster::ask(const net::LinkAddress& to, uint16_t kind, std::string body) {
  struct Answered {
    Thread* thread;
    bool over = false;
    std::string text = {};
  };
  auto answered = std::make_shared<Answered>(Answered{running()});
  Operator nobody;
  net::LinkOptions options;
  options.listen = false;
  net::LinkIdentity identity;
  identity.boot_epoch = draw(UINT64_MAX);
  auto link = net::Link::start(options, identity, nobody);
  (*link)->call_address(to, kind, std::move(body), std::chrono::seconds(5),
                        [answered](model::Result<net::LinkBody, net::CallError> answer) {
                          if (answer.ok()) answered->text = **answer;
                          answered->over = true;
                          wake(answered->thread);
                        });
  while (!answered->over) wait_until(kNever);
  return answered->text;
}

cluster::ClusterId Cluster::id() const {
  cluster::ClusterId id;
  id.fill(static_cast<uint8_t>(0xC1 + number_));
  return id;
}

Host& Cluster::new_host() {
  if (hosts_.size() == kHostsMax) throw Violation("a run has too many machines");
  const size_t number = number_ * kHostsMax + hosts_.size() + 1;
  hosts_.push_back(std::make_unique<Host>(number, seed_ * 100 + number));
  hosts_.back()->options = options_;
  return *hosts_.back();
}

void Cluster::begin(size_t nodes, uint32_t formats_max) {
  options_.formats_max = formats_max;
  if (chance(200)) options_.partitions_per_table = static_cast<uint32_t>(2 + draw(3));
  constexpr int kTicksMs[] = {10, 50, 50, 100, 100, 100};
  options_.tick = std::chrono::milliseconds(kTicksMs[draw(std::size(kTicksMs))]);
  // Small ones are written into tables, and these compacted, within minutes.
  const size_t size = draw(4);
  options_.store.items.write_buffer_bytes = options_.store.log.write_buffer_bytes = size_t{64 * 1024} << (2 * size);
  options_.store.stripes.count = 2 + size % 2;
  if (size == 2) options_.store.new_format = storage::kDataFormat;  // a folder of an earlier version
  begin(nodes, options_);
}

void Cluster::begin(size_t nodes, HostOptions options) {
  options_ = std::move(options);
  hosts_.reserve(kHostsMax);  // whoever looks at one keeps it while others come
  cluster::BootstrapRequest request;
  request.cluster_id = id();
  for (size_t i = 0; i < nodes; ++i) {
    Host& host = new_host();
    host.member = true;
    start(host, model::NodeId(i + 1));
    auto reply = cluster::decode_identify_reply(ask(host.address(), cluster::kIdentify, {}));
    if (!reply.ok()) throw Violation("a new node does not say who it is");
    request.members.push_back(reply->self);
    request.members.back().metadata_replica = model::ReplicaId(i + 1);
  }
  for (const auto& host : hosts_) {
    auto reply = cluster::decode_bootstrap_reply(ask(host->address(), cluster::kBootstrap, cluster::encode(request)));
    if (!reply.ok() || !reply->done) throw Violation("the bootstrap is refused: " + (reply.ok() ? reply->reason : "no answer"));
  }
  if (!eventually([this] { return whole(); }, 60 * kSecond)) throw Violation("the cluster does not begin to serve");
}

void Cluster::start(Host& host, model::NodeId as) {
  std::vector<net::LinkAddress> others;
  for (const auto& other : hosts_) {
    if (other.get() != &host && other->member) others.push_back(other->address());
  }
  auto started = host.start(others, as);
  if (!started.ok()) throw Violation(host.machine.name + " does not start: " + started.error());
}

Host& Cluster::add(const std::string& zone) {
  Host& host = new_host();
  if (!zone.empty()) host.zone = zone;
  start(host);
  host.member = true;
  return host;
}

model::NodeId Cluster::node_of(const Host& host) {
  auto reply = cluster::decode_identify_reply(ask(host.address(), cluster::kIdentify, {}));
  return reply.ok() && reply->initialised() ? reply->self.id : model::NodeId();
}

bool Cluster::administer(const cluster::AdministerRequest& request, Nanos patience, const std::function<void()>& under_way) {
  return last_answer(request, patience, under_way) == cluster::AdministerState::kDone;
}

cluster::AdministerState Cluster::condemn(model::NodeId node, const cluster::Incarnation& folder, Nanos timeout) {
  return last_answer({cluster::AdministerVerb::kCondemn, node, folder}, timeout, [] {});
}

cluster::AdministerState Cluster::last_answer(const cluster::AdministerRequest& request, Nanos timeout,
                                              const std::function<void()>& under_way) {
  using State = cluster::AdministerState;
  const std::string body = cluster::encode(request);
  State state = State::kAgain;
  eventually(
      [&] {
        Host* asked = any();
        if (!asked) return false;
        auto reply = cluster::decode_administer_reply(ask(asked->address(), cluster::kAdminister, body));
        if (!reply.ok()) return false;
        state = reply->state;
        if (state == State::kUnderWay) under_way();
        return state == State::kRefused || state == State::kDone;
      },
      timeout);
  return state;
}

bool Cluster::decommission(Host& host, model::NodeId node, Nanos patience) {
  if (!administer({cluster::AdministerVerb::kDecommission, node}, patience, [&] { host.member = false; })) return false;
  host.member = false;
  if (host.runs()) host.stop(true);
  return true;
}

bool Cluster::split(const std::string& table, uint32_t partitions, Nanos patience) {
  return administer({.verb = cluster::AdministerVerb::kSplit, .table = table, .partitions = partitions}, patience);
}

Host* Cluster::any() {
  std::vector<Host*> running;
  for (const auto& host : hosts_) {
    if (host->member && host->runs()) running.push_back(host.get());
  }
  return running.empty() ? nullptr : running[draw(running.size())];
}

void Cluster::end() {
  for (const auto& host : hosts_) {
    if (host->runs()) host->stop(false);
  }
}

bool Cluster::whole() const {
  for (const auto& host : hosts_) {
    if (!host->member) continue;
    if (!host->runs() || !host->node().ready() || !host->node().fully_replicated()) return false;
  }
  return true;
}

bool Cluster::spares_one() const {
  return whole() && std::ranges::all_of(hosts_, [](const auto& host) {
           return host->member || !host->runs() || host->node().fully_replicated();
         });
}

void Cluster::deafen(const Host& host, const Host* but) {
  for (const auto& other : hosts_) {
    if (other.get() != &host && other.get() != but) Network::get().cut(other->machine, host.machine);
  }
}

void Cluster::silence(const Host& host, const Host* but) {
  for (const auto& other : hosts_) {
    if (other.get() != &host && other.get() != but) Network::get().cut(host.machine, other->machine);
  }
}

size_t Cluster::members() const {
  return static_cast<size_t>(std::ranges::count_if(hosts_, [](const auto& host) { return host->member; }));
}

}  // namespace stator::simulated
