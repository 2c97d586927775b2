// What goes wrong. Two threads draw from two lists, so that faults of both kinds overlap: what happens to a machine, and what
// happens around machines. A new action of operators or of the cluster itself (a split, say) is one more line in a list.
//
// Nothing here may destroy what the cluster cannot replace: a folder is lost only while all replicas are there.
#include <algorithm>
#include <thread>

#include "tests/simulation/node/run.h"
#include "tests/simulation/seeds.h"

namespace stator::simulated {

void Run::happen_to_machines() {
  happen({{"kill", 20, &Run::kill_one},
          {"power cut", 12, &Run::cut_power},
          {"power cut of all", 3, &Run::cut_power_of_all},
          {"power cut of all after moves", 6, &Run::cut_power_after_moves},
          {"crash at a disk operation", 10, &Run::stop_at_an_operation},
          {"orderly restart", 8, &Run::restart_orderly},
          {"pause", 15, &Run::pause_one},
          {"folder lost", 8, &Run::lose_a_folder},
          {"node lost", 6, &Run::lose_a_node},
          {"node added", 6, &Run::add_a_node},
          {"node taken out", 6, &Run::take_a_node_out},
          {"two nodes exchanged", 5, &Run::exchange_two_nodes}},
         50 * kSecond);
}

void Run::happen_around_them() {
  happen({{"split", 12, &Run::split_a_table},
          {"cut off", 15, &Run::cut_off},
          {"one-way cut", 12, &Run::cut_one_way},
          {"deaf for moments", 8, &Run::deafen_for_moments},
          {"cut between two", 12, &Run::cut_between_two},
          {"cut in halves", 6, &Run::cut_in_halves},
          {"bad weather", 10, &Run::bad_weather},
          {"slow disk", 10, &Run::slow_disk},
          {"clock set", 8, &Run::set_a_clock}},
         60 * kSecond);
}

void Run::happen(const std::vector<Fault>& faults, Nanos pause_max, std::optional<uint64_t> first) {
  uint32_t weights = 0;
  for (const Fault& fault : faults) weights += fault.weight;
  try {
    while (faulty_ && working_) {
      rest(draw_between(kSecond, pause_max), calm_fault_pace_, faulty_);
      if (!faulty_ || !working_) return;
      uint64_t dice = draw(weights);
      const Fault* fault = faults.data();
      while (dice >= fault->weight) dice -= fault++->weight;
      if (const auto chosen = std::exchange(first, std::nullopt)) fault = &faults[*chosen % faults.size()];
      const uint64_t number = ++report_.faults;
      if (only_ && std::find(only_->begin(), only_->end(), number) == only_->end()) continue;
      ++report_.probes[std::string("fault: ") + fault->name];
      fault->happen(*this);
    }
  } catch (const simulation::Violation& violation) {
    violated(violation.what());
  }
}

Host* Run::victim() { return cluster_.any(); }

// Mostly short, sometimes long enough for others to take over, and for more.
Nanos Run::outage() { return chance(600) ? draw_between(10 * kMillisecond, 3 * kSecond) : draw_between(kSecond, 25 * kSecond); }

void Run::restart(Host& host, model::NodeId as) { cluster_.start(host, as); }

// --- machines

void Run::kill_one() {
  Host* host = victim();
  if (!host) return;
  host->kill(false);
  sleep(outage());
  restart(*host);
}

void Run::cut_power() {
  Host* host = victim();
  if (!host) return;
  host->kill(true);
  sleep(outage());
  restart(*host);
}

void Run::cut_power_of_all() { cut_power_and_restart(kSecond, false); }

// The machines come back one after the other, up to `apart` between two. `unevenly`: some lose all that was not synced, and others
// nothing.
void Run::cut_power_and_restart(Nanos apart, bool unevenly) {
  std::vector<Host*> down;
  for (const auto& host : cluster_.hosts()) {
    if (!host->runs()) continue;
    std::optional<storage::CrashKind> lost;
    if (unevenly) lost = chance(500) ? storage::CrashKind::kDropAll : storage::CrashKind::kProcess;
    host->kill(true, lost);
    down.push_back(host.get());
  }
  sleep(outage());
  for (Host* host : down) {
    sleep(draw_between(0, apart));
    restart(*host);
  }
}

// Nodes begin with a state of group 0 that may be older than the moves (storage/items/applier.h: a sync each 65 s). Partitions
// may have their majority before group 0 has one.
void Run::cut_power_after_moves() {
  switch (draw(3)) {
    case 0:
      add_a_node();
      break;
    case 1:
      take_a_node_out();
      break;
    default:
      exchange_two_nodes();
  }
  sleep(draw_between(0, 65 * kSecond));
  cut_power_and_restart(chance(500) ? 20 * kSecond : kSecond, true);
}

// The process ends at whatever it does with its disk then; in a start, mostly, where it was killed before.
void Run::stop_at_an_operation() {
  Host* host = victim();
  if (!host) return;
  host->disk.plan({.die_at = 1 + draw(400)});
  eventually([&] { return host->store_failed(); }, 20 * kSecond);
  host->kill(chance(500));
  sleep(outage());
  restart(*host);
}

void Run::restart_orderly() {
  Host* host = victim();
  if (!host) return;
  host->stop(true);
  sleep(draw_between(100 * kMillisecond, 3 * kSecond));
  restart(*host);
}

void Run::pause_one() {
  Host* host = victim();
  if (!host) return;
  host->machine.stands_until = now() + outage();
  while (now() < host->machine.stands_until) sleep(host->machine.stands_until - now());
}

// The node comes back under its number, with nothing. Sometimes it is the only one that another can reach meanwhile: what both
// have forgotten or not heard of must not make a majority.
void Run::lose_a_folder() {
  Host* host = victim();
  if (!host || !cluster_.spares_one()) return;
  const model::NodeId node = cluster_.node_of(*host);
  if (!node || !host->runs()) return;
  Host* const other = chance(400) ? victim() : nullptr;
  const bool lonely = other && other != host;
  if (lonely) {
    Network::get().forbid_tunnels();
    cluster_.deafen(*other, host);
    cluster_.silence(*other, host);
    sleep(draw_between(0, kSecond));
  }
  host->kill(chance(500));
  host->wipe();
  sleep(outage());
  restart(*host, node);
  if (lonely) {
    sleep(outage());
    Network::get().heal();
  }
  eventually([&] { return cluster_.whole() || !working_; }, 90 * kSecond);
}

// Its machine burns. Others take its replicas over, and an operator strikes it off.
void Run::lose_a_node() {
  Host* host = victim();
  if (!host || !cluster_.spares_one()) return;
  const model::NodeId node = cluster_.node_of(*host);
  if (!node || !host->runs()) return;
  host->kill(true);
  host->member = false;
  if (chance(500)) sleep(draw_between(kSecond, 60 * kSecond));
  cluster_.add(host->zone);
  strike_off(*host, node);
  eventually([&] { return cluster_.whole() || !working_; }, 90 * kSecond);
}

// Of a node that is lost. Refused until a new one is in.
void Run::strike_off(Host& host, model::NodeId node) {
  if (!eventually([&] { return !working_ || cluster_.decommission(host, node, 60 * kSecond); }, 180 * kSecond))
    violated(host.machine.name + " was lost, and its number cannot be struck off:" + describe());
}

void Run::add_a_node() {
  if (cluster_.members() < members_max_) cluster_.add();
}

void Run::take_a_node_out() {
  Host* host = victim();
  if (!host) return;
  const model::NodeId node = cluster_.node_of(*host);
  if (node) cluster_.decommission(*host, node, 90 * kSecond);
}

// New machines, whose disks are slow at first, come for two old ones: one is taken out, and so is the other, or it burns meanwhile.
void Run::exchange_two_nodes() {
  Host* one = victim();
  Host* other = victim();
  if (!one || one == other || cluster_.members() + 2 > members_max_) return;
  const model::NodeId node = cluster_.node_of(*one), other_node = cluster_.node_of(*other);
  if (!node || !other_node) return;
  Host* const come[] = {&cluster_.add(one->zone), &cluster_.add(other->zone)};
  const auto are_in = [&] { return std::ranges::all_of(come, [&](Host* host) { return bool(cluster_.node_of(*host)); }); };
  if (!eventually([&] { return !working_ || are_in(); }, 120 * kSecond) || !working_ || !one->runs() || !other->runs()) return;
  const bool burns = cluster_.spares_one() && chance(500);
  for (Host* host : come) host->disk.set_sync_max(draw_between(kSecond, 20 * kSecond));
  std::thread leaves([&] { cluster_.decommission(*one, node, 120 * kSecond); });
  if (burns) {
    sleep(draw_between(0, 20 * kSecond));
    other->kill(true);
    other->member = false;
    sleep(draw_between(0, 20 * kSecond));
  }
  std::thread leaves_too([&] {
    if (burns) return strike_off(*other, other_node);
    cluster_.decommission(*other, other_node, 120 * kSecond);
  });
  sleep(draw_between(5 * kSecond, 20 * kSecond));
  for (Host* host : come) host->disk.set_sync_max(kUsualSyncMax);
  leaves.join();
  leaves_too.join();
}

// --- around them

// Partitions are never merged: more of them would only make a run slower.
void Run::split_a_table() {
  constexpr const char* kTables[] = {"Tab",  "Bank",    "People",    "People/groups", "Passing",
                                     "Idle", "Batches", "OwnWrites", "Shared0",       "Shared2"};
  const auto partitions = static_cast<uint32_t>(2 + draw(3));
  cluster_.split(kTables[draw(std::size(kTables))], partitions, draw_between(kSecond, 40 * kSecond));
}

void Run::cut_off() {
  Host* one = victim();
  if (!one) return;
  cluster_.deafen(*one);
  cluster_.silence(*one);
  sleep(outage());
  Network::get().heal();
}

// It can only speak, or only hear.
void Run::cut_one_way() {
  Host* one = victim();
  if (!one) return;
  chance(500) ? cluster_.deafen(*one) : cluster_.silence(*one);
  sleep(outage());
  Network::get().heal();
}

// It hears nobody for so short that no connection is lost: what it leads steps down, and nobody is told. At worst its followers
// have just gone to rest, since the idle table's group was woken by a read.
void Run::deafen_for_moments() {
  Client client(cluster_, report_.clients, 0);
  for (const Nanos until = now() + draw_between(5 * kSecond, 40 * kSecond); now() < until && working_;) {
    (void)client.call("GetItem", R"({"TableName":"Idle","Key":{"k":{"S":"i0"}},"ConsistentRead":true})", kSecond);
    sleep(50 * kMillisecond);
    Host* one = victim();
    if (!one) return;
    cluster_.deafen(*one);
    sleep(draw_between(1'100 * kMillisecond, 1'400 * kMillisecond));
    Network::get().heal();
    sleep(draw_between(100 * kMillisecond, 4 * kSecond));
  }
}

void Run::cut_between_two() {
  Host* one = victim();
  Host* other = victim();
  if (!one || one == other) return;
  if (chance(300)) Network::get().forbid_tunnels();
  if (chance(250)) {
    Network::get().lose_packets(one->machine, other->machine, 50 + draw(600));
  } else {
    Network::get().cut(one->machine, other->machine);
    if (chance(700)) Network::get().cut(other->machine, one->machine);
  }
  sleep(outage());
  Network::get().heal();
}

void Run::cut_in_halves() {
  const uint64_t half = draw(UINT64_MAX);
  for (const auto& one : cluster_.hosts()) {
    for (const auto& other : cluster_.hosts()) {
      if ((half >> one->number & 1) != (half >> other->number & 1)) Network::get().cut(one->machine, other->machine);
    }
  }
  sleep(outage());
  Network::get().heal();
}

void Run::bad_weather() {
  Network::Weather weather;
  weather.delay_max = draw_between(kMillisecond, 60 * kMillisecond);
  weather.lost = draw(40);
  Network::get().set_weather(weather);
  sleep(draw_between(kSecond, 30 * kSecond));
  Network::get().heal();
}

void Run::slow_disk() {
  Host* host = victim();
  if (!host) return;
  host->disk.set_sync_max(draw_between(5 * kMillisecond, chance(200) ? 3 * kSecond : 200 * kMillisecond));
  sleep(draw_between(kSecond, 20 * kSecond));
  host->disk.set_sync_max(kUsualSyncMax);
}

void Run::set_a_clock() {
  Host* host = victim();
  if (!host) return;
  host->machine.wall_clock_ahead = draw_between(-20 * kSecond, 20 * kSecond) / (chance(500) ? 1 : 50);
  sleep(draw_between(kSecond, 40 * kSecond));
  host->machine.wall_clock_ahead = 0;
}

}  // namespace stator::simulated
