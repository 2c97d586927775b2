// The member's turns, between signals.
#include "cli/streams/stream_consume.h"

#include <pthread.h>

#include <chrono>
#include <csignal>
#include <cstdio>

#include "cli/client/server.h"
#include "cli/options/consumer_flags.h"
#include "cli/server_names.h"
#include "cli/streams/stream_groups.h"
#include "consumers/member.h"
#include "model/outside_text.h"
#include "os/mutex.h"
#include "server/output/terminal.h"

namespace stator::cli {

int consume_stream(const StreamCommand& command, const Server& server, std::chrono::system_clock::time_point started) {
  sigset_t signals;
  sigemptyset(&signals);
  for (const int one : {SIGINT, SIGTERM, SIGUSR1}) sigaddset(&signals, one);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);  // threads inherit it; they are waited for below
  const double now = std::chrono::duration<double>(started.time_since_epoch()).count();
  if (!read_start(command.from, now)) {
    std::fprintf(stderr, "stator: from: '%s' is not latest, trim_horizon, snapshot or a time\n", command.from.c_str());
    return 1;
  }
  ServiceClient probe(server, Retries::kAlways);
  if (const auto answer = probe.call_once("DescribeEndpoints", "{}", std::chrono::seconds(2)); !answer) {
    print_error(answer.error() + "; trying again");
    const auto again = probe.call("DescribeEndpoints", "{}");
    if (!again.ok() && again.error().status == 0) return print_error(again.error().message);
  }
  const auto start = read_start(command.from, now - probe.measure_clock_lead());
  const bool from_snapshot = is_snapshot_start(command.from);
  os::Mutex printing;  // orders the writes to standard output
  consumers::MemberServices services;
  services.connect = [&server](std::stop_token stop) {
    return std::make_unique<ServiceClient>(server, Retries::kAlways, std::move(stop));
  };
  services.wake = [thread = pthread_self()] { pthread_kill(thread, SIGUSR1); };
  services.warn = [](const std::string& text) { print_error(model::unmarked(text)); };
  services.print = [&printing](const std::string& text) {
    const os::MutexLock lock(printing);
    std::fwrite(text.data(), 1, text.size(), stdout);
    std::fflush(stdout);
  };
  // An existing group may be past its snapshot, and then needs no right to Scan.
  if (from_snapshot) {
    consumers::GroupTable rows(std::make_unique<ServiceClient>(server), command.table + "/" + command.group);
    const auto group = rows.read();
    const auto refusal = group.ok() && group->has_start ? std::nullopt : snapshot_refusal(probe, command.table);
    if (refusal) return print_error(*refusal);
  }
  consumers::Member member({command.table, command.group, command.group, command.consumer, 0, from_snapshot}, *start,
                           std::move(services));
  if (auto begun = member.begin(); !begun.ok()) {
    return print_error(begun.error());
  }
  if (command.from_given && !member.created_group())
    print_error("the group " + command.group +
                " exists, so it continues from its position and --from is ignored; `stator stream groups rewind` moves it");
  while (true) {
    member.work();
    if (member.group_deleted()) {
      print_error("the group " + command.group + " has been deleted, so this member ends");
      break;
    }
    const auto pause_ms = member.pause().count();
    const timespec time{pause_ms / 1'000, pause_ms % 1'000 * 1'000'000};
    const int signal = sigtimedwait(&signals, nullptr, &time);
    if (signal == SIGINT || signal == SIGTERM) break;
  }
  // The batches under way end; who does not want to wait asks again.
  sigdelset(&signals, SIGUSR1);
  pthread_sigmask(SIG_UNBLOCK, &signals, nullptr);
  member.leave();
  return 0;
}

}  // namespace stator::cli
