// Threads that come and go with the triggers and destinations.
#include "consumers/trigger_runner.h"

#include <pthread.h>

#include <algorithm>
#include <atomic>
#include <set>
#include <utility>

#include "api/regions/region_records.h"
#include "client/node_api.h"
#include "consumers/group_health.h"
#include "monitoring/log.h"
#include "os/mutex.h"
#include "os/random.h"
#include "os/wall_clock.h"

namespace stator::consumers {
namespace {

using std::chrono::steady_clock;

constexpr std::chrono::milliseconds kLook{1'000};
constexpr std::chrono::seconds kTriggerStartsWithin{5};

// Adds what the rows do not say. A trigger that cannot even write its rows has to be measured too, or it would pass for healthy.
void complete_trigger_health(ClusterApi& api, const api::Trigger& trigger, std::chrono::system_clock::time_point now,
                             std::vector<GroupHealth>& groups) {
  const std::string name = group_name(trigger);
  if (const auto known = std::ranges::find(groups, name, &GroupHealth::group); known != groups.end()) {
    known->timeout_seconds = static_cast<double>(trigger.timeout_s);
    known->paused = trigger.paused;
  } else if (now.time_since_epoch() > std::chrono::microseconds(trigger.created_micros) + kTriggerStartsWithin) {
    GroupRecord unstarted;
    unstarted.name = trigger.table + "/" + name;
    unstarted.start.time = start_seconds(trigger);
    groups.push_back(measure_group(api, unstarted));
    groups.back().paused = trigger.paused;
  }
}

// Any read of group 0 waits until this node has all acknowledged changes, and this is the cheapest.
bool await_current_metadata(ClusterApi& client) { return client.call("ListTables", R"({"Limit":1})").ok(); }

bool has_destination(const std::vector<std::string>& documents, const std::string& table_uuid, const std::string& group) {
  return std::ranges::any_of(documents, [&](const std::string& document) {
    const auto of = document.contains(table_uuid) ? api::decode_kinesis_destinations(document) : std::nullopt;
    return of && std::ranges::any_of(of->all, [&](const auto& one) { return kinesis_group_name(one) == group; });
  });
}

}  // namespace

// One group on this node.
class TriggerRunner::Running {
 public:
  Running(net::Dispatcher& node, net::AccessGuard* guard, Wanted wanted, std::stop_token abort)
      : title_(std::move(wanted.title)),
        group_(wanted.group.group),
        region_(std::move(wanted.region)),
        allowed_(wanted.allowed),
        is_deleted_(std::move(wanted.is_deleted)),
        unguarded_(node, abort),
        rights_(guard, node, std::move(wanted.subscription)),
        member_(std::move(wanted.group), wanted.start, services(rights_.reader(), wanted, std::move(abort))),
        thread_([this] {
          pthread_setname_np(pthread_self(), "trigger");  // the threads that it starts inherit the name
          run();
        }) {}
  ~Running() { thread_.join(); }

  const std::string& group() const { return group_; }
  // `gone`: the trigger is deleted, and what is known of its places with it.
  void stop(bool gone) {
    gone_ = gone;
    stop_.request_stop();
  }
  bool over() const { return over_; }
  bool allowed() const { return allowed_; }

 private:
  MemberServices services(net::Dispatcher& node, const Wanted& wanted, std::stop_token abort) {
    MemberServices services;
    services.streams = wanted.streams;
    services.is_current = wanted.is_current;
    services.may_scan = [this]() -> GroupTable::Done {
      if (auto why = rights_.scan_refusal()) return model::Failure(ServiceError{"AccessDeniedException", std::move(*why)});
      return {};
    };
    services.process = wanted.process;
    services.idle_members = wanted.idle_members;
    services.memory = std::make_shared<RecordMemory>(wanted.memory);
    services.connect = [this, &node](std::stop_token stop) {
      return std::make_unique<client::NodeApi>(node, std::move(stop), region_);
    };
    services.abort = std::move(abort);
    services.wake = [this] {
      const os::MutexLock lock(mutex_);
      woken_ = true;
      changed_.notify_all();
    };
    services.warn = [this](const std::string& text) { warn(": " + text); };
    return services;
  }

  // A member runs for a moment after its trigger was deleted, and in a reset finds its stream and its rows gone.
  void warn(const std::string& text) const {
    if (!is_deleted_()) spdlog::warn("{}{}", title_, text);
  }

  void run() {
    std::string last_warning;
    const auto warn_once = [&](const std::string& text) {
      if (std::exchange(last_warning, text) != text) warn(text);
    };
    bool joined = false;
    while (!stop_.stop_requested()) {
      if (!allowed_) {
        member_.watch(unguarded_);
      } else if (const auto refusal = rights_.refusal()) {
        if (std::exchange(joined, false)) member_.leave();
        warn_once(" is paused: " + *refusal);
        member_.watch(unguarded_);
      } else if (!joined) {
        const auto begun = member_.begin();
        joined = begun.ok();
        if (joined) last_warning.clear();
        if (!joined) warn_once(" waits: " + begun.error());
        if (!joined) member_.watch(unguarded_);  // its table may be gone, with streams that it owes
      }
      if (joined) member_.work();
      wait_for_next_beat(joined);
    }
    if (joined) member_.leave();
    if (gone_) member_.erase_group();
    over_ = true;
  }

  // Rights are checked more often than the group works.
  void wait_for_next_beat(bool running) {
    for (auto left = member_.pause(); left.count() > 0 && !stop_.stop_requested(); left -= kLook) {
      os::MutexLock lock(mutex_);
      changed_.wait_for(lock, stop_.get_token(), std::min(left, kLook), [this]() REQUIRES(mutex_) { return woken_; });
      if (std::exchange(woken_, false)) return;
      lock.unlock();
      if (running && rights_.refusal()) return;
    }
  }

  const std::string title_, group_, region_;
  const bool allowed_;
  const std::function<bool()> is_deleted_;
  client::NodeApi unguarded_;  // lists shards while the requester may not; it reads no records
  std::stop_source stop_;
  std::atomic<bool> gone_{false}, over_{false};
  os::Mutex mutex_;
  std::condition_variable_any changed_;
  bool woken_ GUARDED_BY(mutex_) = false;
  RequesterRights rights_;
  Member member_;
  std::thread thread_;
};

TriggerRunner::TriggerRunner(Services services) : services_(std::move(services)), process_(os::random<uint32_t>()) {}

TriggerRunner::~TriggerRunner() { stop(std::chrono::milliseconds(0)); }

void TriggerRunner::add_triggers(std::map<std::string, Wanted>& wanted) {
  // Triggers of earlier releases do not name their region.
  const auto tables = services_.guard != nullptr ? services_.guard->tables() : nullptr;
  const auto own = tables ? api::find_own_region(*tables) : std::nullopt;
  for (const std::string& document : services_.triggers()) {
    const auto stored = read_stored_trigger(document);
    if (!stored.ok()) {
      refusals_.insert("a stored trigger cannot be read: " + stored.error());
      continue;
    }
    const api::Trigger& trigger = *stored;
    auto group = group_of(trigger);
    auto why = group.ok() ? refusal(services_.rules, *group) : std::optional(group.error());
    if (!why && !trigger.header_names.empty()) {
      const auto headers = services_.headers(trigger);
      if (headers) group->consumer.recipient.headers.assign(headers->begin(), headers->end());
      if (!headers) why = "its headers cannot be opened: " + headers.error();
    }
    // An update replaces the member, and keeps the group. So does a reload of the master key that ends a refusal.
    const std::string name = group_name(trigger) + (why ? "/refused/" : "/") + document;
    if (why) refusals_.insert("trigger " + trigger.name + " does not run here: " + *why);
    if (!group.ok()) continue;
    group->consumer.recipient.environment = services_.rules.environment;
    group->consumer.recipient.post = services_.rules.post;
    wanted[name] = {std::move(*group), start_seconds(trigger), "trigger " + trigger.name};
    wanted[name].subscription = {trigger.requester, trigger.author, trigger.table};
    wanted[name].adoption_advice = api::trigger_adoption_advice(trigger.name);
    wanted[name].allowed = !why && !trigger.paused;
    wanted[name].is_current = [this, name = trigger.name, document](ClusterApi& client) {
      return await_current_metadata(client) && services_.trigger(name) == document;
    };
    wanted[name].is_deleted = [this, name = trigger.name, created = trigger.created_micros] {
      const auto now = read_stored_trigger(services_.trigger(name));
      return !now.ok() || now->created_micros != created;
    };
    wanted[name].region = own ? own->name : trigger.region;
  }
}

void TriggerRunner::add_destinations(std::map<std::string, Wanted>& wanted) {
  if (!services_.destinations) return;
  for (const std::string& document : services_.destinations()) {
    const auto of = api::decode_kinesis_destinations(document);
    if (!of) {
      refusals_.insert("the stored Kinesis destinations of a table cannot be read");
      continue;
    }
    for (const api::KinesisDestination& one : of->all) {
      if (!one.gets_changes()) continue;
      if (!services_.kinesis)
        refusals_.insert("the Kinesis destination of table " + of->table + " does not run here: set --kinesis-endpoint");
      GroupOptions group = kinesis_group(*of, one, services_.kinesis);
      const std::string name = group.group + "/" + one.precision + "/" + one.author + "/" + one.requester;
      const std::string title = group.shown;
      wanted[name] = {std::move(group), static_cast<double>(one.enabled.micros) / 1e6, title,
                      [of = *of, one](ClusterApi& client) { return kinesis_streams(client, of, one); }};
      wanted[name].subscription = {one.requester, one.author, of->table, of->uuid, one.stream};
      if (!of->deleted) wanted[name].adoption_advice = api::destination_adoption_advice(of->table);
      wanted[name].allowed = services_.kinesis != nullptr;
      // The first node that learns of a destination's end erases its rows. The others would write them again, and repeat a part
      // of the records, which leaves old versions as the last.
      wanted[name].is_deleted = [this, uuid = of->uuid, group = kinesis_group_name(one)] {
        return !has_destination(services_.destinations(), uuid, group);
      };
      wanted[name].is_current = [is_deleted = wanted[name].is_deleted](ClusterApi& client) {
        return await_current_metadata(client) && !is_deleted();
      };
    }
    if (!services_.leads()) continue;
    client::NodeApi api(services_.node, stop_.get_token());
    const auto lossy = advance(api, *of, services_.kinesis.get(), [this](const std::string& group) {
      return std::ranges::any_of(running_, [&](const auto& running) { return running.second->group() == group; });
    });
    for (const GroupHealth& group : lossy) group_metrics_.keep_gaps(group);
  }
}

void TriggerRunner::note_unadopted(const std::map<std::string, Wanted>& wanted) {
  using monitoring::ProblemKind;
  monitoring::Problems problems;
  for (const auto& [name, one] : wanted) {
    const api::Adoption adoption = adoption_of(services_.guard, one.subscription);
    if (adoption == api::Adoption::kNone || one.adoption_advice.empty()) continue;
    const ProblemKind kind = adoption == api::Adoption::kRequired ? ProblemKind::kTriggerFailing : ProblemKind::kWeakProtections;
    const std::string subject = group_subject(one.group.table, one.group.group);
    problems.push_back(monitoring::make_problem(kind, subject, subject + " " + api::adoption_state(adoption)));
    problems.back().advice = one.adoption_advice;
  }
  const os::MutexLock lock(mutex_);
  unadopted_ = std::move(problems);
}

monitoring::Problems TriggerRunner::problems() const {
  monitoring::Problems failing = group_metrics_.problems();
  const os::MutexLock lock(mutex_);
  monitoring::Problems all = unadopted_;
  // Of a paused group, the measurement knows only that nobody runs it.
  for (monitoring::Problem& problem : failing) {
    if (!has_problem(unadopted_, monitoring::ProblemKind::kTriggerFailing, problem.subject)) all.push_back(std::move(problem));
  }
  return all;
}

TriggerRunner::Status TriggerRunner::supervise() {
  std::map<std::string, Wanted> wanted;
  const std::set<std::string> logged = std::exchange(refusals_, {});
  add_triggers(wanted);
  add_destinations(wanted);
  note_unadopted(wanted);
  for (const std::string& line : refusals_) {
    if (!logged.contains(line)) spdlog::warn("{}", line);
  }
  std::set<std::string> groups;
  for (auto& [name, one] : wanted) {
    groups.insert(one.group.group);
    if (running_.contains(name)) continue;
    if (one.allowed) spdlog::info("{} runs for table {}", one.title, one.group.table);
    if (const uint64_t node = services_.node_id(); node != 0) one.process = process_tag(node, process_);
    one.idle_members = services_.idle_members;
    one.memory = services_.memory;
    running_.emplace(name, std::make_unique<Running>(services_.node, services_.guard, std::move(one), abort_.get_token()));
  }
  for (auto& [name, one] : running_) {
    if (!wanted.contains(name)) one->stop(!groups.contains(one->group()));
  }
  std::erase_if(running_, [](const auto& one) { return one.second->over(); });
  const auto allowed = std::ranges::count_if(running_, [](const auto& one) { return one.second->allowed(); });
  return {static_cast<size_t>(allowed), refusals_};
}

model::Result<void, std::string> TriggerRunner::measure() {
  if (!services_.measures()) {
    group_metrics_.clear();
    return {};
  }
  client::NodeApi api(services_.node, stop_.get_token());
  const auto began = os::system_clock_now();
  auto records = list_groups(api, {});
  // After an error the last values stay, and their timestamp shows their age.
  if (!records.ok()) return model::Failure(records.error().message);
  for (GroupRecord& record : *records) mark_idle_members(services_.idle_members, record.rows);
  // A row stays if its member has beaten since. After an error, the next measurement tries again.
  for (const auto& [group, member] : silent_.remove_from(*records, steady_clock::now()))
    (void)GroupTable(std::make_unique<client::NodeApi>(services_.node, stop_.get_token()), group).leave(member);
  std::vector<GroupHealth> groups;
  for (const GroupRecord& record : *records) groups.push_back(measure_group(api, record));
  std::set<std::string> triggers;
  for (const std::string& document : services_.triggers()) {
    const auto stored = read_stored_trigger(document);
    if (!stored.ok()) continue;
    triggers.insert(group_name(*stored));
    complete_trigger_health(api, *stored, began, groups);
  }
  // The rows of a trigger outlast it if no node ran it when it was deleted.
  std::erase_if(groups,
                [&](const GroupHealth& one) { return group_kind(one.group) == "trigger" && !triggers.contains(one.group); });
  group_metrics_.set(groups, began);
  return {};
}

void TriggerRunner::stop(std::chrono::milliseconds timeout) {
  interrupt();
  for (auto& [name, one] : running_) one->stop(false);
  const auto until = steady_clock::now() + timeout;
  const auto all_over = [this] { return std::ranges::all_of(running_, [](const auto& one) { return one.second->over(); }); };
  while (!all_over() && steady_clock::now() < until) std::this_thread::sleep_for(std::chrono::milliseconds(10));
  abort_.request_stop();
  running_.clear();
}

}  // namespace stator::consumers
