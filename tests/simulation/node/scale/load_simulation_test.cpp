// Goal: whole nodes spread a busy item collection over the cluster and then come to rest, also after the load has shifted.
// Meanwhile every read sees what its node has acknowledged, whichever replica serves it.
#include <gtest/gtest.h>

#include <algorithm>
#include <thread>

#include "tests/simulation/node/run.h"
#include "tests/simulation/node/scale/meter.h"
#include "tests/simulation/node/seed_loop.h"
#include "tests/simulation/node/versions.h"

namespace stator::simulated {
namespace {

// Simulated work takes no time, so a node's allocations stand for its CPU time.
class LoadRun final : public Run {
 public:
  using Run::Run;

  void spread() {
    open([this](std::string_view line) { splits_ += line.find("has split: range epoch") != std::string_view::npos ? 1 : 0; });
    HostOptions options;
    options.configure = [this](Host& host, actors::NodeOptions& node) {
      node.splits.automatic = true;
      node.read_cpu = [this, &host] { return actors::CpuReading{cores_, cpu_seconds(host)}; };
    };
    cluster_.begin(6, options);
    Client client(cluster_, report_.clients, 1);
    (void)client.insist("CreateTable", R"({"TableName":"Series","BillingMode":"PAY_PER_REQUEST",
      "KeySchema":[{"AttributeName":"p","KeyType":"HASH"},{"AttributeName":"k","KeyType":"RANGE"}],
      "AttributeDefinitions":[{"AttributeName":"p","AttributeType":"S"},{"AttributeName":"k","AttributeType":"S"}]})");
    EXPECT_TRUE(eventually([this] { return cluster_.whole(); }, 30 * kSecond));
    cores_ = serve(1000, 5);  // from now on the leader is saturated
    for (const uint64_t keys : {1000, 200}) {
      const int before = splits_;
      bool rests = false;
      for (int period = 0; period < 10 && !rests; ++period) {
        const std::string placed = placement();
        const double busiest = serve(keys, 30);  // longer than a shift can pass for drift
        rests = placement() == placed;
        EXPECT_TRUE(!rests || busiest < 0.9 * cores_) << placed;
      }
      EXPECT_TRUE(rests) << keys << " keys: " << placement();
      EXPECT_GT(splits_, before) << keys << " keys";
    }
    const Ask ask = [&](std::string_view operation, const std::string& json) { return client.insist(operation, json); };
    versions_.check(scan(ask, "Series", R"("ConsistentRead":true,)", 500));
    close();
  }

 private:
  double cpu_seconds(const Host& host) const { return meter_.of(host.machine).allocations * 1e-6; }

  std::string placement() const {
    const std::string status = cluster_.hosts().front()->node().status_json();
    std::string lists;
    for (size_t at = 0; (at = status.find(R"("replicas":[)", at)) != std::string::npos; ++at)
      lists += status.substr(at, status.find(']', at) - at);
    return lists;
  }

  // Each node has a client with keys of its own. Returns the cores that the busiest node has used.
  double serve(uint64_t keys, int seconds) {
    double busiest = 0;
    std::vector<std::thread> clients;
    clients.reserve(cluster_.hosts().size());
    for (const auto& host : cluster_.hosts()) {
      clients.emplace_back([&, through = host.get()] {
        const double before = cpu_seconds(*through);
        for (const Nanos until = now() + (seconds * kSecond); now() < until; sleep(50 * kMillisecond))
          write_and_read(*through, std::to_string(1000 + draw(keys)) + "-" + std::to_string(through->number));
        busiest = std::max(busiest, (cpu_seconds(*through) - before) / seconds);
      });
    }
    for (std::thread& client : clients) client.join();
    check();
    return busiest;
  }

  void write_and_read(Host& host, const std::string& key) {
    const std::string version = std::to_string(++last_version_);
    const std::string fields = R"({"p":{"S":"sensor"},"k":{"S":")" + key + R"("})";
    Request put{"PutItem", R"({"TableName":"Series","Item":)" + fields + R"(,"v":{"N":")" + version + R"("}}})"};
    std::ranges::copy(version, put.id.begin());
    const auto written = host.ask(put, 20 * kSecond).result;
    if (!written || !written->ok()) return violated("the put of " + key + " fails");
    versions_.acknowledged(key, version);
    const auto read = host.ask({"GetItem", R"({"TableName":"Series","Key":)" + fields + "}}"}, 20 * kSecond).result;
    const auto item = read && read->ok() ? std::get<api::ItemAnswer>(**read).item : nullptr;
    if (!item || text_of(*item, "v") != version) violated("a read of " + key + " misses the write that its node acknowledged");
  }

  Meter meter_;
  double cores_ = 0;
  int splits_ = 0;
  uint64_t last_version_ = 0;
  Versions versions_;
};

TEST(LoadSimulation, ABusyCollectionSpreadsAndComesToRest) {
  for_each_seed(simulation::Seeds::of_environment(1), [](uint64_t seed) { LoadRun(seed).spread(); });
}

}  // namespace
}  // namespace stator::simulated
