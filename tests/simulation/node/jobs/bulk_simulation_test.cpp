// Goal: bulk puts apply, count and report each line once under faults (docs/internals/bulk_puts.md). The variables are those of
// job_simulation_test.cpp.
#include <gtest/gtest.h>

#include <cstdio>
#include <thread>

#include "tests/simulation/node/jobs/bulk_puts.h"
#include "tests/simulation/seeds.h"

namespace stator::simulated::jobs {
namespace {

constexpr uint64_t kBulkRunsDefault = 8;

class BulkRun final : public Run {
 public:
  explicit BulkRun(uint64_t seed) : Run(seed), world_(cluster_, report_.probes, working_), puts_(world_, seed) {}
  ~BulkRun() override { cluster_.end(); }  // before the world, which the nodes use

  Report run_bulk_puts() {
    open([this](std::string_view line) {
      if (line.find("Another attempt has gone on") != std::string_view::npos) ++report_.probes["bulk put: step refused"];
    });
    HostOptions options = world_.host_options();
    options.partitions_per_table = chance(500) ? 3 : 1;
    cluster_.begin(3, std::move(options));
    // Reports are stored between a window and its step, which is where faults matter most.
    world_.bucket.stored = [this](const std::string& name) {
      if (!stored_.insert(name).second && name.ends_with(".gz")) ++report_.probes["bulk put: window repeated"];
      sleep(draw_between(0, kSecond));
    };
    bool goes_on = true;
    std::thread client([&] { work(puts_, 1, goes_on); });
    try {
      suffer_for(draw_between(20 * kSecond, 50 * kSecond));
      stop_all(chance(500) ? kSecond : 3600 * kSecond);
      suffer_for(draw_between(20 * kSecond, 50 * kSecond));
      heal();
    } catch (const simulation::Violation& violation) {
      violated(violation.what());
    }
    goes_on = false;
    client.join();
    check();
    return close();
  }

 private:
  void suffer_for(Nanos duration) {
    const auto trouble = [this](Run&) {
      world_.bucket.trouble = chance(500) ? Store::Trouble::kFailing : Store::Trouble::kHanging;
      sleep(draw_between(kSecond, 8 * kSecond));
      world_.bucket.trouble = Store::Trouble::kNone;
    };
    const auto split = [this](Run&) { cluster_.split(puts_.table(), 2 + static_cast<uint32_t>(draw(4)), 5 * kSecond); };
    faulty_ = true;
    std::thread machines([this] {
      happen({{"kill", 2, &BulkRun::kill_one}, {"power cut", 2, &BulkRun::cut_power}, {"pause", 3, &BulkRun::pause_one}},
             12 * kSecond);
    });
    std::thread network([&] {
      happen({{"cut off", 2, &BulkRun::cut_off}, {"one-way cut", 2, &BulkRun::cut_one_way}, {"bucket", 2, trouble}},
             25 * kSecond);
    });
    std::thread splits([&] { happen({{"split", 1, split}}, 15 * kSecond); });
    rest(duration, 1, working_);
    faulty_ = false;
    for (std::thread* thread : {&machines, &network, &splits}) thread->join();
  }

  // No request id is remembered for an hour.
  void stop_all(Nanos duration) {
    for (const auto& host : cluster_.hosts()) {
      if (host->runs()) host->kill(true);
    }
    for (Nanos passed = 0; passed < duration; passed += kSecond) {
      sleep(kSecond);
      world_.stopped += kSecond;
    }
    for (const auto& host : cluster_.hosts()) restart(*host);
  }

  World world_;
  BulkPuts puts_;
  std::set<std::string> stored_;
};

TEST(BulkSimulation, EachLineHappensOnce) {
  const auto [first, runs] = simulation::Seeds::of_environment(kBulkRunsDefault);
  simulation::ReplayCommand replay("simulation_node", "BulkSimulation.EachLineHappensOnce");
  Probes all;
  for (uint64_t seed = first; seed < first + runs; ++seed) {
    const char* command = replay.set(seed);
    try {
      const Report report = BulkRun(seed).run_bulk_puts();
      for (const auto& [name, count] : report.probes) all[name] += count;
    } catch (const simulation::Violation& violation) {
      FAIL() << "seed " << seed << ": " << violation.what() << "\n" << command;
    }
  }
  for (const auto& [name, count] : all) std::printf("%8llu  %s\n", static_cast<unsigned long long>(count), name.c_str());
  if (runs < kBulkRunsDefault) return;
  for (const char* probe : {"complete", "RequestCancelled", "ObjectModifiedInS3DuringImport", "DynamoDBResourceNotFoundException",
                            "window repeated", "item overwritten", "condition failed"})
    EXPECT_NE(all[std::string("bulk put: ") + probe], 0U) << probe;
}

}  // namespace
}  // namespace stator::simulated::jobs
