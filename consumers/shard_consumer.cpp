// Batches of a shard. What is done with is saved in order: the place never passes a record that is not.
#include "consumers/shard_consumer.h"

#include <algorithm>
#include <utility>

#include "api/json_fields.h"
#include "consumers/lambda_event.h"
#include "consumers/nested_object.h"
#include "consumers/snapshot_reader.h"
#include "model/backoff.h"
#include "model/outside_text.h"
#include "os/durable_file.h"
#include "os/random.h"
#include "os/retry.h"
#include "os/wall_clock.h"

namespace stator::consumers {
namespace {

using api::json::text_field;
using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr milliseconds kRetryPause{100};
constexpr model::Backoff<> kDeliveryBackoff(kRetryPause, milliseconds(30'000));
constexpr model::Backoff<> kClusterBackoff(kRetryPause, milliseconds(3'200));  // between calls to the cluster that fail
constexpr size_t kReadRecordsMax = 1'000;

}  // namespace

std::string gap_problem(const std::string& what) {
  return what + " were trimmed before the group had read them; catch up sooner, or raise --stream-retention";
}

ShardConsumer::ShardConsumer(Services services, ListedShard shard, ShardLease lease)
    : services_(std::move(services)),
      shard_(std::move(shard)),
      lease_(std::move(lease)),
      client_(services_.member.connect(stop_.get_token())),
      table_(services_.member.connect(services_.member.abort), services_.options.table + "/" + services_.options.group),
      reader_(new_reader(lease_)),
      read_backoff_(kClusterBackoff),
      thread_([this] { run(); }) {}

std::unique_ptr<RecordSource> ShardConsumer::new_reader(const ShardLease& lease) {
  const auto on_end = [this] { return announce_end(); };
  const auto admits = [this](size_t bytes) { return admit_page(bytes); };
  GroupStart start = services_.start;
  if (!is_snapshot()) {
    if (start.from_snapshot) start.time = 0;  // a shard without a position began after the snapshot, whatever the clocks say
    return std::make_unique<ShardReader>(
        *client_, ShardReader::Options{shard_, lease, start, services_.options.consumer.recipient.kinesis != nullptr,
                                       [this](const std::string& what) { count_gap(gap_problem(what)); }, on_end,
                                       /*polls=*/false, admits});
  }
  const auto read_group = [this] {
    const os::MutexLock lock(mutex_);
    return table_.read();
  };
  return std::make_unique<SnapshotReader>(
      *client_, SnapshotReader::Options{services_.options.table, lease, start, read_group,
                                        std::bind_front(&ShardConsumer::fix_positions, this), services_.member.may_scan,
                                        std::bind_front(&ShardConsumer::count_gap, this), on_end, admits});
}

// No item is delivered before the lease says that the positions are fixed, or its next owner would fix later ones.
GroupTable::Done ShardConsumer::fix_positions(const std::vector<ShardLease>& leases, const std::string& position) {
  if (auto marked = announce_end(); !marked.ok()) return marked;
  const os::MutexLock lock(mutex_);
  if (auto stored = table_.set_positions(lease_, leases); !stored.ok()) return stored;
  if (!save(lease_.place, position)) return model::Failure(ServiceError{"UnknownError", "its position cannot be saved"});
  return {};
}

ShardConsumer::~ShardConsumer() {
  stop();
  (void)wait();
}

const ShardConsumer& ShardConsumer::wait() {
  if (thread_.joinable()) thread_.join();
  return *this;
}

void ShardConsumer::warn(const std::string& text) const {
  if (services_.warnings.admit(text)) services_.member.warn(shard_.id + ": " + text);
}

// Never filtered: each line is about other records.
void ShardConsumer::log_loss(const std::string& text) const { services_.member.warn(shard_.id + ": " + text); }

// False: it was told to stop meanwhile.
bool ShardConsumer::pause(milliseconds time) { return os::sleep_for(time, stop_.get_token()) && !stopped(); }

// Waits for a failed batch's next attempt. It must not keep other shards waiting for memory meanwhile, so it then stops this
// consumer, and the next one reads the batch again. Returns false if it has stopped.
bool ShardConsumer::back_off(const Record& first, int64_t failures, milliseconds time) {
  constexpr milliseconds kHoldTimeMax{1000};
  const auto next_attempt = steady_clock::now() + time;
  for (; time > kHoldTimeMax && !stopped(); time -= kHoldTimeMax) {
    if (memory_.delays_others()) {
      services_.member.suspended->add(shard_.id, first.sequence, failures, next_attempt);
      stop();
    }
    pause(kHoldTimeMax);
  }
  return pause(time);
}

void ShardConsumer::run() {
  const milliseconds backoff_left = services_.member.suspended->time_to_next_attempt(shard_.id, steady_clock::now());
  if (backoff_left.count() > 0) pause(backoff_left);
  while (!stopped() && !reader_->ended()) {
    collect();
    if (!records_.empty() && confirm_options()) hand_on();
  }
  for (auto backoff = kClusterBackoff; !stopped();) {
    if (save_end() || !pause(backoff.next())) break;
  }
  records_.clear();
  memory_.resize(0);
  over_ = true;
  services_.member.wake();
}

// The records have been read before this check. So none that was written after a trigger was changed or deleted is filtered or
// sent with its old options, even by a node that has not learned of the change. Returns false if it was told to stop.
bool ShardConsumer::confirm_options() {
  const MemberServices& member = services_.member;
  if (!member.is_current) return !stopped();
  const auto client = member.connect(stop_.get_token());  // lanes call this at the same time
  for (auto backoff = kClusterBackoff; !stopped() && !member.is_current(*client);) pause(backoff.next());
  return !stopped();
}

// --- reading

void ShardConsumer::add(const api::json::Value& record) {
  const api::json::Value change = *api::json::member(record, "dynamodb");
  auto added = std::make_unique<Record>();
  added->sequence = text_field(change, "SequenceNumber").value_or("");
  if (is_snapshot()) added->iterator = reader_->iterator();
  // For --max-age, an item is as old as its read: a long snapshot must not drop the rest of the table.
  const auto at = is_snapshot() ? std::nullopt : api::json::member(change, "ApproximateCreationDateTime");
  if (!at || at->get_double().get(added->seconds) != simdjson::SUCCESS) added->seconds = os::system_clock_seconds();
  const auto keys = nested_object(change, "Keys");
  if (const auto key = keys ? api::json::member(*keys, shard_.partition_key) : std::nullopt) added->key = simdjson::minify(*key);
  const auto& filters = services_.filters;
  added->done = !filters.empty() && std::ranges::none_of(filters, [&](const EventPattern& one) { return one.matches(record); });
  if (!added->done) added->json = simdjson::minify(record);
  if (added->json.size() > kEventRecordsBytesMax) {
    log_loss("record " + added->sequence + " is larger than an event may be, and is sent without its OldImage");
    added->json = without_old_image(record);
  }
  bytes_ += added->json.size();
  records_.push_back(std::move(added));
}

// Nothing is reserved for a read, because most of them wait at an idle shard. A page that has had its turn may have grown since.
bool ShardConsumer::admit_page(size_t bytes) {
  if (!has_waited_ && !memory_.try_resize(bytes_ + bytes)) refused_bytes_ = bytes;
  return refused_bytes_ == 0;
}

// One page. The server waits some seconds for records.
void ShardConsumer::fetch() {
  const ConsumerOptions& options = services_.options.consumer;
  has_waited_ = refused_bytes_ != 0;
  if (has_waited_) memory_.wait_for(std::exchange(refused_bytes_, 0), stop_.get_token());
  if (stopped()) return;
  const bool had_iterator = !reader_->iterator().empty();
  const std::string last = reader_->last();
  const auto read = reader_->read(std::min(kReadRecordsMax, options.batch_size * options.parallel - records_.size()),
                                  [this](const api::json::Value& record) { add(record); });
  memory_.resize(bytes_);
  if (read.ok() && had_iterator) read_backoff_.reset();
  if (read.ok() && !stopped() && records_.empty()) save_idle_position();
  // Other servers return an empty page at once, and AWS charges for each.
  const bool is_foreign = !is_snapshot() && !api::decode_iterator(reader_->iterator());
  if (read.ok() && had_iterator && reader_->last() == last && is_foreign) pause(kIdleShardPause);
  if (read.ok() || stopped()) return;
  if (read.error().type == "ResourceNotFoundException" && records_.empty() && !is_snapshot()) {
    // Not the shard's end: the node may be behind. The member's listings tell whether the shard has expired.
    pause(kIdleShardPause);
    return stop();
  }
  // Short failures are part of every failover and split.
  if (read_backoff_.at_max()) {
    const std::string problem = (is_snapshot() ? "the snapshot waits: " : "the shard cannot be read: ") + read.error().message;
    warn(problem);
    report(problem, {});
  }
  pause(read_backoff_.next());
}

// Until there is a batch for everybody, the window is over, or memory is short.
void ShardConsumer::collect() {
  const ConsumerOptions& options = services_.options.consumer;
  std::optional<steady_clock::time_point> first;
  while (!stopped() && !reader_->ended() && records_.size() < options.batch_size * options.parallel && bytes_ < kEventBytesMax) {
    fetch();
    if (records_.empty()) continue;
    if (std::exchange(refused_bytes_, 0) != 0 || memory_.delays_others()) return;
    if (!first) first = steady_clock::now();
    if (steady_clock::now() - *first >= options.window) return;
  }
}

// --- handing on

void ShardConsumer::hand_on() {
  const ConsumerOptions& options = services_.options.consumer;
  std::vector<Records> lanes(options.parallel);
  Records filtered;
  for (const auto& record : records_) {
    if (record->done) {
      filtered.push_back(record.get());
    } else {
      lanes[std::hash<std::string>()(record->key) % lanes.size()].push_back(record.get());
    }
  }
  done(filtered);
  std::vector<std::thread> threads;
  for (size_t i = 1; i < lanes.size(); ++i) {
    if (!lanes[i].empty()) threads.emplace_back([this, &lane = lanes[i]] { hand_on_lane(lane); });
  }
  hand_on_lane(lanes[0]);
  for (std::thread& thread : threads) thread.join();
  if (stopped()) return;
  records_.clear();
  bytes_ = 0;
  memory_.resize(0);
}

// Cuts the records into events.
void ShardConsumer::hand_on_lane(const Records& lane) {
  for (auto next = lane.begin(); next != lane.end() && !stopped();) {
    Records event{*next++};
    size_t bytes = event.front()->json.size();
    for (; next != lane.end() && event.size() < services_.options.consumer.batch_size; ++next) {
      bytes += 1 + (*next)->json.size();
      if (bytes > kEventRecordsBytesMax) break;
      event.push_back(*next);
    }
    hand_on(event);
  }
}

// One attempt. A failure report turns the delivery into one that was not taken, except for the records before the first it names.
Delivery ShardConsumer::send(const Records& records) {
  const ConsumerOptions& options = services_.options.consumer;
  const bool command = !options.recipient.command.empty();
  std::string event(kEventBegin);
  for (const Record* record : records) event.append(record == records.front() ? "" : ",").append(record->json);
  Delivery delivery =
      deliver(options.recipient, event.append(kEventEnd),
              {{"STATOR_TABLE", services_.options.table}, {"STATOR_GROUP", services_.options.shown}, {"STATOR_SHARD", shard_.id}},
              services_.member.abort);
  // Not through the filter of warnings, where it would crowd out the group's own.
  if (delivery.errors.ends_with('\n')) delivery.errors.pop_back();
  if (!delivery.errors.empty()) services_.member.warn("the command's stderr: " + model::confidential(delivery.errors));
  if (!delivery.taken) return delivery;
  if (!options.reports_failures) {
    if (command && services_.member.print) services_.member.print(delivery.said);
    return delivery;
  }
  if (delivery.truncated) return {false, {}, "the command's output is too long to find its failure report"};
  const auto failed = read_failure_report(delivery.said, command);
  if (!failed.ok()) return {false, {}, failed.error()};
  if (failed->empty()) return delivery;
  size_t first = records.size();
  for (const std::string& number : *failed) {
    const auto at = std::ranges::find(records, number, &Record::sequence);
    if (at == records.end()) return {false, {}, "the failure report names a record that is not in the event"};
    first = std::min(first, static_cast<size_t>(at - records.begin()));
  }
  Delivery partial{false, {}, "reported as failed"};
  for (size_t place = 0; place < first; ++place) partial.sent.push_back(place);
  return partial;
}

// The lease says that an event is under way before it is sent, so that the shard's next owner waits for it. False: not now.
bool ShardConsumer::begin_event() {
  const os::MutexLock lock(mutex_);
  ++open_events_;
  if (save_progress() && services_.may_deliver()) return true;
  --open_events_;
  return false;
}

void ShardConsumer::end_event(const Records& taken) {
  const os::MutexLock lock(mutex_);
  --open_events_;
  for (Record* record : taken) record->done = true;
  save_progress();
}

// Sends one event and saves the progress. Returns nothing if the event could not begin, or was abandoned.
std::optional<Delivery> ShardConsumer::attempt(const Records& records) {
  std::optional<CallSlots::Slot> slot(std::in_place, services_.slots, stop_.get_token());
  if (stopped() || !begin_event()) return std::nullopt;
  Delivery delivery = send(records);
  if (services_.member.abort.stop_requested()) {
    // The event comes again with the shard's next owner. A command has been killed, but a webhook may still be at work.
    if (!services_.options.consumer.recipient.command.empty()) end_event({});
    stop();
    return std::nullopt;
  }
  slot.reset();
  Records passed;
  for (const size_t place : delivery.sent) passed.push_back(records[place]);
  end_event(delivery.taken ? records : passed);
  return delivery;
}

// Until all are taken or given up, or it is told to stop.
void ShardConsumer::hand_on(const Records& all) {
  const ConsumerOptions& options = services_.options.consumer;
  Records records = all;
  int64_t failures = services_.member.suspended->failures(shard_.id, all.front()->sequence);
  int status = 0;
  auto backoff = kDeliveryBackoff;
  for (int64_t i = 0; i < failures && !backoff.at_max(); ++i) (void)backoff.next();
  while (!records.empty()) {
    while (!stopped() && !services_.may_deliver()) pause(kRetryPause);
    if (stopped()) return;
    if (options.max_age.count() > 0) {
      const double oldest = os::system_clock_seconds() - static_cast<double>(options.max_age.count());
      const auto young = std::ranges::find_if(records, [&](const Record* record) { return record->seconds >= oldest; });
      const Records old(records.begin(), young);
      records.erase(records.begin(), young);
      if (!old.empty()) give_up(old, {"too old", true, failures, status});
      if (records.empty() || stopped()) return;
    }
    const std::optional<Delivery> delivery = attempt(records);
    if (!delivery) {
      pause(kRetryPause);
      continue;
    }
    if (delivery->taken) return;
    status = delivery->status;
    if (!delivery->sent.empty()) {
      std::erase_if(records, [](const Record* record) { return record->done; });
      failures = 0;
      backoff.reset();
    }
    const std::string& problem = delivery->problem;
    if (problem.empty()) continue;
    report(problem, {.failures = 1});
    if (options.bisects && records.size() > 1) {
      const auto middle = records.begin() + static_cast<std::ptrdiff_t>(records.size() / 2);
      hand_on(Records(records.begin(), middle));
      if (!stopped()) hand_on(Records(middle, records.end()));
      return;
    }
    if (options.retries >= 0 && failures >= options.retries) return give_up(records, {problem, false, failures + 1, status});
    if (failures++ == 0) warn(problem + "; trying again");
    if (!back_off(*records.front(), failures, backoff.next()) || !confirm_options()) return;
  }
}

// For who asks how the group does.
bool ShardConsumer::report(const std::string& problem, ProblemCounts counts) {
  const os::MutexLock lock(mutex_);
  const auto told = table_.report(problem, counts);
  if (!told.ok()) warn("the failure cannot be noted: " + told.error().message);
  return told.ok();
}

// The place must not pass a loss that is not counted. False: it was told to stop, and the shard's next owner meets the loss
// again.
bool ShardConsumer::count_loss(const std::string& problem, ProblemCounts counts) {
  for (auto backoff = kClusterBackoff; !report(problem, counts);) {
    if (!pause(backoff.next())) return false;
  }
  return true;
}

void ShardConsumer::count_gap(const std::string& problem) {
  log_loss(problem);
  count_loss(problem, {.gaps = 1});
}

// False: the destination did not take it.
bool ShardConsumer::keep_failure(const std::string& line) {
  const ConsumerOptions& options = services_.options.consumer;
  if (!options.failures_webhook.host.empty()) {
    const Delivery sent = post_event(options.recipient, options.failures_webhook, line, services_.member.abort);
    if (!sent.taken) warn("the destination of failures: " + sent.problem);
    return sent.taken;
  }
  const std::error_code error = os::append_line_durably(options.failures_file, line);
  if (error) warn("'" + options.failures_file + "' cannot be written: " + error.message());
  return !error;
}

void ShardConsumer::give_up(const Records& records, const DropCause& cause) {
  const std::string& problem = cause.problem;
  const ConsumerOptions& options = services_.options.consumer;
  if (!options.failures_file.empty() || !options.failures_webhook.host.empty()) {
    DroppedBatch batch{services_.options.shown, shard_.stream, shard_.id, cause};
    for (const Record* record : records) batch.records.push_back({record->sequence, record->json, record->seconds});
    const std::string line = dropped_batch_json(batch, os::system_clock_seconds());
    // Records that are kept nowhere are not done with.
    for (auto backoff = kDeliveryBackoff; !keep_failure(line);) {
      report(problem + "; the destination of failures does not take the records", {});
      if (!back_off(*records.front(), cause.calls, backoff.next())) return;
    }
  }
  log_loss(std::to_string(records.size()) + " records are given up, from " + records.front()->sequence + " to " +
           records.back()->sequence + ": " + problem);
  if (count_loss(problem, {.given_up = records.size()})) done(records);
}

void ShardConsumer::done(const Records& records) {
  if (records_.empty()) return;
  const os::MutexLock lock(mutex_);
  for (Record* record : records) record->done = true;
  save_progress();
}

bool ShardConsumer::save_progress() {
  const auto open = std::ranges::find_if(records_, [](const auto& record) { return !record->done; });
  if (open == records_.begin()) return save(lease_.place, lease_.iterator);
  const Record& last = **std::prev(open);
  return save(last.sequence, open == records_.end() ? reader_->iterator() : last.iterator);
}

void ShardConsumer::save_idle_position() {
  const os::MutexLock lock(mutex_);
  if (!reader_->iterator().empty()) save(reader_->last(), reader_->iterator());
}

// The data folder may be put back to a time when the shard was open. The lease then lacks this mark, and its end is refused.
GroupTable::Done ShardConsumer::announce_end() {
  const os::MutexLock lock(mutex_);
  lease_.end_mark = os::random<uint32_t>() | 1U;
  const auto marked = table_.mark_end(lease_);
  if (!marked.ok()) return model::Failure(marked.error());
  if (!*marked) owned_ = false;
  return {};
}

bool ShardConsumer::save_end() {
  const os::MutexLock lock(mutex_);
  save(std::string(ShardLease::kOver), reader_->iterator());
  return lease_.over();
}

// The place may fall, because a data folder that is put back numbers its new records from the copy on.
bool ShardConsumer::save(std::string place, std::string iterator) {
  const auto busy = static_cast<uint64_t>(open_events_ == 0 ? 0 : services_.options.consumer.recipient.timeout.count());
  const bool moved = place != lease_.place ||
                     (is_snapshot() ? iterator != lease_.iterator : iterator_place(iterator) != iterator_place(lease_.iterator));
  if (!moved && busy == lease_.busy_seconds && !lease_in_doubt_) return owned_;
  ShardLease next = lease_;
  next.place = std::move(place);
  next.iterator = std::move(iterator);
  next.busy_seconds = busy;
  const auto saved = table_.save(next);
  lease_in_doubt_ = !saved.ok();
  if (!saved.ok()) {
    warn("the place cannot be saved yet: " + saved.error().message);
    return false;
  }
  if (!*saved) owned_ = false;
  if (*saved) lease_ = std::move(next);
  return *saved;
}

}  // namespace stator::consumers
