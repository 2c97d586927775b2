// Asks, and asks again.
#include "cli/cluster/remote/cluster_administer.h"

#include <cstdio>

#include "cli/cluster/remote/progress_printer.h"
#include "cli/server_names.h"
#include "model/assert.h"
#include "server/output/terminal.h"
#include "server/remote/link_init_transport.h"

namespace stator::cli {
namespace {

using Clock = std::chrono::steady_clock;
using State = cluster::AdministerState;

constexpr auto kCallTimeout = std::chrono::milliseconds(3'000);
constexpr auto kAskAgain = std::chrono::milliseconds(200);
constexpr auto kPatienceToBegin = std::chrono::seconds(30);
constexpr auto kPatienceUnderWay = std::chrono::minutes(30);  // without any progress

}  // namespace

int administer(const Launcher& launcher, const std::vector<net::LinkAddress>& peers,
               const cluster::AdministerRequest& request, const std::string& done_text) {
  STATOR_ASSERT(!peers.empty(), "somebody has to be asked");
  auto transport = LinkInitTransport::start(kCallTimeout, launcher.version, launcher.link);
  if (!transport) return fail(transport.error());
  ProgressPrinter printer;
  bool begun = false;
  auto progress = Clock::now();
  for (size_t turn = 0;;) {
    const net::LinkAddress& peer = peers[turn % peers.size()];
    cluster::AdministerRequest asked = request;
    asked.follows = begun;
    auto reply = (*transport)->administer(peer, asked);
    std::string text = reply ? reply->text : net::to_string(peer) + " does not answer: " + reply.error();
    const State state = reply ? reply->state : State::kAgain;
    if (state == State::kRefused || (!begun && (*transport)->refused_for_key() >= peers.size())) return fail(text);
    if (state == State::kDone) {
      std::printf("%s\n", printable(done_text.empty() ? text : done_text).c_str());
      std::fflush(stdout);
      return 0;
    }
    begun |= state == State::kUnderWay;
    if (state == State::kAgain) ++turn;
    const bool changed = (state == State::kUnderWay || !begun) && printer.show(text);
    if (changed && state == State::kUnderWay) progress = Clock::now();
    if (Clock::now() - progress > (begun ? Clock::duration(kPatienceUnderWay) : Clock::duration(kPatienceToBegin)))
      return fail(begun ? "no progress for a long time; last: " + text + "; the cluster continues by itself" : text);
    if (stop_signal_came(kAskAgain)) {
      say(begun ? "interrupted: the cluster continues by itself; run the command again to see its progress" : "interrupted");
      return kInterrupted;
    }
  }
}

model::Result<cluster::AdministerReply, std::string> ask(const Launcher& launcher, const std::vector<net::LinkAddress>& peers,
                                                         const cluster::AdministerRequest& request) {
  auto transport = LinkInitTransport::start(kCallTimeout, launcher.version, launcher.link);
  if (!transport) return model::Failure(transport.error());
  const auto deadline = Clock::now() + kPatienceToBegin;
  for (size_t turn = 0;; ++turn) {
    auto reply = (*transport)->administer(peers[turn % peers.size()], request);
    if (reply && reply->state == State::kRefused) return model::Failure(reply->text);
    if (reply && reply->state != State::kAgain) return std::move(*reply);
    if (Clock::now() > deadline || (*transport)->refused_for_key() >= peers.size())
      return model::Failure(reply ? reply->text : "no node answers: " + reply.error());
    if (stop_signal_came(kAskAgain)) return model::Failure(std::string("interrupted"));
  }
}

}  // namespace stator::cli
