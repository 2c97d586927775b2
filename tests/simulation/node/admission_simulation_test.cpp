// Goal: an overloaded node serves single items and other tables first, refuses early what it cannot serve, and drops what nobody
// waits for. Traces show where the time went. Computing takes no simulated time, so the load consists of Scans that sleep.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <bit>
#include <memory>
#include <string>
#include <vector>

#include "api/operations/items/scan.h"
#include "tests/simulation/node/run.h"
#include "tests/simulation/node/seed_loop.h"

namespace stator::simulated {
namespace {

constexpr Nanos kSlowPageTime = 50 * kMillisecond;

class SlowScan final : public api::PageOperation {
 public:
  std::string_view name() const override { return api::kScan.name(); }
  const api::Shape& input() const override { return api::kScan.input(); }
  bool consistent(const api::Request& request) const override { return api::kScan.consistent(request); }
  bool forward(const api::Request& request) const override { return api::kScan.forward(request); }
  api::Result<model::KeyRange> range(const model::Table& table, const api::Request& request) const override {
    return api::kScan.range(table, request);
  }
  api::Result<const model::GlobalIndex*> global_index(const model::Table& table, const api::Request& request) const override {
    return api::kScan.global_index(table, request);
  }
  api::Result<api::PageAnswer> evaluate(const model::Table& table, const api::ItemView& items, const api::Request& request,
                                        const model::KeyRange& range, const api::PageProgress& before) const override {
    sleep(kSlowPageTime);
    return api::kScan.evaluate(table, items, request, range, before);
  }
  void merge(api::PageAnswer& page, api::PageAnswer next) const override { api::kScan.merge(page, std::move(next)); }
  void write_answer(const api::Request& request, const api::Answer& answer, api::json::Writer& out) const override {
    api::kScan.write_answer(request, answer, out);
  }

 protected:
  api::Result<std::shared_ptr<api::Request>> read(const api::json::Value& /*body*/) const override {
    return api::internal_error("Scan parses its requests");
  }
};
const SlowScan kSlowScan;

class AdmissionRun final : public Run {
 public:
  explicit AdmissionRun(uint64_t seed) : Run(seed) {
    open();
    cluster_.begin(3, HostOptions{});
    Client client(cluster_, report_.clients, 1);
    for (const std::string table : {"Heavy", "Small"}) {
      const std::string definition = R"({"TableName":")" + table + R"(","BillingMode":"PAY_PER_REQUEST",
        "KeySchema":[{"AttributeName":"k","KeyType":"HASH"}],"AttributeDefinitions":[{"AttributeName":"k","AttributeType":"S"}]})";
      require(client.call("CreateTable", definition).ok(), "the table cannot be created");
    }
    sleep(10 * kSecond);  // until the leaderships are balanced
    // A node's first default read goes to the leader, but the scenarios load each node's own readers.
    for (const auto& host : cluster_.hosts()) {
      for (const std::string table : {"Heavy", "Small"})
        require_within(*host, {"Scan", R"({"TableName":")" + table + R"("})"}, kSecond);
    }
  }

  void pass_scans() {
    Calls scans;
    for (const auto& host : cluster_.hosts()) start_scans(*host, 48, scans);
    for (const auto& host : cluster_.hosts()) {
      require_within(*host, {"PutItem", put()}, kSlowPageTime);
      require_within(*host, {"GetItem", R"({"TableName":"Small","Key":{"k":{"S":"a"}},"ConsistentRead":true})"}, kSlowPageTime);
      require_within(*host, {"Scan", R"({"TableName":"Small"})"}, 3 * kSlowPageTime);
    }
    require(count(scans, Reason::kNone) == scans.size(), "a Scan has starved");
  }

  void abandon_reads() {
    Calls scans;
    start_scans(*cluster_.any(), 48, scans);
    for (const auto& scan : scans) scan->trace->set_client_closed();
    require(count(scans, Reason::kAbandoned) >= 25, "pages were read after their clients had left");
    require(scans.front()->ok, "a client that had only finished sending was not served");
  }

  void abandon_forwarded_reads() {
    const std::string consistent = R"({"TableName":"Heavy","ConsistentRead":true})";
    Calls abandoned;
    Calls wanted;
    for (const auto& host : cluster_.hosts()) start_scans(*host, 48, wanted);
    sleep(kSlowPageTime);
    for (const auto& host : cluster_.hosts()) {
      abandoned.push_back(start(*host, "Scan", consistent));
      abandoned.back()->trace->set_client_closed();
      wanted.push_back(start(*host, "Scan", consistent));
    }
    sleep(1200 * kMillisecond);
    for (const auto& host : cluster_.hosts()) wanted.push_back(start(*host, "Scan", consistent));
    require(count(abandoned, Reason::kAbandoned) == abandoned.size(), "the leader read a page whose client had left");
    require(count(wanted, Reason::kNone) == wanted.size(), "a page was dropped although its client waited");
  }

  void expire() {
    Calls calls;
    start_scans(*cluster_.any(), 200, calls);
    require(count(calls, Reason::kExpired) >= 95, "pages were read after their deadlines");
    require_message(calls, Reason::kExpired, "timed out before its turn came");
    calls.clear();
    for (const auto& host : cluster_.hosts()) calls.push_back(start(*host, "PutItem", put(), 0));
    require(count(calls, Reason::kNone) == 0 && count(calls, Reason::kExpired) == 1, "the leader did not drop an expired write");
  }

  void exceed_capacity() {
    Calls scans;
    Host& host = *cluster_.any();
    for (int i = 0; i < 600; ++i) {
      start_scans(host, 1, scans);
      sleep(kSlowPageTime / 5);
    }
    const size_t served = count(scans, Reason::kNone);
    require(served >= 120, "the node served less than its capacity");
    require(served + count(scans, Reason::kOverloaded) == scans.size(), "requests timed out instead of being refused");
    require_message(scans, Reason::kOverloaded, "The node is overloaded");
  }

  // With one fast disk, the leader either waits for its own slow disk or, if it has the fast one, for the others.
  void trace_slow_disks() {
    std::array<size_t, model::kRequestPhases> longest{};
    for (const auto& fast : cluster_.hosts()) {
      for (const auto& host : cluster_.hosts()) host->disk.set_sync_max(host == fast ? kUsualSyncMax : 60 * kMillisecond);
      for (const auto& host : cluster_.hosts()) {
        const auto call = start(*host, "PutItem", put());
        require(count({call}, Reason::kNone) == 1, "a put has failed");
        ++longest[static_cast<size_t>(std::ranges::max_element(call->times.micros) - call->times.micros.begin())];
        sleep(200 * kMillisecond);
      }
    }
    require(longest == decltype(longest){0, 0, 3, 6, 0}, "the longest phases were " + ::testing::PrintToString(longest));
  }

 private:
  using Reason = model::ShedReason;
  struct Call {
    std::shared_ptr<os::RequestTrace> trace = std::make_shared<os::RequestTrace>(os::WorkClock::now());
    model::RequestTimes times;
    std::string message;
    bool done = false;
    bool ok = false;
  };
  using Calls = std::vector<std::shared_ptr<Call>>;

  static void require(bool condition, const std::string& otherwise) {
    if (!condition) throw simulation::Violation(otherwise);
  }
  static std::string put() { return R"({"TableName":"Small","Item":{"k":{"S":")" + std::to_string(draw(UINT64_MAX)) + R"("}}})"; }
  static std::array<uint8_t, 16> new_id() {
    return std::bit_cast<std::array<uint8_t, 16>>(std::array{draw(UINT64_MAX), draw(UINT64_MAX)});
  }

  // The troubleshooting page quotes these messages.
  static void require_message(const Calls& calls, Reason reason, const std::string& text) {
    const auto matches = [&](const auto& call) {
      return call->times.shed == reason && call->message.find(text) != std::string::npos;
    };
    require(std::ranges::any_of(calls, matches), "no response said: " + text);
  }

  static void require_within(Host& host, Request request, Nanos timeout) {
    request.id = new_id();
    const Host::Attempt attempt = host.ask(request, timeout);
    require(attempt.result && attempt.result->ok(), std::string(request.operation) + " waited behind the pages of another table");
  }

  static std::shared_ptr<Call> start(Host& host, std::string_view operation, const std::string& json,
                                     Nanos timeout = 5 * kSecond) {
    const On on(host.machine);
    api::json::Parser parser;
    const auto request = std::const_pointer_cast<api::Request>(*operation_named(operation)->parse(*parser.parse(json)));
    if (operation == "Scan") request->operation = &kSlowScan;
    auto call = std::make_shared<Call>();
    net::CallContext context;
    context.request_id = new_id();
    context.deadline = os::WorkClock::now() + std::chrono::nanoseconds(timeout);
    context.body = std::make_shared<const std::string>(json);
    context.trace = call->trace;
    host.node().execute(request, context, [call](const api::Result<api::Answer>& result) {
      call->times = call->trace->times(os::WorkClock::now());
      call->ok = result.ok();
      if (!result.ok()) call->message = result.error().message;
      call->done = true;
    });
    return call;
  }

  static void start_scans(Host& host, int scans, Calls& calls) {
    for (int i = 0; i < scans; ++i) calls.push_back(start(host, "Scan", R"({"TableName":"Heavy"})"));
  }

  // Waits for all calls. kNone counts those that have succeeded.
  static size_t count(const Calls& calls, Reason reason) {
    require(eventually([&] { return std::ranges::all_of(calls, &Call::done); }, 60 * kSecond), "a request got no response");
    const auto matches = [reason](const auto& call) {
      return call->times.shed == reason && call->ok == (reason == Reason::kNone);
    };
    return static_cast<size_t>(std::ranges::count_if(calls, matches));
  }
};

void run_admission(void (AdmissionRun::*scenario)()) {
  for_each_seed(simulation::Seeds::of_environment(4), [scenario](uint64_t seed) { (AdmissionRun(seed).*scenario)(); });
}

TEST(AdmissionSimulation, OtherWorkPassesScans) { run_admission(&AdmissionRun::pass_scans); }
TEST(AdmissionSimulation, DropsReadsWhoseClientsHaveLeft) { run_admission(&AdmissionRun::abandon_reads); }
TEST(AdmissionSimulation, DropsForwardedReadsToo) { run_admission(&AdmissionRun::abandon_forwarded_reads); }
TEST(AdmissionSimulation, DropsExpiredWork) { run_admission(&AdmissionRun::expire); }
TEST(AdmissionSimulation, RefusesEarlyAtFiveTimesTheCapacity) { run_admission(&AdmissionRun::exceed_capacity); }
TEST(AdmissionSimulation, TracesTellDiskFromReplication) { run_admission(&AdmissionRun::trace_slow_disks); }

}  // namespace
}  // namespace stator::simulated
